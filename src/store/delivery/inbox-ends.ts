/**
 * Where the next message of an inbox goes. To read the folder's row for each delivery was a twentieth of a copy's work
 * in a flood. So it is read once, and counted on while nothing but deliveries come.
 *
 * That holds only until the next commit. A row that is changed gets a new checksum (row-sum.ts), so one that may have
 * come from the disk again must be checked again.
 */
import { INBOX } from '../../mail/mailbox-name.ts';
import type { Database } from '../database/database.ts';
import type { Fact } from '../facts.ts';
import type { Folder } from '../mail-store.ts';
import type { Queries } from '../queries.ts';

export type FolderEnd = Pick<Folder, 'id' | 'name' | 'uidNext'>;

export class InboxEnds {
  readonly #queries: Queries;
  readonly #database: Pick<Database, 'committedLsn'>;
  /** By mailbox. No more than got mail since the last commit. */
  readonly #known = new Map<number, FolderEnd>();
  #committedLsn = 0;

  constructor(queries: Queries, database: Pick<Database, 'committedLsn'>) {
    this.#queries = queries;
    this.#database = database;
  }

  /** Undefined: it has no inbox. */
  of(mailboxId: number): FolderEnd | undefined {
    if (this.#committedLsn !== this.#database.committedLsn) this.#known.clear();
    this.#committedLsn = this.#database.committedLsn;
    const end = this.#known.get(mailboxId) ?? this.#queries.folderByName(mailboxId, INBOX);
    if (end !== undefined) this.#known.set(mailboxId, end);
    return end;
  }

  /** Changes that were applied. */
  note(facts: readonly Fact[]): void {
    for (const fact of facts) {
      if (fact.type !== 'MessageDelivered') return this.#known.clear();
      for (const { mailboxId, folderId, uid } of fact.targets) {
        const end = this.#known.get(mailboxId);
        if (end?.id === folderId) this.#known.set(mailboxId, { id: folderId, name: end.name, uidNext: uid + 1 });
      }
    }
  }
}
