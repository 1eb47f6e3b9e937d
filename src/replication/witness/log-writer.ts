/**
 * Writes a copy's log to a witness log under one claim, with one batch in flight (K2, K7). Each way to get a writer
 * checks that this copy's log contains the keeper's last record, so a witness log is always one unbroken history.
 *
 * Records are sent while they are still being synced here, as they are to a passive copy. If this copy loses them in a
 * crash, it fetches them back before its next epoch.
 */
import { formatLsn } from '../../base/lsn.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import type { CountingLog } from '../../cluster/register/failover/witness-log.ts';
import type { WitnessLog } from '../../cluster/register/register-document.ts';
import { readFrame } from '../../log/record.ts';
import type { LogItem, TransactionLog } from '../../log/transaction-log.ts';
import type { Entry, EntryItem } from './entries.ts';
import { LOG_ID_BYTES } from './keeper-protocol.ts';
import { fullKeeper } from './kept-log.ts';
import { witnessLimits } from './limits.ts';
import { type LogEnd, RemoteLog, type RemoteLogOptions } from './remote-log.ts';

const CLAIM_BYTES = 8;

export interface WriterOptions extends RemoteLogOptions {
  readonly log: TransactionLog;
}

/** The newest items of the log, from memory. Undefined if those after `lsn` are no longer there. */
export type RecentLog = (lsn: number, generation: number, limitBytes: number) => readonly LogItem[] | undefined;

export class LogWriter {
  readonly remote: RemoteLog;
  /** What the keeper has confirmed. */
  end: LogEnd;
  /** The last batch reached the end that this copy's log had at that time. */
  isCaughtUp = false;
  readonly #options: WriterOptions;

  /** Starts a new log after the record `fromLsn`. Problem('WitnessLogStart') if this copy no longer has it. */
  static async create(log: WitnessLog, fromLsn: number, options: WriterOptions): Promise<LogWriter> {
    const chain = await chainOf(options.log, fromLsn);
    if (chain === undefined) {
      const state = `this copy no longer has the log from ${formatLsn(fromLsn)} on, which the other copies miss`;
      throw new Problem('WitnessLogStart', `Cannot start a witness log: ${state}`);
    }
    const first = { claim: newClaim(options), lastLsn: fromLsn, chain, items: [] };
    return LogWriter.#open(log, options, (remote) => remote.append(0, first));
  }

  /** Claims a witness log that has stopped counting, so that the owner can write to it again (K3). */
  static claim(log: WitnessLog, options: WriterOptions): Promise<LogWriter> {
    return LogWriter.#open(log, options, async (remote) => {
      const { end, roomBytes } = await describeReadable(remote);
      await requireContained(options.log, end);
      if (roomBytes < witnessLimits.leastRoomBytes) throw fullKeeper('its logs have reached their limit');
      return remote.append(end.entries, { ...end, claim: newClaim(options), items: [] });
    });
  }

  /**
   * Continues under an earlier claim, on a new connection. The keeper had confirmed `leastEntries`. If it has fewer, it
   * was rolled back, and may have lost a successor's claim with them.
   */
  static resume(log: CountingLog, leastEntries: number, options: WriterOptions): Promise<LogWriter> {
    return LogWriter.#open(log, options, async (remote) => {
      const { end } = await describeReadable(remote);
      if (end.entries < leastEntries)
        throw new Problem('WitnessLogDamaged', 'Cannot use the witness log: the keeper has lost its last entries');
      if (end.claim !== log.claim) throw claimedLog();
      await requireContained(options.log, end);
      return end;
    });
  }

  static async #open(log: WitnessLog, options: WriterOptions, begin: (remote: RemoteLog) => Promise<LogEnd>) {
    const remote = await RemoteLog.open(log, options);
    try {
      return new LogWriter(remote, await begin(remote), options);
    } catch (error) {
      remote.close();
      throw error;
    }
  }

  constructor(remote: RemoteLog, end: LogEnd, options: WriterOptions) {
    this.remote = remote;
    this.end = end;
    this.#options = options;
  }

  get log(): CountingLog {
    return { ...this.remote.log, claim: this.end.claim };
  }

  /** Sends all that is in this copy's log. For a copy that appends nothing meanwhile. Problem('TimedOut') */
  async fill(): Promise<void> {
    const { log, clock, timeoutMs } = this.#options;
    const deadlineMs = clock.monotonicMs() + witnessLimits.fillTimeouts * timeoutMs;
    await log.durable(log.endLsn);
    while (await this.sendBatch()) {
      if (this.end.lastLsn < log.endLsn && clock.monotonicMs() >= deadlineMs)
        throw temporaryProblem('TimedOut', `Cannot fill the witness log: ${this.log.keeper} is too slow`);
    }
  }

  /** Returns false if there is nothing to send. After a Problem the outcome is unknown, and the writer is useless. */
  async sendBatch(recent?: RecentLog): Promise<boolean> {
    const { log } = this.#options;
    const { lastLsn, entries } = this.end;
    if (lastLsn >= log.endLsn) {
      this.isCaughtUp = true;
      return false;
    }
    const generation = log.reader.headerOfFileHolding(lastLsn)?.generation ?? 0;
    // Nothing is awaited between taking items from memory and sealing them: their buffers are discarded later.
    const items = recent?.(lastLsn, generation, witnessLimits.batchBytes) ?? (await readItems(log, lastLsn));
    const batch = batchOf(items, this.end.claim);
    if (batch === undefined) return false;
    const reachesEnd = batch.lastLsn >= log.durableLsn;
    this.end = await this.remote.append(entries, batch);
    this.isCaughtUp = reachesEnd;
    return true;
  }
}

/** K8: a log must not count unless its start can still be opened, which may need an older key than its end. */
async function describeReadable(remote: RemoteLog): ReturnType<RemoteLog['describe']> {
  await remote.endAt(0);
  return await remote.describe();
}

async function readItems(log: TransactionLog, afterLsn: number): Promise<readonly LogItem[]> {
  const items: LogItem[] = [];
  let sizeBytes = 0;
  for await (const item of log.reader.readFrom(afterLsn)) {
    items.push(item);
    if (item.type === 'record') sizeBytes += item.frame.length;
    if (sizeBytes >= witnessLimits.batchBytes) break;
  }
  return items;
}

/** A batch ends with a record, so a file's header always comes with the first record after it. */
function batchOf(available: readonly LogItem[], claim: string): Entry | undefined {
  const items: EntryItem[] = [];
  let [sizeBytes, count] = [0, 0];
  for (const item of available) {
    const bytes = item.type === 'file' ? item.header : item.frame;
    sizeBytes += bytes.length;
    if (count > 0 && sizeBytes > witnessLimits.batchBytes) break;
    items.push({ isHeader: item.type === 'file', bytes });
    if (item.type === 'record') count = items.length;
  }
  const last = items[count - 1];
  if (last === undefined) return undefined;
  const { lsn, crc } = readFrame(last.bytes);
  return { claim, lastLsn: lsn, chain: crc, items: items.slice(0, count) };
}

export function newLog(keeper: string, { random }: Pick<WriterOptions, 'random'>): WitnessLog {
  return { id: random.bytes(LOG_ID_BYTES).toString('hex'), keeper };
}

export function newClaim({ random }: Pick<WriterOptions, 'random'>): string {
  return random.bytes(CLAIM_BYTES).toString('hex');
}

async function chainOf(log: TransactionLog, lsn: number): Promise<number | undefined> {
  if (lsn > log.endLsn) return undefined;
  await log.durable(lsn);
  return log.reader.chainAt(lsn);
}

/** Problem('WitnessLogDiffers') unless `log` has the last record of the witness log. */
export async function requireContained(log: TransactionLog, { lastLsn, chain }: LogEnd): Promise<void> {
  if ((await chainOf(log, lastLsn)) !== chain) throw differentLog(`this copy lacks its record ${formatLsn(lastLsn)}`);
}

export function differentLog(state: string): Problem {
  return new Problem('WitnessLogDiffers', `Cannot use the witness log: ${state}`);
}

export function claimedLog(): Problem {
  return new Problem('WitnessLogClaimed', 'Cannot use the witness log: another copy has claimed it');
}
