import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProblem } from '../base/problem.ts';
import { FLAG_SEEN } from '../mail/flags.ts';
import { UidSet } from '../mail/uid-set.ts';
import { makeMailbox, makeWorld, newMessage } from './testing/store-world.ts';

const problem = (code: string) => (error: unknown) => isProblem(error, code);

test('folders: a deep name: is made with its parents, as it is written, and found in any form', async () => {
  const { store } = makeWorld();
  const { mailbox } = await makeMailbox(store, 'ada@example.test');
  const folder = await store.createFolder(mailbox.id, 'Work/Cafe\u0301/2024');
  assert.equal(folder.name, 'Work/Cafe\u0301/2024');
  assert.ok(store.folderByName(mailbox.id, 'Work'));
  assert.ok(store.folderByName(mailbox.id, 'Work/Café'));
  assert.equal(folder.subscribed, false);
  await assert.rejects(store.createFolder(mailbox.id, 'Work'), problem('FolderExists'));
  await assert.rejects(store.createFolder(mailbox.id, 'inbox'), problem('FolderExists'));
  await assert.rejects(store.createFolder(mailbox.id, 'a//b'), problem('FolderNameInvalid'));
  await assert.rejects(store.createFolder(99, 'x'), problem('MailboxNotFound'));
});

test('folders: a folder made again under its old name: has another UIDVALIDITY', async () => {
  const { store } = makeWorld();
  const { mailbox } = await makeMailbox(store, 'ada@example.test');
  const first = await store.createFolder(mailbox.id, 'x');
  await store.deleteFolder(mailbox.id, 'x');
  const second = await store.createFolder(mailbox.id, 'x');
  assert.ok(second.uidValidity > first.uidValidity);
  assert.notEqual(second.id, first.id);
});

test('folders: rename: takes the children, the subscription and the ids along', async () => {
  const { store } = makeWorld();
  const { mailbox } = await makeMailbox(store, 'ada@example.test');
  const parent = await store.createFolder(mailbox.id, 'a');
  const child = await store.createFolder(mailbox.id, 'a/b/c');
  await store.setSubscribed(mailbox.id, 'a/b/c', true);
  await store.renameFolder(mailbox.id, 'a', 'new/place');
  assert.equal(store.folderById(parent.id)?.name, 'new/place');
  assert.equal(store.folderById(child.id)?.name, 'new/place/b/c');
  assert.equal(store.folderById(child.id)?.subscribed, true);
  assert.ok(store.folderByName(mailbox.id, 'new'));
  assert.equal(store.folderByName(mailbox.id, 'a'), undefined);
  await assert.rejects(store.renameFolder(mailbox.id, 'a', 'z'), problem('FolderNotFound'));
  await assert.rejects(store.renameFolder(mailbox.id, 'new', 'Sent'), problem('FolderExists'));
  await assert.rejects(store.renameFolder(mailbox.id, 'new', 'new/place/deeper'), problem('FolderNameInvalid'));
});

test('folders: rename of INBOX: moves its messages to a new folder and leaves it empty', async () => {
  const { store } = makeWorld();
  const { mailbox, inbox } = await makeMailbox(store, 'ada@example.test');
  await store.createFolder(mailbox.id, 'INBOX/child');
  await store.append(inbox.id, [newMessage('one'), newMessage('two', { flags: FLAG_SEEN })]);
  await store.renameFolder(mailbox.id, 'Inbox', 'old/mail');
  const target = store.folderByName(mailbox.id, 'old/mail');
  assert.deepEqual([...store.uids(target?.id ?? 0)], [1, 2]);
  assert.deepEqual([...store.uids(inbox.id)], []);
  assert.equal(store.folderById(inbox.id)?.uidNext, 3);
  assert.ok(store.folderByName(mailbox.id, 'INBOX/child'));
});

test('folders: delete: not INBOX; children stay, messages and bodies go, the subscription stays', async () => {
  const { store, database } = makeWorld();
  const { mailbox, inbox } = await makeMailbox(store, 'ada@example.test');
  await store.settings.setLimits(mailbox.id, { retentionMs: 0 });
  const folder = await store.createFolder(mailbox.id, 'a');
  await store.createFolder(mailbox.id, 'a/b');
  await store.setSubscribed(mailbox.id, 'a', true);
  await store.append(folder.id, [newMessage('one')]);
  await store.copy(folder.id, UidSet.of([1]), folder.id);
  await store.copy(folder.id, UidSet.of([1]), inbox.id);
  await store.append(folder.id, [newMessage('two')]);
  await assert.rejects(store.deleteFolder(mailbox.id, 'INBOX'), problem('FolderNameInvalid'));
  await store.deleteFolder(mailbox.id, 'a');
  assert.ok(store.folderByName(mailbox.id, 'a/b'));
  assert.equal(store.folderById(folder.id), undefined);
  assert.ok(store.subscriptions(mailbox.id).includes('a'));
  const bodies = database.connection.prepare('SELECT references_count FROM body').all();
  assert.deepEqual(
    bodies.map((row) => row['references_count']),
    [1],
  );
  await assert.rejects(store.append(folder.id, [newMessage('x')]), problem('FolderNotFound'));
});
