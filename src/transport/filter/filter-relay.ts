/**
 * Lets a hub whose filter is down use that of another hub, which listens only on its own loopback. The request's
 * headers and rspamd's response pass unparsed, so a relayed verdict is read like any other. Each scan has a channel of
 * its own, on which the other hub requests the message in pieces.
 */
import * as v from 'valibot';
import type { Clock } from '../../base/clock.ts';
import { neededLevel } from '../../base/format-levels.ts';
import type { Pieces } from '../../base/pieces.ts';
import { messageOf, temporaryProblem } from '../../base/problem.ts';
import { call, defineMethod, handler, type MethodHandler } from '../../base/wire/method.ts';
import type { Network } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { count } from '../../base/wire/schemas.ts';
import { pieceHandlers, piecesFrom } from '../../copy-api/mailflow/message-pieces.ts';
import { transferTimeMs } from '../../copy-api/transfer-time.ts';
import { shadowLimits, spamFilterLimits } from '../limits.ts';
import { shadowCallers, shadowEndpoint } from '../queue/shadow-protocol.ts';
import type { OtherFilters, Scan } from '../reception/spam-filter.ts';

const scanMethod = defineMethod('scan', {
  callers: shadowCallers,
  timeoutMs: spamFilterLimits.timeoutMs + shadowLimits.holdTimeoutMs,
  level: neededLevel.filterRelay,
  request: v.object({ headers: v.record(v.string(), v.string()), sizeBytes: count }),
  response: v.object({ status: count, text: v.string() }),
});

export interface FilterRelayOptions {
  readonly others: () => readonly string[];
  readonly network: Pick<Network, 'connect'>;
  readonly clock: Clock;
}

export function otherFilters({ others, network, clock }: FilterRelayOptions): OtherFilters {
  const scanAt = async (hub: string, headers: Readonly<Record<string, string>>, body: Pieces) => {
    const channel = await network.connect(shadowEndpoint(hub), shadowLimits.connectTimeoutMs);
    const rpc = new Rpc(channel, { clock, handlers: pieceHandlers(body) });
    const { sizeBytes } = body;
    try {
      return await call(rpc, scanMethod, { headers, sizeBytes }, scanMethod.timeoutMs + transferTimeMs(rpc, sizeBytes));
    } finally {
      channel.close('the scan has ended');
    }
  };
  return { hubs: others, scanAt };
}

/** The other hub's side. `scan` uses only its own filter, so a message is never passed on twice. */
export function scanHandler(scan: Scan): MethodHandler<Pick<Rpc, 'ask'>> {
  return handler(scanMethod, async ({ headers, sizeBytes }, caller: Pick<Rpc, 'ask'>) => {
    try {
      const { status, text } = await scan(headers, { sizeBytes, read: piecesFrom(caller, sizeBytes) });
      return { status, text };
    } catch (error) {
      throw temporaryProblem('FilterFailed', `Cannot scan a message for another hub: ${messageOf(error)}`);
    }
  });
}
