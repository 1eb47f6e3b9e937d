/** Mailbox/get, /set, /query and /queryChanges, compared with the folders that IMAP shows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countInTurns } from '../../base/testing/count-in-turns.ts';
import { Account } from '../../mailbox/account/account.ts';
import { folderObjectId } from '../../mailbox/account/object-ids.ts';
import { TimeSlice } from '../../mailbox/account/time-slice.ts';
import { move } from '../../store/testing/store-moves.ts';
import { newMessage } from '../../store/testing/store-world.ts';
import { folderOf } from '../testing/emails.ts';
import { JmapWorld, type Json, type TestUser } from '../testing/jmap-world.ts';

const idOf = (user: TestUser, name: string): string => folderObjectId(user.store, folderOf(user, name));
const errorsOf = (errors: Json): string[] =>
  Object.values<Json>(errors).map((each) => each.properties?.join() ?? each.type);

async function byName(user: TestUser, accountId = user.accountId): Promise<Json> {
  const { list } = await user.call('Mailbox/get', { accountId });
  return Object.fromEntries(list.map((each: Json) => [each.name, each]));
}

test('Mailbox/set: a tree in any order: is created, changed, moved with its mailbox and destroyed', async (t) => {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  const create = { b: { name: 'B', parentId: '#a', sortOrder: 7 }, a: { name: 'A', isSubscribed: false } };
  const { a, b } = (await jo.call('Mailbox/set', { create })).created;
  assert.equal(b.id, idOf(jo, 'A/B'));
  const update = { [idOf(jo, 'Sent')]: { role: null }, [a.id]: { ...(await byName(jo)).A, name: 'C', role: 'sent' } };
  assert.equal((await jo.call('Mailbox/set', { update })).notUpdated, null);
  await jo.store.append(folderOf(jo, 'C/B').id, [newMessage('one')]);
  world.failOver();
  await move(jo.store, world.groups[1].store, jo.user.guid);
  assert.partialDeepStrictEqual(await byName(jo), {
    C: { id: a.id, role: 'sent', isSubscribed: false },
    B: { id: b.id, parentId: a.id, sortOrder: 7, isSubscribed: true, totalEmails: 1 },
  });
  const destroy = [a.id, b.id];
  assert.deepEqual(errorsOf((await jo.call('Mailbox/set', { destroy })).notDestroyed), [
    'mailboxHasEmail',
    'mailboxHasChild',
  ]);
  assert.deepEqual((await jo.call('Mailbox/set', { destroy, onDestroyRemoveEmails: true })).destroyed, [b.id, a.id]);
  assert.ok(!jo.store.subscriptions(jo.mailbox.id).includes('C/B'));
});

test('Mailbox/set: invalid names, parents and roles: are refused, and change nothing', async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  await jo.store.createFolder(jo.mailbox.id, 'A/B');
  const names = ['a/b', '', '..', 'a\n', 'Other Users', 'ü'.repeat(128)];
  const others = [{ name: 'inbox' }, { name: 'x', role: 'trash' }, { name: 'x', totalEmails: 1 }];
  const create = {
    ...Object.fromEntries([...names.map((name) => ({ name })), ...others].entries()),
    loop: { name: 'x', parentId: '#loop' },
  };
  const update = {
    [idOf(jo, 'A')]: { parentId: idOf(jo, 'A/B') },
    [idOf(jo, 'A/B')]: { name: 'C', role: 'flagged' },
    [idOf(jo, 'INBOX')]: { name: 'Old' },
  };
  const response = await jo.call('Mailbox/set', { create, update, destroy: [idOf(jo, 'INBOX')] });
  assert.deepEqual(errorsOf(response.notCreated), [
    ...names.map(() => 'name'),
    'alreadyExists',
    'role',
    'totalEmails',
    'parentId',
  ]);
  assert.deepEqual(errorsOf(response.notUpdated), ['parentId', 'role', 'forbidden']);
  assert.equal(response.newState, response.oldState);
});

test('Mailbox/set: a failover loses its last records: the retry creates one folder', async (t) => {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  for (let lost = 1; lost <= 7; lost++) {
    const create = { a: { name: `N${lost}`, sortOrder: 3 } };
    const send = () => jo.request([['Mailbox/set', { create }, '0']], { idempotencyKey: `key-${lost}` });
    await send();
    world.failOver(lost);
    const { id } = (await send()).methodResponses[0][1].created.a;
    assert.partialDeepStrictEqual((await byName(jo))[`N${lost}`], { id, sortOrder: 3, isSubscribed: true });
  }
});

test('Mailbox/get: a deleted or unshared parent: is a placeholder without rights', async (t) => {
  const world = await JmapWorld.start(t);
  const [jo, kim] = [await world.addUser('jo@example.org'), await world.addUser('kim@example.org')];
  const { accountId, store } = jo;
  const child = await store.createFolder(jo.mailbox.id, 'A/B');
  await store.settings.setRights(child.id, { ...kim.mailbox, rights: 'lr' });
  const { A, B, ...rest } = await byName(kim, accountId);
  assert.deepEqual([B.parentId, B.myRights.mayReadItems, A.myRights.mayReadItems, rest], [A.id, true, false, {}]);
  const create = { top: { name: 'x' }, below: { name: 'x', parentId: B.id } };
  const refused = await kim.call('Mailbox/set', {
    accountId,
    create,
    update: { [B.id]: { name: 'C' } },
    destroy: [B.id],
  });
  assert.deepEqual(
    [refused.notCreated, refused.notUpdated, refused.notDestroyed].flatMap(errorsOf),
    Array(4).fill('forbidden'),
  );
  await kim.call('Mailbox/set', { accountId, update: { [B.id]: { isSubscribed: true, sortOrder: 2 } } });
  assert.partialDeepStrictEqual((await byName(kim, accountId)).B, { isSubscribed: true, sortOrder: 2 });
  await store.deleteFolder(jo.mailbox.id, 'A');
  assert.partialDeepStrictEqual((await byName(jo)).B, { parentId: A.id, isSubscribed: false, sortOrder: 0 });
  assert.deepEqual((await jo.call('Mailbox/set', { destroy: [A.id, B.id] })).destroyed, [B.id, A.id]);
});

test('Mailbox/queryChanges: a parent is renamed in a sorted tree: the changes lead to the new results', async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  for (const name of ['a/z', 'B', 'Sent/c']) await jo.store.createFolder(jo.mailbox.id, name);
  const query = { filter: { hasAnyRole: false }, sort: [{ property: 'name' }] };
  const { ids, queryState } = await jo.call('Mailbox/query', { ...query, sortAsTree: true, filterAsTree: true });
  assert.deepEqual(
    ids,
    ['a', 'a/z', 'B'].map((name) => idOf(jo, name)),
  );
  await jo.store.renameFolder(jo.mailbox.id, 'a', 'c');
  const { removed, added } = await jo.call('Mailbox/queryChanges', { ...query, sinceQueryState: queryState });
  const patched = ids.filter((id: string) => !removed.includes(id));
  for (const { id, index } of added) patched.splice(index, 0, id);
  assert.deepEqual(
    patched,
    ['B', 'c', 'c/z'].map((name) => idOf(jo, name)),
  );
  assert.equal((await jo.call('Mailbox/query', { filter: { size: 1 } })).type, 'unsupportedFilter');
  assert.equal((await jo.call('Mailbox/query', { sort: [{ property: 'constructor' }] })).type, 'unsupportedSort');
});

test('Mailbox/set: many changes beside many folders: the rows that it reads are their sum, not their product', async (t) => {
  const world = await JmapWorld.start(t);
  const jo = await world.addUser('jo@example.org');
  const folderCount = 200;
  const numbered = <T>(count: number, value: (index: number) => T) =>
    Array.from({ length: count }, (_, at) => value(at));
  const create = Object.fromEntries(numbered(folderCount, (index) => [index, { name: `Old ${index}` }]));
  const ids = Object.values<Json>((await jo.call('Mailbox/set', { create })).created).map(({ id }) => id);
  const reads = t.mock.method(world.groups[0].database.rows, 'all');
  const response = await jo.call('Mailbox/set', {
    create: Object.fromEntries(numbered(40, (index) => [index, { name: `New ${index}`, parentId: ids[index] }])),
    update: Object.fromEntries(numbered(40, (index) => [ids[index], { name: `Renamed ${index}`, totalEmails: 0 }])),
    destroy: ids.slice(-40),
  });
  assert.deepEqual([response.notCreated, response.notUpdated, response.notDestroyed], [null, null, null]);
  assert.equal(response.created[39].id, idOf(jo, 'Renamed 39/New 39'));
  const rowCount = reads.mock.calls.reduce((sum, { result }) => sum + (result?.length ?? 0), 0);
  assert.ok(rowCount > folderCount && rowCount < 20 * folderCount, `${rowCount} rows`);
});

test('Mailbox/set: a placeholder is replaced, and a child moves, within one call: later changes see it', async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  for (const name of ['A/B', 'C/D']) await jo.store.createFolder(jo.mailbox.id, name);
  await jo.store.deleteFolder(jo.mailbox.id, 'A');
  const formerParentId = idOf(jo, 'C');
  const { destroyed, notDestroyed } = await jo.call('Mailbox/set', {
    create: { a: { name: 'A' } },
    update: { [idOf(jo, 'C/D')]: { parentId: null } },
    destroy: ['#a', formerParentId],
  });
  assert.deepEqual([destroyed, errorsOf(notDestroyed)], [[formerParentId], ['mailboxHasChild']]);
});

test('Mailbox/changes: empty folders: cost no record, and their first message is reported to owner and grantee', async (t) => {
  const world = await JmapWorld.start(t);
  const [jo, kim] = [await world.addUser('jo@example.org'), await world.addUser('kim@example.org')];
  const { accountId, store, mailbox } = jo;
  for (let index = 0; index < 30; index++) await store.createFolder(mailbox.id, `F${index}`);
  await store.settings.setRights(folderOf(jo, 'F1').id, { ...kim.mailbox, rights: 'lr' });
  const { records } = world.groups[0].journal;
  const recordCount = records.length;
  const states = await Array.fromAsync(
    [jo, kim],
    async (user) => (await user.call('Mailbox/get', { accountId })).state,
  );
  assert.ok(records.length - recordCount < 10);
  for (const name of ['F1', 'F2']) await store.append(folderOf(jo, name).id, [newMessage(name)]);
  const changes = await Array.fromAsync([jo, kim], (user, at) =>
    user.call('Mailbox/changes', { accountId, sinceState: states[at] }),
  );
  assert.deepEqual(
    changes.map(({ updated }) => updated),
    [[idOf(jo, 'F1'), idOf(jo, 'F2')], [idOf(jo, 'F1')]],
  );
});

test('Mailbox/get: a rename and a revocation while it yields: the list is that of one moment, and /changes follows', async (t) => {
  const world = await JmapWorld.start(t);
  const [jo, kim] = [await world.addUser('jo@example.org'), await world.addUser('kim@example.org')];
  const { accountId, store, mailbox } = jo;
  const grant = (name: string, rights: string) =>
    store.settings.setRights(folderOf(jo, name).id, { ...kim.mailbox, rights });
  for (const name of ['Old', 'Old/A', 'Old/B', 'Sorted']) {
    await store.createFolder(mailbox.id, name);
    await grant(name, 'lr');
  }
  await kim.call('Mailbox/set', { accountId, update: { [idOf(jo, 'Sorted')]: { sortOrder: 1 } } });
  t.mock.method(TimeSlice.prototype, 'isOver', () => true);
  const subscriptions = t.mock.method(Account.prototype, 'subscriptions').mock;
  subscriptions.mockImplementationOnce(() => {
    queueMicrotask(() => void Promise.all([store.renameFolder(mailbox.id, 'Old', 'New'), grant('Sorted', '')]));
    return [];
  });
  const { list, state } = await kim.call('Mailbox/get', { accountId });
  assert.deepEqual(
    list.map(({ name }: Json) => name),
    ['Old', 'A', 'B', 'Sorted'],
  );
  const { updated, destroyed } = await kim.call('Mailbox/changes', { accountId, sinceState: state });
  assert.ok(updated.includes(idOf(jo, 'New')));
  assert.deepEqual(destroyed, [idOf(jo, 'Sorted')]);
});

test('Mailbox/query: many folders: their entries are hashed in many turns', async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser('jo@example.org');
  for (let index = 0; index < 400; index++) await jo.store.createFolder(jo.mailbox.id, `F${index}`);
  t.mock.method(TimeSlice.prototype, 'isOver', () => true);
  const [{ work, most }, stringify] = [countInTurns(t), JSON.stringify];
  t.mock.method(JSON, 'stringify', (value: Json) => {
    if (value?.myRights !== undefined) work(1);
    return stringify(value);
  });
  assert.equal((await jo.call('Mailbox/query')).ids.length, 406);
  assert.ok(most() > 0 && most() < 400, `${most()} entries in one turn`);
});
