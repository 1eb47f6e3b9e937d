/** The records about whose a mailbox is, as rows (people-rows.ts). Part of apply.ts, the only writer. */
import type { StatementSync } from 'node:sqlite';
import type { Database, Prepared } from '../database/database.ts';
import { migratedTables, ownerOf } from '../database/migrations.ts';
import { noteRemoval } from '../database/passed-time.ts';
import { expectRows, impossible } from '../database/record-problem.ts';
import { SCHEMA_VERSION_WITH_PEOPLE } from '../database/schema.ts';
import type { FactOf } from '../facts.ts';
import type { FolderEvent } from '../mail-store.ts';
import type { Queries } from '../queries.ts';
import { REMOVED_KEY } from './mailbox-rows.ts';

/** All ways in which something belongs to a mailbox that has no folders any more. */
const LEFT_OF_MAILBOX = [
  'mailbox WHERE id = ?',
  'mailbox_usage WHERE mailbox = ?',
  'mailbox_limit WHERE mailbox = ?',
  'subscription WHERE mailbox = ?',
  'annotation WHERE mailbox = ?',
  'folder_right WHERE grantee = ?',
];

const SQL = {
  name: 'UPDATE mailbox SET address = ?, address_key = ?, display_name = ? WHERE id = ?',
  remove: `UPDATE mailbox SET address_key = '${REMOVED_KEY}' || guid WHERE id = ?`,
  insertGroup: 'INSERT INTO mailbox VALUES (?, ?, ?, ?, ?, NULL, ?)',
  insertUsage: 'INSERT INTO mailbox_usage VALUES (?, 0, 0)',
  folders: 'SELECT id FROM folder WHERE mailbox = ?',
};

export class PeopleWriter {
  readonly #database: Database;
  readonly #sql: Prepared<typeof SQL>;
  readonly #queries: Queries;
  readonly #purge: readonly StatementSync[];

  constructor(database: Database, queries: Queries) {
    const prepare = (sql: string) => database.prepare(sql);
    this.#database = database;
    this.#queries = queries;
    this.#sql = database.prepareAll(SQL);
    this.#purge = LEFT_OF_MAILBOX.map((rows) => prepare(`DELETE FROM ${rows}`));
  }

  named({ mailboxId, displayName, address, others }: FactOf<'MailboxNamed'>): FolderEvent[] {
    this.#database.takeSchemaStep(SCHEMA_VERSION_WITH_PEOPLE);
    expectRows(1, this.#sql.name.run(address.address, address.key, displayName, mailboxId), 'the mailbox');
    this.#queries.people.setAddresses(mailboxId, others);
    return [];
  }

  /** To whoever looks into its folders they are gone. */
  removed({ mailboxId, removedMs }: FactOf<'MailboxRemoved'>, lsn: number): FolderEvent[] {
    this.#database.takeSchemaStep(SCHEMA_VERSION_WITH_PEOPLE);
    expectRows(1, this.#sql.remove.run(mailboxId), 'the mailbox');
    this.#queries.people.setRemoved({ mailboxId, removedMs });
    noteRemoval(this.#database.tally, removedMs);
    return this.#folderIds(mailboxId).map((folderId) => ({ type: 'deleted', folderId, lsn }));
  }

  purged({ mailboxId }: FactOf<'MailboxPurged'>): FolderEvent[] {
    if (this.#folderIds(mailboxId).length > 0) throw impossible(`mailbox ${mailboxId} has folders`);
    this.#queries.people.forget(mailboxId);
    for (const statement of this.#purge) statement.run(mailboxId);
    for (const table of migratedTables(this.#database.schemaVersion))
      if (ownerOf(table) === 'mailbox') this.#database.prepare(`DELETE FROM ${table} WHERE mailbox = ?`).run(mailboxId);
    return [];
  }

  recipientsSet(fact: FactOf<'TakersSet'>): FolderEvent[] {
    this.#database.takeSchemaStep(SCHEMA_VERSION_WITH_PEOPLE);
    this.#queries.people.setRecipients(fact);
    return [];
  }

  groupCreated({ id, guid, address, displayName, createdMs }: FactOf<'GroupCreated'>): FolderEvent[] {
    this.#database.takeSchemaStep(SCHEMA_VERSION_WITH_PEOPLE);
    this.#sql.insertGroup.run(id, guid, address.address, address.key, displayName, createdMs);
    this.#sql.insertUsage.run(id);
    this.#queries.people.addGroup(id);
    const { tally } = this.#database;
    tally.nextMailboxId = Math.max(tally.nextMailboxId, id + 1);
    return [];
  }

  #folderIds(mailboxId: number): number[] {
    return (this.#sql.folders.all(mailboxId) as unknown as readonly (readonly [number])[]).map(([id]) => id);
  }
}
