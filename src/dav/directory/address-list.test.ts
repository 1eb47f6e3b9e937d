import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { memorySiblings } from '../../base/shared/testing/memory-siblings.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { parseCard } from '../../contacts/card.ts';
import { contactOf } from '../../contacts/contact.ts';
import type { TestUser } from '../../jmap/testing/jmap-world.ts';
import { copy, move } from '../../store/testing/store-moves.ts';
import { startDavWorld } from '../testing/dav-world.ts';
import { AddressList } from './address-list.ts';
import { cardOf } from './entries.ts';
import { addressListLimits as limits } from './limits.ts';

async function start(t: TestContext) {
  const world = await startDavWorld(t);
  const [clock, finders] = [new ManualClock(), [...world.finders]];
  const customers = { 'a.test': 'A', 'a2.test': 'A', 'b.test': 'B' };
  const frontEnd = (own = finders) => new AddressList({ finders: own, clock, customers: () => customers });
  const list = frontEnd();
  const [anna, ben] = [await world.addUser('anna@a.test'), await world.addUser('ben@a2.test', 1)];
  const addresses = async (user = anna.user) => {
    await clock.advance(limits.maxFreshMs);
    return [...(await list.list(user)).entries.values()].map(({ address }) => address).sort();
  };
  const stopSecond = (): void => {
    for (const service of world.groups[1].copies.services.values()) service.deactivate(0);
  };
  return { world, clock, customers, frontEnd, list, anna, ben, addresses, stopSecond };
}

const rename = ({ store, mailbox }: TestUser, change: object) => store.recipients.rename(mailbox.id, change);

test('address list: several customers in two storage groups: each sees its own visible entries', async (t) => {
  const { world, customers, list, anna, ben, addresses } = await start(t);
  const [room, hidden] = [await world.addUser('room@a.test', 1), await world.addUser('hidden@a.test')];
  const [removed, rival] = [await world.addUser('removed@a.test'), await world.addUser('rival@b.test')];
  await world.addUser('operator@host.test');
  await anna.store.recipients.createGroup({ address: 'team@a.test', displayName: 'Team' }, []);
  await room.store.recipients.change(room.mailbox.id, { isShared: true, settings: { isRoom: true } });
  assert.equal((await addresses()).length, 6);
  await hidden.store.settings.set(hidden.mailbox.id, { isHidden: true });
  await removed.store.recipients.remove(removed.mailbox.id);
  assert.deepEqual(await addresses(), ['anna@a.test', 'ben@a2.test', 'room@a.test', 'team@a.test']);
  assert.deepEqual(await addresses(rival.user), ['rival@b.test']);
  const types = (await list.search(anna.user, '', 10)).map(({ type }) => type);
  assert.deepEqual(types.sort(), ['group', 'room', 'user', 'user']);
  assert.deepEqual(await list.search(anna.user, 'rival', 10), []);
  customers['a2.test'] = 'Another';
  assert.equal((await list.list(anna.user)).entries.has(ben.user.guid), false);
});

test('address list: a rename: the tags change, and another front end has the same ones', async (t) => {
  const { world, clock, frontEnd, list, anna, ben } = await start(t);
  const before = await list.list(anna.user);
  await rename(ben, { displayName: 'Müller; Jr, Ben' });
  await clock.advance(limits.maxFreshMs);
  const after = await list.list(anna.user);
  assert.notEqual(after.tag, before.tag);
  assert.equal((await frontEnd(world.finders.toReversed()).list(ben.user)).tag, after.tag);
  const changed = [...after.entries.values()].filter(({ guid, etag }) => before.entries.get(guid)?.etag !== etag);
  assert.deepEqual(await list.search(anna.user, 'BEN muller', 10), changed);
  const contacts = changed.map((entry) => contactOf(parseCard(cardOf(entry))));
  assert.deepEqual(
    contacts.map(({ familyName, emails }) => [familyName, emails[0]?.value]),
    [['Müller; Jr', 'ben@a2.test']],
  );
});

test('address list: a storage group is offline: its last list stands, and without one only searches work', async (t) => {
  const { world, clock, frontEnd, anna, addresses, stopSecond } = await start(t);
  const finders = world.finders.slice(0, 1);
  const late = frontEnd(finders);
  await late.list(anna.user);
  await addresses();
  stopSecond();
  await world.addUser('cleo@a.test');
  assert.deepEqual(await addresses(), ['anna@a.test', 'ben@a2.test', 'cleo@a.test']);
  finders.push(...world.finders.slice(1));
  await clock.advance(limits.maxFreshMs);
  await assert.rejects(late.list(anna.user), { temporary: true });
  assert.equal((await late.search(anna.user, 'a.test', 10)).length, 2);
});

test('address list: a mailbox has left its storage group and not yet arrived: its entry stays', async (t) => {
  const { anna, addresses } = await start(t);
  const before = await addresses();
  const { departing } = anna.store;
  assert.ok(await departing.leave(anna.user.guid, departing.describe(anna.user.guid).digest, 'Second Storage Group'));
  assert.deepEqual(await addresses(), before);
});

test('address list: a hidden mailbox moves: it is listed neither meanwhile nor afterwards', async (t) => {
  const { world, anna, ben, addresses } = await start(t);
  const [from, to] = [anna.store, ben.store];
  await from.settings.set(anna.mailbox.id, { isHidden: true });
  await copy(from, to, anna.user.guid);
  assert.deepEqual(await addresses(), ['ben@a2.test']);
  await move(from, to, anna.user.guid);
  assert.equal(anna.store, world.groups[1].store);
  assert.deepEqual(await addresses(), ['ben@a2.test']);
  await to.settings.set(anna.mailbox.id, { isHidden: false });
  assert.deepEqual(await addresses(), ['anna@a.test', 'ben@a2.test']);
});

test('address list: more entries than one response holds: all are listed', async (t) => {
  const { world, addresses } = await start(t);
  const usual = { ...limits };
  t.after(() => Object.assign(limits, usual));
  Object.assign(limits, { entriesPerTurn: 2, entriesPerPage: 4 });
  for (let at = 0; at < 8; at++) await world.addUser(`user${at}@a.test`);
  assert.equal((await addresses()).length, 10);
});

test('address list: a sibling process has read a change: this one does not serve its older list', async (t) => {
  const { world, clock, anna, ben } = await start(t);
  const sibling = memorySiblings(clock);
  const open = () => new AddressList({ finders: world.finders, clock, customers: () => ({}), sharedState: sibling() });
  const early = open();
  const before = await early.list(anna.user);
  await rename(ben, { displayName: 'Benjamin' });
  await clock.advance(1);
  assert.equal((await early.list(anna.user)).tag, before.tag);
  const after = await open().list(anna.user);
  assert.notEqual(after.tag, before.tag);
  assert.equal((await early.list(anna.user)).tag, after.tag);
});
