/**
 * Where a log stood at some time. Records carry no time of their own, but some say when something happened, and every
 * log file says when it was begun, all on the active copy's or the hub's clock. What belongs to a time ends before the
 * first record that is known to be later. What stands between two such records cannot be told apart, so a little more
 * than asked for may be taken, never less.
 *
 * A clock may have been wrong for a while. What says that it is later, and is followed by something that is not, proves
 * nothing: the search goes on to that. So one bad hour does not cut off the weeks behind it.
 */
import { decodeHeader, type LogFileHeader } from '../../log/log-file.ts';
import { type LogRecord, readFrame } from '../../log/record.ts';
import type { TransactionLog } from '../../log/transaction-log.ts';
import { decodeFact } from '../../store/facts.ts';

export type RestorePoint = { readonly lsn: number } | { readonly timeMs: number };

/** Goes through a log, files and records in their order, and finds where it stood at a time. */
export class TimeSearch {
  readonly #timeMs: number;
  #latestMs = Number.POSITIVE_INFINITY;
  #hasPassed = false;
  #lastLsn = 0;
  #endLsn = 0;
  #isLater = false;

  constructor(timeMs: number) {
    this.#timeMs = timeMs;
  }

  /** The last record that may belong to the requested time; 0 without one. */
  get endLsn(): number {
    return this.#endLsn;
  }

  /** Declares that the following items existed by then, so a later time in them was read from a wrong clock. */
  notAfter(timeMs: number): void {
    this.#latestMs = timeMs;
  }

  file({ createdMs }: LogFileHeader): void {
    if (this.#hasPassed || createdMs > this.#latestMs) return;
    this.#isLater = createdMs > this.#timeMs;
    if (!this.#isLater) this.#endLsn = this.#lastLsn;
  }

  /** Declares that the following records came after `timeMs`, whatever time they carry. */
  notBefore(timeMs: number): void {
    this.#hasPassed ||= timeMs > this.#timeMs && timeMs <= this.#latestMs;
  }

  record(record: LogRecord): void {
    if (this.#hasPassed) return;
    const statedMs = statedTimeMs(record);
    if (statedMs !== undefined && statedMs <= this.#latestMs) this.#isLater = statedMs > this.#timeMs;
    this.#lastLsn = record.lsn;
    if (!this.#isLater) this.#endLsn = record.lsn;
  }
}

/** Looks from the log file on that the database stands in: that one says whether the time lies before it. */
export async function lastLsnAt(
  { log, committedLsn }: { readonly log: TransactionLog; readonly committedLsn: number },
  timeMs: number,
): Promise<number> {
  const search = new TimeSearch(timeMs);
  const generation = (await log.reader.find(committedLsn))?.generation ?? log.firstGeneration;
  for await (const item of log.reader.readFile(generation)) {
    if (item.type === 'record') search.record(readFrame(item.frame));
    else {
      const header = decodeHeader(item.header);
      if (header !== undefined) search.file(header);
    }
  }
  return search.endLsn;
}

function statedTimeMs(record: LogRecord): number | undefined {
  const fact = decodeFact(record.kind, record.payload);
  if (fact.type === 'EpochStarted') return fact.timeMs;
  if (fact.type === 'MailboxCreated') return fact.createdMs;
  return fact.type === 'MessageDelivered' ? fact.acceptedMs : undefined;
}
