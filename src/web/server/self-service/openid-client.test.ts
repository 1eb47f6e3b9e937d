import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { call } from '../../../base/wire/method.ts';
import { type OpenIdProvider, signInMethods } from '../../../copy-api/sign-in/sign-in-methods.ts';
import { moveMailbox, PASSWORD } from '../../../directory/testing/login-world.ts';
import { startIdentityProvider, visitProvider } from './testing/identity-provider.ts';
import { ANNA, BO, HOST, pageWorld } from './testing/page-world.ts';

const verified = (email: string) => ({ email, email_verified: true });

async function start(t: TestContext, users: Record<string, object>) {
  const client = await startIdentityProvider(t, `https://${HOST}/`, users);
  const world = await pageWorld(8, async ({ url, method, headers = {}, body = null }) => {
    const response = await fetch(url, { method, headers, body });
    return { status: response.status, headers: Object.fromEntries(response.headers), text: await response.text() };
  });
  const configure = async (change: Partial<OpenIdProvider> | null) => {
    const defaults = { displayName: 'Staff', claim: 'email', domains: ['example.test'], trustsSecondFactor: false };
    const provider = change && { ...client, ...defaults, ...change };
    for (const { finder } of world.groups)
      await world.done(call(finder.active()?.rpc ?? assert.fail(), signInMethods.setProvider, { provider }));
  };
  await configure({});
  const other = world.newFrontEnd();
  const visit = async (subject: string) => {
    const { url, secret } = await other.ask('', 'start-provider');
    return { query: await visitProvider(url, subject), secret };
  };
  const signOn = async (subject: string) => await world.ask('', 'finish-provider', await visit(subject));
  const mailboxOf = async (subject: string) => (await world.ask((await signOn(subject)).session, 'mailbox')).guid;
  return { ...world, configure, visit, signOn, mailboxOf };
}

test('OpenID Connect: a login across two front ends: works once, in its own browser, with a verified address', async (t) => {
  const users = { anna: verified(ANNA), bo: { email: BO, upn: BO }, far: verified('anna@other.test'), none: {} };
  const { ask, visit, signOn, mailboxOf, configure, isOpen, accountPolicy, bo } = await start(t, users);
  const [own, foreign] = [await visit('anna'), await visit('anna')];
  await assert.rejects(ask('', 'finish-provider', { ...own, query: foreign.query }), /not started in this browser/);
  const swapped = own.query.replace(/code=[^&]+/, `code=${new URLSearchParams(foreign.query).get('code')}`);
  await assert.rejects(ask('', 'finish-provider', { ...own, query: swapped }), /invalid_grant/);
  const { session } = await ask('', 'finish-provider', own);
  assert.ok(await isOpen(session));
  await assert.rejects(ask('', 'finish-provider', own), /invalid_grant/);
  const refusals = {
    bo: /not verified/,
    far: /not enabled for the domain/,
    none: /no address/,
    nobody: /access_denied/,
  };
  for (const [subject, message] of Object.entries(refusals)) await assert.rejects(signOn(subject), message);
  await configure({ claim: 'upn' });
  assert.equal(await mailboxOf('bo'), bo.guid);
  await configure({ clientSecret: 'wrong' });
  await assert.rejects(signOn('anna'), /403.*invalid_client/);
  assert.ok(await isOpen(session));
  await configure(null);
  await configure({});
  assert.equal(await isOpen(session), false);

  accountPolicy.requiresSecondFactor = true;
  assert.equal((await signOn('anna')).pending?.next, 'enrol');
  await configure({ trustsSecondFactor: true });
  const trusted = (await signOn('anna')).session;
  assert.ok(await isOpen(trusted));
  await assert.rejects(ask('', 'log-in', { name: ANNA, password: PASSWORD }), /4\d\d.*Log in with Staff/);
  await configure({});
  assert.equal(await isOpen(trusted), false, 'it no longer counts as two factors');
});

test('OpenID Connect: a reused address, an alias and a revocation: pass no mailbox on', async (t) => {
  const users = { anna: verified(ANNA), successor: verified(ANNA), former: verified('former@example.test') };
  const { signOn, mailboxOf, ask, opens, isOpen, first, second, anna, bo } = await start(t, users);
  await first.store.recipients.rename(bo.id, { added: ['former@example.test'] });
  await assert.rejects(signOn('former'), /no mailbox has that primary address/);
  assert.equal(await mailboxOf('anna'), anna.guid);
  await assert.rejects(signOn('successor'), /linked to another account/);

  await first.store.recipients.rename(anna.id, { address: 'berg@example.test', removed: [ANNA] });
  const movedId = await moveMailbox(anna.guid, first.store, second.store);
  const next = await first.store.createMailbox({ address: ANNA, displayName: '', credential: null });
  assert.equal(await mailboxOf('anna'), anna.guid);
  await second.store.recipients.remove(movedId);
  await assert.rejects(signOn('anna'), /linked to a former mailbox/);

  const { session } = await signOn('successor');
  const { password } = await ask(session, 'add-app-password', { name: 'Phone' });
  assert.equal(await opens(ANNA, password), ANNA, 'although the mailbox has no password');
  await first.store.data.revoke(next.id);
  assert.equal(await isOpen(session), false);
  await assert.rejects(signOn('successor'), /was revoked/);
});
