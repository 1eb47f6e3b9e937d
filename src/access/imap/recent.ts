/**
 * \Recent (RFC 3501 2.3.2): a message is recent for the first session that has its folder selected for writing and is
 * told of it, and for no other. Sessions ask the process's memory; the store notes it a moment later, behind the
 * answer, so that a session after a restart or a takeover gets what came since, and not the whole folder. What a crash
 * keeps from being noted is told as new once more, which is what the RFC wants when it cannot be known.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { Folder, MailStore } from '../../store/mail-store.ts';

/** News of a moment are noted together: a folder that takes much mail while a client idles costs few records. */
const NOTE_DELAY_MS = 50;

export interface RecentOptions {
  readonly store: MailStore;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class RecentRegistry {
  readonly #options: RecentOptions;
  /** By folder: the first UID that nobody has been told of. Bounded by the number of folders. */
  readonly #untold = new Map<number, number>();
  readonly #toSave = new Set<number>();

  constructor(options: RecentOptions) {
    this.#options = options;
  }

  /** Of `uids` (ascending), those that are the caller's: from now on nobody else's. */
  claim(folder: Folder, uids: ArrayLike<number>): readonly number[] {
    const untold = this.#untoldFrom(folder);
    const last = uids[uids.length - 1] ?? 0;
    if (last < untold) return [];
    this.#untold.set(folder.id, last + 1);
    this.#saveSoon(folder.id);
    const claimed: number[] = [];
    for (let index = firstFrom(uids, untold); index < uids.length; index++) claimed.push(uids[index] ?? 0);
    return claimed;
  }

  /** Whether there is nothing to count. */
  isAllTold(folder: Folder): boolean {
    return this.#untoldFrom(folder) >= folder.uidNext;
  }

  /** How many of `uids` nobody has been told of, without taking them: for EXAMINE and STATUS. */
  count(folder: Folder, uids: ArrayLike<number>): number {
    return uids.length - firstFrom(uids, this.#untoldFrom(folder));
  }

  #untoldFrom(folder: Folder): number {
    const known = this.#untold.get(folder.id) ?? this.#options.store.recentMarks.untoldFrom(folder);
    this.#untold.set(folder.id, known);
    return known;
  }

  #saveSoon(folderId: number): void {
    if (this.#toSave.has(folderId)) return;
    this.#toSave.add(folderId);
    this.#options.clock.after(NOTE_DELAY_MS, () => void this.#save(folderId));
  }

  async #save(folderId: number): Promise<void> {
    this.#toSave.delete(folderId);
    const { store, logger } = this.#options;
    try {
      await store.recentMarks.note(folderId, this.#untold.get(folderId) ?? 1);
    } catch (error) {
      // The folder is gone, this copy no longer serves, or the log takes nothing now: the next news are noted again.
      if (!isProblem(error)) logger.error({ folderId, reason: messageOf(error) }, 'imap.recent.failed');
    }
  }
}

/** Index of the first of `uids` (ascending) that is `uid` or above; looked for from the end. */
function firstFrom(uids: ArrayLike<number>, uid: number): number {
  let start = uids.length;
  while (start > 0 && (uids[start - 1] ?? 0) >= uid) start--;
  return start;
}
