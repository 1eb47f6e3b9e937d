/**
 * The requests of a copy to a keeper. A log is a sequence of entries, numbered from 0. The keeper cannot read them, and
 * cannot tell a batch of records from a claim (entries.ts).
 */
import * as v from 'valibot';
import * as b from '../../base/binary.ts';
import { BYTES, defineMethod } from '../../base/wire/method.ts';
import type { EndpointName } from '../../base/wire/network.ts';
import { count } from '../../base/wire/schemas.ts';
import { replicationLimits } from '../limits.ts';

export const LOG_ID_BYTES = 16;

export function keeperEndpoint(host: string): EndpointName {
  return `${host}/keeper`;
}

/** An id is the name of a folder on the keeper. */
export function isLogId(text: string): boolean {
  return /^[0-9a-f]{32}$/.test(text);
}

const logId = v.pipe(v.string(), v.check(isLogId));

/** `evenIfFull` is for a successor's claim, without which a full keeper would prevent the failover. */
export const entryRequest = b.struct({
  id: b.checked('the id of a witness log', b.string, (id) => !isLogId(id) && 'it is invalid'),
  number: b.u32,
  evenIfFull: b.boolean,
  entry: b.rest,
});

export const entryList = b.list(b.bytes);

const common = {
  callers: ['mailbox'],
  timeoutMs: replicationLimits.historyRequestMs,
} as const;

/** Every method but `create` fails with Problem('WitnessLogMissing' | 'WitnessLogDamaged') if the log is unusable. */
export const keeperMethods = {
  /** An `entryRequest` with entry 0. Problem('WitnessLogConflict' | 'WitnessLogFull') */
  create: defineMethod('create', { ...common, request: BYTES }),
  /** An `entryRequest` with the next entry. It is synced before the response. Problems as for `create`. */
  append: defineMethod('append', { ...common, request: BYTES }),
  describe: defineMethod('describe', {
    ...common,
    request: logId,
    response: v.object({ entries: count, roomBytes: count }),
  }),
  /** An `entryList` that starts with entry `from`, and is empty at the end of the log. */
  read: defineMethod('read', {
    ...common,
    request: v.object({ id: logId, from: count, onlyOne: v.boolean() }),
    response: BYTES,
  }),
};
