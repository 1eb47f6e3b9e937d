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
  /** The key that opened an entry comes first. A log keeps its key, because an absent node may lack a newer one. */
  #keys: readonly Buffer[];

  /** `secretsKeys`: the current one first. Problem('WitnessLogKey') if there is none. */
  constructor(id: string, secretsKeys: readonly Uint8Array[], random: Random) {
    if (secretsKeys.length === 0) throw keyProblem('this host has no secrets.key yet');
    this.#id = id;
    this.#random = random;
    this.#keys = secretsKeys.map((key) => createHmac('sha256', key).update(`witness log\0${id}`).digest());
  }

  seal(number: number, entry: Entry): Buffer {
    const sizeBytes = entry.items.reduce((sum, { bytes }) => sum + bytes.length + 8, 64);
    const plain = b.encode(entryLayout, entry, sizeBytes);
    return seal(this.#keys[0] as Buffer, `${this.#id}/${number}`, this.#random.bytes(SALT_BYTES), plain);
  }

  /** Problem('WitnessLogKey' | 'WitnessLogDamaged') */
  open(number: number, sealed: Buffer): Entry {
    for (const key of this.#keys) {
      const plain = this.#unseal(key, number, sealed);
      if (plain === undefined) continue;
      this.#keys = [key, ...this.#keys.filter((other) => other !== key)];
      return b.decode(entryLayout, plain);
    }
    throw keyProblem('it was written with a key that is not in the secrets.key of this host');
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

function keyProblem(state: string): Problem {
  return new Problem('WitnessLogKey', `Cannot use the witness log: ${state}`);
}
