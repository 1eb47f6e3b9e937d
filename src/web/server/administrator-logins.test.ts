import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { noHistory } from '../../admin/monitoring/history.ts';
import { execute } from '../../admin/registry.ts';
import { FakeCluster } from '../../admin/testing/fake-cluster.ts';
import { overviewOf } from '../../admin/testing/overview-of.ts';
import { silentLogger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { guessLimits } from '../../directory/login/guess-limit.ts';
import { hashPassword } from '../../directory/login/password-hash.ts';
import { AdministratorLogins } from './administrator-logins.ts';
import { describeCatalog } from './command-catalog.ts';
import { createAdminApi } from './http.ts';
import { SecurityKeys, siteOf } from './security-keys.ts';
import type { Administrators } from './sessions.ts';

const PASSWORD = 'twelve letters';
const place = { origin: 'https://mbx1.example.org', remoteAddress: '192.0.2.7' };
const random = new SeededRandom(1);
const credential = await hashPassword(PASSWORD, random);
const key = { id: 'AAAA', publicKey: 'AAAA', title: 'my key', addedMs: 0 };

function open(administrators: Administrators) {
  const clock = new ManualClock();
  const keys = new SecurityKeys({ acceptedDomains: () => ['example.org'], clock, random });
  const common = { clock, random, logger: silentLogger, keepKey: () => assert.fail() };
  const logins = new AdministratorLogins({ administrators: () => administrators, keys, ...common });
  /** The words of the refusal, and how long they took. */
  const refusal = async (name: string, password: string): Promise<readonly [message: string, delayMs: number]> => {
    const startedMs = clock.monotonicMs();
    let message: string | undefined;
    const tried = logins.logIn({ name, password }, place).catch((error: unknown) => {
      message = isProblem(error) ? error.message : assert.fail(String(error));
    });
    while (message === undefined) {
      // The hash is computed on a thread of its own, in real time.
      await new Promise((resolve) => setImmediate(resolve));
      if (clock.pending > 0) await clock.advance(100);
    }
    await tried;
    return [message, clock.monotonicMs() - startedMs];
  };
  return { clock, logins, refusal };
}

test('administrator logins: name and password: in, whatever the letters of the name; wrong ones wait, longer each time', async () => {
  const { logins, refusal } = open({ Anna: { role: 'view', credential } });
  const entered = await logins.logIn({ name: ' anna ', password: PASSWORD }, place);
  assert('session' in entered);
  const caller = logins.callerOf(entered.session);
  assert.deepEqual([caller?.name, caller?.permission], ['Anna', 'View-Only Administrator']);
  const words = 'Cannot log in: wrong name or password.';
  assert.deepEqual(await refusal('Anna', 'wrong'), [words, 100]);
  assert.deepEqual(await refusal('nobody', PASSWORD), [words, 200], 'a name that nobody has looks the same');
  assert.deepEqual(await refusal('Anna', 'x'.repeat(5_000)), [words, 400]);
});

test('administrator logins: too many wrong passwords: that address is refused the right one, and another is not', async () => {
  const { logins, refusal } = open({ Anna: { role: 'view', credential } });
  for (let count = 0; count < guessLimits.perPair; count++) await refusal(count % 2 ? 'ANNA ' : 'anna', `${count}`);
  assert.match((await refusal('Anna', PASSWORD))[0], /too many wrong passwords/);
  assert('session' in (await logins.logIn({ name: 'Anna', password: PASSWORD }, { ...place, remoteAddress: '::1' })));
});

test('administrator logins: with a key: the password alone opens nothing, and each question is good once', async () => {
  const { logins, refusal } = open({ anna: { role: 'all', credential, keys: [{ ...key, site: 'example.org' }] } });
  const asked = await logins.logIn({ name: 'anna', password: PASSWORD }, place);
  assert('ticket' in asked);
  assert.equal((asked.options as { rpId?: string }).rpId, 'example.org', 'for every host in the domain');
  const response = { ticket: asked.ticket, response: { id: 'other' } };
  const first = logins.answerKey(response, place);
  const refusedAgain = assert.rejects(logins.answerKey(response, place), /challenge has expired/);
  void first.catch(() => undefined);
  await refusedAgain;
  assert.equal((await refusal('anna', 'wrong'))[0], 'Cannot log in: wrong name or password.');
  await assert.rejects(first, /the key was not accepted/);
});

test('administrator logins: a key of another site, or a page opened by an address: refused, with what to do', async () => {
  const { logins } = open({ anna: { role: 'all', credential, keys: [{ ...key, site: 'old.test' }] } });
  const login = (origin: string) => logins.logIn({ name: 'anna', password: PASSWORD }, { ...place, origin });
  await assert.rejects(login(place.origin), /are for old\.test\. Open the console by such a name, or use the token/);
  for (const origin of ['https://192.0.2.1', 'https://[2001:db8::1]', 'null'])
    await assert.rejects(login(origin), /Open this page by host name/);
});

test('security keys: the site: the accepted domain that the host lies in, else the host', () => {
  const domains = ['mail.example.org', 'Example.org', 'münchen.test'];
  const sites = ['a.mail.example.org', 'example.org', 'badexample.org', 'localhost', 'a.xn--mnchen-3ya.test'];
  assert.deepEqual(
    sites.map((host) => siteOf(host, domains)),
    ['example.org', 'example.org', 'badexample.org', 'localhost', 'xn--mnchen-3ya.test'],
  );
});

test('administrator logins: over HTTP: a session is shown like the token, and gets what its role may do', async () => {
  const { logins } = open({ eve: { role: 'view', credential } });
  const cluster = new FakeCluster();
  const app = createAdminApi({
    catalog: describeCatalog,
    execute: (command, parameters, caller) => execute(cluster, { command, parameters }, caller.permission),
    administrators: logins,
    picture: () => overviewOf(cluster),
    live: { latest: () => assert.fail(), rest: () => assert.fail(), noticed: () => undefined },
    history: () => noHistory,
    tokenSha256: () => createHash('sha256').update('a-token').digest('hex'),
    port: 80,
    isOurs: (name) => name === 'localhost',
    logger: silentLogger,
  });
  const ask = (method: 'GET' | 'POST' | 'DELETE', url: string, secret = '', payload?: object) => {
    const authorization = secret === '' ? {} : { authorization: `Bearer ${secret}` };
    return app.inject({ method, url, headers: { host: 'localhost', ...authorization }, ...(payload && { payload }) });
  };
  const entered = await ask('POST', '/api/v1/session', '', { name: 'eve', password: PASSWORD });
  const { session, permission } = entered.json();
  assert.equal(permission, 'View-Only Administrator');
  assert.equal((await ask('POST', '/api/v1/commands/Get-StorageGroup', session, {})).statusCode, 200);
  const order = { Identity: 'a@example.test' };
  assert.equal((await ask('POST', '/api/v1/commands/New-Mailbox', session, order)).statusCode, 403);
  assert.equal((await ask('POST', '/api/v1/commands/New-Mailbox', 'a-token', order)).statusCode, 200);
  assert.deepEqual((await ask('GET', '/api/v1/session', 'a-token')).json().name, null);
  assert.equal((await ask('DELETE', '/api/v1/session', session)).statusCode, 200);
  assert.equal((await ask('GET', '/api/v1/picture', session)).statusCode, 401);
  const wrong = await ask('POST', '/api/v1/session', '', { name: 'eve', password: { $ne: PASSWORD } });
  assert.deepEqual(
    [wrong.statusCode, wrong.json().error.message],
    [400, 'Cannot read the request: password is missing or wrong'],
  );
});
