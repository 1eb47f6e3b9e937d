/** The mail service of one store, without a channel and for any caller. */
import assert from 'node:assert/strict';
import { handlersOf } from '../../base/wire/method.ts';
import type { RpcHandler } from '../../base/wire/rpc.ts';
import { noTracking } from '../../mail/transit/tracking.ts';
import type { CopyStore } from '../committed.ts';
import { copyAnswers } from '../copy-service.ts';
import type { OutgoingWork } from '../outgoing-work.ts';

export function handlersOver(store: CopyStore, work?: OutgoingWork): Readonly<Record<string, RpcHandler>> {
  const outgoing = () => work ?? assert.fail('mail that leaves needs a CopyService');
  return handlersOf(
    copyAnswers,
    () => undefined,
    (caller) => ({ store, caller, source: 'administrator' as const, track: noTracking, outgoing }),
  );
}
