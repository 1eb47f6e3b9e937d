/** Where a database has its people, its commands and the states of its outbox: that depends on its schema. */

import type { Database } from './database/database.ts';
import { SCHEMA_VERSION_WITH_OWN_TABLES } from './database/migrations.ts';
import { AnnotatedCommands } from './legacy-rows/annotated-commands.ts';
import { AnnotatedOutgoing } from './legacy-rows/annotated-outgoing.ts';
import { AnnotatedRecipients } from './legacy-rows/annotated-recipients.ts';
import { type CommandRows, CommandTable } from './messages/command-rows.ts';
import { type OutgoingRows, OutgoingTable } from './outbox/outgoing-rows.ts';
import type { RecipientRows } from './recipients/recipient-rows.ts';
import { RecipientTables } from './recipients/recipient-tables.ts';

export interface RowsBySchema {
  readonly recipients: RecipientRows;
  readonly commands: CommandRows;
  readonly outgoing: OutgoingRows;
}

/** To be asked at each use: a migration may come, and a rollback may take it back. */
export function rowsBySchema(database: Database): () => RowsBySchema {
  const tables = {
    recipients: new RecipientTables(database),
    commands: new CommandTable(database),
    outgoing: new OutgoingTable(database),
  };
  const annotated = {
    recipients: new AnnotatedRecipients(database),
    commands: new AnnotatedCommands(database),
    outgoing: new AnnotatedOutgoing(database),
  };
  return () => (database.schemaVersion >= SCHEMA_VERSION_WITH_OWN_TABLES ? tables : annotated);
}
