/** Disturbances by imports and exports. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { pstBytes } from '../../src/transfer/pst/testing/pst-writer.ts';
import { noise, note } from '../../src/transfer/pst/testing/sample-items.ts';
import { fillFolder } from '../imap-mail.ts';
import { importFile, manyContacts, manyEvents } from './calendar-data.ts';
import { manyFolders } from './mailboxes.ts';
import { LARGEST_BYTES, mailOf, mailWithParts } from './messages.ts';
import { type Disturbance, type Disturbances, type Place, run, times, userWith } from './place.ts';

/** Indexing these messages takes longer than `watchedMs`. */
const IMPORT = { messages: 16_000, sizeBytes: 5_000, watchedMs: 15_000 };

export const imports: Disturbances = {
  'a calendar of 50,000 events and 45 MB': manyEvents,
  'an address book of 50,000 contacts and 45 MB': manyContacts,
  'an mbox of 20,000 mails': fromMbox('small', () => times(20_000, (number) => `Subject: ${number}\r\n\r\nhello\r\n`)),
  'an mbox with mails of 50 MB and of 10,000 parts': fromMbox('huge', () => [mailOf(LARGEST_BYTES), mailWithParts()]),
  'a PST file with 1,000 folders, 5,000 mails and an attachment of 35 MB': fromPst,
  'the content indexes catch up': importsMail,
  'Export-Mailbox of 50,000 events': exports(manyEvents),
  'Export-Mailbox of 10,000 folders': exports(manyFolders),
};

function fromMbox(name: string, mails: () => readonly string[]): Disturbance {
  return async (place, begin) => {
    const text = mails()
      .map((mail) => `From bench@bench.test Mon Nov  2 10:00:00 2026\n${mail}\n`)
      .join('');
    await importFile(await userWith(place, name), 'Mail.mbox', text, begin);
  };
}

async function fromPst(place: Place, begin: () => void): Promise<void> {
  const folders = times(1_000, (folder) => ({
    name: `Folder ${folder}`,
    items: times(5, (number) => note(`Message ${number} in ${folder}`)),
  }));
  const attachments = [{ values: {}, content: noise(35_000_000) }];
  const file = pstBytes([...folders, { name: 'Large', items: [note('Large', {}, { attachments })] }]);
  await importFile(await userWith(place, 'outlook'), 'Mail.pst', file, begin);
}

function exports(user: (place: Place) => Promise<Place>): Disturbance {
  return async (place, begin) => {
    const { user: Identity } = await user(place);
    begin();
    await run(place, 'Export-Mailbox', { Identity, To: join(mkdtempSync(join(place.folder, 'export-')), 'mailbox') });
  };
}

async function importsMail({ address, ports, user, password }: Place, begin: () => void): Promise<void> {
  const server = { address, port: ports['imap'] ?? 0, user, password };
  await fillFolder(server, 'Imported', IMPORT.messages, () => IMPORT.sizeBytes);
  begin();
  await pause(IMPORT.watchedMs);
}
