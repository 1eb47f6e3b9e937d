/**
 * What submission changes of a message, before anybody gets it: blind copies stay blind (RFC 5322 3.6.3), and what
 * scanners and scripts leave out is added in front (RFC 6409 8). All other bytes stay.
 */
import type { Steps } from '../../base/turns.ts';
import { FieldNames } from '../message/field-names.ts';
import { findFieldsInSteps, withoutFields } from '../message/header.ts';
import { type MessageIdentity, missingFields } from './missing-fields.ts';
import { printTraceHeader } from './trace-header.ts';

const BLIND = new FieldNames(['bcc', 'resent-bcc']);

export interface SubmittedMessage {
  readonly bytes: Buffer;
  /** So many at the beginning are ours, and would be others if the client sent the message again. */
  readonly addedBytes: number;
}

/** `message`: has all of the header. */
export function* asSubmitted(message: Buffer, identity: MessageIdentity): Steps<SubmittedMessage> {
  const kept = withoutFields(message, yield* findFieldsInSteps(message, BLIND));
  const missing = yield* missingFields(identity, kept);
  if (missing.length === 0) return { bytes: kept, addedBytes: 0 };
  const added = printTraceHeader(missing, kept);
  return { bytes: Buffer.concat([added, kept]), addedBytes: added.length };
}
