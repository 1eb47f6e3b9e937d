import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { Problem } from '../../base/problem.ts';
import { digestApplied } from '../../store/digest.ts';
import { rebuild, type World } from '../../store/testing/store-world.ts';
import { locateGuid } from '../guid-locator.ts';
import { peopleWorld } from '../testing/people-world.ts';
import type { DirectoryUser } from './user-directory.ts';

const at = (name: string): string => `${name}@example.test`;

async function story() {
  const entries = new Map<string, DirectoryUser>();
  const state = { isAway: false };
  const find = (address: string): DirectoryUser | undefined => {
    if (state.isAway) throw new Problem('DirectoryAway', 'Cannot ask the directory', { temporary: true });
    return entries.values().find(({ addresses }) => addresses.includes(address));
  };
  const resolve = async (address: string) => {
    const person = find(address);
    return person && ({ kind: 'person', person } as const);
  };
  const ownerOf = async (address: string) => {
    const person = find(address);
    return person && { identity: person.identity, person };
  };
  const call = (identity: string, ...names: readonly string[]): DirectoryUser => {
    const person = { id: `cn=${identity}`, identity, addresses: names.map(at), displayName: identity };
    entries.set(identity, person);
    return person;
  };
  return { ...(await peopleWorld({ resolve, ownerOf, verify: async () => undefined })), call, state };
}

function add({ store }: World, name: string, credential: string | null = null) {
  return store.createMailbox({ address: at(name), displayName: name, credential });
}

for (const begins of ['mail', 'login'])
  test(`changing hands: a newcomer's first ${begins} at a former address: his mailbox is new, she keeps hers`, async () => {
    const { call, loginOf, mailTo, first, second } = await story();
    const before = call('anna', 'berg');
    const hers = await loginOf(before);
    assert.equal(await mailTo(at('berg')), hers);
    const [anna, arne] = [call('anna', 'lind'), call('arne', 'berg')];
    const his = await (begins === 'mail' ? mailTo(at('berg')) : loginOf(arne));
    assert.match(his, /\d/);
    assert.notEqual(his, hers);
    assert.equal(await loginOf(before), hers, 'a front end that remembers her as she was');
    assert.deepEqual([await mailTo(at('berg')), await loginOf(arne)], [his, his]);
    assert.deepEqual([await mailTo(at('lind')), await loginOf(anna)], [hers, hers]);
    for (const { world } of [first, second]) assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
  });

test("changing hands: her mailbox is removed, and her login is still remembered: she does not get the newcomer's", async () => {
  const { call, loginOf, which, first, second } = await story();
  const remembered = call('anna', 'berg');
  await loginOf(remembered);
  for (const { store } of [first.world, second.world])
    for (const { id } of store.mailboxes()) await store.recipients.remove(id);
  call('anna');
  const arne = call('arne', 'berg');
  assert.equal(await loginOf(remembered), 'unknown');
  await add(second.world, 'berg');
  assert.equal(await loginOf(remembered), 'unknown');
  assert.equal(await loginOf(arne), which('Second', at('berg')));
});

test('changing hands: two swap addresses, and one becomes an alias of a third: each keeps the mailbox', async () => {
  const { call, loginOf, mailTo } = await story();
  const [a, b, c] = [await loginOf(call('a', 'x')), await loginOf(call('b', 'y')), await loginOf(call('c', 'z'))];
  const swapped = [call('a', 'y'), call('b', 'x')] as const;
  assert.deepEqual([await loginOf(swapped[0]), await loginOf(swapped[1])], [a, b]);
  assert.deepEqual([await mailTo(at('y')), await mailTo(at('x'))], [a, b]);
  call('a', 'w');
  call('c', 'z', 'y');
  assert.deepEqual([await mailTo(at('y')), await mailTo(at('w'))], [c, a]);
});

test('changing hands: mailboxes from before: a look binds them, and that of a leaver to nobody', async () => {
  const { call, look, loginOf, which, first } = await story();
  const { store } = first.world;
  for (const name of ['berg', 'ready']) await add(first.world, name);
  await add(first.world, 'local', 'hash');
  const inbox = present(store.folderByName((await add(first.world, 'left')).id, 'INBOX'), 'an inbox');
  await store.recentMarks.note(inbox.id, 2);
  const [hers, ready, left] = ['berg', 'ready', 'left'].map((name) => which('First', at(name)));
  call('anna', 'berg');
  call('local', 'local');
  assert.equal(await look(), true);
  const anna = call('anna', 'lind');
  assert.notEqual(await loginOf(call('arne', 'berg')), hers);
  assert.equal(await loginOf(anna), hers);
  assert.notEqual(await loginOf(call('lea', 'left')), left);
  assert.equal(await loginOf(call('rolf', 'ready')), ready, 'it was made for him beforehand');
  assert.equal(store.recipients.identities.holderOf(at('local'))?.identity, null);
});

test('changing hands: the mailbox moves to another storage group: it is hers on the way and there', async () => {
  const { call, look, loginOf, which, first, second } = await story();
  const { guid } = await add(first.world, 'berg');
  call('anna', 'berg');
  await look();
  const { mailbox, digest } = first.world.store.departing.describe(guid);
  // Where it comes to, the log must be further on.
  await add(second.world, 'other');
  const { arriving } = second.world.store;
  await arriving.prepare(mailbox, 'First');
  await arriving.expect(mailbox);
  assert.ok(await first.world.store.departing.leave(guid, digest, 'Second'));
  const anna = call('anna', 'lind');
  assert.equal(await loginOf(anna), 'undecided');
  await arriving.arrive(mailbox);
  const hers = which('Second', at('berg'));
  assert.notEqual(await loginOf(call('arne', 'berg')), hers);
  assert.equal(await loginOf(anna), hers);
});

test('changing hands: the directory is away, or shows no identity: nobody gets into her mailbox', async () => {
  const { call, loginOf, mailTo, state, first, second } = await story();
  const hers = await loginOf(call('anna', 'berg'));
  call('anna', 'lind');
  const arne = call('arne', 'berg');
  await assert.rejects(loginOf({ ...arne, identity: undefined }), { message: /entryUUID/ });
  state.isAway = true;
  await assert.rejects(loginOf(arne), { code: 'DirectoryAmbiguous' });
  assert.equal(await mailTo(at('berg')), hers);
  state.isAway = false;
  for (const { world } of [first, second]) await world.store.recipients.identities.unbind(null);
  assert.equal(await loginOf(arne), hers, 'by the word of an administrator');
});

/** The aliases of each mailbox, as the query by GUID returns them. */
async function aliasesIn({ first, second, finders }: Awaited<ReturnType<typeof story>>) {
  const all: Record<string, string> = {};
  for (const { guid, address } of [first, second].flatMap(({ world }) => [...world.store.mailboxes()])) {
    const found = await locateGuid(finders, { guid });
    if (typeof found === 'object' && found.aliases) all[address] = found.aliases.join(' ');
  }
  return all;
}

test('directory aliases: logins, mail and the review: each brings the record up to date, and an outage keeps it', async () => {
  const world = await story();
  const { call, loginOf, mailTo, review, first, second, state } = world;
  await add(first.world, 'anna');
  await add(second.world, 'bo');
  await add(second.world, 'info', 'local password');
  const remembered = call('anna', 'anna', 'Sales', 'info');
  await loginOf(remembered);
  assert.deepEqual(await aliasesIn(world), { [at('anna')]: at('sales') });
  call('anna', 'anna', 'press');
  await mailTo(at('anna'));
  await loginOf(remembered);
  assert.deepEqual(await aliasesIn(world), { [at('anna')]: at('press') });
  call('anna', 'anna');
  call('bo', 'bo', 'press');
  await mailTo(at('press'));
  assert.deepEqual(await aliasesIn(world), { [at('bo')]: at('press') });
  call('bo', 'bo', 'jobs');
  assert.ok(await review());
  state.isAway = true;
  await assert.rejects(review(), { code: 'DirectoryAway' });
  assert.deepEqual(await aliasesIn(world), { [at('bo')]: at('jobs') });
  state.isAway = false;
  call('bo');
  await review();
  assert.deepEqual(await aliasesIn(world), {});
});
