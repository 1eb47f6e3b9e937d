/**
 * The service by which copies compare their logs. Every copy responds, whether it is active or not, and no request
 * changes anything. This file has the methods and the responding end.
 */
import * as v from 'valibot';
import * as b from '../../base/binary.ts';
import type { Clock } from '../../base/clock.ts';
import { isProblem, temporaryProblem } from '../../base/problem.ts';
import { BYTES, type Checked, defineMethod, handler, handlersOf } from '../../base/wire/method.ts';
import type { Channel } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { count } from '../../base/wire/schemas.ts';
import type { TransactionLog } from '../../log/transaction-log.ts';
import type { CopyFiles } from '../copy-files.ts';
import { replicationLimits } from '../limits.ts';

export const HISTORY_SERVICE = 'history';

const description = v.object({
  /** The log stream's signature in hex; empty while the copy has none. */
  signature: v.string(),
  /** The epochs in the log files that are present, oldest first. */
  epochs: v.pipe(
    v.array(v.object({ epoch: count, firstLsn: count, lastLsn: count })),
    v.maxLength(replicationLimits.epochsInLog),
  ),
  /** The last record that the copy knows to be committed. */
  committedLsn: count,
  /** The LSN at which the copy's database was last committed. */
  databaseLsn: count,
  /** False if the copy knows that it lacks records: it is new, damaged, or restored from a backup. */
  isComplete: v.boolean(),
  /** From the active copy: the epoch of the last recorded loss, and the unverified start that is not settled. */
  lossyEpoch: v.exactOptional(count),
  /** The end of the log at that loss, if it was an automatic takeover by a copy that had reached the hint. */
  unsuspectedFromLsn: v.exactOptional(count),
  unverified: v.exactOptional(v.object({ epoch: count, fromLsn: count })),
});

export type HistoryDescription = Checked<typeof description>;

/** File headers and records, as they are in the log. */
export const logBatch = b.list(b.struct({ isHeader: b.boolean, bytes: b.bytes }));

const common = {
  callers: ['mailbox'],
  timeoutMs: replicationLimits.historyRequestMs,
} as const;

export const historyMethods = {
  describe: defineMethod('describe', { ...common, response: description }),
  /** Null if the record cannot be read. */
  chainAt: defineMethod('chain-at', { ...common, request: count, response: v.nullable(count) }),
  /** A `logBatch` that follows the record. It ends with a record, and is empty at the end of the log. */
  readAfter: defineMethod('read-after', { ...common, request: count, response: BYTES }),
};

export interface HistorySource {
  readonly files: CopyFiles;
  readonly clock: Clock;
  readonly describe: () => HistoryDescription;
}

const handlers = [
  handler(historyMethods.describe, async (_nothing, { files, describe }: HistorySource) => {
    // The mutex ensures that the log is not closed for a cut. The other requests see only durable records, hence the
    // wait.
    const { described, durable } = await files.exclusive(() => ({
      described: describe(),
      durable: files.generation > 0 ? files.log.durable(files.endLsn) : undefined,
    }));
    await durable;
    return described;
  }),
  handler(historyMethods.chainAt, (lsn, { files }: HistorySource) => chainAt(openLog(files), lsn)),
  handler(historyMethods.readAfter, (lsn, { files }: HistorySource) => readBatch(openLog(files), lsn)),
];

/** The listener has checked the caller's role. */
export function serveHistory(channel: Channel, source: HistorySource): Rpc {
  const admitAll = (): undefined => undefined;
  return new Rpc(channel, { clock: source.clock, handlers: handlersOf(handlers, admitAll, () => source) });
}

/** Null if the record cannot be read. */
export async function chainAt(log: TransactionLog, lsn: number): Promise<number | null> {
  try {
    return (await log.reader.chainAt(lsn)) ?? null;
  } catch (error) {
    if (isProblem(error)) return null;
    throw error;
  }
}

async function readBatch(log: TransactionLog, afterLsn: number): Promise<Buffer> {
  const items: { isHeader: boolean; bytes: Buffer }[] = [];
  let sizeBytes = 0;
  for await (const item of log.reader.readFrom(afterLsn)) {
    const bytes = item.type === 'file' ? item.header : item.frame;
    items.push({ isHeader: item.type === 'file', bytes });
    sizeBytes += bytes.length;
    if (item.type === 'record' && sizeBytes >= replicationLimits.fileBatchBytes) break;
  }
  return b.encode(logBatch, items.slice(0, items.findLastIndex(({ isHeader }) => !isHeader) + 1), sizeBytes);
}

function openLog(files: CopyFiles): TransactionLog {
  if (files.isOpen) return files.log;
  throw temporaryProblem('CopyNotOpen', 'Cannot read the log of this copy: it is not open.');
}
