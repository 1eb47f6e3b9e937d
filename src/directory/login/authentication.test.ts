import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { memorySiblings } from '../../base/shared/testing/memory-siblings.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { Copies, STORAGE_GROUP } from '../../mailbox/testing/copies.ts';
import { MemoryStore } from '../../mailbox/testing/memory-store.ts';
import { makeWorld } from '../../store/testing/store-world.ts';
import { advanceLogins } from '../testing/advance-logins.ts';
import type { DirectoryMatch, DirectoryUser, UserDirectory } from '../user-directory/user-directory.ts';
import { Authenticator, authenticationLimits } from './authentication.ts';
import { FailureDelays, failureDelayLimits } from './failure-delays.ts';
import { PasswordCheck } from './password-check.ts';
import { hashPassword, verifyPassword } from './password-hash.ts';

const random = new SeededRandom(3);
const PHC = await hashPassword('secret', random);

async function world(active = true, mainDomain?: string, directory?: UserDirectory, catchUp?: () => Promise<boolean>) {
  const clock = new ManualClock();
  const copies = new Copies(clock);
  const store = new MemoryStore(['nologin@example.com']);
  const anna = store.add('anna@example.com', PHC);
  const finder = copies.finder();
  if (active) copies.activate('node1', store);
  await settle();
  const people = directory && { people: { directory, acceptedDomains: ['example.com'] } };
  const parts = { finders: [finder], mainDomain, catchUp, clock, random, logger: silentLogger };
  const authenticator = new Authenticator({ ...parts, ...people });
  const login = (user: string, password: string, remoteAddress = '192.0.2.1') =>
    advanceLogins(clock, 100, authenticator.verify({ user, password, remoteAddress }));
  return { clock, copies, store, anna, authenticator, login };
}

test('password hash: the right password verifies, others and damaged hashes do not', async () => {
  assert.match(PHC, /^\$argon2id\$v=19\$m=19456,t=2,p=1\$[A-Za-z0-9+/]{22}\$[A-Za-z0-9+/]{43}$/);
  assert.equal(await verifyPassword('secret', PHC), true);
  assert.equal(await verifyPassword('Secret', PHC), false);
  for (const hostile of [
    '',
    'secret',
    PHC.replace('m=19456', 'm=999999'),
    PHC.replace('t=2', 't=99'),
    PHC.replace('p=1', 'p=0'),
    PHC.slice(0, -30),
    `${PHC}x`,
  ]) {
    assert.equal(await verifyPassword('secret', hostile), false, hostile);
  }
});

test('authentication: one user, many spellings: in other letters, either form of the domain, without it, with a space', async () => {
  const { store, login } = await world(true, 'xn--bcher-kva.test');
  store.add('d\u00f6rte@b\u00fccher.test', PHC);
  for (const user of [
    'D\u00f6rte@B\u00fccher.test',
    'do\u0308rte@xn--bcher-kva.test',
    'd\u00f6rte',
    'D\u00d6RTE ',
    ' d\u00f6rte@XN--bcher-kva.test ',
  ]) {
    const result = await login(user, 'secret');
    assert.equal(result.outcome === 'ok' && result.address, 'd\u00f6rte@b\u00fccher.test', user);
  }
  assert.equal((await login('anna', 'secret')).outcome, 'wrong', 'she is in another domain');
});

test('authentication: by a further address: the same mailbox, until it is removed', async () => {
  const { clock, copies, login } = await world();
  const { store } = makeWorld();
  const { id, guid } = await store.createMailbox({ address: 'bo@example.com', displayName: '', credential: PHC });
  await store.recipients.rename(id, { added: ['info@example.com'] });
  copies.activate('node2', store);
  await clock.advance(0);
  const result = await login('info@example.com', 'secret');
  assert.deepEqual(result, {
    outcome: 'ok',
    mailboxId: id,
    guid,
    address: 'bo@example.com',
    others: ['info@example.com'],
    storageGroup: STORAGE_GROUP,
  });
  await store.recipients.remove(id);
  assert.equal((await login('info@example.com', 'secret')).outcome, 'wrong');
});

test('authentication: right, wrong, unknown, without a password', async () => {
  const { anna, login } = await world();
  assert.deepEqual(await login('Anna@Example.com', 'secret'), {
    outcome: 'ok',
    mailboxId: anna.id,
    guid: anna.guid,
    address: 'anna@example.com',
    storageGroup: STORAGE_GROUP,
  });
  assert.deepEqual(await login('anna@example.com', 'wrong'), { outcome: 'wrong' });
  assert.deepEqual(await login('nobody@example.com', 'secret'), { outcome: 'wrong' });
  assert.deepEqual(await login('nologin@example.com', ''), { outcome: 'wrong' });
  assert.deepEqual(await login('anna@example.com', 'x'.repeat(10_000)), { outcome: 'wrong' });
});

test('authentication: no copy is active: unavailable, and not a failure of the user', async () => {
  const { login } = await world(false);
  assert.deepEqual(await login('anna@example.com', 'secret'), { outcome: 'unavailable' });
});

test('authentication: a login that outlasts a failover: it waits for the next copy, but not forever', async () => {
  const { clock, copies, store, authenticator } = await world(false);
  const request = { user: 'anna@example.com', password: 'secret', remoteAddress: '', outlastsFailover: true };
  assert.deepEqual(await advanceLogins(clock, 1_000, authenticator.verify(request)), { outcome: 'unavailable' });
  const login = authenticator.verify(request);
  await clock.advance(authenticationLimits.failoverMs / 2);
  copies.activate('node1', store);
  assert.equal((await advanceLogins(clock, 100, login)).outcome, 'ok');
});

test('authentication: the front end has not heard of a storage group: its people get in all the same', async () => {
  const { clock, copies } = await world();
  const second = new Copies(clock, undefined, 'Second');
  const store = new MemoryStore([]);
  store.add('eva@example.com', PHC);
  second.activate('node1', store);
  const finders = [copies.finder()];
  const catchUp = async (): Promise<boolean> => finders.push(second.finder()) > 0;
  const authenticator = new Authenticator({ finders, catchUp, clock, random, logger: silentLogger });
  const result = await authenticator.verify({ user: 'eva@example.com', password: 'secret', remoteAddress: '' });
  assert.equal(result.outcome === 'ok' && result.storageGroup, 'Second');
});

test('authentication: the front end cannot learn which storage groups there are: unavailable, and guesses still wait', async () => {
  const { clock, login } = await world(true, undefined, undefined, async () => false);
  for (const user of ['eva@example.com', 'anna@example.com']) {
    const beganMs = clock.monotonicMs();
    assert.deepEqual(await login(user, 'guess'), { outcome: 'unavailable' });
    assert.ok(clock.monotonicMs() - beganMs >= failureDelayLimits.firstDelayMs);
  }
  assert.equal((await login('anna@example.com', 'secret')).outcome, 'ok');
});

test('authentication: nobody serves another storage group: no time passes for that', async () => {
  const { clock, copies } = await world();
  const finders = [new Copies(clock, undefined, 'Second').finder(), copies.finder()];
  await settle();
  const authenticator = new Authenticator({ finders, clock, random, logger: silentLogger });
  const result = await authenticator.verify({ user: 'anna@example.com', password: 'secret', remoteAddress: '' });
  assert.equal(result.outcome, 'ok');
});

test('authentication: the second login of many: no hashing; a changed password counts at once', async (context) => {
  const { store, anna, login } = await world();
  const hashes = context.mock.method(PasswordCheck.prototype, 'isRight').mock;
  for (let number = 0; number < 20; number++) assert.equal((await login('anna@example.com', 'secret')).outcome, 'ok');
  assert.equal(hashes.callCount(), 1);
  await store.setCredential(anna.id, await hashPassword('changed', random));
  assert.equal((await login('anna@example.com', 'secret')).outcome, 'wrong');
  assert.equal((await login('anna@example.com', 'changed')).outcome, 'ok');
});

test('authentication: two mailboxes with the same stored hash log in at once: neither needs another check', async (context) => {
  const { store, login } = await world();
  store.add('twin@example.com', PHC);
  const both = () => Promise.all(['anna', 'twin'].map((name) => login(`${name}@example.com`, 'secret')));
  await both();
  const hashes = context.mock.method(PasswordCheck.prototype, 'isRight').mock;
  assert.deepEqual([(await both()).map(({ outcome }) => outcome), hashes.callCount()], [['ok', 'ok'], 0]);
});

test('authentication: far too many at once: a bounded number waits, the rest is told to come back', async () => {
  const clock = new ManualClock();
  const copies = new Copies(clock);
  const store = new MemoryStore();
  store.add('anna@example.com', PHC.replace('m=19456,t=2', 'm=8,t=1'));
  const finder = copies.finder();
  copies.activate('node1', store);
  await settle();
  const authenticator = new Authenticator({ finders: [finder], clock, random, logger: silentLogger });
  const { maxConcurrentHashes, maxWaitingHashes } = authenticationLimits;
  const all = Array.from({ length: maxConcurrentHashes + maxWaitingHashes + 42 }, (_, number) => {
    const remoteAddress = `10.0.${number >> 8}.${number & 255}`;
    return authenticator.verify({ user: 'anna@example.com', password: `guess ${number}`, remoteAddress });
  });
  const outcomes = (await advanceLogins(clock, 100, Promise.all(all))).map((result) => result.outcome);
  assert.equal(outcomes.filter((outcome) => outcome === 'unavailable').length, 42);
});

test('failure delays: doubled for each failure of an address, bounded, forgotten after a while', () => {
  const clock = new ManualClock();
  const delays = new FailureDelays(clock);
  assert.deepEqual(
    [1, 2, 3].map(() => delays.failed('192.0.2.1')),
    [100, 200, 400],
  );
  for (let number = 0; number < 2_000; number++) delays.failed('192.0.2.1');
  assert.equal(delays.failed('192.0.2.1'), failureDelayLimits.maxDelayMs);
  assert.equal(delays.failed('::ffff:192.0.2.1'), failureDelayLimits.maxDelayMs);
  assert.equal(delays.failed('192.0.2.2'), 100);
});

test('failure delays: addresses of one IPv6 /64 are one; the memory is bounded', () => {
  const delays = new FailureDelays(new ManualClock());
  delays.failed('2001:db8::1');
  assert.equal(delays.failed('2001:db8:0:0:ffff::2'), 200);
  assert.equal(delays.failed('2001:0DB8:0000::3%eth0'), 400);
  assert.equal(delays.failed('2001:db8:0:1::1'), 100);
  for (let number = 0; number < failureDelayLimits.maxAddresses + 50; number++)
    delays.failed(`10.${number >> 16}.${(number >> 8) & 255}.${number & 255}`);
  assert.equal(delays.size, failureDelayLimits.maxAddresses);
});

/** By the name that they log in with; everybody's password is `there`. */
function peopleCalled(names: Readonly<Record<string, DirectoryUser>>, isAway = () => false): UserDirectory {
  const mustAnswer = (): void => {
    if (isAway()) throw new Problem('DirectoryAway', 'Cannot ask the directory', { temporary: true });
  };
  return {
    resolve: async (address): Promise<DirectoryMatch | undefined> => {
      mustAnswer();
      const [person, other] = Object.values(names).filter((each) => each.addresses.includes(address));
      if (other !== undefined) throw new Problem('DirectoryAmbiguous', 'Cannot say who it is');
      return person && { kind: 'person', person };
    },
    verify: async ({ user }, password) => {
      mustAnswer();
      return names[user] && (password === 'there' ? names[user] : 'wrong');
    },
  };
}

const personWith = (id: string, ...addresses: readonly string[]): DirectoryUser => ({ id, addresses, displayName: id });

test('authentication: a directory of people: its passwords count for mailboxes without one, and newcomers get a mailbox', async () => {
  const people = peopleCalled({
    no: personWith('no', 'nologin@example.com'),
    cy: personWith('cy', 'cy@example.com'),
    anna: personWith('anna', 'anna@example.com'),
    guest: personWith('guest', 'guest@elsewhere.example'),
  });
  const { store, login } = await world(true, undefined, people);
  const addressOf = async (user: string, password: string) => {
    const result = await login(user, password);
    return result.outcome === 'ok' ? result.address : result.outcome;
  };
  assert.equal(await addressOf('no', 'there'), 'nologin@example.com');
  assert.equal(await addressOf('no', 'elsewhere'), 'wrong');
  assert.equal(await addressOf('cy', 'there'), 'cy@example.com');
  assert.equal(store.mailboxByAddress('cy@example.com')?.credential, null);
  assert.equal(await addressOf('anna', 'there'), 'wrong', 'her mailbox has a password of its own');
  assert.equal(await addressOf('anna@example.com', 'secret'), 'anna@example.com');
  assert.equal(await addressOf('guest', 'there'), 'wrong', 'he has no address here');
  assert.equal(await addressOf('nobody', 'there'), 'wrong');
});

test('authentication: two people of a directory claim one address: neither gets into that mailbox', async () => {
  const twins = {
    one: personWith('one', 'nologin@example.com'),
    two: personWith('two', 'two@example.com', 'nologin@example.com'),
  };
  const { clock, copies, login } = await world(true, undefined, peopleCalled(twins));
  const { store } = makeWorld();
  await store.createMailbox({ address: 'nologin@example.com', displayName: '', credential: null });
  copies.activate('node2', store);
  await clock.advance(0);
  assert.equal((await login('one', 'there')).outcome, 'unavailable');
  assert.equal((await login('two', 'there')).outcome, 'unavailable');
});

test('authentication: the directory of people is away: who has a password here logs in, others hear to come back', async () => {
  const { login } = await world(
    true,
    undefined,
    peopleCalled({}, () => true),
  );
  assert.equal((await login('anna@example.com', 'secret')).outcome, 'ok');
  assert.equal((await login('nologin@example.com', 'there')).outcome, 'unavailable');
});

test('authentication: a user connects to three sibling processes at once: her password is hashed once', async (t) => {
  const { clock, copies } = await world();
  const sibling = memorySiblings(clock);
  const common = { loginKey: () => Buffer.alloc(32), clock, random, logger: silentLogger };
  const all = [1, 2, 3].map(() => new Authenticator({ ...common, finders: [copies.finder()], sharedState: sibling() }));
  await settle();
  const hashes = t.mock.method(PasswordCheck.prototype, 'isRight').mock;
  const request = { user: 'anna@example.com', password: 'secret', remoteAddress: '192.0.2.1' };
  const results = await advanceLogins(clock, 1, Promise.all(all.map((each) => each.verify(request))));
  assert.deepEqual([results.map(({ outcome }) => outcome), hashes.callCount()], [['ok', 'ok', 'ok'], 1]);
});
