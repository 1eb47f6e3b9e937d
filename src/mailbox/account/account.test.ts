import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { FLAG_DELETED, FLAG_SEEN } from '../../mail/flags.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { Packs } from '../../store/bodies/packs.ts';
import { Database } from '../../store/database/database.ts';
import { EVERYONE } from '../../store/mailbox-state.ts';
import { MemoryJournal } from '../../store/testing/memory-journal.ts';
import { MemoryPacks } from '../../store/testing/memory-packs.ts';
import { mountStore } from '../../store/testing/mount-store.ts';
import { searchHere } from '../testing/search-here.ts';
import { Account } from './account.ts';
import { searchFolder } from './folder-search.ts';
import { FolderView } from './folder-view.ts';
import { SessionScheduler } from './session-scheduler.ts';

const THEIR_INBOX = 'Other Users/jo@example.org/INBOX';
const VISITOR = { guid: 'a'.repeat(32), address: 'vi@branch.example' };
const TEAM = { guid: 'b'.repeat(32), address: 'team@example.org' };
const FIRST = UidSet.of([1]);

function message(subject: string, flags = 0, date = '') {
  const bytes = Buffer.from(`${date && `Date: ${date}\r\n`}Subject: ${subject}\r\n\r\n`);
  return { bytes, structure: parseMessage(bytes), flags, keywords: [], internalDateMs: 0 };
}

/** Jo has one message, and a colleague. */
async function office({ commitsAtOnce = true } = {}) {
  const clock = new ManualClock();
  const journal = new MemoryJournal({ commitsAtOnce });
  const database = new Database({ path: ':memory:', signature: Buffer.alloc(16, 1) });
  const packs = new Packs(new MemoryPacks());
  const store = mountStore({ database, packs, journal, clock, random: new SeededRandom(1) });
  const turns = new SessionScheduler({ clock, sliceMs: 2, yieldTurn: settle });
  const customers: Record<string, string> = {};
  const accountOf = async (address: string) => {
    const { id: mailboxId } = await store.createMailbox({ address, displayName: '', credential: null });
    return new Account({
      store,
      mailboxId,
      clock,
      turns,
      searchReader: searchHere,
      customers: () => customers,
    });
  };
  const [jo, guest] = [await accountOf('jo@example.org'), await accountOf('guest@example.org')];
  const inbox = present(jo.findFolder('INBOX', 'r'), 'Every mailbox has one');
  await jo.append(inbox, [message('first')]);
  const give = (rights: string) => jo.setRights(inbox, { ...guest.user, rights });
  const visitor = new Account({
    store,
    visitor: VISITOR,
    clock,
    turns,
    searchReader: searchHere,
    customers: () => customers,
  });
  const reader = new Account({
    store,
    mailboxId: jo.mailboxId,
    isDelegate: true,
    isReadOnly: true,
    clock,
    turns,
    searchReader: searchHere,
  });
  return { store, reader, visitor, jo, guest, inbox, give, journal, accountOf, customers };
}

test('account: a guest who may only read: every change is refused, whatever protocol asks', async () => {
  const { guest, inbox, give, journal } = await office();
  assert.equal(guest.findFolder(THEIR_INBOX, 'r'), undefined, 'without the right to list it is not there');
  await give('lr');
  const own = present(guest.findFolder('INBOX', 'r'), 'Every mailbox has one');
  const records = journal.records.length;
  const changes = [
    () => guest.append(inbox, [message('second')]),
    () => guest.copy(own, FIRST, inbox),
    () => guest.move(inbox, FIRST, own),
    () => guest.expunge(inbox),
    () => guest.createFolder(`${THEIR_INBOX}/Below`),
    () => guest.renameFolder(THEIR_INBOX, 'Other Users/jo@example.org/Old'),
    () => guest.deleteFolder(inbox),
    () => guest.setRights(inbox, { ...guest.user, rights: 'lra' }),
    () => guest.setAnnotations(inbox, [{ scope: 'shared', values: [{ name: '/shared/a', value: Buffer.from('b') }] }]),
  ];
  for (const change of changes) await assert.rejects(change, { code: 'NotPermitted' }, String(change));
  await guest.changeFlags(inbox, FIRST, { operation: 'add', flags: FLAG_SEEN, keywords: ['Mine'] });
  assert.equal(journal.records.length, records);
});

test('account: a guest adds a message: it has only the flags that he may set', async () => {
  const { guest, inbox, give } = await office();
  await give('lris');
  await guest.append(inbox, [message('second', FLAG_SEEN | FLAG_DELETED)]);
  assert.equal(guest.messages.row(inbox.id, 2)?.flags, FLAG_SEEN);
});

test("account: the commit rule: another one's change is waited for once his folder was looked at", async () => {
  const { jo, guest, inbox, give, journal } = await office({ commitsAtOnce: false });
  await give('lr');
  journal.commit();
  await jo.append(inbox, [message('second')]);
  await guest.settled();
  guest.findFolder(THEIR_INBOX, 'r');
  let isSettled = false;
  const settled = guest.settled().then(() => (isSettled = true));
  await settle();
  assert.equal(isSettled, false);
  journal.commit();
  await settled;
});

test('account: a view stands still until its news are taken, is searched as it stands, and is lost with the right', async () => {
  const { jo, guest, inbox, give } = await office();
  await give('lr');
  const view = new FolderView(guest, inbox);
  const found = async () => [...(await searchFolder(guest, view, { key: 'subject', text: 'second' }))];
  await jo.append(inbox, [message('second')]);
  assert.deepEqual([[...view.uids], await found()], [[1], []]);
  assert.deepEqual([view.takeAdded(), await found(), view.isLost], [[2], [2], false]);
  await give('l');
  assert.equal(view.isLost, true);
});

test('account: a folder for anyone: other domains have it, until an administrator is bound to one and not the other', async () => {
  const { jo, guest, inbox, accountOf, customers } = await office();
  const [branch, stranger] = [await accountOf('bo@branch.example'), await accountOf('eve@other.example')];
  await jo.setRights(inbox, { ...EVERYONE, rights: 'lr' });
  const seen = () =>
    [guest, branch, stranger].map((account) => [
      account.rightsIn(inbox),
      account.folders().some(({ id }) => id === inbox.id),
      account.findFolder(THEIR_INBOX, 'r') !== undefined,
    ]);
  const [OPEN, CLOSED] = [
    ['lr', true, true],
    ['', false, false],
  ];
  assert.deepEqual(seen(), [OPEN, OPEN, OPEN]);
  Object.assign(customers, { 'example.org': 'Firm', 'branch.example': 'Firm' });
  assert.deepEqual(seen(), [OPEN, OPEN, CLOSED]);
  customers['branch.example'] = 'Branch';
  assert.deepEqual(seen(), [OPEN, CLOSED, CLOSED]);
});

test("account: another customer's user: cannot be named for rights, but keeps those that he has until they are taken", async () => {
  const { jo, inbox, accountOf, customers } = await office();
  const partner = await accountOf('pat@other.example');
  await jo.setRights(inbox, { ...partner.user, rights: 'l' });
  await jo.setRights(inbox, { ...EVERYONE, rights: 'lr' });
  customers['other.example'] = 'Other';
  assert.equal(partner.rightsIn(inbox), 'l');
  assert.ok(partner.folders().some(({ id }) => id === inbox.id));
  await jo.setRights(inbox, { ...partner.user, rights: 'lr' });
  await jo.setRights(inbox, { ...partner.user, rights: '' });
  await assert.rejects(jo.setRights(inbox, { ...partner.user, rights: 'l' }), { code: 'GranteeNotFound' });
});

test('account: a visitor: has her rights, those of her groups and those of anyone, until customers differ', async () => {
  const { jo, visitor, inbox, customers } = await office();
  assert.deepEqual([visitor.folders(), visitor.findFolder(THEIR_INBOX, 'r')], [[], undefined]);
  await jo.setRights(inbox, { ...VISITOR, rights: 'r' });
  await jo.setRights(inbox, { ...TEAM, rights: 'lik' });
  await jo.setRights(inbox, { ...EVERYONE, rights: 's' });
  assert.deepEqual([visitor.rightsIn(inbox), visitor.folders()], ['rs', []]);
  visitor.groups = [TEAM.guid];
  assert.equal(visitor.rightsIn(inbox), 'lrsik');
  await visitor.createFolder(`${THEIR_INBOX}/Below`);
  assert.deepEqual(
    visitor.folders().map((each) => visitor.nameOf(each)),
    [THEIR_INBOX, `${THEIR_INBOX}/Below`],
  );
  assert.deepEqual(
    jo.grants(inbox).map(({ address }) => address),
    ['', VISITOR.address, TEAM.address],
  );
  customers['branch.example'] = 'Branch';
  assert.deepEqual([visitor.rightsIn(inbox), visitor.folders()], ['r', []]);
});

test("account: a visitor's group has access to the whole mailbox: only full access creates folders", async () => {
  const { store, jo, visitor, inbox } = await office();
  const name = 'Other Users/jo@example.org/New';
  visitor.groups = [TEAM.guid];
  await store.settings.set(jo.mailboxId, { readers: [TEAM.guid] });
  assert.deepEqual([visitor.rightsIn(inbox), visitor.folders()], ['lr', jo.folders()]);
  await assert.rejects(visitor.createFolder(name), { code: 'NotPermitted' });
  await store.recipients.access.setAccess(jo.mailboxId, TEAM.guid, 'full');
  assert.equal((await visitor.createFolder(name)).mailboxId, jo.mailboxId);
});

test('account: a visitor: nothing of her own is read or stored', async () => {
  const { jo, visitor, inbox, journal } = await office();
  await jo.setRights(inbox, { ...VISITOR, rights: 'lr' });
  const records = journal.records.length;
  const values = [{ name: '/private/a', value: Buffer.from('b') }];
  const changes = [
    () => visitor.createFolder('Mine'),
    () => visitor.subscribe(visitor.nameOf(inbox)),
    () => visitor.unsubscribe(THEIR_INBOX),
    () => visitor.setAnnotations(inbox, [{ scope: 'private', values }]),
    () => visitor.setAnnotations(undefined, [{ scope: 'shared', values }]),
  ];
  for (const change of changes) await assert.rejects(change, { code: 'MailboxElsewhere' }, String(change));
  assert.equal(journal.records.length, records);
  assert.deepEqual([visitor.subscriptions(), visitor.annotations(inbox, 'private')], [[], []]);
  assert.deepEqual([visitor.mailboxId < 0, visitor.findFolder('INBOX', 'r')], [true, undefined]);
});

test('account: a delegate who may only read: every change of the mailbox is refused', async () => {
  const { reader, inbox, journal } = await office();
  const records = journal.records.length;
  const values = [{ name: '/private/a', value: Buffer.from('b') }];
  const changes = [
    () => reader.append(inbox, [message('second')]),
    () => reader.expunge(inbox),
    () => reader.createFolder('New'),
    () => reader.renameFolder('Sent', 'Old'),
    () => reader.deleteFolder(reader.findFolder('Sent', 'r') ?? assert.fail()),
    () => reader.subscribe('INBOX'),
    () => reader.unsubscribe('Sent'),
    () => reader.setAnnotations(inbox, [{ scope: 'private', values }]),
    () => reader.setAnnotations(undefined, [{ scope: 'shared', values }]),
  ];
  for (const change of changes) await assert.rejects(change, { code: 'NotPermitted' }, String(change));
  await reader.changeFlags(inbox, FIRST, { operation: 'add', flags: FLAG_SEEN, keywords: ['Mine'] });
  assert.equal(journal.records.length, records);
});

test('account: searches by the day of sending: read each date once, and follow new and removed messages', async (t) => {
  const { jo, inbox } = await office();
  const dates = ['1 Jan 2020 23:59 -0800', '2 Jan 2020 00:01 +0900', 'soon', '1 Jan 1970 12:00 +0000'];
  const append = () =>
    jo.append(
      inbox,
      dates.map((date) => message('dated', 0, date)),
    );
  const found = async (key: 'senton' | 'sentsince' | 'sentbefore') => [
    ...(await searchFolder(jo, new FolderView(jo, inbox), { key, dayMs: Date.UTC(2020, 0, 1) })),
  ];
  await append();
  assert.deepEqual(
    [await found('senton'), await found('sentsince'), await found('sentbefore')],
    [[2], [2, 3], [1, 4, 5]],
  );
  await jo.move(inbox, UidSet.of([1, 3]), await jo.createFolder('Old'));
  await append();
  const reads = t.mock.method(jo.store, 'keptStructure');
  assert.deepEqual(
    [await found('senton'), await found('sentsince')],
    [
      [2, 6],
      [2, 6, 7],
    ],
  );
  assert.equal(reads.mock.callCount(), dates.length);
});
