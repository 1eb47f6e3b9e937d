/** Events and contacts come back from the deleted items, from a backup and from a copy's quarantine. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import { runToEnd } from '../../src/base/async/turns.ts';
import { cardText } from '../../src/dav/testing/dav-world.ts';
import { MemoryDisk } from '../../src/log/testing/memory-disk.ts';
import {
  DEFAULT_ADDRESS_BOOK,
  DEFAULT_CALENDAR,
  folderNameOf,
  isRestoredCopy,
} from '../../src/mail/collection-names.ts';
import { returnMailTo } from '../../src/mailbox/returned-mail.ts';
import { exportBranch, readExport } from '../../src/replication/history/branch-export.ts';
import { partsOf, sendOne } from '../../src/replication/passive/mail-return.ts';
import { CollectionIndex } from '../../src/store/collections/collection-index.ts';
import { changesSince } from '../../src/store/collections/sync-state.ts';
import { DivergentTail, type TailRecord } from '../../src/store/delivery/divergent-tail.ts';
import { decodeFact } from '../../src/store/facts.ts';
import { checkRows } from '../../src/store/maintenance/check-database.ts';
import { checkSums } from '../../src/store/maintenance/check-sums.ts';
import { dropMessages, recount } from '../../src/store/maintenance/repair-rows.ts';
import { StoredMessages } from '../../src/store/messages/stored-messages.ts';
import { Queries } from '../../src/store/queries.ts';
import { SIGNATURE } from '../../src/store/testing/store-world.ts';
import { ANNA, BEN, CY, event, LOOK, PROJECTS, startCalendarWorld } from '../life-cycle/calendar-world.ts';
import { BO, meetingText, ROOM, startMeetings } from '../life-cycle/start-meetings.ts';
import { replayed } from '../life-cycle/world/hosted-group.ts';

type Story = Awaited<ReturnType<typeof startCalendarWorld>>;

const CARD = cardText('c', 'Jörg Berg');

async function deletedItems({ run }: Story) {
  const rows = await run('Get-RecoverableItems', { Identity: ANNA });
  return Object.fromEntries(
    rows.map((row) => [[row['Folder'], row['Subject']].map(String).join(': '), row['Identity']]),
  );
}

const recover = async ({ run }: Story, parameters = {}) =>
  (await run('Restore-RecoverableItems', { Identity: ANNA, ...parameters }))[0]?.['Restored'];

test('deleted items: an event and a contact: return to their collections, whatever the target folder', async (t) => {
  const story = await startCalendarWorld(t);
  const { put, remove, read, at, dav, target } = story;
  const text = event('a', 'Zahnärztin', 'CLASS:PRIVATE');
  await put('a.ics', text);
  await put('c.vcf', CARD, DEFAULT_ADDRESS_BOOK);
  await remove('a.ics');
  await remove('c.vcf', DEFAULT_ADDRESS_BOOK);
  const { token } = await dav('changes', target());
  assert.deepEqual(Object.keys(await deletedItems(story)), ['\\Contacts: Jörg Berg', '\\Calendar: Zahnärztin']);
  assert.equal(await recover(story, { TargetFolder: 'Recovered' }), 2);
  assert.deepEqual([await read(), await read(DEFAULT_ADDRESS_BOOK)], [{ 'a.ics': text }, { 'c.vcf': CARD }]);
  assert.equal((await dav('changes', { ...target(), token })).changed[0]?.name, 'a.ics');
  assert.deepEqual([await deletedItems(story), at(ANNA).store.folderByName(at(ANNA).id, 'Recovered')], [{}, undefined]);
});

test('deleted items: the name or the UID is in use again: nothing is replaced, and no UID is there twice', async (t) => {
  const story = await startCalendarWorld(t);
  const { put, remove, read, dav, target } = story;
  await story.createProjects();
  for (const name of ['a', 'b', 'moved']) await put(name, event(name));
  for (const name of ['a', 'b']) await remove(name);
  await dav('move', { ...target(), name: 'moved', to: { collection: PROJECTS, name: 'moved', mayOverwrite: false } });
  await put('a', event('b', 'newer'));
  assert.equal(await recover(story), 1);
  const { a, ...renamed } = await read();
  assert.deepEqual([a, Object.values(renamed)], [event('b', 'newer'), [event('a')]]);
  assert.deepEqual(Object.keys(await deletedItems(story)), ['\\Calendar: moved', '\\Calendar: b']);
});

test('deleted items: an event that was moved, changed and deleted: its last version returns', async (t) => {
  const story = await startCalendarWorld(t);
  const { put, remove, read, dav, target, world } = story;
  await story.createProjects();
  for (const name of ['a', 'b']) await put(name, event(name));
  await dav('move', { ...target(), name: 'a', to: { collection: PROJECTS, name: 'a', mayOverwrite: false } });
  await put('a', event('a', 'newer'), PROJECTS);
  world.clock.skip(1_000);
  await remove('a', PROJECTS);
  world.clock.skip(1_000);
  await remove('b');
  await recover(story);
  assert.deepEqual([await read(), await read(PROJECTS)], [{ b: event('b') }, { a: event('a', 'newer') }]);
});

test('deleted items: a whole calendar on hold, after a move: its item restores what it had last', async (t) => {
  const story = await startCalendarWorld(t);
  const { put, remove, read, run, dav, target, world } = story;
  await run('Set-Mailbox', { Identity: ANNA, LitigationHoldEnabled: true, RetainDeletedItemsFor: '0' });
  await story.createProjects();
  for (const summary of ['first', 'second']) await put('a', event('a', summary), PROJECTS);
  await put('b', event('b'), PROJECTS);
  await remove('b', PROJECTS);
  await run('Add-MailboxFolderPermission', {
    Identity: `${ANNA}:/Calendar/projekte`,
    User: BEN,
    AccessRights: 'Editor',
  });
  world.clock.skip(1_000);
  await dav('deleteCollection', target(PROJECTS));
  await run('Move-Mailbox', { Identity: [ANNA], TargetDatabase: 'Second' });
  const items = await deletedItems(story);
  const subjects = ['Projekte (with all its entries)', 'second', 'b', 'first'];
  const keys = subjects.map((subject) => `\\Calendar\\Projekte: ${subject}`);
  assert.deepEqual(Object.keys(items), keys);
  await recover(story, { Item: [items[keys[0] ?? '']] });
  assert.deepEqual([await read(PROJECTS), await story.propertiesOf(PROJECTS)], [{ a: event('a', 'second') }, LOOK]);
  assert.deepEqual(await dav('shares', target(PROJECTS)), []);
  assert.deepEqual(Object.keys(await deletedItems(story)), keys.slice(2));
});

test('deleted items: a scheduling mail and a marker that a failover left in a calendar: do not return to it', async (t) => {
  const story = await startCalendarWorld(t);
  const { put, at, world, subjectsOf } = story;
  world.frontEnd.cutOffHub(true);
  await put('a', event('a'));
  const { length } = at(ANNA).group.log;
  await story.changeWithMail('a', true, true);
  const types = at(ANNA)
    .group.log.slice(length)
    .map(({ kind, payload }) => decodeFact(kind, payload).type);
  at(ANNA).group.loseLastRecords(types.length - types.indexOf('MessagesAppended') - 1);
  await world.failOver(GROUP);
  const { store, id } = at(ANNA);
  await store.collections.delete(store.collections.find(id, DEFAULT_CALENDAR)?.folder ?? assert.fail());
  const listed = ['\\Calendar: Calendar (with all its entries)', 'Sent: mail-a', '\\Calendar: a'];
  assert.deepEqual(Object.keys(await deletedItems(story)), listed);
  await recover(story);
  assert.deepEqual(
    [store.collections.find(id, DEFAULT_CALENDAR)?.folder.messageCount, subjectsOf(ANNA, 'Sent')],
    [1, ['mail-a']],
  );
});

async function backedUp(t: Parameters<typeof startCalendarWorld>[0]) {
  const story = await startCalendarWorld(t);
  const { put, run, at, world } = story;
  await story.createProjects();
  for (const name of ['a', 'b']) await put(name, event(name));
  for (const name of ['b', 'p']) await put(name, event(name), PROJECTS);
  await put('c', CARD, DEFAULT_ADDRESS_BOOK);
  await run('Add-MailboxFolderPermission', {
    Identity: `${ANNA}:/Calendar/Projekte`,
    User: CY,
    AccessRights: 'Editor',
  });
  world.cluster.backups.set('/backup', at(ANNA).group.log);
  const restore = async (parameters = {}) => {
    const [row] = await run('Restore-Mailbox', { Identity: ANNA, Path: '/backup', ...parameters });
    return [row?.['Restored'], row?.['AlreadyThere']];
  };
  return { ...story, restore };
}

test('restore: lost objects and a lost calendar: return byte for byte, without shares, and replace nothing', async (t) => {
  const { put, remove, read, dav, target, restore, propertiesOf } = await backedUp(t);
  await put('a', event('a', 'newer'));
  await remove('c', DEFAULT_ADDRESS_BOOK);
  await dav('deleteCollection', target(PROJECTS));
  assert.deepEqual(
    [await restore(), await restore()],
    [
      [3, 2],
      [0, 5],
    ],
  );
  assert.deepEqual(await read(), { a: event('a', 'newer'), b: event('b') });
  assert.deepEqual([await read(PROJECTS), await propertiesOf(PROJECTS)], [{ b: event('b'), p: event('p') }, LOOK]);
  assert.deepEqual([await read(DEFAULT_ADDRESS_BOOK), await dav('shares', target(PROJECTS))], [{ c: CARD }, []]);
});

test('restore: a target folder, or another mailbox: the objects go into collections, never into mail', async (t) => {
  const { put, read, dav, target, restore, at } = await backedUp(t);
  await put('a', event('a', 'newer'));
  assert.deepEqual(
    [await restore({ TargetFolder: 'Old' }), await restore({ TargetFolder: 'Old' })],
    [
      [5, 0],
      [0, 5],
    ],
  );
  const { collections } = await dav('home', target());
  const old = collections.find(({ properties }) => properties['displayName'] === 'Old/Calendar') ?? assert.fail();
  assert.deepEqual([await read(old), old.properties['transparent']], [{ a: event('a'), b: event('b') }, 'true']);
  assert.equal((await read())['a'], event('a', 'newer'));
  await dav('remove', { ...target(), name: 'a' });
  assert.deepEqual(await restore(), [1, 4]);
  assert.deepEqual(await restore({ Identity: BEN, SourceMailbox: ANNA }), [5, 0]);
  assert.deepEqual(await read(PROJECTS, BEN), { b: event('b'), p: event('p') });
  for (const { store, id } of [at(ANNA), at(BEN)])
    assert.ok(store.folders(id).every((each) => each.messageCount === 0));
});

/** As a copy's quarantine does it. Returns the states of the messages afterwards. */
async function bringBack({ world, at }: Story, records: readonly TailRecord[]): Promise<Set<string>> {
  const { group } = at(ANNA);
  const tail = new DivergentTail({ first: 0, maxMessages: 100, maxChanges: 100 });
  for (const record of records) tail.add(record);
  const options = { network: group.copies.network.host('node1'), clock: world.clock, storageGroup: GROUP };
  const mail = await world.finish(returnMailTo('node2', { ...options, responseTimeoutMs: 5_000 }));
  const before = new Queries(replayed(group.log).database);
  for (const message of tail.messages) {
    const state = tail.stateOf(message, before);
    const part = partsOf(records.find(({ lsn }) => lsn === message.lsn)?.fact)[message.index] ?? assert.fail();
    if (state.state === 'missing')
      assert.equal(await world.finish(sendOne(mail, { ...message, ...state }, part)), undefined);
  }
  const { token } = await world.finish(
    world.dav.call('changes', { user: at(ANNA), owner: at(ANNA).guid, collection: DEFAULT_CALENDAR }),
  );
  await world.finish(mail.renewUidValidity({ ...at(ANNA), folderName: folderNameOf(DEFAULT_CALENDAR) }));
  const sync = world.dav.call('changes', { user: at(ANNA), owner: at(ANNA).guid, collection: DEFAULT_CALENDAR, token });
  await assert.rejects(world.finish(sync), { code: 'SyncTokenInvalid' });
  const after = new Queries(replayed(group.log).database);
  return new Set(tail.messages.map((message) => tail.stateOf(message, after).state));
}

for (const source of ['log', 'database'])
  test(`returned mail: writes in the lost ${source}: return, and one that a later write beats is a deleted item`, async (t) => {
    const story = await startCalendarWorld(t);
    const { put, read, at, world, subjectsOf } = story;
    world.frontEnd.cutOffHub(true);
    for (const name of ['a', 'b', 'same']) await put(name, event(name));
    const { group } = at(ANNA);
    const common = group.log;
    for (const name of ['b', 'same']) await put(name, event(name, 'lost'));
    await story.changeWithMail('a', false, false);
    await story.createProjects();
    await put('p', event('p'), PROJECTS);
    const disk = new MemoryDisk();
    const parts = { disk, folder: 'tail', wallMs: world.clock.wallMs(), yieldTurn: async () => undefined };
    await disk.makeFolder();
    await exportBranch({ ...parts, store: replayed(group.log), commonLsn: common.at(-1)?.lsn ?? 0 });
    const lost = group.log.slice(common.length).map(({ lsn, kind, payload }) => {
      return { lsn, fact: decodeFact(kind, payload), signature: SIGNATURE, fileCreatedMs: parts.wallMs };
    });
    group.loseLastRecords(lost.length);
    await world.failOver(GROUP);
    await put('b', event('b', 'later'));
    await put('same', event('same', 'lost'));
    const states = await bringBack(story, source === 'log' ? lost : await Array.fromAsync(readExport(disk, 'tail')));
    assert.deepEqual(states, new Set(['there']));
    assert.deepEqual(await read(), { a: `${event('a')}\n`, b: event('b', 'later'), same: event('same', 'lost') });
    assert.deepEqual([await read(PROJECTS), await story.propertiesOf(PROJECTS)], [{ p: event('p') }, LOOK]);
    assert.deepEqual(
      [Object.keys(await deletedItems(story)), subjectsOf(ANNA, 'Sent')],
      [['\\Calendar: lost'], ['mail-a']],
    );
    const { store, id } = at(ANNA);
    assert.deepEqual(
      [store.collections.find(id, DEFAULT_CALENDAR)?.folder.messageCount, store.submissions.nextDue(1)],
      [3, []],
    );
  });

test('meetings: restored, and changed in a restored copy: nobody gets a message', async (t) => {
  const { world, run, put, remove, call, settle, targetOf, respond, answersOf, subjectsOf } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [CY]));
  await put(ANNA, meetingText('gone', ANNA, [CY]));
  world.cluster.backups.set('/backup', world.cluster.hosted(GROUP).log);
  await remove(ANNA, 'gone');
  const before = subjectsOf(CY);
  await run('Restore-Mailbox', { Identity: ANNA, Path: '/backup' });
  await run('Restore-Mailbox', { Identity: ANNA, Path: '/backup', TargetFolder: 'Old' });
  await settle();
  assert.deepEqual(await answersOf(ANNA, 'gone'), ['cancelled']);
  await respond(CY, 'm', 'ACCEPTED');
  assert.match(String(await answersOf(ANNA, 'm')), /cy ACCEPTED/);
  const copy = targetOf(
    ANNA,
    ANNA,
    (await call('home', targetOf(ANNA))).collections.find(isRestoredCopy) ?? assert.fail(),
  );
  await call('put', { ...copy, name: 'm.ics', text: meetingText('m', ANNA, [CY], 'LOCATION:Elsewhere') });
  await call('remove', { ...copy, name: 'm.ics' });
  assert.deepEqual(subjectsOf(CY), before);
});

test("meetings: restored into another user's mailbox: that user is not their organiser", async (t) => {
  const { world, run, put, remove, subjectsOf } = await startMeetings(t);
  await put(ANNA, meetingText('m', ANNA, [CY]));
  world.cluster.backups.set('/backup', world.cluster.hosted(GROUP).log);
  await run('Restore-Mailbox', { Identity: BO, Path: '/backup', SourceMailbox: ANNA });
  const before = [subjectsOf(CY), subjectsOf(BO, 'Sent')];
  await remove(BO, 'm');
  assert.deepEqual([subjectsOf(CY), subjectsOf(BO, 'Sent')], before);
});

test("meetings: the organiser's mailbox is created again: only a restore from the old one lets her change them", async (t) => {
  for (const isRestored of [true, false]) {
    const { world, run, put, edit, remove, settle, textOf, objectsOf } = await startMeetings(t);
    for (const uid of ['moved', 'deleted'])
      await put(ANNA, meetingText(uid, ANNA, uid === 'moved' ? [BO, CY] : [BO, CY, ROOM]));
    const texts = [await textOf(ANNA, 'moved'), await textOf(ANNA, 'deleted')];
    const [{ Guid } = {}] = await run('Get-Mailbox', { Identity: ANNA });
    world.cluster.backups.set('/backup', [...world.cluster.hosted(GROUP).log]);
    await run('Remove-Mailbox', { Identity: ANNA });
    await run('New-Mailbox', { Identity: ANNA, Password: 'a-long-password' });
    if (isRestored) await run('Restore-Mailbox', { Identity: ANNA, Path: '/backup', SourceMailbox: Guid });
    else for (const text of texts) await put(ANNA, text);
    await remove(ANNA, 'deleted');
    await edit(ANNA, 'moved', 'T090000Z', 'T110000Z');
    await edit(ANNA, 'moved', 'SUMMARY:', 'SUMMARY:New ');
    await settle();
    for (const user of [BO, CY]) {
      assert.equal(/SUMMARY:New /.test(await textOf(user, 'moved')), isRestored);
      assert.equal(/DTSTART:\d+T110000Z/.test(await textOf(user, 'moved')), isRestored);
      assert.equal(/STATUS:CANCELLED/.test(await textOf(user, 'deleted')), isRestored);
    }
    assert.equal((await objectsOf(ROOM)).length, isRestored ? 0 : 1);
  }
});

test('meetings: an invitation that is still pending: is applied after a move, and not again by a restore', async (t) => {
  const { world, run, put, remove, settle, textOf } = await startMeetings(t);
  const source = world.cluster.hosted(GROUP);
  const { id } = source.store.mailboxByAddress(BO) ?? assert.fail();
  const blocked = Promise.withResolvers<void>();
  const writer = source.store.collections.writers.run(id, () => blocked.promise);
  await put(ANNA, meetingText('m', ANNA, [BO]));
  assert.equal(await textOf(BO, 'm'), '');
  const { log } = source;
  await run('Move-Mailbox', { Identity: [BO], TargetDatabase: 'Second' });
  blocked.resolve();
  await Promise.all([writer, settle()]);
  assert.notEqual(await textOf(BO, 'm'), '');
  await remove(BO, 'm', true);
  world.cluster.backups.set('/backup', log);
  const [row] = await run('Restore-Mailbox', { Identity: BO, Path: '/backup' });
  await settle();
  assert.deepEqual([row?.['Restored'], row?.['InBackup'], await textOf(BO, 'm')], [0, 1, '']);
});

test('rooms: a booking returns after its time was given away: it is skipped, and a free one comes back', async (t) => {
  const { world, run, put, remove, objectsOf } = await startMeetings(t);
  const group = world.cluster.hosted('Second');
  const booked = async () =>
    (await objectsOf(ROOM)).map(({ text }) => /^UID:(\w+)/m.exec(text ?? '')?.[1] ?? '').sort();
  await put(ROOM, meetingText('first', ROOM, []));
  await put(ROOM, meetingText('free', ROOM, [], 'DTSTART:20270105T090000Z', 'DURATION:PT1H'));
  world.cluster.backups.set('/backup', group.log);
  for (const uid of ['first', 'free']) await remove(ROOM, uid);
  await put(BO, meetingText('second', BO, [ROOM]));
  const [row] = await run('Restore-Mailbox', { Identity: ROOM, Path: '/backup' });
  assert.deepEqual([row?.['Restored'], row?.['AlreadyThere'], await booked()], [1, 0, ['free', 'second']]);

  await remove(ROOM, 'second');
  await run('Restore-RecoverableItems', { Identity: ROOM });
  assert.deepEqual(await booked(), ['free', 'second'], 'two deleted bookings collide with each other too');
  assert.match(world.cluster.progress.join(), /another version of 1 of .*not free for 1 of the bookings/);

  const { store } = group;
  const { id } = store.mailboxByAddress(ROOM) ?? assert.fail();
  const deleted = store.deletedItems
    .list(id, 100)
    .filter((item) => store.deletedItems.objects.kindOf(item) === 'object');
  const item = deleted.find(({ bodyId }) => store.body(bodyId).includes('UID:first')) ?? assert.fail();
  const message = { bytes: store.body(item.bodyId), structure: store.structure(item.bodyId), flags: 0, keywords: [] };
  const returned = { ...message, internalDateMs: item.internalDateMs, returnId: Buffer.alloc(16, 7) };
  await world.finish(store.returnObject(id, DEFAULT_CALENDAR, returned));
  assert.deepEqual(await booked(), ['free', 'second'], "nor does it return from a copy's quarantine");
});

test('repair: the body of one event is lost: the rows check, the others stay, and a client lists again', async (t) => {
  const { put, remove, at } = await startCalendarWorld(t);
  for (const name of ['a', 'b', 'c']) await put(name, event(name));
  await remove('c');
  const { store, id, group } = at(ANNA);
  const { folder } = store.collections.find(id, DEFAULT_CALENDAR) ?? assert.fail();
  const { database, packs } = replayed(group.log);
  database.commit();
  const file = { connection: database.connection, name: 'database', sizeBytes: 0 };
  assert.deepEqual([checkRows(file), checkSums(file)], [[], []]);
  const lost = dropMessages(file.connection, new Map([[store.message(folder.id, 1)?.bodyId ?? 0, 'damaged']]));
  recount(file.connection);
  assert.deepEqual([lost.map((each) => each.folder), checkRows(file), checkSums(file)], [[folder.name], [], []]);
  const queries = new Queries(database);
  const stored = new StoredMessages(queries, packs);
  const index = runToEnd(new CollectionIndex({ queries, body: stored.body.bind(stored) }, folder.id).catchUp());
  assert.deepEqual(
    [...index.entries()].map((entry) => index.text(entry)),
    [event('b')],
  );
  const since = { token: store.collections.syncToken(folder), limit: 10 };
  assert.equal(changesSince(queries, queries.folderById(folder.id) ?? assert.fail(), index, since), undefined);
});
