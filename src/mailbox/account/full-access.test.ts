import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeMailbox, makeWorld, newMessage } from '../../store/testing/store-world.ts';
import { searchHere } from '../testing/search-here.ts';
import { Account } from './account.ts';
import { SessionScheduler } from './session-scheduler.ts';

const INFO = 'Other Users/info@example.test';
const NOT_PERMITTED = { code: 'NotPermitted' };

/** Anna has full access to info, and Bo to Anna's mailbox. */
async function story() {
  const { store, clock } = makeWorld();
  const { access } = store.recipients;
  const [anna, bo] = [await makeMailbox(store, 'anna@example.test'), await makeMailbox(store, 'bo@example.test')];
  const info = await access.createShared({ address: 'info@example.test', displayName: '' });
  await access.setAccess(info.id, anna.mailbox.guid, 'full');
  await access.setAccess(anna.mailbox.id, bo.mailbox.guid, 'full');
  const turns = new SessionScheduler({ clock, sliceMs: 1, yieldTurn: async () => undefined });
  const open = (mailboxId: number, isDelegate = false) =>
    new Account({ store, mailboxId, isDelegate, clock, turns, searchReader: searchHere });
  return { store, access, anna, bo, info, open };
}

const ofInfo = (account: Account): readonly string[] =>
  account
    .folders()
    .map((folder) => account.nameOf(folder))
    .filter((name) => name.startsWith(INFO));

test('full access: in one storage group: all its folders are hers, also later ones, until it is removed', async () => {
  const { store, access, anna, info, open } = await story();
  const account = open(anna.mailbox.id);
  await store.createFolder(info.id, 'Later');
  const made = await account.createFolder(`${INFO}/Orders`);
  await store.settings.setRights(made.id, { ...anna.mailbox, rights: 'l' });
  const names = store.folders(info.id).map(({ name }) => `${INFO}/${name}`);
  assert.ok(names.includes(`${INFO}/Later`) && names.includes(`${INFO}/Orders`));
  assert.deepEqual(ofInfo(account), names);
  const inbox = account.findFolder(`${INFO}/INBOX`, 'lrswite') ?? assert.fail();
  await account.append(inbox, [newMessage('one')]);
  await assert.rejects(account.setRights(inbox, { ...anna.mailbox, rights: 'lr' }), NOT_PERMITTED);
  await access.setAccess(info.id, anna.mailbox.guid, null);
  assert.deepEqual([ofInfo(account), account.rightsIn(inbox)], [[`${INFO}/Orders`], '']);
  await assert.rejects(account.createFolder(`${INFO}/More`), NOT_PERMITTED);
});

test("full access: Bo in Anna's mailbox: he gets nothing that was given to her, and gives no rights", async () => {
  const { anna, bo, open } = await story();
  const asAnna = open(anna.mailbox.id, true);
  for (const account of [asAnna, open(bo.mailbox.id)]) {
    assert.deepEqual([ofInfo(account), account.findFolder(`${INFO}/INBOX`, 'r')], [[], undefined]);
    await assert.rejects(account.createFolder(`${INFO}/Orders`), NOT_PERMITTED);
    await assert.rejects(account.setRights(anna.inbox, { ...bo.mailbox, rights: 'lr' }), NOT_PERMITTED);
    await account.append(anna.inbox, [newMessage('one')]);
  }
});

test('full access: the mailbox is removed and brought back: it leaves her list, and returns', async () => {
  const { store, anna, info, open } = await story();
  await store.recipients.remove(info.id);
  assert.deepEqual(ofInfo(open(anna.mailbox.id)), []);
  await store.recipients.bringBack(info.id, null);
  assert.ok(ofInfo(open(anna.mailbox.id)).includes(`${INFO}/INBOX`));
});
