/**
 * What the queue keeps of delivered mail for a takeover that loses records: the last megabytes, and some days at most.
 * The days are counted between times of acceptance, as the copies count them when they forget ids: no restart begins
 * them again, and what comes back from here is always recognised.
 *
 * The mail of each hub has a shelf with these bounds. So neither the flood nor the clock of another hub costs this one
 * any of its own.
 */
import type { TransportSettings } from '../../settings/transport-settings.ts';

interface Retained {
  readonly sizeBytes: number;
  readonly acceptedMs: number;
}

interface Shelf {
  /** Longest retained first. */
  readonly retained: Map<string, Retained>;
  bytes: number;
  latestMs: number;
}

export class Dumpster {
  readonly #settings: () => TransportSettings;
  readonly #host: string;
  /** By the hub that took the mail. */
  readonly #shelves = new Map<string, Shelf>();
  #messages = 0;
  #bytes = 0;

  /** `host`: this one. */
  constructor(settings: () => TransportSettings, host: string) {
    this.#settings = settings;
    this.#host = host;
  }

  get messages(): number {
    return this.#messages;
  }

  get bytes(): number {
    return this.#bytes;
  }

  add(key: string, owner: string, message: Retained): void {
    this.delete(key);
    const shelf = this.#shelves.get(owner) ?? { retained: new Map(), bytes: 0, latestMs: 0 };
    this.#shelves.set(owner, shelf);
    shelf.retained.set(key, message);
    shelf.bytes += message.sizeBytes;
    shelf.latestMs = message.acceptedMs;
    this.#messages += 1;
    this.#bytes += message.sizeBytes;
  }

  delete(key: string): void {
    for (const shelf of this.#shelves.values()) {
      const message = shelf.retained.get(key);
      if (message === undefined) continue;
      shelf.retained.delete(key);
      shelf.bytes -= message.sizeBytes;
      this.#messages -= 1;
      this.#bytes -= message.sizeBytes;
    }
  }

  /** Lets go of those that are too much or too old, and says which. */
  shrink(): readonly string[] {
    const { maxDumpsterBytes, maxDumpsterMs } = this.#settings();
    // The shelf of a hub that is gone grows old too.
    const ownLatestMs = this.#shelves.get(this.#host)?.latestMs ?? 0;
    const gone: string[] = [];
    for (const shelf of this.#shelves.values()) {
      const latestMs = Math.max(shelf.latestMs, ownLatestMs);
      for (const [key, { acceptedMs }] of shelf.retained) {
        if (shelf.bytes <= maxDumpsterBytes && latestMs - acceptedMs <= maxDumpsterMs) break;
        this.delete(key);
        gone.push(key);
      }
    }
    return gone;
  }
}
