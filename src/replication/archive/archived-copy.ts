/** A copy as the archive's senders see it. */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { formatLsn } from '../../base/lsn.ts';
import { temporaryProblem } from '../../base/problem.ts';
import type { TransactionLog } from '../../log/transaction-log.ts';
import type { CopyFiles } from '../copy-files.ts';
import type { Archive } from './archive.ts';
import type { ArchiveLimits } from './limits.ts';

export interface CopyRole {
  /** Of an active copy; undefined on a passive one. */
  readonly epoch: number | undefined;
  /** It sends what has waited for so many times `turnMs`. */
  readonly turn: number;
  /** What it may send: committed, and in its log. */
  readonly committedLsn: number;
  /** How far the active copy has committed by now; undefined while this copy does not hear it. */
  readonly activeLsn: number | undefined;
}

export interface ArchivedCopy {
  readonly storageGroup: string;
  readonly files: CopyFiles;
  /** Undefined while it sends nothing: a standby copy, or one that is suspended, seeded or failed. */
  readonly role: () => CopyRole | undefined;
  /** Of the large messages in its packs. */
  readonly pieceBytes: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly yieldTurn: () => Promise<void>;
}

/** One log on its way into one archive. */
export interface Sending extends ArchivedCopy {
  readonly signature: string;
  readonly stream: Archive;
  readonly limits: ArchiveLimits;
}

/** The log is not cut, closed or replaced meanwhile. Problem('CopyNotOpen') */
export function withLog<T>(sending: Sending, work: (log: TransactionLog) => T | Promise<T>): Promise<T> {
  const { files, signature, role, storageGroup } = sending;
  return files.takeTurn(() => {
    if (files.isOpen && files.signature === signature && role() !== undefined) return work(files.log);
    throw temporaryProblem('CopyNotOpen', `Cannot archive ${storageGroup} from this copy: it is not open.`);
  });
}

/** Of the log file that holds the record `lsn`. Problem('LogTruncated') */
export function fileStartOf(log: TransactionLog, lsn: number): { generation: number; logFromLsn: number } {
  const header = log.reader.headerOfFileHolding(lsn);
  if (header !== undefined) return { generation: header.generation, logFromLsn: header.previousLsn };
  throw temporaryProblem('LogTruncated', `Cannot archive the log from ${formatLsn(lsn)} on: this copy lacks it.`);
}
