import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { isProblem } from '../../base/problem.ts';
import { digestApplied } from '../digest.ts';
import { makeMailbox, makeWorld, newDelivery, rebuild, type World } from '../testing/store-world.ts';

const hasCode = (code: string) => (error: unknown) => isProblem(error, code);
const at = (name: string): string => `${name}@example.test`;

/** Mailboxes by these names. */
async function worldOf(...names: string[]): Promise<World> {
  const world = makeWorld();
  for (const name of names) await makeMailbox(world.store, at(name));
  return world;
}

function idOf({ store }: World, name: string): number {
  return present(store.mailboxByAddress(at(name)), name).id;
}

function countOf({ store }: World, name: string): number {
  const inbox = present(store.folderByName(idOf({ store } as World, name), 'INBOX'), 'an inbox');
  return store.uids(inbox.id).length;
}

let deliveries = 0;

/** What became of it: in words, and in the inboxes of `names`. */
async function send(world: World, to: readonly string[], names: readonly string[]) {
  const before = names.map((name) => countOf(world, name));
  const results = await world.store.deliver(newDelivery(++deliveries, to.map(at)));
  const told = results.map((result) => (result.outcome === 'refused' ? result.code : result.outcome));
  return { told, got: names.map((name, index) => countOf(world, name) - (before[index] ?? 0)) };
}

function assertReplays(world: World): void {
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
}

test('groups: nested: each person has a message once, whoever else is named beside the group', async () => {
  const world = await worldOf('anna', 'bo', 'cy');
  const { recipients } = world.store;
  await recipients.createGroup({ address: at('inner'), displayName: '' }, [at('bo'), at('cy')]);
  await recipients.createGroup({ address: at('all'), displayName: 'All' }, [at('anna'), at('inner'), at('bo')]);
  assert.deepEqual(await send(world, ['anna', 'all', 'inner'], ['anna', 'bo', 'cy']), {
    told: ['delivered', 'delivered', 'delivered'],
    got: [1, 1, 1],
  });
  const again = await world.store.deliver(newDelivery(deliveries, [at('all')]));
  assert.equal(again[0]?.outcome, 'duplicate', 'of an attempt whose answer was lost');
  await recipients.changeMembers(idOf(world, 'all'), { added: [], removed: [at('anna'), at('inner')] });
  assert.deepEqual((await send(world, ['all'], ['anna', 'bo', 'cy'])).got, [0, 1, 0]);
  await recipients.removeGroup(idOf(world, 'inner'));
  assert.deepEqual((await send(world, ['inner'], [])).told, ['MailboxUnknown']);
  await makeMailbox(world.store, at('inner'));
  assertReplays(world);
});

test('groups: circles, strangers, members that are there already, too many: refused as a whole', async () => {
  const world = await worldOf('anna', 'bo');
  const { recipients } = world.store;
  await recipients.createGroup({ address: at('a'), displayName: '' }, [at('anna')]);
  await recipients.createGroup({ address: at('b'), displayName: '' }, [at('a')]);
  const records = world.journal.records.length;
  const add = (...names: string[]) => recipients.changeMembers(idOf(world, 'a'), { added: names.map(at), removed: [] });
  await assert.rejects(add('bo', 'b'), hasCode('MailLoop'));
  await assert.rejects(add('a'), hasCode('MailLoop'));
  await assert.rejects(add('bo', 'nobody'), hasCode('RecipientNotFound'));
  await assert.rejects(add('bo', 'anna'), hasCode('MemberExists'));
  await assert.rejects(add('bo', 'bo'), hasCode('MemberExists'));
  await assert.rejects(
    recipients.changeMembers(idOf(world, 'a'), { added: [], removed: [at('bo')] }),
    hasCode('MemberUnknown'),
  );
  await assert.rejects(recipients.createGroup({ address: at('bo'), displayName: '' }, []), hasCode('MailboxExists'));
  await assert.rejects(
    recipients.createGroup({ address: at('c'), displayName: '' }, [at('x')]),
    hasCode('RecipientNotFound'),
  );
  await assert.rejects(
    recipients.changeMembers(idOf(world, 'bo'), { added: [], removed: [] }),
    hasCode('GroupNotFound'),
  );
  assert.equal(world.journal.records.length, records);
  await recipients.createGroup({ address: at('empty'), displayName: '' }, []);
  assert.deepEqual((await send(world, ['empty'], [])).told, ['MailboxUnknown']);
});

test('groups: somebody is full: gets the message all the same; when everybody is, the sender hears of it', async () => {
  const world = await worldOf('anna', 'bo');
  const { recipients, settings } = world.store;
  await recipients.createGroup({ address: at('all'), displayName: '' }, [at('anna'), at('bo')]);
  await settings.setLimits(idOf(world, 'bo'), { messages: 0 });
  assert.deepEqual(await send(world, ['all'], ['anna', 'bo']), { told: ['delivered'], got: [1, 1] });
  assert.equal(recipients.refusal(at('all'), 10), undefined);
  await settings.setLimits(idOf(world, 'anna'), { messages: 0 });
  assert.deepEqual(await send(world, ['all'], ['anna', 'bo']), { told: ['MailboxFull'], got: [0, 0] });
  assert.equal(recipients.refusal(at('all'), 10), 'MailboxFull');
});

test('forwarding: to somebody else, with and without a copy, and never into nothing', async () => {
  const world = await worldOf('anna', 'bo', 'cy');
  const { recipients } = world.store;
  const [anna, bo] = [idOf(world, 'anna'), idOf(world, 'bo')];
  await assert.rejects(recipients.forward(anna, { keepsCopy: true }), hasCode('NotForwarded'));
  await recipients.forward(anna, { to: at('bo') });
  assert.deepEqual((await send(world, ['anna'], ['anna', 'bo'])).got, [0, 1]);
  await recipients.forward(anna, { keepsCopy: true });
  assert.deepEqual((await send(world, ['anna', 'bo'], ['anna', 'bo'])).got, [1, 1]);
  await recipients.forward(bo, { to: at('cy') });
  assert.deepEqual((await send(world, ['anna'], ['anna', 'bo', 'cy'])).got, [1, 0, 1]);
  await assert.rejects(recipients.forward(idOf(world, 'cy'), { to: at('anna') }), hasCode('MailLoop'));
  await recipients.forward(anna, { keepsCopy: false });
  await recipients.remove(bo);
  assert.deepEqual((await send(world, ['anna'], ['anna', 'cy'])).got, [1, 0], 'nobody is there to get it');
  await assert.rejects(
    recipients.forward(idOf(world, 'cy'), { to: at('anna') }),
    hasCode('MailLoop'),
    'bo may come back',
  );
  await recipients.forward(anna, { to: null });
  assert.equal(recipients.recipients(anna), undefined);
  assertReplays(world);
});

test('groups: ten thousand people: each gets the message, and one more is refused', async () => {
  const world = makeWorld();
  const names = Array.from({ length: 10_000 }, (_, index) => `p${index}`);
  for (const name of [...names, 'late']) await makeMailbox(world.store, at(name));
  const { recipients } = world.store;
  const group = { address: at('all'), displayName: '' };
  await assert.rejects(recipients.createGroup(group, [...names, 'late'].map(at)), hasCode('GroupTooLarge'));
  const { id } = await recipients.createGroup(group, names.map(at));
  await assert.rejects(recipients.changeMembers(id, { added: [at('late')], removed: [] }), hasCode('GroupTooLarge'));
  assert.deepEqual((await send(world, ['all', 'late'], ['p0', 'p9999', 'late'])).got, [1, 1, 1]);
  assert.deepEqual((await send(world, names, ['p0', 'p9999', 'late'])).got, [1, 1, 0], 'as a directory names them');
});
