import assert from 'node:assert/strict';
import { rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { FLAG_ANSWERED, FLAG_DELETED, FLAG_FLAGGED } from '../../../mail/flags.ts';
import { UidSet } from '../../../mail/uid-set.ts';
import { DEFAULT_UIDL_FORMAT, parseUidlFormat } from '../../../mail/uidl-format.ts';
import { MailSearch } from '../found-mail.ts';
import { importMail } from '../import-mail.ts';
import { ANNA, dovecotWorld, portTo, writeFolder } from '../testing/dovecot-world.ts';
import { folderWith } from '../testing/old-files.ts';
import { filesAsSource } from './file-ids.ts';

test('repeated import: a folder cannot be read: -Mirror deletes nothing, since the mail may be there', async () => {
  const { pass, listed, home, store } = await dovecotWorld();
  const sent = { Sent: { validity: 5, mail: ['1 twin'] }, 'Sent Items': { validity: 6, mail: ['1 twin', '2 sent'] } };
  await pass({ INBOX: { mail: ['1 moved', '2 stays'] }, ...sent });
  const before = ['INBOX', 'Sent'].map(listed);
  writeFolder(home, 'INBOX', { mail: ['2 stays'] });
  writeFolder(home, 'Sent Items', { validity: 6, mail: ['1 twin', '2 sent', '3 moved'] });
  // Permissions do not stop root, so the files vanish after their directory was listed.
  const search = new MailSearch(() => {
    if (search.folders.length === 3) rmSync(join(home, '.Sent Items/cur'), { recursive: true, force: true });
  });
  search.search(home);
  const source = filesAsSource(search, { format: parseUidlFormat(DEFAULT_UIDL_FORMAT), reusesXUidl: false });
  const target = { address: ANNA, targetFolder: null, mirrors: true };
  const { report } = await importMail(source, target, portTo(store), () => undefined);
  assert.deepEqual(['INBOX', 'Sent'].map(listed), before);
  assert.match(report[0]?.why ?? '', /-Mirror has deleted nothing, because .*Sent Items.* cannot be read/);
});

test('repeated import: a copy of a Maildir has its list but no cur: -Mirror deletes nothing', async () => {
  const { pass, listed, home } = await dovecotWorld();
  await pass({ INBOX: { mail: ['1 a'] }, Work: { validity: 5, mail: ['1 b'] } });
  rmSync(join(home, '.Work/cur'), { recursive: true });
  assert.match(String(await pass({}, { mirrors: true })), /-Mirror has deleted nothing, because .*cur cannot be read/);
  assert.deepEqual(listed('Work'), ['1 b']);
});

test('repeated import: an empty file or one that is no mail does not stop -Mirror', async () => {
  const { pass, listed, home } = await dovecotWorld();
  await pass({ INBOX: { mail: ['1 damaged', '2 deleted'] } });
  writeFolder(home, 'INBOX', { next: 3, mail: ['1 damaged'] });
  truncateSync(join(home, 'cur/1600000000.M1P1.old:2,'));
  writeFileSync(join(home, 'notes'), 'no mail');
  await pass({}, { mirrors: true });
  assert.deepEqual(listed(), ['1 damaged']);
});

test('repeated import: another account has the same UIDVALIDITY: -Mirror deletes nothing', async () => {
  const { pass, listed, importFrom } = await dovecotWorld();
  await pass({ INBOX: { mail: ['1 a'] }, Sent: { mail: ['1 b'] } });
  const other = folderWith({});
  writeFolder(other, 'INBOX', { mail: ['1 other'] });
  writeFolder(other, 'Sent', { next: 9, mail: [] });
  assert.match(
    String(await importFrom(other, { mirrors: true })),
    /-Mirror has deleted nothing, .* a different account/,
  );
  assert.deepEqual(listed('Sent'), ['1 b']);
});

test('repeated import: another source has the same message: its flags and POP3 id stay', async () => {
  const { pass, rows, uidls, importFrom } = await dovecotWorld();
  await pass({ INBOX: { mail: ['5 a S'] } });
  const before = [rows()[0]?.flags, uidls()];
  const other = folderWith({});
  writeFolder(other, 'INBOX', { validity: 9, mail: ['1 a T'] });
  await importFrom(other);
  assert.deepEqual([rows()[0]?.flags, uidls()], before);
});

test('repeated import: the source lacks a folder that shares its UIDVALIDITY: that is no rename', async () => {
  const { pass, listed, home } = await dovecotWorld();
  await pass({ INBOX: { mail: ['1 twin', '2 a'] }, Work: { mail: ['1 twin', '2 b'] } });
  rmSync(join(home, '.Work'), { recursive: true });
  await pass({});
  assert.deepEqual(listed('Work'), ['1 twin', '2 b']);
});

test('repeated import: a folder was renamed on both servers: its mail stays where the user has put it', async () => {
  const { pass, listed, home, store, id } = await dovecotWorld();
  await pass({ INBOX: { mail: [] }, Work: { validity: 5, mail: ['8 w'] } });
  await store.renameFolder(id(), 'Work', 'Mine');
  rmSync(join(home, '.Work'), { recursive: true });
  await pass({ Job: { validity: 5, mail: ['8 w'] } });
  assert.deepEqual(['Mine', 'Job'].map(listed), [['8 w'], []]);
});

test('repeated import: the user has moved mail here: it stays there, also with -Mirror', async () => {
  const { pass, listed, store, folder, id } = await dovecotWorld();
  await pass({ INBOX: { mail: ['1 kept', '2 moved', '3 deleted', '4 renamed'] } });
  await store.move(folder().id, UidSet.of([1, 2, 3]), folder('Junk').id);
  await store.renameFolder(id(), 'INBOX', 'Earlier');
  await pass(
    { INBOX: { mail: ['1 kept', '4 renamed'] }, Archive: { validity: 6, mail: ['7 moved'] } },
    { mirrors: true },
  );
  const expected = [[], [], ['1 kept', '2 moved', '3 deleted'], ['1 renamed']];
  assert.deepEqual(['INBOX', 'Archive', 'Junk', 'Earlier'].map(listed), expected);
});

test('repeated import: mail was moved on the old server: flags and copies that were made here stay', async () => {
  const { pass, listed, rows, store, folder } = await dovecotWorld();
  await pass({ INBOX: { mail: ['1 copied', '2 marked S'] } });
  await store.copy(folder().id, UidSet.of([1]), folder('Junk').id);
  await store.changeFlags(folder().id, UidSet.of([1]), { operation: 'add', flags: FLAG_DELETED, keywords: [] });
  await store.changeFlags(folder().id, UidSet.of([2]), { operation: 'replace', flags: FLAG_FLAGGED, keywords: ['x'] });
  await pass({ INBOX: { next: 3, mail: [] }, Archive: { validity: 6, mail: ['7 copied', '8 marked RS'] } });
  assert.deepEqual(['INBOX', 'Junk', 'Archive'].map(listed), [[], ['1 copied'], ['7 copied', '8 marked']]);
  const marks = [...rows('Junk'), ...rows('Archive')].map(({ flags, keywords }) => [flags, ...keywords]);
  assert.deepEqual(marks, [[0], [0], [FLAG_ANSWERED | FLAG_FLAGGED, 'x']]);
});

test('repeated import: the user replaces a folder just before a removal: the mail in it stays', async () => {
  const { pass, listed, store, id, addLocal } = await dovecotWorld();
  await pass({ INBOX: { mail: [] }, Work: { validity: 5, mail: ['1 w'] } });
  const onRequest = async (method: string) => {
    if (method !== 'amend-folder-import') return;
    await store.renameFolder(id(), 'Work', 'Earlier');
    await store.createFolder(id(), 'Work');
    await addLocal('local', 'Work');
  };
  await pass({ Work: { validity: 5, next: 2, mail: [] } }, { mirrors: true, onRequest });
  assert.deepEqual(listed('Work'), ['1 local']);
});
