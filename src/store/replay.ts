/**
 * Applies committed records in log order, on a passive copy and after a crash. A copy that becomes active opens a
 * StorageGroup on the same database. One that steps down creates a new Replayer, which rolls back to the last commit.
 */
import { assert } from '../base/assert.ts';
import { Applier, type StoredRecord } from './apply.ts';
import type { Packs } from './bodies/packs.ts';
import { type Checkpoint, commitStore } from './commit.ts';
import type { Database } from './database/database.ts';
import { Queries } from './queries.ts';

export class Replayer {
  readonly #database: Database;
  readonly #packs: Packs;
  readonly #queries: Queries;
  readonly #applier: Applier;
  #isCommitting = false;

  /** Starts at the last commit. The caller supplies the records after `appliedLsn`. */
  constructor({ database, packs }: { database: Database; packs: Packs }) {
    this.#database = database;
    this.#packs = packs;
    this.#queries = new Queries(database);
    this.#applier = new Applier(database, packs, this.#queries);
    this.#applier.rollback();
  }

  get appliedLsn(): number {
    return this.#database.appliedLsn;
  }

  /** Ignores a record that is already applied. Throws like Applier.apply. */
  apply(record: StoredRecord): void {
    assert(!this.#isCommitting, 'No record is applied while the database commits');
    this.#applier.apply(record);
  }

  /** Syncs the bodies, then commits the database. Resolves to the committed LSN. */
  async commitDatabase(checkpoint?: Checkpoint): Promise<number> {
    assert(!this.#isCommitting, 'One commit at a time');
    this.#isCommitting = true;
    try {
      if (this.#applier.failure !== undefined) throw this.#applier.failure;
      await this.#packs.sync();
      return await commitStore(this.#database, this.#packs, this.#queries, checkpoint);
    } catch (error) {
      this.#applier.refuse(error);
      throw error;
    } finally {
      this.#isCommitting = false;
    }
  }

  rollback(): void {
    assert(!this.#isCommitting, 'No rollback while the database commits');
    this.#applier.rollback();
  }
}
