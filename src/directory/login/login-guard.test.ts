import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ScramClient } from '../../access/testing/scram-client.ts';
import { silentLogger } from '../../base/logger.ts';
import { SeededRandom } from '../../base/random.ts';
import { settle } from '../../base/testing/manual-clock.ts';
import { advanceLogins } from '../testing/advance-logins.ts';
import { loginWorld, makeUser, PASSWORD } from '../testing/login-world.ts';
import { Authenticator } from './authentication.ts';
import { guessLimits } from './guess-limit.ts';

const [ANNA, STRANGER, HOME] = ['anna@example.test', '198.51.100.1', '192.0.2.9'];

async function world() {
  const parts = await loginWorld();
  const anna = await makeUser(parts.first.store, ANNA);
  const done = <T>(work: Promise<T>): Promise<T> => advanceLogins(parts.clock, 1_000, work);
  const plain = async (user: string, password: string, remoteAddress = STRANGER, at = parts.authenticator) => {
    const result = await at.verify({ user, password, remoteAddress });
    return 'isLimited' in result ? 'limited' : result.outcome;
  };
  const scram = async (user: string, password: string) => {
    const [client, exchange] = [new ScramClient(user, password), parts.authenticator.scram.begin(STRANGER)];
    const first = await exchange.next(client.first());
    assert(first.outcome === 'challenge');
    const final = await exchange.next(client.final(first.message));
    return 'isLimited' in final ? 'limited' : final.outcome;
  };
  /** Returns how many of 20 parallel guesses were checked. */
  const guess = async (attempt: (index: number, password: string) => Promise<string>): Promise<number> => {
    const results = await done(Promise.all(Array.from({ length: 20 }, (_, index) => attempt(index, `guess${index}`))));
    return results.filter((result) => result === 'wrong').length;
  };
  return { ...parts, anna, done, plain, scram, guess };
}

test('login guard: every name of the account, every mechanism and every front end: share one limit', async () => {
  const { first, groups, clock, anna, done, plain, scram, guess } = await world();
  const finders = groups.map(({ copies }) => copies.finder());
  let isLimited = true;
  const parts = { finders, clock, random: new SeededRandom(5), logger: silentLogger };
  const other = new Authenticator({ ...parts, limitsGuesses: () => isLimited });
  await settle();
  await first.store.recipients.rename(anna.id, { added: ['info@example.test'] });
  const names = [ANNA, 'ANNA ', 'info', `${ANNA}/other@example.test`];
  const checked = await guess((index, password) => (index < 3 ? scram : plain)(names[index % 4] ?? '', password));
  assert.equal(checked, guessLimits.perPair);
  assert.equal(await done(plain(ANNA, PASSWORD)), 'limited');
  assert.equal(await done(scram(ANNA, PASSWORD)), 'limited');
  assert.equal(await done(plain(ANNA, PASSWORD, STRANGER, other)), 'limited');
  assert.equal(await done(plain(ANNA, PASSWORD, HOME, other)), 'ok');
  isLimited = false;
  assert.equal(await done(plain(ANNA, PASSWORD, STRANGER, other)), 'ok');
  const { password } = await first.store.recipients.access.addAppPassword(anna.id, 'Phone');
  assert.equal(await done(plain(ANNA, password)), 'ok');
});

test('login guard: a user of the directory and an unknown one: are limited alike, and the directory is spared', async () => {
  const { directory, done, plain, guess } = await world();
  directory.people.push({ id: 'bo', identity: 'bo', displayName: 'Bo', addresses: ['bo@example.test'] });
  for (const user of ['bo', 'nobody'])
    assert.equal(await guess((_index, password) => plain(user, password)), guessLimits.perPair);
  assert.equal(await done(plain('bo', PASSWORD)), 'limited');
  assert.ok(!directory.tried.includes(PASSWORD));
  assert.equal(await done(plain('bo', PASSWORD, HOME)), 'ok');
});
