import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ScramClient } from '../../access/testing/scram-client.ts';
import { silentLogger } from '../../base/logger.ts';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { Copies } from '../../mailbox/testing/copies.ts';
import { MemoryStore } from '../../mailbox/testing/memory-store.ts';
import { advanceLogins } from '../testing/advance-logins.ts';
import { Authenticator } from './authentication.ts';
import { loginCredential } from './login-credential.ts';
import { hashPassword } from './password-hash.ts';
import { scramLimits } from './scram-logins.ts';

const ANNA = 'anna@example.com';
const BO = 'bo@example.com';
const random = new SeededRandom(3);
const PHC = await hashPassword('secret', random);

async function world() {
  const clock = new ManualClock();
  const copies = new Copies(clock);
  const store = new MemoryStore(['nologin@example.com']);
  store.add(ANNA, PHC);
  const finder = copies.finder();
  copies.activate('node1', store);
  await settle();
  const wanted = { isWanted: true };
  const parts = { finders: [finder], clock, random, logger: silentLogger };
  const authenticator = new Authenticator({ ...parts, wantsScram: () => wanted.isWanted });
  /** Hashes are computed on other threads, and wrong logins wait. */
  const until = async (isSo: () => boolean) => {
    while (!isSo()) {
      await clock.advance(100);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  const done = <T>(work: Promise<T>): Promise<T> => advanceLogins(clock, 100, work);
  const keysOf = (address: string) => store.mailboxByAddress(address)?.credential?.split(' ')[1];
  const logIn = (user: string, password: string) =>
    done(authenticator.verify({ user, password, remoteAddress: '192.0.2.1' }));
  const isOffered = async () => {
    authenticator.scram.isOffered();
    await clock.advance(scramLimits.askEveryMs + 1);
    authenticator.scram.isOffered();
    await clock.advance(1);
    return authenticator.scram.isOffered();
  };
  /** How it ends, and what the client has found out. */
  const exchange = async (user: string, password: string) => {
    const client = new ScramClient(user, password);
    const talk = authenticator.scram.begin('192.0.2.1');
    const first = await done(talk.next(client.first()));
    assert(first.outcome === 'challenge');
    const final = await done(talk.next(client.final(first.message)));
    if (final.outcome !== 'challenge') return final;
    assert.ok(client.isProven(final.message));
    return done(talk.next(''));
  };
  /** What the server says first. */
  const begin = async (user: string): Promise<string> => {
    const step = await done(authenticator.scram.begin('192.0.2.1').next(new ScramClient(user, '').first()));
    return step.outcome === 'challenge' ? step.message : assert.fail(step.outcome);
  };
  return { store, wanted, until, keysOf, logIn, isOffered, exchange, begin };
}

test('scram logins: offered when everybody has his keys: made at his next login, or with a new password', async () => {
  const { store, until, keysOf, logIn, isOffered, exchange } = await world();
  assert.equal(await isOffered(), false);
  assert.equal((await exchange(ANNA, 'secret')).outcome, 'wrong', 'nothing is kept for it yet');
  assert.equal((await logIn(ANNA, 'secret')).outcome, 'ok');
  await until(() => keysOf(ANNA) !== undefined);
  assert.equal(await isOffered(), true);
  const result = await exchange('Anna@Example.com', 'secret');
  assert.deepEqual(result.outcome === 'ok' && result.address, ANNA);
  assert.equal((await exchange(ANNA, 'wrong')).outcome, 'wrong');
  assert.equal((await exchange('nobody@example.com', 'secret')).outcome, 'wrong');
  assert.equal((await logIn(ANNA, 'secret')).outcome, 'ok', 'the password goes on working');
  store.add(BO, await loginCredential('another', true, random));
  assert.equal(await isOffered(), true);
  assert.equal((await exchange(BO, 'another')).outcome, 'ok');
});

test('scram logins: a name that nobody has: looks like one that somebody has, in every spelling', async () => {
  const { store, begin } = await world();
  store.add(BO, await loginCredential('another', true, random));
  for (const user of [BO, 'nobody@example.com']) {
    const salts = await Promise.all(
      [user, user.toUpperCase(), ` ${user}`].map(async (name) => (await begin(name)).split(',')[1]),
    );
    assert.equal(new Set(salts).size, 1, user);
  }
});

test('scram logins: not wanted any more: the keys go at the next login', async () => {
  const { wanted, until, keysOf, logIn, isOffered } = await world();
  await logIn(ANNA, 'secret');
  await until(() => keysOf(ANNA) !== undefined);
  wanted.isWanted = false;
  assert.equal(await isOffered(), false);
  await logIn(ANNA, 'secret');
  await until(() => keysOf(ANNA) === undefined);
  assert.equal((await logIn(ANNA, 'secret')).outcome, 'ok');
});
