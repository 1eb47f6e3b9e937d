/**
 * The rows of schema 10's tables come from the annotations, in the record that makes these tables. It needs no turns:
 * people are few beside messages, and commands and the outbox have their bounds (limits.ts). Every row is checked as it
 * is read, so that no damage gets a new checksum.
 */
import { present } from '../../base/assert.ts';
import type { Database } from '../database/database.ts';
import { SCHEMA_VERSION_WITH_OWN_TABLES, strayRows } from '../database/migrations.ts';
import { CommandTable } from '../messages/command-rows.ts';
import { OutgoingTable } from '../outbox/outgoing-rows.ts';
import { wordsOf } from '../people/people-notes.ts';
import { PeopleTables } from '../people/people-tables.ts';
import { AnnotatedCommands } from './annotated-commands.ts';
import { AnnotatedOutgoing, OUTGOING_STATES } from './annotated-outgoing.ts';
import { AnnotatedPeople, RECIPIENTS, type RecipientsHere } from './annotated-people.ts';

/** Problem('DatabaseDamaged') */
export function leaveAnnotations(database: Database): void {
  const left = [...movePeople(database), moveCommands(database), moveOutgoing(database)];
  // Repair may have left annotations of a mailbox that was lost.
  const strays = strayRows(SCHEMA_VERSION_WITH_OWN_TABLES).map(({ rows }) => rows);
  for (const rows of [...left, ...strays]) database.prepare(`DELETE FROM ${rows}`).run();
}

/** Each of these returns the rows that it has copied, as SQL behind FROM. */
function movePeople(database: Database): readonly string[] {
  const [from, to] = [new AnnotatedPeople(database), new PeopleTables(database)];
  for (const removal of from.removals()) to.setRemoved(removal);
  for (const id of from.groupIds()) to.addGroup(id);
  for (const { mailboxId, name, value } of [...from.people.all(), ...from.senders.all()]) {
    const [word, key] = wordsOf(name);
    if (name === RECIPIENTS) {
      const { keepsCopy, takerIds } = JSON.parse(value.toString()) as RecipientsHere;
      to.setRecipients({ mailboxId, keepsCopy, recipientIds: takerIds });
    } else if (word === 'address' && mailboxId !== 0)
      to.addAddress(mailboxId, { key, address: value.toString() }, from.ownerOf(key) === mailboxId);
    else if (!['address', 'removed', 'group'].includes(word)) to.note({ mailboxId, values: [{ name, value }] });
  }
  return [from.people.rows, from.senders.rows];
}

function moveCommands(database: Database): string {
  const [from, to] = [new AnnotatedCommands(database), new CommandTable(database)];
  for (const row of from.all()) to.add(row);
  return from.commands.rows;
}

function moveOutgoing(database: Database): string {
  const [from, to] = [new AnnotatedOutgoing(database), new OutgoingTable(database)];
  for (const [folderId, uid] of from.all())
    to.set(folderId, uid, present(from.stateOf(folderId, uid), 'It was listed just now'));
  return OUTGOING_STATES;
}
