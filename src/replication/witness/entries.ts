/**
 * The entries of a witness log, and their encryption. An entry is a batch of the storage group's log, or a claim, which
 * is an entry without records. Entry 0 is a claim, and names the record after which the log starts.
 *
 * Entries are sealed like the archive's objects, under a key that only hosts with mail can derive. The log's id and the
 * entry's number are authenticated too, so a keeper can withhold the end of a log but cannot alter or reorder it.
 */
import { createHmac } from 'node:crypto';
import * as b from '../../base/binary.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { SALT_BYTES, seal, unseal } from '../archive/sealing.ts';
import { logBatch } from '../history/history-service.ts';

const OTHER_KEY = 'it was written with a key that is not in the secrets.key of this host';

const entryLayout = b.struct({
  /** The claim under which it was written. */
  claim: b.string,
  /** The last record of the log up to this entry, and that record's checksum. */
  lastLsn: b.u64,
  chain: b.u32,
  /** Empty, or it ends with a record. */
  items: logBatch,
});

export type Entry = b.ValueOf<typeof entryLayout>;
export type EntryItem = Entry['items'][number];

export class EntrySealer {
  readonly #id: string;
  readonly #random: Random;
  readonly #readKeys: () => readonly Uint8Array[];
  /** The host's keys as they were last read, and the log's keys that derive from them. */
  #secretsKeys: readonly Uint8Array[] | undefined;
  #keys: readonly Buffer[] = [];
  /** The keys that have sealed or opened an entry, the latest first. */
  #usedKeys: readonly Buffer[] = [];

  /** `readKeys` returns the host's keys, the current one first. Problem as for `checkKeys`. */
  constructor(id: string, readKeys: () => readonly Uint8Array[], random: Random) {
    this.#id = id;
    this.#random = random;
    this.#readKeys = readKeys;
    this.checkKeys();
  }

  /** Adopts the host's keys. Problem('WitnessLogKey') if they no longer open the whole log. Problem('KeyUnreadable') */
  checkKeys(): void {
    const secretsKeys = this.#readKeys();
    if (secretsKeys.length === 0 && this.#keys.length === 0) throw keyProblem('this host has no secrets.key yet');
    // A host that has lost the file fetches the same keys again.
    if (secretsKeys.length === 0 || secretsKeys === this.#secretsKeys) return;
    const keys = secretsKeys.map((key) => createHmac('sha256', key).update(`witness log\0${this.#id}`).digest());
    if (!this.#usedKeys.every((used) => hasKey(keys, used))) throw keyProblem(OTHER_KEY);
    [this.#secretsKeys, this.#keys] = [secretsKeys, keys];
  }

  /** Seals with the key that is current at this moment (K8). Problem as for `checkKeys`. */
  seal(number: number, entry: Entry): Buffer {
    this.checkKeys();
    const key = this.#keys[0] as Buffer;
    this.#noteUse(key);
    const sizeBytes = entry.items.reduce((sum, { bytes }) => sum + bytes.length + 8, 64);
    const plain = b.encode(entryLayout, entry, sizeBytes);
    return seal(key, `${this.#id}/${number}`, this.#random.bytes(SALT_BYTES), plain);
  }

  /** Problem('WitnessLogKey' | 'WitnessLogDamaged' | 'KeyUnreadable') */
  open(number: number, sealed: Buffer): Entry {
    this.checkKeys();
    for (const key of [...this.#usedKeys, ...this.#keys.filter((each) => !hasKey(this.#usedKeys, each))]) {
      const plain = this.#unseal(key, number, sealed);
      if (plain === undefined) continue;
      this.#noteUse(key);
      return b.decode(entryLayout, plain);
    }
    throw keyProblem(OTHER_KEY);
  }

  #noteUse(key: Buffer): void {
    this.#usedKeys = [key, ...this.#usedKeys.filter((used) => !used.equals(key))];
  }

  /** Undefined if the entry was sealed with another key. */
  #unseal(key: Buffer, number: number, sealed: Buffer): Buffer | undefined {
    try {
      return unseal(key, `${this.#id}/${number}`, sealed, 'the witness log');
    } catch (cause) {
      if (isProblem(cause, 'ArchiveKeyWrong')) return undefined;
      if (!isProblem(cause)) throw cause;
      throw new Problem('WitnessLogDamaged', `Cannot use the witness log: entry ${number} is damaged`, { cause });
    }
  }
}

function hasKey(keys: readonly Buffer[], key: Buffer): boolean {
  return keys.some((each) => each.equals(key));
}

function keyProblem(state: string): Problem {
  return new Problem('WitnessLogKey', `Cannot use the witness log: ${state}`);
}
