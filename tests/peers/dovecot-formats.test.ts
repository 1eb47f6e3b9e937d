/** Dovecot's own formats, mdbox and sdbox, are read through its IMAP. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { ImapFlow } from 'imapflow';
import { mergeHandlers } from '../../src/directory/mailbox-merge.ts';
import { FLAG_FLAGGED } from '../../src/mail/flags.ts';
import { ImapMail } from '../../src/main/import/imap-mail.ts';
import { ReadBefore } from '../../src/main/import/read-before.ts';
import { MailboxMerger } from '../../src/main/restore/merge-mailbox.ts';
import { makeMailbox, makeWorld } from '../../src/store/testing/store-world.ts';
import { type PrivateDovecot, startDovecot } from '../support/dovecot.ts';

const ANNA = 'anna@example.test';
const DATE_MS = Date.UTC(2019, 4, 6, 7, 8, 9);
const FOLDERS = ['INBOX', 'Sent', 'Bücher/2019'];
/** By which each is known. */
const FILES = { mdbox: 'storage/m.1', sdbox: 'mailboxes/INBOX/dbox-Mails/u.1' };

const messageIn = (folder: string) => Buffer.from(`Subject: x\r\n\r\nFrom ${folder}\r\n.\r\ngrüße \r\n`);

async function fill({ imapPort: port, password: pass }: PrivateDovecot): Promise<void> {
  const client = new ImapFlow({ host: '127.0.0.1', port, secure: false, auth: { user: ANNA, pass }, logger: false });
  await client.connect();
  for (const folder of FOLDERS) {
    if (folder !== 'INBOX') await client.mailboxCreate(folder);
    await client.append(folder, messageIn(folder), ['\\Flagged', 'work'], new Date(DATE_MS));
  }
  await client.logout();
}

async function bring(
  { imapPort: port, password }: PrivateDovecot,
  root: string,
  { store }: ReturnType<typeof makeWorld>,
) {
  const handlers = mergeHandlers(() => store);
  const ask = async (method: string, body: Uint8Array) =>
    Buffer.from((await handlers[method]?.(Buffer.from(body), '')) ?? []);
  const account = { host: '127.0.0.1', port, isTls: false, user: ANNA, password, acceptsAnyCertificate: false };
  const readBefore = new ReadBefore(join(root, 'known.json'));
  const mail = new ImapMail(account, { folder: join(root, 'fetched'), readBefore });
  try {
    await mail.open(() => undefined);
    const target = { address: ANNA, targetFolder: null };
    return await new MailboxMerger(mail, target, { ask, rest: () => Promise.resolve() }).run(() => undefined);
  } finally {
    mail.close();
  }
}

// Most of the time goes by while Dovecot starts and ends.
suite('old mail', { concurrency: true }, () => {
  for (const format of ['mdbox', 'sdbox'] as const) {
    const root = mkdtempSync(join(tmpdir(), `holdfast-${format}-`));
    after(() => rmSync(root, { recursive: true }));

    test(`old mail: Dovecot with ${format}: bytes, folders, flags and dates come, and only once`, async (t) => {
      const dovecot = await startDovecot(root, [], format);
      if (dovecot === undefined) return t.skip('Dovecot is not installed, or we are not root');
      t.after(() => dovecot.stop());
      await fill(dovecot);
      assert.ok(existsSync(join(root, 'dovecot', 'mail', ANNA, FILES[format])));
      const world = makeWorld();
      const { store } = world;
      const { mailbox } = await makeMailbox(store, ANNA);
      assert.deepEqual(await bring(dovecot, root, world), { restored: 3, alreadyThere: 0, inBackup: 3 });
      assert.deepEqual(await bring(dovecot, root, world), { restored: 0, alreadyThere: 3, inBackup: 3 });
      for (const folder of FOLDERS) {
        const rows = store.messages(store.folderByName(mailbox.id, folder)?.id ?? 0, 1, 10, 10);
        assert.deepEqual(
          rows.map((row) => [store.body(row.bodyId, 0, row.sizeBytes), row.flags, row.keywords, row.internalDateMs]),
          [[messageIn(folder), FLAG_FLAGGED, ['work'], DATE_MS]],
        );
      }
    });
  }
});
