/** Exports one mailbox of a restored copy as a Maildir (maildir-writer.ts), without touching the live mailbox. */

import { join } from 'node:path';
import { runToEnd } from '../../base/async/turns.ts';
import { Problem } from '../../base/problem.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { INBOX } from '../../mail/mailbox-name.ts';
import { seenBy } from '../../mail/read-marks.ts';
import { FilePackDevice } from '../../platform/disk/packs/pack-device.ts';
import { Packs } from '../../store/bodies/packs.ts';
import { CollectionIndex } from '../../store/collections/collection-index.ts';
import { asCollection, propertiesOf } from '../../store/collections/collections.ts';
import { exportedFiles } from '../../store/data/mailbox-data.ts';
import { Database } from '../../store/database/database.ts';
import type { Folder } from '../../store/mail-types.ts';
import { MailboxStateQueries } from '../../store/mailbox-state-queries.ts';
import { Queries } from '../../store/queries.ts';
import { type ExportedObjects, writeCollections } from '../export/collection-files.ts';
import { writeExportedFiles } from '../export/exported-files.ts';
import { type ExportedMailbox, MaildirWriter } from '../export/maildir-writer.ts';
import { mailboxInBackup } from './backup-mail.ts';

const PAGE_ROWS = 1_000;

interface Parts {
  readonly queries: Queries;
  readonly packs: Packs;
}

/**
 * `copy`: a copy's folder that is not in use. `address` may also be a GUID. `target`: an empty folder.
 * Problem('MailboxNotFound' | 'BodyDamaged')
 */
export async function exportMailbox(
  copy: string,
  signature: string,
  address: string,
  target: string,
): Promise<ExportedMailbox & ExportedObjects> {
  const database = new Database({ path: join(copy, 'database.sqlite'), signature: Buffer.from(signature, 'hex') });
  const packs = new Packs(new FilePackDevice(join(copy, 'packs')));
  try {
    const queries = new Queries(database);
    const mailbox = mailboxInBackup(queries, address);
    if (mailbox === undefined) {
      const known = queries.mailboxes().map((each) => each.address);
      const some = known.slice(0, 5).join(', ');
      throw new Problem(
        'MailboxNotFound',
        `Cannot restore ${address}: the backup has no such mailbox. It has ${some}.`,
      );
    }
    const writer = new MaildirWriter(target);
    const folders = queries.folders(mailbox.id);
    for (const folder of folders.filter(isMailFolder)) exportFolder({ queries, packs }, folder, writer);
    writer.subscribe(queries.subscriptions(mailbox.id));
    const mailboxState = new MailboxStateQueries(database);
    writeExportedFiles(target, exportedFiles({ queries, mailboxState }, mailbox));
    const collections = folders.flatMap((folder) => {
      const name = asCollection(folder);
      return name
        ? { ...name, properties: propertiesOf(mailboxState, folder), texts: textsOf({ queries, packs }, folder) }
        : [];
    });
    return { ...writer.written, ...(await writeCollections(target, collections)) };
  } finally {
    database.close();
    packs.close();
  }
}

function exportFolder(parts: Parts, stored: Folder, writer: MaildirWriter): void {
  const { id, name, uidValidity, uidNext } = stored;
  const { imported } = parts.queries;
  const ownValidity = imported.ownValidity(stored);
  const uidlOf = name === INBOX ? (uid: number) => imported.uidl(id, uid, ownValidity) : undefined;
  const folder = writer.folder(name, { uidValidity, uidNext, uidlOf });
  for (let first = 1; ;) {
    const rows = parts.queries.messages(id, first, MAX_UID, PAGE_ROWS);
    for (const row of rows) folder.add({ ...seenBy(row), bytes: bytesOf(parts, row.bodyId) });
    const last = rows.at(-1);
    if (last === undefined) return folder.close();
    first = last.uid + 1;
  }
}

function* textsOf(parts: Parts, { id }: Folder): Generator<string> {
  const body = (bodyId: number, start: number, end: number): Buffer => bytesOf(parts, bodyId, start, end);
  const index = runToEnd(new CollectionIndex({ queries: parts.queries, body }, id).catchUp());
  for (const entry of index.entries()) yield index.text(entry);
}

function bytesOf({ queries, packs }: Parts, bodyId: number, start?: number, end?: number): Buffer {
  const contents = queries.contents(bodyId);
  if (contents === undefined)
    throw new Problem('BodyDamaged', `Cannot restore a message: its body ${bodyId} is missing.`);
  return contents.read(packs, start, end);
}
