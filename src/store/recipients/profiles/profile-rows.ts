/** The tables `profile` and `photo_chunk`. */
import { KIB } from '../../../base/units.ts';
import type { DirectoryProfile, Profile } from '../../../mail/profile.ts';
import type { Database } from '../../database/database.ts';
import { TableRows } from '../../database/table-rows.ts';
import type { FactOf } from '../../facts.ts';

/** SQLite reads all of a long row whenever a lookup compares its key. Replay depends on this size. */
const CHUNK_BYTES = 8 * KIB;

export interface StoredProfile {
  /** Absent if it is empty. */
  readonly profile?: Profile | undefined;
  /** What the user directory had when it was last read. Absent if that was nothing. */
  readonly imported?: DirectoryProfile | undefined;
}

export class ProfileRows {
  readonly #database: Database;
  readonly #profiles: TableRows;
  readonly #chunks: TableRows;

  constructor(database: Database) {
    this.#database = database;
    this.#profiles = new TableRows(database, 'profile');
    this.#chunks = new TableRows(database, 'photo_chunk');
  }

  /** False until the cluster has the format level for profiles. */
  get exist(): boolean {
    return this.#database.has('profile');
  }

  of(mailboxId: number): StoredProfile {
    const [row] = this.#profiles.where('mailbox = ?', mailboxId);
    return row === undefined ? {} : JSON.parse(String(row[1]));
  }

  /** Empty if there is none. */
  photoOf(mailboxId: number): Buffer {
    return Buffer.concat(this.#chunks.where('mailbox = ?', mailboxId).map((row) => row[2] as Uint8Array));
  }

  /** For apply.ts, the only writer. */
  set({ mailboxId, json, photo }: FactOf<'ProfileSet'>): void {
    if (json === '{}') this.#profiles.remove('mailbox = ?', mailboxId);
    else this.#profiles.put(mailboxId, json);
    if (photo === null) return;
    this.#chunks.remove('mailbox = ?', mailboxId);
    for (let start = 0; start < photo.length; start += CHUNK_BYTES)
      this.#chunks.put(mailboxId, start, photo.subarray(start, start + CHUNK_BYTES));
  }
}
