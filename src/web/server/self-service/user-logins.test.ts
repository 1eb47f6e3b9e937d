import assert from 'node:assert/strict';
import { test } from 'node:test';
import { guessLimits } from '../../../directory/login/guess-limit.ts';
import { moveMailbox, PASSWORD } from '../../../directory/testing/login-world.ts';
import { ANNA, BO, HOST, pageWorld } from './testing/page-world.ts';
import { softwarePasskey } from './testing/software-passkey.ts';

type World = Awaited<ReturnType<typeof pageWorld>>;

const CARA = { id: 'cara', identity: 'cara-guid', displayName: 'Cara', addresses: ['cara@example.test'] };

async function addPasskey({ ask }: World, session: string, name = 'Phone', confirmation = {}) {
  const key = softwarePasskey(`https://${HOST}`, 'example.test');
  const offer = await ask(session, 'offer-passkey', confirmation);
  await ask(session, 'add-passkey', { ticket: offer.ticket, name, response: key.make(offer.options) });
  return async (how?: Parameters<typeof key.sign>[1]): Promise<string> => {
    const { ticket, options } = await ask('', 'ask-passkey');
    return (await ask('', 'answer-passkey', { ticket, response: key.sign(options, how) })).session;
  };
}

test('self-service: login: a wrong password waits as in IMAP, and no app password or full access gets in', async () => {
  const { ask, enter, logIn, first, anna, bo, clock } = await pageWorld();
  for (let guess = 0; guess < 5; guess++) await logIn(ANNA, 'guess');
  const beganMs = clock.monotonicMs();
  await assert.rejects(enter(ANNA, 'guess'), /403.*the address or the password is wrong/);
  assert.ok(clock.monotonicMs() - beganMs >= 3_200, 'it is the sixth from this address');
  await assert.rejects(enter('nobody@example.test'), /403.*the address or the password is wrong/);
  const { password } = await ask(await enter('anna'), 'add-app-password', { name: 'Phone' });
  assert.equal((await logIn(ANNA, password)).outcome, 'ok');
  await assert.rejects(enter(ANNA, password), /403.*app password/);
  await first.store.recipients.access.setAccess(bo.id, anna.guid, 'full');
  await assert.rejects(enter(`${ANNA}/${BO}`), /403.*your own mailbox only/);
});

test('self-service: new password: needs the old one, ends the other sessions, and is logged without either', async () => {
  const { ask, enter, opens, isOpen, logged } = await pageWorld();
  const [session, other, bos] = [await enter(ANNA), await enter(ANNA), await enter(BO)];
  const change = (current: string, next: string) => ask(session, 'change-password', { current, next });
  const app = await ask(session, 'add-app-password', { name: 'Phone' });
  for (const current of ['wrong', '', app.password])
    await assert.rejects(change(current, 'long enough'), /current password is wrong/);
  await assert.rejects(change(PASSWORD, 'short'), /fewer than 8/);
  await assert.rejects(change(PASSWORD, 'two\r\nlines in it'), /cannot send/);
  await assert.rejects(change(PASSWORD, 'ä'.repeat(2_000)), /too long/);
  const next = (await change(PASSWORD, 'größer als acht')).session;
  assert.deepEqual(await Promise.all([session, other, next, bos].map(isOpen)), [false, false, true, true]);
  assert.deepEqual([await opens(ANNA), await opens(ANNA, 'größer als acht')], ['wrong', ANNA]);
  const events = logged.map(({ event }) => event);
  assert.deepEqual(events, ['self-service: an app password was created', 'self-service: the password was changed']);
  assert.doesNotMatch(JSON.stringify(logged), new RegExp(`größer|${PASSWORD}|${app.password}`));
});

test('self-service: sessions: end with a lock and a logout', async () => {
  const { ask, enter, isOpen, first, anna, clock } = await pageWorld();
  const locked = await enter(ANNA);
  await clock.advance(1_000);
  for (const isLocked of [true, false]) await first.store.recipients.setLocked(anna.id, isLocked);
  await clock.advance(2_000);
  assert.equal(await isOpen(locked), false, 'although it is open again');
  const left = await enter(ANNA);
  await ask(left, 'log-out');
  assert.equal(await isOpen(left), false);
});

test('self-service: a user of a directory: is sent there for his password, and his passkey ends with his entry', async () => {
  const world = await pageWorld();
  const { ask, enter, directory, isOpen, clock } = world;
  directory.people.push(CARA);
  const session = await enter('cara');
  const { hasOwnPassword, passwordUrl } = await ask(session, 'mailbox');
  assert.deepEqual([hasOwnPassword, passwordUrl], [false, 'https://id.example.test/password']);
  await assert.rejects(ask(session, 'change-password', { current: PASSWORD, next: 'long enough' }), /Change it there/);
  const byKey = await addPasskey(world, session);
  const keyed = await byKey();
  assert.equal((await ask(keyed, 'mailbox')).address, 'cara@example.test');
  directory.disabled.add('cara');
  for (let seconds = 0; seconds < 200 && (await isOpen(keyed)); seconds += 10) await clock.advance(10_000);
  assert.equal(await isOpen(keyed), false);
  await assert.rejects(byKey(), /403/);
});

test('self-service: passkey: opens its own mailbox only, moves with it, and its sessions end with it', async () => {
  const world = await pageWorld();
  const { ask, enter, first, second, anna, bo, isOpen, logged } = world;
  const byKey = await addPasskey(world, await enter(ANNA));
  await addPasskey(world, await enter(BO));
  await assert.rejects(addPasskey(world, await enter(ANNA), ' phone'), /one is called/);
  assert.equal(logged[0]?.event, 'self-service: a passkey was added');
  const bosHandle = Buffer.from(bo.guid, 'hex').toString('base64url');
  for (const how of [
    { userHandle: bosHandle },
    { userHandle: '' },
    { isVerified: false },
    { from: 'https://example.test' },
  ])
    await assert.rejects(byKey(how), /403.*not accepted/, JSON.stringify(how));
  await first.store.recipients.setLocked(anna.id, true);
  await assert.rejects(byKey(), /403/);
  await first.store.recipients.setLocked(anna.id, false);

  await moveMailbox(anna.guid, first.store, second.store);
  const [keyed, typed] = [await byKey(), await enter(ANNA)];
  assert.equal((await ask(keyed, 'mailbox')).address, ANNA);
  await ask(typed, 'remove-passkey', { name: 'Phone' });
  assert.deepEqual([await isOpen(keyed), await isOpen(typed)], [false, true]);
  await assert.rejects(byKey(), /403/);
  await first.store.recipients.access.setShared(bo.id, true);
  assert.deepEqual(first.store.recipients.access.passkeys(bo.id), []);
});

test("self-service: passkey: an answer counts once, and nobody's question serves another's mailbox", async () => {
  const { ask, enter } = await pageWorld();
  const [annas, bos] = [await enter(ANNA), await enter(BO)];
  const key = softwarePasskey(`https://${HOST}`, 'example.test');
  const add = async (offeredTo: string) => {
    const { ticket, options } = await ask(offeredTo, 'offer-passkey');
    await ask(annas, 'add-passkey', { ticket, name: 'Key', response: key.make(options) });
  };
  await assert.rejects(add(bos), /made for another mailbox/);
  await add(annas);
  const { ticket, options } = await ask('', 'ask-passkey');
  const answer = { ticket, response: key.sign(options) };
  await ask('', 'answer-passkey', answer);
  await assert.rejects(ask('', 'answer-passkey', answer), /403/);
  for (const response of [{}, { response: 7 }, { response: { userHandle: [] } }])
    await assert.rejects(ask('', 'answer-passkey', { ticket: (await ask('', 'ask-passkey')).ticket, response }), /403/);
});

test("self-service: password confirmation: a credential or a forwarding needs the owner's own password", async () => {
  const { ask, post, enter, isOpen, pageSettings, first, anna, clock, logged } = await pageWorld();
  const session = await enter(ANNA);
  const app = await ask(session, 'add-app-password', { name: 'Phone', password: 'ignored while it is off' });
  pageSettings.confirmsPassword = true;
  const forwarding = { isOn: true, to: [BO], keepsCopy: true };
  const guarded = { 'add-app-password': { name: 'Tablet' }, 'offer-passkey': {}, 'set-forwarding': forwarding };
  const records = first.journal.records.length;
  let delayMs = 0;
  for (const [name, input] of Object.entries(guarded)) {
    assert.match((await post(session, name, input)).body, /PasswordNeeded/);
    assert.match((await post(session, name, { ...input, password: app.password })).body, /PasswordRefused/);
    const beganMs = clock.monotonicMs();
    assert.match((await post(session, name, { ...input, password: 'guess' })).body, /PasswordRefused/);
    delayMs = clock.monotonicMs() - beganMs;
  }
  assert.ok(delayMs >= 400, 'the third wrong password from this address');
  assert.deepEqual([first.journal.records.length, await isOpen(session)], [records, true]);
  await first.store.recipients.rename(anna.id, { address: 'berg@example.test', removed: [ANNA] });
  for (const [name, input] of Object.entries(guarded))
    assert.equal((await post(session, name, { ...input, password: PASSWORD })).statusCode, 200);
  await ask(session, 'set-forwarding', { ...forwarding, isOn: false });
  const conditions = [{ field: 'from', test: 'contains', text: '@' }] as const;
  const rule = { name: '', isOn: true, needsAll: true, conditions, folder: null, marksRead: false, flags: false };
  const rules = [{ ...rule, forwardTo: [BO] }];
  assert.match((await post(session, 'set-rules', { rules })).body, /PasswordNeeded/);
  await ask(session, 'set-rules', { rules, password: PASSWORD });
  await ask(session, 'set-rules', { rules: [...rules, rule] });
  await ask(session, 'remove-app-password', { name: 'Tablet' });
  assert.doesNotMatch(JSON.stringify(logged), new RegExp(`${PASSWORD}|guess`));
});

test('self-service: password confirmation: works for a user of a directory, and after a login with a passkey', async () => {
  const world = await pageWorld();
  const { ask, enter, directory, pageSettings } = world;
  directory.people.push(CARA);
  pageSettings.confirmsPassword = true;
  for (const user of ['cara', ANNA]) {
    const byKey = await addPasskey(world, await enter(user), 'Phone', { password: PASSWORD });
    const session = await byKey();
    await assert.rejects(ask(session, 'add-app-password', { name: 'Phone', password: 'guess' }), /password is wrong/);
    await ask(session, 'add-app-password', { name: 'Phone', password: PASSWORD });
  }
});

test("self-service: new password: the organisation's minimum is shown and enforced, and the old one still works", async () => {
  const { ask, enter, accountPolicy } = await pageWorld();
  accountPolicy.minPasswordLength = 14;
  const session = await enter(ANNA);
  assert.equal((await ask(session, 'mailbox')).leastPasswordCharacters, 14);
  await assert.rejects(ask(session, 'change-password', { current: PASSWORD, next: 'x'.repeat(13) }), /fewer than 14/);
  await ask(session, 'change-password', { current: PASSWORD, next: 'x'.repeat(14) });
});

test('user logins: too many wrong passwords: the page says so, and HTTP clients keep their password', async () => {
  const { post, http } = await pageWorld();
  const basic = (password: string) => `Basic ${Buffer.from(`${ANNA}:${password}`).toString('base64')}`;
  for (let count = 0; count < guessLimits.perPair; count++) await http(basic(`${count}`));
  const response = await post('', 'log-in', { name: ANNA, password: PASSWORD });
  assert.deepEqual([response.statusCode, response.json().error.code], [429, 'LoginThrottled']);
  assert.deepEqual(await http(basic(PASSWORD)), { outcome: 'unavailable', isLimited: true });
});
