/** The records about whose a mailbox is, as rows (people-queries.ts). Part of apply.ts, the only writer. */
import type { StatementSync } from 'node:sqlite';
import type { Database } from '../database/database.ts';
import { migratedTables } from '../database/migrations.ts';
import { noteRemoval } from '../database/passed-time.ts';
import { expectRows, impossible } from '../database/record-problem.ts';
import { SCHEMA_VERSION_WITH_PEOPLE } from '../database/schema.ts';
import type { FolderEvent } from '../mail-store.ts';
import { REMOVED_KEY } from '../queries.ts';
import type { GroupCreated, MailboxNamed, MailboxPurged, MailboxRemoved, TakersSet } from './people-facts.ts';
import {
  addressName,
  beginsWith,
  groupName,
  OF_ALL,
  OF_MAILBOX,
  PEOPLE,
  RECIPIENTS,
  removalName,
} from './people-queries.ts';

/** All ways in which something belongs to a mailbox that has no folders any more. */
const LEFT_OF_MAILBOX = [
  'mailbox WHERE id = ?',
  'mailbox_usage WHERE mailbox = ?',
  'mailbox_limit WHERE mailbox = ?',
  'subscription WHERE mailbox = ?',
  'annotation WHERE mailbox = ?',
  'folder_right WHERE grantee = ?',
];

export class PeopleWriter {
  readonly #database: Database;
  readonly #name: StatementSync;
  readonly #remove: StatementSync;
  readonly #set: StatementSync;
  readonly #free: StatementSync;
  readonly #forgetAddresses: StatementSync;
  readonly #forget: StatementSync;
  readonly #forgetRecipients: StatementSync;
  readonly #insertGroup: StatementSync;
  readonly #insertUsage: StatementSync;
  readonly #folders: StatementSync;
  readonly #purge: readonly StatementSync[];
  readonly #forgetMove: StatementSync;

  constructor(database: Database) {
    const prepare = (sql: string) => database.prepare(sql);
    this.#database = database;
    this.#name = prepare('UPDATE mailbox SET address = ?, address_key = ?, display_name = ? WHERE id = ?');
    this.#remove = prepare(`UPDATE mailbox SET address_key = '${REMOVED_KEY}' || guid WHERE id = ?`);
    this.#set = prepare(`INSERT OR REPLACE INTO annotation VALUES (?, 0, ${PEOPLE}, ?, ?)`);
    // Somebody else may have the address since the mailbox was removed.
    this.#free = prepare(
      `DELETE FROM ${OF_ALL} AND value = ? AND name IN (SELECT name FROM ${OF_MAILBOX} AND ${beginsWith('address')})`,
    );
    this.#forgetAddresses = prepare(`DELETE FROM ${OF_MAILBOX} AND ${beginsWith('address')}`);
    this.#forget = prepare(`DELETE FROM ${OF_ALL} AND name = ?`);
    this.#forgetRecipients = prepare(`DELETE FROM ${OF_MAILBOX} AND name = '${RECIPIENTS}'`);
    this.#insertGroup = prepare('INSERT INTO mailbox VALUES (?, ?, ?, ?, ?, NULL, ?)');
    this.#insertUsage = prepare('INSERT INTO mailbox_usage VALUES (?, 0, 0)');
    this.#folders = prepare('SELECT id FROM folder WHERE mailbox = ?');
    this.#forgetMove = prepare(
      `DELETE FROM ${OF_ALL} AND value = ? AND (${beginsWith('moved')} OR ${beginsWith('expected')})`,
    );
    this.#purge = LEFT_OF_MAILBOX.map((rows) => prepare(`DELETE FROM ${rows}`));
  }

  named({ mailboxId, displayName, address, others }: MailboxNamed): FolderEvent[] {
    this.#database.takeSchemaStep(SCHEMA_VERSION_WITH_PEOPLE);
    const id = bytesOf(mailboxId);
    this.#free.run(id, mailboxId);
    this.#forgetAddresses.run(mailboxId);
    this.#forget.run(removalName(mailboxId));
    expectRows(1, this.#name.run(address.address, address.key, displayName, mailboxId), 'the mailbox');
    for (const other of others) {
      this.#set.run(mailboxId, addressName(other.key), Buffer.from(other.address));
      this.#set.run(0, addressName(other.key), id);
    }
    return [];
  }

  /** To whoever looks into its folders they are gone. */
  removed({ mailboxId, removedMs }: MailboxRemoved, lsn: number): FolderEvent[] {
    this.#database.takeSchemaStep(SCHEMA_VERSION_WITH_PEOPLE);
    expectRows(1, this.#remove.run(mailboxId), 'the mailbox');
    this.#free.run(bytesOf(mailboxId), mailboxId);
    this.#set.run(0, removalName(mailboxId), bytesOf(removedMs));
    noteRemoval(this.#database.tally, removedMs);
    return this.#folderIds(mailboxId).map((folderId) => ({ type: 'deleted', folderId, lsn }));
  }

  purged({ mailboxId }: MailboxPurged): FolderEvent[] {
    if (this.#folderIds(mailboxId).length > 0) throw impossible(`mailbox ${mailboxId} has folders`);
    this.#forget.run(removalName(mailboxId));
    this.#forget.run(groupName(mailboxId));
    this.#forgetMove.run(bytesOf(mailboxId));
    for (const statement of this.#purge) statement.run(mailboxId);
    for (const table of migratedTables(this.#database.schemaVersion))
      this.#database.prepare(`DELETE FROM ${table} WHERE mailbox = ?`).run(mailboxId);
    return [];
  }

  recipientsSet({ mailboxId, keepsCopy, recipientIds }: TakersSet): FolderEvent[] {
    this.#database.takeSchemaStep(SCHEMA_VERSION_WITH_PEOPLE);
    if (recipientIds.length === 0) this.#forgetRecipients.run(mailboxId);
    else this.#set.run(mailboxId, RECIPIENTS, Buffer.from(JSON.stringify({ keepsCopy, takerIds: recipientIds })));
    return [];
  }

  groupCreated({ id, guid, address, displayName, createdMs }: GroupCreated): FolderEvent[] {
    this.#database.takeSchemaStep(SCHEMA_VERSION_WITH_PEOPLE);
    this.#insertGroup.run(id, guid, address.address, address.key, displayName, createdMs);
    this.#insertUsage.run(id);
    this.#set.run(0, groupName(id), Buffer.alloc(0));
    const { tally } = this.#database;
    tally.nextMailboxId = Math.max(tally.nextMailboxId, id + 1);
    return [];
  }

  #folderIds(mailboxId: number): number[] {
    return (this.#folders.all(mailboxId) as unknown as readonly (readonly [number])[]).map(([id]) => id);
  }
}

function bytesOf(number: number): Buffer {
  return Buffer.from(String(number));
}
