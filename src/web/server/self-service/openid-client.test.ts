import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { call } from '../../../base/wire/method.ts';
import type { WebRequest, WebResponse } from '../../../base/wire/web-request.ts';
import { type OpenIdProvider, signInMethods } from '../../../copy-api/accounts/sign-in-methods.ts';
import { moveMailbox, PASSWORD } from '../../../directory/testing/login-world.ts';
import { startIdentityProvider, visitProvider } from './testing/identity-provider.ts';
import { ANNA, BO, HOST, pageWorld } from './testing/page-world.ts';

const verified = (email: string) => ({ email, email_verified: true });

interface Peculiarities {
  readonly client?: { clientId: string; clientSecret: string };
  /** Returns a response in place of the provider's. */
  readonly intercept?: (request: WebRequest) => WebResponse | undefined;
}

async function start(t: TestContext, users: Record<string, object>, peculiarities: Peculiarities = {}) {
  const client = await startIdentityProvider(t, `https://${HOST}/`, users, peculiarities.client);
  const world = await pageWorld(async (request) => {
    const { url, method, headers = {}, body = null } = request;
    const intercepted = peculiarities.intercept?.(request);
    if (intercepted !== undefined) return intercepted;
    const response = await fetch(url, { method, headers, body: body as string });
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

const refusal = (error: string): WebResponse => ({
  status: 401,
  headers: { 'content-type': 'application/json' },
  text: JSON.stringify({ error }),
});

test('OpenID Connect: a provider that does not unescape Basic credentials: takes any id and secret', async (t) => {
  for (const clientSecret of ['GOCSPX-a_b', 'a+b/c=']) {
    const client = { clientId: '1-a.apps.example.test', clientSecret };
    const bodies: string[] = [];
    const intercept = ({ headers, body }: WebRequest) => {
      if (body !== undefined) bodies.push(body as string);
      const [, basic] = headers?.['authorization']?.split('Basic ') ?? [];
      return basic && atob(basic) !== `${client.clientId}:${clientSecret}` ? refusal('invalid_client') : undefined;
    };
    const { mailboxOf, anna } = await start(t, { anna: verified(ANNA) }, { client, intercept });
    assert.equal(await mailboxOf('anna'), anna.guid);
    assert.equal(bodies.length, clientSecret.includes('+') ? 2 : 1);
  }
});

test('OpenID Connect: the claims of Entra, Keycloak and ADFS: count as far as the provider is trusted', async (t) => {
  const users = {
    entra: { id_token: { email: ANNA, xms_edov: true }, userinfo: { email: ANNA } },
    guest: { id_token: { ...verified(BO), xms_edov: false } },
    keycloak: { id_token: { email: BO, email_verified: false } },
    adfs: { id_token: { email: BO }, userinfo: {} },
    mixed: { id_token: { email: BO }, userinfo: verified('other@example.test') },
    crossed: { id_token: { email_verified: true }, userinfo: { email: BO } },
  };
  let hasUserInfo = true;
  const intercept = ({ url }: WebRequest) => (url.endsWith('/me') && !hasUserInfo ? refusal('no') : undefined);
  const { signOn, mailboxOf, configure, isOpen, anna, bo } = await start(t, users, { intercept });
  assert.equal(await mailboxOf('entra'), anna.guid);
  for (const subject of ['keycloak', 'adfs', 'mixed', 'crossed'])
    await assert.rejects(signOn(subject), /not verified the address bo@.*-TrustAddress/, subject);
  hasUserInfo = false;
  await assert.rejects(signOn('adfs'), /-TrustAddress/);
  await configure({ trustsAddress: true });
  await assert.rejects(signOn('guest'), /xms_edov/);
  assert.equal(await mailboxOf('adfs'), bo.guid);
  await assert.rejects(signOn('keycloak'), /linked to another account/);
  const { session } = await signOn('adfs');
  await configure({});
  assert.equal(await isOpen(session), false);
});

test('OpenID Connect: a private Google account: makes no link, and keeps one that it has', async (t) => {
  const client = { clientId: '1-a.apps.googleusercontent.com', clientSecret: 'secret' };
  const users = { private: verified(ANNA), foreign: { ...verified(ANNA), hd: 'other.test' }, work: {} };
  const { signOn, mailboxOf, configure, anna } = await start(t, users, { client });
  await configure({ trustsAddress: true });
  for (const subject of ['private', 'foreign']) await assert.rejects(signOn(subject), /not managed.*-Subject/);
  for (users.work of [{ ...verified(ANNA), hd: 'Example.test' }, verified(ANNA)])
    assert.equal(await mailboxOf('work'), anna.guid);
});

test('OpenID Connect: a user without a password: confirms by a login that is recent at the provider', async (t) => {
  const address = 'cy@example.test';
  const { ask, signOn, first, clock, pageSettings, newFrontEnd } = await start(t, { cy: verified(address) });
  await first.store.createMailbox({ address, displayName: '', credential: null });
  pageSettings.confirmsPassword = true;
  const confirm = (session: string) => newFrontEnd().ask(session, 'add-app-password', { name: session.slice(-20) });
  // The provider has the machine's clock.
  let aheadMs = 0;
  t.mock.method(clock, 'wallMs', () => Date.now() + aheadMs);
  await confirm((await signOn('cy')).session);
  aheadMs = 11 * 60_000;
  const { session } = await signOn('cy');
  await assert.rejects(confirm(session), /RecentLoginNeeded.*log out there too/);
  await assert.rejects(confirm(`${session.slice(0, -5)}zzzzw`), /^AssertionError.*401/);

  // Without max_age the provider sends no auth_time, and the time of the login here counts.
  aheadMs = 0;
  const { url, secret } = await ask('', 'start-provider', { isFresh: true });
  assert.match(url, /&max_age=60&prompt=login/);
  const query = await visitProvider(url.replace('&max_age=60&prompt=login', ''), 'cy');
  const { session: untimed } = await ask('', 'finish-provider', { query, secret });
  await confirm(untimed);
  aheadMs = 11 * 60_000;
  await assert.rejects(confirm(untimed), /RecentLoginNeeded/);
});
