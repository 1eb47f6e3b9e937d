import assert from 'node:assert/strict';
import { createHook } from 'node:async_hooks';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import { MAX_APP_PASSWORDS } from '../../store/limits.ts';
import { hashOfAppPassword, newAppPassword } from '../../store/recipients/accounts/app-password-text.ts';
import { loginWorld, makeUser, moveMailbox, PASSWORD } from '../testing/login-world.ts';
import { scramLimits } from './scram-logins.ts';

const [ANNA, CY] = ['anna@example.test', 'cy@example.test'];
const GUESS = newAppPassword(new SeededRandom(9));

async function story() {
  const world = await loginWorld();
  const { store } = world.first;
  const anna = await makeUser(store, ANNA);
  const { password: phone } = await store.recipients.access.addAppPassword(anna.id, 'Phone');
  return { ...world, store, access: store.recipients.access, anna, phone };
}

/** Cy is `clind` in the directory, and has no password here. */
async function storyWithDirectory() {
  const world = await story();
  world.directory.people.push({ id: 'clind', identity: 'cy', addresses: [CY], displayName: '' });
  const { id } = await world.store.createMailbox({ address: CY, displayName: '', credential: null });
  await world.store.recipients.identities.bind(CY, 'cy');
  return { ...world, tablet: (await world.access.addAppPassword(id, 'Tablet')).password };
}

test('app passwords: their text: typed in any case and grouping; a chosen password is not taken for one', () => {
  assert.match(GUESS, /^([a-z]{5}-){4}[a-z]{5}$/);
  assert.match(hashOfAppPassword(GUESS) ?? '', /^[0-9a-f]{64}$/);
  assert.equal(hashOfAppPassword(` ${GUESS.toUpperCase().replaceAll('-', ' ')}`), hashOfAppPassword(GUESS));
  for (const chosen of ['', 'correct-horse-battery-staple', `i${GUESS.slice(1)}`, `${GUESS}a`])
    assert.equal(hashOfAppPassword(chosen), undefined, chosen);
  // Stored hashes and issued passwords must go on matching.
  assert.equal(
    hashOfAppPassword('hfgvd-bapwt-mfkkf-wpecf-zcpsr'),
    '3bc7b8575fae06962ce61a72b638ea23c4b0b87d6502020b3bbe45342c915242',
  );
});

test("app passwords: a login: says which one it was; it is nobody else's, and stands in no record", async () => {
  const { store, logIn, opens, anna, phone, first } = await story();
  const own = { outcome: 'ok', mailboxId: anna.id, guid: anna.guid, address: ANNA, storageGroup: 'First' };
  assert.deepEqual([await logIn(ANNA, phone), await logIn(ANNA)], [{ ...own, appPassword: 'Phone' }, own]);
  const bo = await makeUser(store, 'bo@example.test');
  assert.equal(await opens(bo.address, phone), 'wrong');
  await store.recipients.access.setAccess(bo.id, anna.guid, 'full');
  assert.equal(await opens(`${ANNA}/bo`, phone), bo.address);
  const log = Buffer.concat(first.journal.records.map(({ payload }) => payload)).toString('latin1');
  assert.ok(log.includes('Phone') && !log.replaceAll('-', '').includes(phone.replaceAll('-', '').slice(0, 10)));
});

test('app passwords: one is removed: its sessions end, also one that was just beginning, and no others', async () => {
  const { access, logIn, opens, session, anna, phone } = await story();
  const { password: laptop } = await access.addAppPassword(anna.id, 'Laptop');
  const sessions = [session(await logIn(ANNA, phone)), session(await logIn(ANNA, laptop)), session(await logIn(ANNA))];
  assert.equal(await sessions[0]?.(), 0);
  const beginning = await logIn(ANNA, phone);
  await access.removeAppPassword(anna.id, 'PHONE');
  const ends: number[] = [];
  for (const each of [session(beginning), ...sessions]) ends.push(await each());
  assert.deepEqual(ends, [1, 1, 0, 0]);
  assert.deepEqual([await opens(ANNA, phone), await opens(ANNA, laptop)], ['wrong', ANNA]);
  await access.removeAppPassword(anna.id, null);
  assert.equal(await opens(ANNA, laptop), 'wrong');
});

test('app passwords: locked, or without any password: refused; they move with the mailbox', async () => {
  const { store, second, opens, anna, phone } = await story();
  await store.recipients.setLocked(anna.id, true);
  assert.equal(await opens(ANNA, phone), 'wrong');
  await store.recipients.setLocked(anna.id, false);
  const id = await moveMailbox(anna.guid, store, second.store);
  assert.equal(await opens(ANNA, phone), ANNA);
  await second.store.setCredential(id, null);
  assert.equal(await opens(ANNA, phone), 'wrong');
});

test('app passwords: as many as there may be: a guess costs one slow hash, and a right one none', async () => {
  const { access, opens, anna, phone } = await story();
  for (const name of [' phone ', '', 'a\nb', 'x'.repeat(65)])
    await assert.rejects(access.addAppPassword(anna.id, name), { code: /^AppPassword(Exists|NameInvalid)$/ });
  for (let count = 1; count < MAX_APP_PASSWORDS; count++) await access.addAppPassword(anna.id, `Device ${count}`);
  await assert.rejects(access.addAppPassword(anna.id, 'One more'), { code: 'TooManyAppPasswords' });
  const begun: string[] = [];
  const hashes = (): number => begun.filter((type) => type.startsWith('ARGON2')).length;
  const hook = createHook({ init: (_id, type) => void begun.push(type) }).enable();
  try {
    assert.deepEqual([await opens(ANNA, phone), hashes()], [ANNA, 0]);
    assert.deepEqual([await opens(ANNA, GUESS), hashes()], ['wrong', 1]);
  } finally {
    hook.disable();
  }
});

test('app passwords: of a person in a directory: good while it has him enabled, and never tried there', async () => {
  const { directory, logIn, opens, session, tablet } = await storyWithDirectory();
  assert.deepEqual([await opens(CY, tablet), await opens('clind', tablet), await opens(CY, GUESS)], [CY, CY, 'wrong']);
  const ends = session(await logIn(CY, tablet));
  directory.isAway = true;
  assert.deepEqual([await ends(125_000), await opens(CY, tablet)], [0, CY]);
  directory.isAway = false;
  directory.disabled.add('clind');
  assert.deepEqual([await ends(65_000), await opens(CY, tablet)], [1, 'wrong']);
  assert.deepEqual(directory.tried, []);
});

test('a secret URL: of a directory user: is checked like an app password', async () => {
  const { authenticator, directory, store, clock, done } = await storyWithDirectory();
  const mailbox = store.mailboxByAddress(CY) ?? assert.fail();
  const isEnabled = (guid = mailbox.guid) =>
    done(authenticator.isEnabledInDirectory({ address: CY, guid }, '192.0.2.1'));
  assert.deepEqual([await isEnabled(), await isEnabled('0'.repeat(32))], [true, false]);
  directory.disabled.add('clind');
  await clock.advance(65_000);
  assert.equal(await isEnabled(), false);
});

test('app passwords: he has left, and a newcomer has his address: they open nothing, and make no mailbox', async () => {
  const { directory, opens, tablet, first, second } = await storyWithDirectory();
  directory.people[0] = { id: 'new', identity: 'another', addresses: [CY], displayName: '' };
  assert.equal(await opens(CY, tablet), 'wrong');
  assert.equal(first.store.mailboxes().length + second.store.mailboxes().length, 2);
  assert.deepEqual([await opens(CY, PASSWORD), await opens(CY, tablet)], [CY, 'wrong']);
});

test('app passwords: SCRAM, which they cannot do, is not offered beside them', async () => {
  const { authenticator, access, anna, clock } = await story();
  const isOffered = async (): Promise<boolean> => {
    await clock.advance(scramLimits.askEveryMs + 1);
    authenticator.scram.isOffered();
    await clock.advance(1);
    return authenticator.scram.isOffered();
  };
  assert.equal(await isOffered(), false);
  await access.removeAppPassword(anna.id, 'Phone');
  assert.equal(await isOffered(), true);
});
