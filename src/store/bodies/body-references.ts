/**
 * Maintains the reference counts of bodies, by ranges of UIDs. An unreferenced body loses its row at once; its bytes
 * stay until the whole pack is empty. A head (contents.ts) holds a reference to its body until it is deleted itself.
 */
import type { StatementSync } from 'node:sqlite';
import type { UidRange } from '../../mail/uid-set.ts';
import type { Database } from '../database/database.ts';
import { NEXT_BODY } from '../database/schema.ts';

export class BodyReferences {
  readonly #database: Database;
  readonly #hold: StatementSync;
  readonly #release: StatementSync;
  readonly #delete: StatementSync;
  readonly #releaseOne: StatementSync;
  readonly #deleteOne: StatementSync;

  constructor(database: Database, table: 'message' | 'retained') {
    this.#database = database;
    const run = `${table} WHERE folder = ? AND uid BETWEEN ? AND ?`;
    const move = (sign: '+' | '-') =>
      `UPDATE body SET references_count = references_count ${sign} run.uses
        FROM (SELECT body, count(*) AS uses FROM ${run} GROUP BY body) AS run WHERE body.id = run.body`;
    this.#hold = database.prepare(move('+'));
    this.#release = database.prepare(move('-'));
    this.#delete = database.prepare(
      `DELETE FROM body WHERE references_count = 0 AND id IN (SELECT body FROM ${run}) 
        RETURNING pack, ${NEXT_BODY}`,
    );
    this.#releaseOne = database.prepare('UPDATE body SET references_count = references_count - 1 WHERE id = ?');
    this.#deleteOne = database.prepare('DELETE FROM body WHERE id = ? AND references_count = 0 RETURNING pack');
  }

  /** Each of the run's rows will be there twice. */
  hold(folderId: number, { first, last }: UidRange): void {
    this.#hold.run(folderId, first, last);
  }

  /** The run's rows are about to go. */
  release(folderId: number, { first, last }: UidRange): void {
    this.#release.run(folderId, first, last);
    const gone = this.#delete.all(folderId, first, last) as unknown as readonly [number, number | null][];
    for (const [pack, nextBodyId] of gone) {
      this.#database.countBodies(pack, -1);
      if (nextBodyId !== null) this.#releaseNext(nextBodyId);
    }
  }

  #releaseNext(bodyId: number): void {
    this.#releaseOne.run(bodyId);
    const gone = this.#deleteOne.get(bodyId) as unknown as readonly [number] | undefined;
    if (gone !== undefined) this.#database.countBodies(gone[0], -1);
  }
}
