/**
 * Room for messages that clients upload by APPEND, over all sessions of a process: each lies in a file until the
 * storage group has it (imap/upload.ts). Who finds no room waits, and his connection with him; nobody is refused for
 * it. Who holds room and has fallen silent gives way when others wait. One APPEND may bring several messages: when all
 * who hold room wait for more of it, the last one gives way.
 *
 * One person has a share of the room. What he uploads beyond it waits for his own messages, and others go by.
 */

import { Semaphore } from '../../base/async/semaphore.ts';
import type { Clock } from '../../base/clock.ts';
import type { OpenTempFile } from '../../base/temp-file.ts';
import { GIB, KIB, MIB } from '../../base/units.ts';

export const uploadLimits = {
  /** In files, as much as a hub has for mail that comes. */
  maxBytes: 2 * GIB,
  /** Of one mailbox's sessions. */
  shareBytes: 64 * MIB,
  /** So much of one command needs no file, and does not wait. */
  inMemoryBytes: 256 * KIB,
  /** Of those that are looked through and stored at the same time; there is room for the largest one. */
  maxWholeBytes: 64 * MIB,
  silenceMs: 30_000,
  lookMs: 5_000,
};

export interface Uploader {
  readonly mailboxId: number;
  evict(): void;
}

interface Hold {
  bytes: number;
  /** Infinity: it has all come. */
  heardMs: number;
}

interface Wait {
  readonly bytes: number;
  readonly go: () => void;
}

export class UploadSpace {
  readonly openFile: OpenTempFile;
  readonly #clock: Clock;
  readonly #maxBytes: number;
  readonly #memory = new Semaphore(Number.POSITIVE_INFINITY, uploadLimits.maxWholeBytes);
  readonly #held = new Map<Uploader, Hold>();
  /** By mailbox; the holders oldest first. */
  readonly #shares = new Map<number, { bytes: number; readonly holders: Set<Uploader> }>();
  /** In the order in which they came. */
  readonly #waiting = new Map<Uploader, Wait>();
  #bytes = 0;
  #isEvictionScheduled = false;

  constructor(clock: Clock, openFile: OpenTempFile, maxBytes = uploadLimits.maxBytes) {
    this.openFile = openFile;
    this.#clock = clock;
    this.#maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Resolves when there is room, or the uploader has left or gives way. One at a time for each uploader. */
  reserve(bytes: number, uploader: Uploader): Promise<void> {
    return new Promise((go) => {
      this.#waiting.set(uploader, { bytes, go });
      this.#admit();
      if (this.#waiting.has(uploader)) this.#scheduleEviction();
    });
  }

  /** Something of what he uploads has come. */
  onActivity(uploader: Uploader): void {
    const hold = this.#held.get(uploader);
    if (hold !== undefined) hold.heardMs = Math.max(hold.heardMs, this.#clock.monotonicMs());
  }

  /** All of it has come, and is on its way to the storage group: that its client says nothing is no silence. */
  markComplete(uploader: Uploader): void {
    const hold = this.#held.get(uploader);
    if (hold !== undefined) hold.heardMs = Number.POSITIVE_INFINITY;
  }

  /** For work that has so many bytes of a file in memory. */
  withMemory<T>(bytes: number, work: () => Promise<T>): Promise<T> {
    return this.#memory.run(work, bytes);
  }

  /** The storage group has it, or it will not come any more. */
  release(uploader: Uploader): void {
    if (!this.#held.has(uploader) && !this.#waiting.has(uploader)) return;
    const bytes = this.#held.get(uploader)?.bytes ?? 0;
    this.#bytes -= bytes;
    this.#held.delete(uploader);
    const share = this.#shares.get(uploader.mailboxId);
    if (share?.holders.delete(uploader) === true) share.bytes -= bytes;
    if (share?.holders.size === 0) this.#shares.delete(uploader.mailboxId);
    this.#endWait(uploader);
    this.#admit();
  }

  #fits(bytes: number): boolean {
    return this.#held.size === 0 || this.#bytes + bytes <= this.#maxBytes;
  }

  /** The first of his sessions always is, or they could all wait for each other. */
  #isWithinShare(bytes: number, uploader: Uploader): boolean {
    const share = this.#shares.get(uploader.mailboxId);
    if (share === undefined) return true;
    const [first] = share.holders;
    return first === uploader || share.bytes + bytes <= uploadLimits.shareBytes;
  }

  #hold(bytes: number, uploader: Uploader): void {
    this.#bytes += bytes;
    const share = this.#shares.get(uploader.mailboxId) ?? { bytes: 0, holders: new Set() };
    this.#shares.set(uploader.mailboxId, { bytes: share.bytes + bytes, holders: share.holders.add(uploader) });
    const hold = this.#held.get(uploader) ?? { bytes: 0, heardMs: 0 };
    this.#held.set(uploader, { bytes: hold.bytes + bytes, heardMs: this.#clock.monotonicMs() });
  }

  #endWait(uploader: Uploader): void {
    const wait = this.#waiting.get(uploader);
    this.#waiting.delete(uploader);
    wait?.go();
  }

  /** One after the other: a large one that others pass by would never find room. */
  #admit(): void {
    for (const [uploader, { bytes }] of this.#waiting) {
      if (!this.#isWithinShare(bytes, uploader)) continue;
      if (!this.#fits(bytes)) return;
      this.#hold(bytes, uploader);
      this.#endWait(uploader);
    }
  }

  #scheduleEviction(): void {
    if (this.#isEvictionScheduled) return;
    this.#isEvictionScheduled = true;
    this.#clock.after(uploadLimits.lookMs, () => {
      this.#isEvictionScheduled = false;
      if (this.#waiting.size === 0) return;
      for (const uploader of this.#evictionCandidates()) {
        uploader.evict();
        this.#endWait(uploader);
      }
      this.#scheduleEviction();
    });
  }

  #evictionCandidates(): Uploader[] {
    const latestMs = this.#clock.monotonicMs() - uploadLimits.silenceMs;
    const holders = [...this.#held.keys()];
    // Who waits for us is not silent.
    const sending = holders.filter((uploader) => !this.#waiting.has(uploader));
    if (sending.length === 0) return holders.slice(-1);
    return sending.filter((uploader) => (this.#held.get(uploader)?.heardMs ?? 0) <= latestMs);
  }
}
