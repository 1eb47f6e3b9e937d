/** The mail service of one store, without a channel and for any caller. */
import { sleep } from '../../base/clock.ts';
import { silentLogger } from '../../base/logger.ts';
import { realClock } from '../../base/testing/real-clock.ts';
import { handlersOf } from '../../base/wire/method.ts';
import type { RpcHandler } from '../../base/wire/rpc.ts';
import { noTracking } from '../../mail/transit/tracking.ts';
import type { CopyStore } from '../committed.ts';
import { copyHandlers } from '../copy-service.ts';
import { OutgoingWork } from '../outbox/outgoing-work.ts';
import { SearchTurns } from '../search/search-turns.ts';
import { searchHere } from './search-here.ts';

export function handlersOver(
  store: CopyStore,
  yieldTurn = () => sleep(realClock, 0),
): Readonly<Record<string, RpcHandler>> {
  const outgoing = () => new OutgoingWork({ store, clock: realClock, logger: silentLogger, host: 'node1' });
  const searchTurns = new SearchTurns(realClock, searchHere);
  return handlersOf(
    copyHandlers,
    () => undefined,
    (caller) => ({
      store,
      caller,
      source: 'administrator' as const,
      track: noTracking,
      outgoing,
      searchTurns,
      yieldTurn,
    }),
  );
}
