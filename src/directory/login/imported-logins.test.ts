/** The schemes themselves are tested in integrations/passwords. Here a hash is the password after a prefix. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { silentLogger } from '../../base/logger.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { ownerMethods } from '../../copy-api/accounts/owner-methods.ts';
import { beginSession } from '../../store/testing/store-world.ts';
import { OwnMailbox } from '../own-mailbox.ts';
import { loginWorld, moveMailbox } from '../testing/login-world.ts';
import { importedCredential, splitImported } from './imported-credential.ts';
import { ImportedLogins } from './imported-logins.ts';
import { splitCredential } from './login-keys.ts';
import { hashPassword, verifyPassword } from './password-hash.ts';

const ANNA = 'anna@example.test';

async function story() {
  const checks = { count: 0, during: async (): Promise<unknown> => undefined };
  const world = await loginWorld(async (password, hash) => {
    checks.count += 1;
    await checks.during();
    return hash === `{TEST}${password}`;
  });
  const { store } = world.first;
  const random = new SeededRandom(5);
  const imported = importedCredential('{TEST}old', random);
  const anna = await store.createMailbox({ address: ANNA, displayName: '', credential: imported });
  const stored = (from = store) => splitCredential(from.mailboxByAddress(ANNA)?.credential ?? '');
  return { ...world, store, anna, imported, random, checks, stored };
}

test('imported hash: the first right login: it is replaced, without a notice, and SCRAM keys follow', async () => {
  const { opens, stored, imported, checks, store, anna, clock } = await story();
  assert.equal(await opens(ANNA, 'wrong'), 'wrong');
  assert.equal(await opens(ANNA, imported), 'wrong');
  assert.equal(stored().phc, imported);
  assert.equal(await opens(ANNA, 'old'), ANNA);
  assert.equal(await verifyPassword('old', stored().phc), true);
  assert.equal(await opens(ANNA, 'old'), ANNA);
  assert.equal(checks.count, 3);
  while (stored().keys === undefined) await Promise.all([nextTurn(), clock.advance(1)]);
  assert.equal(store.settings.quota(anna.id).usedMessages, 0);
});

test('imported hash: sessions from before and after the rehash: they end only with a new password', async () => {
  const { logIn, session, store, anna, imported, random, groups, done } = await story();
  const sessions = [session(await logIn(ANNA, 'old')), session(await logIn(ANNA, 'old'))];
  const owner = { guid: anna.guid, phc: imported, session: await beginSession(store, anna.id) };
  const page = new OwnMailbox(owner, () => groups[0]?.finder);
  const ends = async () => [await sessions[0]?.(), await sessions[1]?.()];
  assert.deepEqual(await ends(), [0, 0]);
  assert.equal((await done(page.read(ownerMethods.mailbox, {}))).address, ANNA);
  // A failover with a loss undoes the rehash.
  await store.setCredential(anna.id, imported);
  assert.deepEqual(await ends(), [0, 0]);
  await store.setCredential(anna.id, await hashPassword('old', random));
  assert.deepEqual(await ends(), [1, 1]);
  await assert.rejects(done(page.read(ownerMethods.mailbox, {})), { code: 'Unauthorized' });
});

test('imported hash: the password changes during the check: the new one stays, and the session ends', async () => {
  const { logIn, session, store, anna, random, checks, stored } = await story();
  const next = await hashPassword('new', random);
  checks.during = () => store.setCredential(anna.id, next);
  assert.equal(await session(await logIn(ANNA, 'old'))(), 1);
  assert.equal(stored().phc, next);
});

test('imported hash: the check fails, or the account is locked: nobody gets in, and the hash stays', async () => {
  const { opens, store, anna, checks, stored, imported } = await story();
  checks.during = () => Promise.reject(temporaryProblem('Busy', 'Cannot check: no thread.'));
  assert.equal(await opens(ANNA, 'old'), 'unavailable');
  checks.during = async () => undefined;
  await store.recipients.change(anna.id, { isLocked: true });
  assert.equal(await opens(ANNA, 'old'), 'wrong');
  assert.equal(stored().phc, imported);
});

test('imported hash: many addresses guess at a costly one: a login in another domain does not wait for all', async () => {
  const started: string[] = [];
  const checkImported = async (password: string) => {
    started.push(password);
    return false;
  };
  const limits = { maxConcurrentHashes: 2, maxFirstHashes: 1, maxWaitingHashes: 4, maxWaitingPerAddress: 4 };
  const logins = new ImportedLogins({ checkImported, finders: [], logger: silentLogger }, limits);
  const phc = importedCredential('{TEST}old', new SeededRandom(5));
  const check = (password: string, address: string, host: number) =>
    logins.check(password, { address, storageGroup: '', phc }, `192.0.2.${host}`);
  const guesses = [1, 2, 3, 4, 5, 6].map((host) => check('guess', 'costly@rival.test', host));
  assert.equal(await check('typo', ANNA, 7), false);
  await Promise.all(guesses);
  assert.equal(started.indexOf('typo'), 1);
});

test('imported hash: the mailbox moves before the first login: it is replaced in the new storage group', async () => {
  const { opens, store, second, anna, stored } = await story();
  await moveMailbox(anna.guid, store, second.store);
  assert.ok(splitImported(stored(second.store).phc));
  assert.equal(await opens(ANNA, 'old'), ANNA);
  assert.equal(await verifyPassword('old', stored(second.store).phc), true);
});
