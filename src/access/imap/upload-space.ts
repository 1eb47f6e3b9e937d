/**
 * Limits the disk space for APPEND uploads across all sessions of a process. An upload stays in a file until the
 * storage group has it (upload.ts). If space runs out, the connection waits and is not refused. While others wait, a
 * holder whose client has gone silent is evicted. An APPEND may carry several messages, so all holders may be waiting
 * for more space: then the last one is evicted.
 *
 * Each mailbox has a share. Uploads beyond it wait for that mailbox's earlier ones, and other mailboxes overtake them.
 */

import { Semaphore } from '../../base/async/semaphore.ts';
import type { Clock } from '../../base/clock.ts';
import type { OpenTempFile } from '../../base/temp-file.ts';
import { GIB, KIB, MIB } from '../../base/units.ts';

export const uploadLimits = {
  /** The total size of the files, the same as a hub allows for incoming mail. */
  maxBytes: 2 * GIB,
  /** For all sessions of one mailbox. */
  shareBytes: 64 * MIB,
  /** This much of one command stays in memory, and never waits. */
  inMemoryBytes: 256 * KIB,
  /** For complete uploads that are being parsed and stored at the same time. The largest message fits. */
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
  /** When data last arrived. Infinity once the upload is complete. */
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
  /** In order of arrival. */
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

  /** Resolves when there is space, or the uploader is released or evicted. One call at a time per uploader. */
  reserve(bytes: number, uploader: Uploader): Promise<void> {
    return new Promise((go) => {
      this.#waiting.set(uploader, { bytes, go });
      this.#admit();
      if (this.#waiting.has(uploader)) this.#scheduleEviction();
    });
  }

  onActivity(uploader: Uploader): void {
    const hold = this.#held.get(uploader);
    if (hold !== undefined) hold.heardMs = Math.max(hold.heardMs, this.#clock.monotonicMs());
  }

  /** The upload is complete and is being stored, so the client's silence no longer counts. */
  markComplete(uploader: Uploader): void {
    const hold = this.#held.get(uploader);
    if (hold !== undefined) hold.heardMs = Number.POSITIVE_INFINITY;
  }

  /** Runs work that loads `bytes` of a file, within `maxWholeBytes`. */
  withMemory<T>(bytes: number, work: () => Promise<T>): Promise<T> {
    return this.#memory.run(work, bytes);
  }

  /** Call this when the upload has been stored or abandoned. */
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

  /** A mailbox's oldest holder is always within its share, or its sessions could deadlock. */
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

  /** Admits in order: a large upload would starve if smaller ones could overtake it. */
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
    // An uploader that waits for space is not silent.
    const sending = holders.filter((uploader) => !this.#waiting.has(uploader));
    if (sending.length === 0) return holders.slice(-1);
    return sending.filter((uploader) => (this.#held.get(uploader)?.heardMs ?? 0) <= latestMs);
  }
}
