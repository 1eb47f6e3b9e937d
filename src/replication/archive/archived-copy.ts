/** A copy as the archive's senders see it. */

import { formatLsn } from '../../base/lsn.ts';
import { temporaryProblem } from '../../base/problem.ts';
import type { TransactionLog } from '../../log/transaction-log.ts';
import type { CopyFiles } from '../copy-files.ts';
import type { CopyOptions } from '../copy-options.ts';
import type { CopyStorage } from '../copy-storage.ts';
import type { Archive } from './archive.ts';
import type { Fork } from './branches.ts';
import type { ArchiveLimits } from './limits.ts';
import { retryDuringOutage } from './outage-retry.ts';
import type { Receipts } from './receipts.ts';

export interface CopyRole {
  /** Undefined on a passive copy. */
  readonly epoch: number | undefined;
  /** The copy sends the records that have waited for this multiple of `turnMs`. */
  readonly turn: number;
  /** The last record that the copy may send: it is committed, and in the copy's log. */
  readonly committedLsn: number;
  /** The active copy's commit point; undefined while this copy is not following it. */
  readonly activeLsn: number | undefined;
  /** The epoch of the active copy that reported `activeLsn`. */
  readonly activeEpoch?: number;
  /** On an active copy: the epoch of the last failover that the register records as a loss. */
  readonly lossEpoch?: number | undefined;
  /** On an active copy: the register named it as the owner at this monotonic time or later. */
  readonly confirmedMs?: number | undefined;
  /** This copy is or was active but does not hold its lease, so another copy may have taken over. */
  readonly mayBeReplaced?: boolean;
  readonly receipts?: Receipts;
}

export interface ArchivedCopy extends Pick<CopyOptions, 'storageGroup' | 'clock' | 'logger' | 'yieldTurn'> {
  readonly files: CopyFiles;
  /** Returns undefined while the copy sends nothing, because it is a standby, suspended, being seeded or failed. */
  readonly role: () => CopyRole | undefined;
  /** The piece size of the large messages in the copy's packs. */
  readonly pieceBytes: number;
  readonly storage: Pick<CopyStorage, 'disk' | 'freeBytes'>;
  /** The storage group's time in service; null while it is not known. */
  readonly servedMs: () => number | null;
  readonly onPutAside: () => void;
}

/** The context for sending one copy's log to one archive. */
export interface Sending extends ArchivedCopy {
  readonly signature: string;
  /** The stream's folder. */
  readonly root: Archive;
  /** The fork that began the branch to which the copy sends; undefined for the first branch. */
  readonly fork: Fork | undefined;
  /** The folder of that branch. */
  readonly stream: Archive;
  readonly limits: ArchiveLimits;
}

/** Problem('NotActive') */
export function checkActive({ role, storageGroup }: Sending, epoch: number): void {
  if (role()?.epoch === epoch) return;
  throw temporaryProblem('NotActive', `Cannot work on the archive of ${storageGroup}: this copy is no longer active.`);
}

/**
 * Requires the lease, because a successor may rely on an object that this copy considers unused. Problem('NotActive')
 */
export function checkMayRemove(sending: Sending, epoch: number): void {
  checkActive(sending, epoch);
  if (sending.role()?.mayBeReplaced !== true) return;
  const action = `Cannot remove what has expired from the archive of ${sending.storageGroup}`;
  throw temporaryProblem('NotActive', `${action}: this copy does not hold its lease. It tries again later.`);
}

/**
 * Repeats a call of the active copy's long work while the store is unreachable. Only the holder of the lease waits: a
 * successor removes the chunks of a base that nobody seems to work on. Problem('NotActive'), and those of `call`
 */
export function whileActive<T>(
  sending: Sending,
  { epoch, onWait }: { readonly epoch: number; readonly onWait?: (line: string) => void },
  call: () => Promise<T>,
): Promise<T> {
  const { clock, limits, role, storageGroup } = sending;
  let isRepeated = false;
  return retryDuringOutage({ clock, limitMs: limits.upkeepRetryLimitMs, onWait }, () => {
    if (isRepeated && (role()?.epoch !== epoch || role()?.mayBeReplaced === true)) {
      const state = 'this copy is no longer active, or does not hold its lease';
      throw temporaryProblem('NotActive', `Cannot work on the archive of ${storageGroup}: ${state}.`);
    }
    isRepeated = true;
    return call();
  });
}

/** Runs `work` while the log cannot be cut, closed or replaced. Problem('CopyNotOpen') */
export function withLog<T>(sending: Sending, work: (log: TransactionLog) => T | Promise<T>): Promise<T> {
  const { files, signature, role, storageGroup } = sending;
  return files.exclusive(() => {
    if (files.isOpen && files.signature === signature && role() !== undefined) return work(files.log);
    throw temporaryProblem('CopyNotOpen', `Cannot archive ${storageGroup} from this copy: it is not open.`);
  });
}

/** Locates the start of the log file that holds the record `lsn`. Problem('LogTruncated') */
export function fileStartOf(log: TransactionLog, lsn: number): { generation: number; logFromLsn: number } {
  const header = log.reader.headerOfFileHolding(lsn);
  if (header !== undefined) return { generation: header.generation, logFromLsn: header.previousLsn };
  throw temporaryProblem('LogTruncated', `Cannot archive the log from ${formatLsn(lsn)} on: this copy lacks it.`);
}
