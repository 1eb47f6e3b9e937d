import assert from 'node:assert/strict';
import net from 'node:net';
import { test } from 'node:test';
import getTlsOptions from 'smtp-server/lib/tls-options.js';
import { silentLogger } from '../../base/logger.ts';
import { HANG_LIMIT_MS } from '../../base/testing/hang-limit.ts';
import { stallProofClock } from '../../base/testing/stall-proof-clock.ts';
import { Admission } from '../../base/wire/admission.ts';
import type { ConnectionLimits } from '../../base/wire/connection-limiter.ts';
import { type Channel, networkLimits } from '../../base/wire/network.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import type { CopyHello } from '../../copy-api/copy-protocol.ts';
import type { LoginRequest } from '../../directory/login/authentication.ts';
import type { LoginResult } from '../../directory/login/login-result.ts';
import type { LoginStep } from '../../directory/login/scram-logins.ts';
import { Copies, type CopyHost, STORAGE_GROUP } from '../../mailbox/testing/copies.ts';
import { MemoryStore } from '../../mailbox/testing/memory-store.ts';
import { defaultImapSettings } from '../../settings/imap-settings.ts';
import { imapProtocol } from '../imap/imap-greeting.ts';
import { connectionLimits, sessionLimits } from '../limits.ts';
import { RawImapClient } from '../testing/raw-imap-client.ts';
import { type Front, startFront } from './front.ts';

/** A session in a copy's process, as far as this side sees it. */
interface Joined {
  readonly host: CopyHost;
  readonly hello: CopyHello;
  readonly channel: Channel;
  bytes: string;
}

class FrontStory {
  readonly copies = new Copies(stallProofClock);
  readonly joined: Joined[] = [];
  /** So long the front end needs to reach a copy. */
  connectMs = 0;
  readonly #finder: CopyFinder = this.copies.finder('access');
  readonly #clients: RawImapClient[] = [];
  #front: Front | undefined;

  async start(
    options: { allowPlaintextLogin?: boolean; offersScram?: boolean; limits?: Partial<ConnectionLimits> } = {},
  ): Promise<this> {
    this.copies.onOther = (hello, channel, host) => this.#join(hello, channel, host);
    const { cert, key } = getTlsOptions();
    const network = this.copies.network.host('access');
    this.#front = await startFront({
      protocol: imapProtocol,
      listeners: [
        { address: '127.0.0.1', port: 0, implicitTls: false },
        { address: '127.0.0.1', port: 0, implicitTls: true },
      ],
      certificate: { certificate: cert as string, key: key as string },
      allowPlaintextLogin: options.allowPlaintextLogin ?? true,
      verify: Object.assign(async (request: LoginRequest) => verify(request), {
        scram: { isOffered: () => options.offersScram === true, begin: () => ({ next: converse }) },
      }),
      finders: [this.#finder],
      network: {
        ...network,
        connect: async (...where) => {
          if (this.connectMs > 0) await new Promise((resolve) => setTimeout(resolve, this.connectMs));
          return network.connect(...where);
        },
      },
      admission: new Admission(stallProofClock),
      clock: stallProofClock,
      logger: silentLogger,
      limits: () => ({ ...defaultImapSettings, ...options.limits }),
    });
    return this;
  }

  async activate(host: CopyHost): Promise<void> {
    this.copies.activate(host, new MemoryStore(['anna@example.com']));
    await this.#finder.whenActive(HANG_LIMIT_MS);
    await new Promise((resolve) => setImmediate(resolve));
  }

  async client(how: 'plain' | 'tls' = 'plain', protocols?: string[]): Promise<RawImapClient> {
    const [plain = 0, secure = 0] = this.#front?.ports ?? [];
    const client = how === 'plain' ? await RawImapClient.plain(plain) : await RawImapClient.secure(secure, protocols);
    this.#clients.push(client);
    return client;
  }

  /** A client that has logged in, and the session that it was joined to. */
  async loggedIn(): Promise<{ client: RawImapClient; joined: Joined }> {
    const client = await this.client();
    const before = this.joined.length;
    await client.send('a1 LOGIN anna@example.com secret\r\n');
    await client.until(() => this.joined.length > before);
    return { client, joined: this.joined[before] as Joined };
  }

  get connectionCount(): number {
    return this.#front?.connectionCount() ?? 0;
  }

  async stop(): Promise<void> {
    for (const client of this.#clients) client.close();
    await this.#front?.close();
    this.#finder.close();
    for (const service of this.copies.services.values()) service.close();
  }

  #join(hello: CopyHello, channel: Channel, host: CopyHost): void {
    const joined: Joined = { host, hello, channel, bytes: '' };
    this.joined.push(joined);
    channel.onFrame((frame) => {
      joined.bytes += frame.toString('latin1');
    });
  }
}

function verify({ user, password }: LoginRequest): LoginResult {
  if (password === 'secret') return { outcome: 'ok', mailboxId: 7, address: user, storageGroup: STORAGE_GROUP };
  return { outcome: password === 'later' ? 'unavailable' : 'wrong' };
}

/** A login in two steps. */
async function converse(message: string): Promise<LoginStep> {
  if (message === 'first') return { outcome: 'challenge', message: 'more than first' };
  return verify({ user: 'anna@example.com', password: message === 'last' ? 'secret' : '', remoteAddress: '' });
}

test('imap front: SCRAM-SHA-256: when it is offered; given up, wrong, right', async () => {
  const base64 = (text: string) => Buffer.from(text).toString('base64');
  const without = await new FrontStory().start();
  assert.match(await (await without.client()).ask('a1', 'AUTHENTICATE SCRAM-SHA-256'), /a1 NO \[CANNOT\]/);
  await without.stop();
  const story = await new FrontStory().start({ offersScram: true });
  await story.activate('node1');
  const client = await story.client();
  assert.match(await client.ask('a1', 'CAPABILITY'), /SASL-IR AUTH=PLAIN AUTH=SCRAM-SHA-256\r\n/);
  await client.send('a2 AUTHENTICATE SCRAM-SHA-256\r\n');
  await client.until(() => client.heard.endsWith('+ \r\n'));
  await client.send('*\r\n');
  await client.until(() => client.heard.includes('a2 BAD '));
  assert.match(
    await client.ask('a3', `AUTHENTICATE SCRAM-SHA-256 ${base64('wrong')}`),
    /a3 NO \[AUTHENTICATIONFAILED\]/,
  );
  await client.send(`a4 AUTHENTICATE SCRAM-SHA-256 ${base64('first')}\r\n`);
  await client.until(() => client.heard.endsWith(`+ ${base64('more than first')}\r\n`));
  await client.send(`${base64('last')}\r\n`);
  await client.until(() => story.joined.length === 1);
  assert.match(JSON.stringify(story.joined[0]?.hello), /"tag":"a4"/);
  await story.stop();
});

test('imap front: a login: the session gets the mailbox, the tag and every byte behind the login', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const client = await story.client();
  assert.match(await client.ask('a1', 'LOGIN anna@example.com wrong'), /a1 NO \[AUTHENTICATIONFAILED\]/);
  assert.match(await client.ask('a2', 'LOGIN anna@example.com later'), /a2 NO \[UNAVAILABLE\]/);
  await client.send('a3 LOGIN anna@example.com secret\r\na4 SELECT INBOX\r\na5 NO');
  await client.until(() => story.joined.length === 1);
  await client.send('OP\r\n');
  const joined = story.joined[0] as Joined;
  await client.until(() => joined.bytes.endsWith('a5 NOOP\r\n'));
  const { restMark, ...hello } = joined.hello as { restMark?: string };
  assert.match(String(restMark), /^[0-9a-f]{32}$/);
  assert.deepEqual(hello, { service: 'imap', mailboxId: 7, tag: 'a3', invited: 0, compresses: true });
  assert.equal(joined.bytes, 'a4 SELECT INBOX\r\na5 NOOP\r\n');
  joined.channel.send(Buffer.from('a3 OK Logged in\r\n'));
  await client.until(() => client.heard.includes('a3 OK'));
  await story.stop();
});

test('imap front: no copy is active: the login is put off, the connection stays', async () => {
  const story = await new FrontStory().start();
  const client = await story.client();
  assert.match(await client.ask('a1', 'LOGIN anna@example.com secret'), /a1 NO \[UNAVAILABLE\]/);
  await story.activate('node2');
  await client.send('a2 LOGIN anna@example.com secret\r\n');
  await client.until(() => story.joined.length === 1);
  assert.equal(story.joined[0]?.host, 'node2');
  await story.stop();
});

test('imap front: failover: the client is cut off at once, and comes again to the new active copy', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client } = await story.loggedIn();
  story.copies.crash('node1');
  await client.untilEnd();
  await story.activate('node2');
  assert.equal((await story.loggedIn()).joined.host, 'node2');
  await story.stop();
});

test('imap front: failover while nothing is said: the next copy goes on with the session, and answers what came meanwhile', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client, joined } = await story.loggedIn();
  const { restMark } = joined.hello as { restMark?: string };
  const atRest = { condstore: false, qresync: false, idleTag: null, folder: null };
  joined.channel.send(Buffer.from('a1 OK Logged in\r\n'));
  joined.channel.send(Buffer.from(`${restMark}${JSON.stringify({ ...atRest, heardBytes: 0 })}`));
  await client.until(() => client.heard.includes('a1 OK'));
  await new Promise((resolve) => setTimeout(resolve, 20));
  story.copies.crash('node1');
  await client.send('a2 NOOP\r\n');
  await story.activate('node2');
  await client.until(() => story.joined.length === 2);
  const next = story.joined[1] as Joined;
  assert.deepEqual([next.host, (next.hello as { resume?: object }).resume], ['node2', atRest]);
  next.channel.send(Buffer.from(`${restMark}${JSON.stringify({ ...atRest, heardBytes: 0 })}`));
  await client.until(() => next.bytes === 'a2 NOOP\r\n');
  next.channel.send(Buffer.from('a2 OK NOOP completed\r\n'));
  await client.until(() => client.heard.includes('a2 OK'));
  assert.doesNotMatch(client.heard, new RegExp(String(restMark)));
  // Now it is in the middle of something.
  story.copies.crash('node2');
  await client.untilEnd();
  await story.stop();
});

test('imap front: failover while a command is under way: the next copy hears it too, and the client hears one answer', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client, joined } = await story.loggedIn();
  const { restMark } = joined.hello as { restMark?: string };
  const atRest = { condstore: false, qresync: false, idleTag: null, folder: null };
  const heardBytes = 'a2 NOOP\r\n'.length;
  await client.send('a2 NOOP\r\na3 STATUS INBOX (MESSAGES)\r\n');
  await client.until(() => joined.bytes.endsWith('(MESSAGES)\r\n'));
  // It was at rest between the two, and what it says of that meets the second one on its way.
  joined.channel.send(Buffer.from(`a2 OK NOOP completed\r\n`));
  joined.channel.send(Buffer.from(`${restMark}${JSON.stringify({ ...atRest, heardBytes })}`));
  await client.until(() => client.heard.includes('a2 OK'));
  await new Promise((resolve) => setTimeout(resolve, 20));
  story.copies.crash('node1');
  await story.activate('node2');
  await client.until(() => story.joined.length === 2);
  const next = story.joined[1] as Joined;
  await client.until(() => next.bytes === 'a3 STATUS INBOX (MESSAGES)\r\n');
  assert.equal((next.hello as { repeatedBytes?: number }).repeatedBytes, next.bytes.length);
  next.channel.send(Buffer.from('a3 OK STATUS completed\r\n'));
  await client.until(() => client.heard.endsWith('a3 OK STATUS completed\r\n'));
  await story.stop();
});

test('imap front: failover while a large message comes: the next copy hears all of it, and no literal is asked for twice', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client, joined } = await story.loggedIn();
  const { restMark } = joined.hello as { restMark?: string };
  const rest = { condstore: false, qresync: false, idleTag: null, folder: null, heardBytes: 0 };
  const say = (channel: Channel, state: object, line: string) =>
    channel.send(Buffer.from(`${restMark}${JSON.stringify(state)}\n${line}`));
  say(joined.channel, rest, 'a1 OK Logged in\r\n');
  await client.until(() => client.heard.endsWith('a1 OK Logged in\r\n'));
  const message = 'x'.repeat(3_000_000);
  await client.send(`a2 APPEND INBOX {${message.length}}\r\n`);
  await client.until(() => joined.bytes.endsWith('}\r\n'));
  say(joined.channel, { ...rest, invited: 1 }, '+ Go on\r\n');
  await client.until(() => client.heard.endsWith('+ Go on\r\n'));
  await client.send(message.slice(0, 2_000_000));
  await client.until(() => joined.bytes.length > 2_000_000);
  story.copies.crash('node1');
  await story.activate('node2');
  await client.until(() => story.joined.length === 2);
  const next = story.joined[1] as Joined;
  const { repeatedBytes, invited } = next.hello as { repeatedBytes?: number; invited?: number };
  assert.deepEqual([repeatedBytes, invited], [joined.bytes.length, 1]);
  say(next.channel, { ...rest, invited: 1 }, '');
  await client.send(`${message.slice(2_000_000)}\r\n`);
  await client.until(() => next.bytes.endsWith('x\r\n'));
  assert.equal(next.bytes, `a2 APPEND INBOX {${message.length}}\r\n${message}\r\n`);
  next.channel.send(Buffer.from('a2 OK done\r\n'));
  await client.until(() => client.heard.endsWith('+ Go on\r\na2 OK done\r\n'));
  await story.stop();
});

test('imap front: the copy falls silent, and an upload waits for it: the next copy hears every byte', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client, joined } = await story.loggedIn();
  const { restMark } = joined.hello as { restMark?: string };
  const rest = `${restMark}{"condstore":false,"qresync":false,"idleTag":null,"folder":null,"heardBytes":0}\n`;
  joined.channel.send(Buffer.from(`${rest}a1 OK Logged in\r\n`));
  await client.until(() => client.heard.includes('a1 OK'));
  story.copies.network.silence('node1', true);
  const said = 'x'.repeat(networkLimits.highWaterBytes + 1_000_000);
  const sent = client.send(said);
  await new Promise((resolve) => setTimeout(resolve, 200));
  story.connectMs = 20;
  await story.activate('node2');
  await client.until(() => story.joined.length === 2);
  const next = story.joined[1] as Joined;
  next.channel.send(Buffer.from(rest));
  await sent;
  await client.send('\r\n');
  await client.until(() => next.bytes.endsWith('\r\n'));
  await story.stop();
  assert.equal(next.bytes.length, said.length + 2);
});

test('imap front: a quiet client is led to a copy that is about to end: what it says waits for the one that goes on', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client, joined } = await story.loggedIn();
  const { restMark } = joined.hello as { restMark?: string };
  const rest = Buffer.from(
    `${restMark}{"condstore":false,"qresync":false,"idleTag":null,"folder":null,"heardBytes":0}`,
  );
  joined.channel.send(rest);
  await new Promise((resolve) => setTimeout(resolve, 20));
  joined.channel.close('it steps down');
  await client.until(() => story.joined.length === 2);
  await client.send('a2 NOOP\r\n');
  await new Promise((resolve) => setTimeout(resolve, 20));
  story.copies.crash('node1');
  await story.activate('node2');
  await client.until(() => story.joined.length === 3);
  const next = story.joined[2] as Joined;
  next.channel.send(rest);
  await client.until(() => next.bytes === 'a2 NOOP\r\n');
  await story.stop();
});

test('imap front: the copy falls silent and another takes over: the client does not wait for a timeout', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client } = await story.loggedIn();
  story.copies.network.silence('node1', true);
  await story.activate('node2');
  await client.untilEnd();
  await story.stop();
});

test('imap front: the session ends: its last words reach the client before the end', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client, joined } = await story.loggedIn();
  joined.channel.send(Buffer.from('* BYE Logging out\r\na9 OK done\r\n'));
  joined.channel.close('logout');
  assert.match(await client.untilEnd(), /\* BYE Logging out\r\na9 OK done\r\n$/);
  await story.stop();
});

test('imap front: the client leaves: its session is told', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client, joined } = await story.loggedIn();
  const closed = new Promise((resolve) => joined.channel.onClose(resolve));
  client.close();
  await closed;
  await story.stop();
  assert.equal(story.connectionCount, 0);
});

test('imap front: a client: TCP asks whether it is still there, before the next sign of life', async (context) => {
  const keepAlive = context.mock.method(net.Socket.prototype, 'setKeepAlive');
  const story = await new FrontStory().start();
  await story.client();
  const [settings] = keepAlive.mock.calls
    .map(({ arguments: given }) => given[0] as unknown as KeepAlive)
    .filter(Boolean);
  assert.ok(settings?.enable === true);
  assert.ok(settings.initialDelay + settings.interval * settings.count < sessionLimits.signOfLifeMs);
  await story.stop();
});

interface KeepAlive {
  readonly enable: boolean;
  readonly initialDelay: number;
  readonly interval: number;
  readonly count: number;
}

test('imap front: STARTTLS: passwords only inside it, and nothing from before it is carried out', async () => {
  const story = await new FrontStory().start({ allowPlaintextLogin: false });
  await story.activate('node1');
  const client = await story.client();
  assert.match(client.heard, /LOGINDISABLED/);
  assert.match(await client.ask('a1', 'LOGIN anna@example.com secret'), /a1 NO \[PRIVACYREQUIRED\]/);
  assert.match(await client.ask('a2', 'STARTTLS'), /a2 OK/);
  await client.startTls();
  assert.match(await client.ask('a3', 'CAPABILITY'), /AUTH=PLAIN/);
  await client.send('a4 LOGIN anna@example.com secret\r\n');
  await client.until(() => story.joined.length === 1);
  const attacked = await story.client();
  await attacked.send('b1 STARTTLS\r\nb2 LOGIN anna@example.com secret\r\n');
  assert.doesNotMatch(await attacked.untilEnd(), /b2 /);
  const slowlyAttacked = await story.client();
  await slowlyAttacked.ask('c1', 'STARTTLS');
  await slowlyAttacked.send('c2 LOGIN anna@example.com secret\r\n');
  assert.doesNotMatch(await slowlyAttacked.untilEnd(), /c2 /);
  assert.equal(story.joined.length, 1);
  await story.stop();
});

test('imap front: TLS from the first byte; a foreign ALPN and plaintext are refused', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const client = await story.client('tls', ['imap']);
  assert.match(await client.ask('a1', 'NOOP'), /a1 OK/);
  const browser = await story.client('tls', ['http/1.1']);
  assert.equal(browser.ended, true);
  assert.equal(browser.heard, '');
  await story.stop();
});

test('imap front: a browser: cut off', async () => {
  const story = await new FrontStory().start();
  const client = await story.client();
  await client.send('GET /canary77 HTTP/1.1\r\nHost: x\r\n\r\n');
  assert.doesNotMatch(await client.untilEnd(), /canary77/);
  await story.stop();
});

test('imap front: more connections than allowed: the rest hears why, and there is room again afterwards', async () => {
  const story = await new FrontStory().start({ limits: { maxConnectionsPerAddress: 2 } });
  const first = await story.client();
  await story.client();
  for (const how of ['plain', 'tls'] as const)
    assert.equal(await (await story.client(how)).untilEnd(), '* BYE Too many connections, try again later\r\n');
  first.close();
  while (story.connectionCount > 1) await new Promise((resolve) => setImmediate(resolve));
  assert.match((await story.client()).heard, /OK/);
  await story.stop();
});

test('imap front: a trusted address: only the sum of all connections bounds it', async () => {
  const limits = { maxConnectionsPerAddress: 1, maxConnections: 3, trustedAddresses: ['127.0.0.0/8'] };
  const story = await new FrontStory().start({ limits });
  for (let number = 0; number < 3; number++) assert.match((await story.client()).heard, /OK/);
  assert.match(await (await story.client()).untilEnd(), /BYE/);
  await story.stop();
});

test('imap front: a client that does not read: the session is made to wait', async () => {
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client, joined } = await story.loggedIn();
  client.stopReading();
  const piece = Buffer.alloc(256 * 1024, 'x');
  let sent = 0;
  for (; sent < 200 && joined.channel.unsentBytes < 2 * piece.length; sent++) {
    joined.channel.send(piece);
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.ok(sent < 200, 'fifty megabytes are not held for it');
  client.goOnReading();
  const before = client.heardBytes;
  await client.until(() => client.heardBytes - before >= (sent - 1) * piece.length - before);
  assert.equal(joined.channel.unsentBytes, 0);
  await story.stop();
});

test('imap front: a client that reads nothing for too long: is cut off, and its session ends', async (context) => {
  const { unreadTimeoutMs } = connectionLimits;
  context.after(() => Object.assign(connectionLimits, { unreadTimeoutMs }));
  connectionLimits.unreadTimeoutMs = 100;
  const story = await new FrontStory().start();
  await story.activate('node1');
  const { client, joined } = await story.loggedIn();
  const ended = new Promise<string>((resolve) => joined.channel.onClose(resolve));
  client.stopReading();
  for (let sent = 0; sent < 40; sent++) joined.channel.send(Buffer.alloc(256 * 1024, 'x'));
  assert.match(await ended, /reads nothing/);
  await story.stop();
});

test('imap front: half a login, and then nothing: hears why the connection ends', async (context) => {
  const { loginTimeoutMs } = connectionLimits;
  context.after(() => Object.assign(connectionLimits, { loginTimeoutMs }));
  connectionLimits.loginTimeoutMs = 100;
  const story = await new FrontStory().start();
  for (const half of ['a1 LOG', 'a1 LOGIN {4}\r\n', 'a1 AUTHENTICATE PLAIN\r\n', '']) {
    const client = await story.client();
    await client.send(half);
    assert.match(await client.untilEnd(), /\* BYE Login timed out\r\n$/, half);
  }
  await story.stop();
});
