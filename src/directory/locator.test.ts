/** Real storage groups, and a front end that looks for addresses in them. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { silentLogger } from '../base/logger.ts';
import { Problem } from '../base/problem.ts';
import { SeededRandom } from '../base/random.ts';
import { ManualClock, settle } from '../base/testing/manual-clock.ts';
import { Rpc } from '../base/wire/rpc.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { mailMethods } from '../copy-api/mailflow/mail-methods.ts';
import { Copies } from '../mailbox/testing/copies.ts';
import { MemoryJournal } from '../store/testing/memory-journal.ts';
import { makeMailbox, makeWorld } from '../store/testing/store-world.ts';
import { askForMailbox, listedMailbox } from './locator.ts';
import { Authenticator } from './login/authentication.ts';
import { hashPassword } from './login/password-hash.ts';
import { cachedAmong } from './recipient-cache.ts';
import { RecipientDirectory } from './recipients.ts';

const [ANNA, BERND] = ['anna@example.test', 'bernd@example.test'];

/** Anna is in the first of three. Requests for the methods in `failing` time out. */
async function threeGroups(t: TestContext, failing: readonly string[] = []) {
  const clock = new ManualClock();
  const groups = ['First', 'Second', 'Third'].map((name, index) => {
    const copies = new Copies(clock, undefined, name);
    const world = makeWorld({ seed: index + 1, journal: new MemoryJournal({ epoch: index + 1 }) });
    copies.activate('node1', world.store);
    return { ...world, copies, finder: copies.finder() };
  });
  const [first, second, third] = groups;
  assert(first && second && third);
  const finders = groups.map(({ finder }) => finder);
  const asked: string[] = [];
  const ask = Reflect.get(Rpc.prototype, 'ask');
  t.mock.method(Rpc.prototype, 'ask', function noting(this: Rpc, ...request: Parameters<Rpc['ask']>) {
    const [method] = request;
    if (failing.includes(method)) return Promise.reject(new Problem('TimedOut', 'Cannot'));
    asked.push(`${finders.find((finder) => finder.active()?.rpc === this)?.storageGroup} ${method}`);
    return ask.apply(this, request);
  });
  const anna = (await makeMailbox(first.store, ANNA)).mailbox;
  const saved: Buffer[] = [];
  const cache = { load: async () => undefined, save: async (bytes: Buffer) => void saved.push(bytes) };
  const common = { finders, clock, logger: silentLogger };
  const directory = new RecipientDirectory({ ...common, acceptedDomains: ['example.test'], cache });
  await directory.start();
  await settle();
  asked.length = 0;
  return { ...common, cache, first, second, third, anna, asked, saved, directory };
}

test('locator: somebody known, also with a tag: RCPT and login ask his storage group alone', async (t) => {
  const { first, anna, asked, directory, ...parts } = await threeGroups(t);
  const random = new SeededRandom(1);
  await first.store.setCredential(anna.id, await hashPassword('secret', random));
  for (const recipient of [ANNA, 'anna+shop@example.test'])
    assert.equal((await directory.resolve(recipient)).outcome, 'known');
  const login = await new Authenticator({ ...parts, random }).verify({
    user: ANNA,
    password: 'secret',
    remoteAddress: '::1',
  });
  assert.equal(login.outcome, 'ok');
  assert.deepEqual(
    asked.filter((line) => !line.startsWith('First ')),
    [],
  );
});

test('locator: addresses come, change and go: the lists and their file follow, without a question', async (t) => {
  const { first, second, anna, finders, asked, saved } = await threeGroups(t);
  const where = async (...names: string[]) => {
    await settle();
    return names.map((name) => listedMailbox(finders, name)?.finder.storageGroup);
  };
  await makeMailbox(second.store, BERND);
  await first.store.recipients.rename(anna.id, { added: ['Info@example.test'] });
  assert.deepEqual(await where(BERND, 'info@example.test'), ['Second', 'First']);
  assert.deepEqual(cachedAmong(saved.at(-1), 'Second', ['BERND@example.test', ANNA]), ['BERND@example.test']);
  assert.equal(cachedAmong(saved.at(-1), 'Fourth', [ANNA]), null);
  await first.store.recipients.remove(anna.id);
  await second.store.recipients.createGroup({ address: ANNA, displayName: '' }, []);
  assert.deepEqual(await where(ANNA, 'info@example.test'), ['Second', undefined]);
  assert.deepEqual(asked, []);
});

test('locator: fifty unknown names at once: no storage group is asked for a name, and each confirms its list once', async (t) => {
  const { directory, asked } = await threeGroups(t);
  const responses = await Promise.all(
    Array.from({ length: 50 }, (_, n) => directory.resolve(`nobody${n}@example.test`)),
  );
  assert.deepEqual([...new Set(responses.map(({ outcome }) => outcome))], ['unknown']);
  assert.deepEqual(
    asked,
    ['First', 'Second', 'Third'].map((name) => `${name} ${mailMethods.confirmAddresses.name}`),
  );
});

test('locator: unknown names come one after the other, faster than the pause: they share the confirmations', async (t) => {
  const { asked, ...parts } = await threeGroups(t);
  const directory = new RecipientDirectory({ ...parts, acceptedDomains: ['example.test'], catchUp: async () => true });
  await directory.resolve('first@example.test');
  asked.length = 0;
  const responses = [];
  for (let number = 0; number < 10; number++) {
    responses.push(directory.resolve(`nobody${number}@example.test`));
    await settle();
  }
  assert.equal((await directory.resolve('anna+shop@example.test')).outcome, 'known', 'who is listed does not wait');
  await parts.clock.advance(directoryLimits.catchUpPauseMs);
  assert.deepEqual([...new Set((await Promise.all(responses)).map(({ outcome }) => outcome))], ['unknown']);
  assert.equal(asked.filter((line) => line.endsWith(mailMethods.confirmAddresses.name)).length, 3);
});

test('locator: a mailbox whose notice is still on its way: is found', async (t) => {
  const { third, finders } = await threeGroups(t);
  void makeMailbox(third.store, BERND);
  assert.deepEqual(await askForMailbox(finders, [BERND], 0), { finder: third.finder, address: BERND });
});

test('locator: a storage group is away: a new mailbox elsewhere gets mail at once, and an unknown name is put off', async (t) => {
  const { second, third, directory, clock } = await threeGroups(t);
  third.copies.crash('node1');
  await makeMailbox(second.store, BERND);
  await settle();
  assert.deepEqual(await directory.resolve(BERND), { outcome: 'known', address: BERND, storageGroup: 'Second' });
  const unknown = directory.resolve('nobody@example.test');
  await clock.advance(directoryLimits.lookupWaitMs + directoryLimits.pingIntervalMs + directoryLimits.pingTimeoutMs);
  assert.equal((await unknown).outcome, 'undecided');
});

test('locator: a mailbox has left one storage group and not arrived in the other: its mail goes after it, and is never unknown', async (t) => {
  const { first, second, anna, directory, clock } = await threeGroups(t);
  await makeMailbox(second.store, BERND);
  const { mailbox, digest } = first.store.departing.describe(anna.guid);
  await second.store.arriving.prepare(mailbox, 'First');
  await second.store.arriving.expect(mailbox);
  await first.store.departing.leave(anna.guid, digest, 'Second');
  await settle();
  assert.deepEqual(await directory.resolve(ANNA), { outcome: 'known', address: ANNA, storageGroup: 'First' });
  await clock.advance(directoryLimits.departedMs);
  assert.equal((await directory.locate(ANNA)).outcome, 'undecided', 'the move was interrupted');
  await second.store.arriving.arrive(mailbox);
  assert.deepEqual(await directory.locate(ANNA), { outcome: 'known', address: ANNA, storageGroup: 'Second' });
});

test('locator: a takeover has lost a mailbox: the list is fetched from the new active copy', async (t) => {
  const { first, finders } = await threeGroups(t);
  first.copies.activate('node2', makeWorld().store, true);
  await settle();
  assert.equal(listedMailbox(finders, ANNA), undefined);
});

test('locator: a list cannot be fetched: its copy is asked for new names, and the fetch is repeated', async (t) => {
  const failing = [mailMethods.followAddresses.name];
  const { first, second, anna, directory, finders, clock } = await threeGroups(t, failing);
  assert.equal((await directory.locate(ANNA)).outcome, 'known');
  await makeMailbox(second.store, 'anna+shop@example.test');
  const found = await directory.locate('anna+shop@example.test');
  assert.deepEqual(found, { outcome: 'known', address: 'anna+shop@example.test', storageGroup: 'Second' });
  await first.store.recipients.remove(anna.id);
  failing.length = 0;
  await clock.advance(directoryLimits.refreshIntervalMs);
  assert.equal(listedMailbox(finders, ANNA), undefined);
});
