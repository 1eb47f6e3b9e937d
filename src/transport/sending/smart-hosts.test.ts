/** What providers ask of a sender: few recipients and connections, OAuth, and one IP version. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createSecureContext } from 'node:tls';
import { SMTPServer, type SMTPServerOptions } from 'smtp-server';
import { silentLogger } from '../../base/logger.ts';
import { realClock } from '../../base/testing/real-clock.ts';
import type { SendWebRequest } from '../../base/wire/web-request.ts';
import type { SendConnector } from '../../mail/transit/outgoing/send-connector.ts';
import type { OutgoingJob } from './outgoing-job.ts';
import { SmtpSender, type SmtpSenderOptions } from './smtp-sender.ts';

const SECRET = 'se cret+/~';
const OAUTH = {
  user: 'us@example.test',
  oauth: { tokenEndpoint: 'https://login.test/token', clientId: 'app', scope: 'mail' },
  clientSecret: SECRET,
};

function addresses(count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `bo${index}@outside.test`);
}

function refusal(responseCode: number, text: string): Error {
  return Object.assign(new Error(text), { responseCode });
}

async function smartHost(t: TestContext, options: SMTPServerOptions = {}) {
  const transactions: number[] = [];
  const server = new SMTPServer({
    authOptional: true,
    disabledCommands: ['STARTTLS'],
    disableReverseLookup: true,
    closeTimeout: 100,
    onData: (stream, { envelope }, done) => {
      transactions.push(envelope.rcptTo.length);
      stream.resume().on('end', () => done());
    },
    ...options,
  });
  server.on('error', () => undefined);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return { transactions, port: (server.server.address() as AddressInfo).port };
}

function senderTo(t: TestContext, port: number, options: Partial<SmtpSenderOptions> = {}) {
  const targets = [{ host: 'mx.outside.test', address: '127.0.0.1', port }];
  const sender = new SmtpSender({
    hostName: 'mail.example.test',
    trust: createSecureContext,
    clock: realClock,
    logger: silentLogger,
    exchangers: { find: async () => ({ kind: 'found', targets }) },
    ...options,
  });
  t.after(() => sender.close());
  return (changes: Partial<SendConnector> = {}, job: Partial<OutgoingJob> = {}) => {
    const connector = {
      name: 'out',
      addressSpaces: ['*'],
      smartHosts: [{ host: '127.0.0.1', port }],
      isEnabled: true,
      user: null,
      password: null,
      fqdn: null,
      requiresTls: false,
      ...changes,
    };
    const envelope = { sender: 'anna@example.test', recipients: addresses(1), domain: 'outside.test' };
    return sender.send({ ...envelope, bytes: Buffer.from('\r\nhi\r\n'), connector, isMine: () => true, ...job });
  };
}

test('smarthosts: a server with a lower recipient limit, by 452 or by 552: the rest follows at once', async (t) => {
  for (const code of [452, 552]) {
    const { port, transactions } = await smartHost(t, {
      onRcptTo: (_, { envelope }, done) =>
        done(envelope.rcptTo.length < 30 ? null : refusal(code, 'Too many recipients')),
    });
    const results = await senderTo(t, port)({}, { recipients: addresses(70) });
    assert.deepEqual(transactions, [30, 30, 10]);
    assert.ok(results.every(({ outcome }) => outcome === 'delivered'));
  }
});

test('smarthosts: many messages at once: a hub keeps to its share, and all leave', async (t) => {
  const open = new Set<string>();
  let most = 0;
  const { port, transactions } = await smartHost(t, {
    onMailFrom: (_, { id }, done) => {
      most = Math.max(most, open.add(id).size);
      done();
    },
  });
  const send = senderTo(t, port, { rank: () => ({ index: 1, count: 2 }) });
  const smartHosts = [{ host: '127.0.0.1', port }];
  const connectors = [{ smartHosts, isEnabled: true, maxConnections: 3 } as unknown as SendConnector];
  await Promise.all(addresses(12).map(() => send({}, { connectors })));
  assert.deepEqual([most, transactions.length], [1, 12]);
  assert.deepEqual(await send({}, { isStopping: () => true }), []);
});

/** The provider accepts the tokens in `valid`. Each token is its number, repeated to `tokenLength`. */
async function provider(t: TestContext, tokenLength: number) {
  const state = { forms: [] as string[], logins: 0, valid: new Set(['1']), skewMs: 0, fails: false };
  const { port, transactions } = await smartHost(t, {
    authMethods: ['PLAIN', 'XOAUTH2'],
    authOptional: false,
    onAuth: ({ username, accessToken = '' }, _, done) => {
      state.logins += 1;
      if (username === OAUTH.user && state.valid.has(accessToken[0] ?? '')) return done(null, { user: username });
      return tokenLength > 100
        ? done(refusal(535, `5.7.3 No ${accessToken}`))
        : done(null, { data: { status: '401' } });
    },
  });
  const requestToken: SendWebRequest = async ({ body }) => {
    const error = {
      error: 'invalid_client',
      error_description: `AADSTS7000215: ${SECRET} is wrong.\r\n${body as string}`,
    };
    if (state.fails) return { status: 401, headers: {}, text: JSON.stringify(error) };
    const token = String(state.forms.push(body as string)).repeat(tokenLength);
    return { status: 200, headers: {}, text: JSON.stringify({ access_token: token, expires_in: 3_600 }) };
  };
  const clock = { ...realClock, monotonicMs: () => realClock.monotonicMs() + state.skewMs };
  return { state, transactions, send: senderTo(t, port, { requestToken, clock }) };
}

test('smarthosts: OAuth: one token serves all connections, and is replaced before it expires', async (t) => {
  const { state, transactions, send } = await provider(t, 1_500);
  await Promise.all([send(OAUTH), send(OAUTH), send(OAUTH)]);
  assert.deepEqual(state.forms, [
    'grant_type=client_credentials&client_id=app&client_secret=se+cret%2B%2F%7E&scope=mail',
  ]);
  Object.assign(state, { skewMs: 56 * 60_000, valid: new Set(['2']), logins: 0 });
  await send(OAUTH);
  assert.deepEqual([state.forms.length, state.logins, transactions.length], [2, 1, 4]);
});

test('smarthosts: OAuth: a rejected token is replaced once; failures defer mail and show no secret', async (t) => {
  for (const tokenLength of [20, 1_500]) {
    const { state, send } = await provider(t, tokenLength);
    state.valid = new Set(['2']);
    assert.equal((await send(OAUTH))[0]?.outcome, 'delivered');
    state.valid.clear();
    const [rejected] = await send({ ...OAUTH, name: 'other' });
    assert.deepEqual([rejected?.outcome, state.forms.length, state.logins], ['deferred', 3, 4]);
    assert.match(rejected?.reply ?? '', /token was not accepted: 535 /);
    assert.doesNotMatch(rejected?.reply ?? '', /3{20}/);
    state.fails = true;
    const [failed] = await send({ ...OAUTH, name: 'third' });
    assert.equal(failed?.outcome, 'deferred');
    assert.match(failed?.reply ?? '', /from login\.test: HTTP 401 invalid_client AADSTS7000215: \[secret\] is wrong/);
    assert.doesNotMatch(failed?.reply ?? '', /se.cret/);
  }
});

test('smarthosts: a login goes neither to MX hosts nor, without verified TLS, to a smarthost', async (t) => {
  const onAuth = t.mock.fn();
  const { port } = await smartHost(t, { onAuth, authMethods: ['PLAIN', 'XOAUTH2'] });
  const requestToken = async () => ({ status: 200, headers: {}, text: '{"access_token":"a"}' });
  const send = senderTo(t, port, { requestToken, lookUpAddresses: async () => ['127.0.0.1'] });
  assert.equal((await send({ smartHosts: [], user: 'us', password: 'secret' }))[0]?.outcome, 'delivered');
  const [named] = await send({ ...OAUTH, smartHosts: [{ host: 'relay.test', port }], ipVersion: 4 });
  assert.match(named?.reply ?? '', /^4\.4\.1 .*STARTTLS/);
  assert.equal(onAuth.mock.callCount(), 0);
});

test('smarthosts: one IP version: only its addresses are used, and without any the mail waits', async (t) => {
  const { port } = await smartHost(t);
  const send = senderTo(t, port, { lookUpAddresses: async (_, version) => (version === 4 ? ['127.0.0.1'] : []) });
  for (const smartHosts of [[], [{ host: 'relay.test', port }]]) {
    assert.equal((await send({ smartHosts, ipVersion: 4 }))[0]?.outcome, 'delivered');
    const [result] = await send({ smartHosts, ipVersion: 6 });
    assert.match(`${result?.outcome} ${result?.reply}`, /^deferred 4\.4\.4 The send connector uses only IPv6/);
  }
});
