import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BYTES_PER_TURN } from '../base/async/turns.ts';
import { silentLogger } from '../base/logger.ts';
import { Problem } from '../base/problem.ts';
import { SeededRandom } from '../base/random.ts';
import { HANG_LIMIT_MS } from '../base/testing/hang-limit.ts';
import { openMemoryFile } from '../base/testing/memory-file.ts';
import { stallProofClock } from '../base/testing/stall-proof-clock.ts';
import { MemoryDisk } from '../log/testing/memory-disk.ts';
import { TransactionLog } from '../log/transaction-log.ts';
import { decodeStructure } from '../mail/message/structure/structure-codec.ts';
import { Copies, STORAGE_GROUP } from '../mailbox/testing/copies.ts';
import { MemoryStore } from '../mailbox/testing/memory-store.ts';
import { type HubOptions, startHub } from './hub.ts';
import { RawSmtpClient } from './testing/raw-smtp-client.ts';
import { beginMessage } from './testing/reception-dialogue.ts';
import { testCertificate } from './testing/reception-story.ts';

async function world() {
  const copies = new Copies(stallProofClock);
  const store = new MemoryStore(['anna@example.com', 'bernd@example.com']);
  const finder = copies.finder();
  const disk = new MemoryDisk();
  const random = new SeededRandom(1);
  const { log } = await TransactionLog.open({
    disk,
    device: disk.device(),
    folder: '',
    clock: stallProofClock,
    random,
    logger: silentLogger,
    ifMissing: 'empty',
  });
  const options: HubOptions = {
    storageGroups: [{ finder, log, mode: () => 'sync' }],
    acceptedDomains: ['example.com'],
    directoryCache: { load: async () => undefined, save: async () => undefined },
    listeners: [{ kind: 'lmtp', address: '127.0.0.1', port: 0 }],
    hostName: 'mail.example.com',
    certificate: testCertificate(),
    allowPlaintextLogin: false,
    openFile: openMemoryFile,
    login: async () => ({ outcome: 'wrong' }),
    clock: stallProofClock,
    random,
    logger: silentLogger,
    onFatal: (error) => assert.fail(error),
    limits: { waitForActiveMs: 50 },
  };
  const close = async () => {
    finder.close();
    for (const service of copies.services.values()) service.close();
    await log.close();
  };
  return { copies, store, finder, options, close };
}

async function sendTo(client: RawSmtpClient, recipients: readonly string[], text: string): Promise<string[]> {
  await client.ask('MAIL FROM:<s@example.org>');
  for (const recipient of recipients) await client.ask(`RCPT TO:<${recipient}>`);
  await client.ask('DATA');
  const from = client.heard.length;
  await client.send(`${text}\r\n.\r\n`);
  await client.until(() => client.heard.slice(from).split('\r\n').length === recipients.length + 1);
  return client.heard
    .slice(from)
    .split('\r\n')
    .slice(0, -1)
    .map((line) => line.slice(0, 9));
}

test('hub: from LMTP to the mailbox, through a failover and its queue: every message once', async () => {
  const { copies, store, finder, options, close } = await world();
  const hub = await startHub(options);
  copies.activate('node1', store);
  await finder.whenActive(HANG_LIMIT_MS);
  const client = await RawSmtpClient.connect(hub.ports[0] ?? 0);
  await client.reply();
  await client.ask('LHLO relay');
  const both = ['anna@example.com', 'bernd@example.com'];
  assert.deepEqual(await sendTo(client, both, 'one'), ['250 2.0.0', '250 2.0.0']);
  copies.crash('node1');
  assert.deepEqual(await sendTo(client, both, 'two'), ['250 2.0.0', '250 2.0.0']);
  assert.equal(hub.status().queues[0]?.queuedMessages, 1);
  assert.equal(hub.status().queues[0]?.storageGroup, STORAGE_GROUP);
  copies.activate('node2', store);
  await client.until(() => hub.status().queues[0]?.queuedMessages === 0);
  assert.deepEqual(store.messagesOf('anna@example.com'), ['one\r\n', 'two\r\n']);
  assert.deepEqual(store.messagesOf('bernd@example.com'), ['one\r\n', 'two\r\n']);
  client.close();
  await hub.close();
  await close();
});

test('hub: its machine is reverted with its memory: a message under way arrives once, and others are not dropped', async () => {
  const { copies, store, finder, options, close } = await world();
  // A revert repeats the random bytes and the time of the snapshot.
  const random = { below: () => 0, bytes: (length: number) => Buffer.alloc(length, 7) };
  const snapshotMs = stallProofClock.wallMs();
  let nowMs = snapshotMs;
  const hub = await startHub({ ...options, random, clock: { ...stallProofClock, wallMs: () => nowMs } });
  copies.activate('node1', store);
  await finder.whenActive(HANG_LIMIT_MS);
  const client = await RawSmtpClient.connect(hub.ports[0] ?? 0);
  await client.reply();
  await client.ask('LHLO relay');
  for (const [text, recipient, delayMs] of [
    ['under way', 'anna@example.com', 0],
    ['under way', 'anna@example.com', 5_000],
    ['another', 'anna@example.com', 0],
    ['under way', 'bernd@example.com', 0],
  ] as const) {
    nowMs = snapshotMs;
    await beginMessage(client, [recipient]);
    nowMs += delayMs;
    assert.match(await client.ask(`${text}\r\n.`), /^250 /);
  }
  assert.deepEqual(store.messagesOf('anna@example.com'), ['under way\r\n', 'another\r\n']);
  assert.deepEqual(store.messagesOf('bernd@example.com'), ['under way\r\n']);
  client.close();
  await hub.close();
  await close();
});

test('hub: a mailbox is owed much: it counts as full at RCPT, the others do not, until it has taken what it is owed', async () => {
  const { copies, store, finder, options, close } = await world();
  const listeners = [{ kind: 'smtp', address: '127.0.0.1', port: 0 }] as const;
  const hub = await startHub({ ...options, listeners, limits: { ...options.limits, maxOwedBytes: 1_000 } });
  copies.activate('node1', store);
  await finder.whenActive(HANG_LIMIT_MS);
  store.limit('bernd@example.com', { storageBytes: 1_500 });
  const client = await RawSmtpClient.connect(hub.ports[0] ?? 0);
  await client.reply();
  await client.ask('EHLO relay');
  const recipients = async () => {
    await client.ask('RSET');
    await client.ask('MAIL FROM:<s@example.org>');
    const anna = await client.ask('RCPT TO:<anna@example.com>');
    return [anna, await client.ask('RCPT TO:<bernd@example.com>')].map((reply) => reply.slice(0, 9));
  };
  assert.deepEqual(await recipients(), ['250 2.1.5', '250 2.1.5']);
  await client.ask('DATA');
  const from = client.heard.length;
  await client.send(`${'x'.repeat(2_000)}\r\n.\r\n`);
  assert.match(await client.reply(from), /^250 2\.0\.0 /);
  assert.deepEqual(await recipients(), ['250 2.1.5', '452 4.2.2']);
  store.limit('bernd@example.com', {});
  copies.activate('node2', store);
  await client.until(() => hub.status().queues[0]?.queuedMessages === 0);
  assert.deepEqual(await recipients(), ['250 2.1.5', '250 2.1.5']);
  assert.deepEqual([store.messagesOf('anna@example.com').length, store.messagesOf('bernd@example.com').length], [1, 1]);
  client.close();
  await hub.close();
  await close();
});

test('hub: a port is in use: the start fails and leaves nothing behind', async () => {
  const first = await world();
  const hub = await startHub(first.options);
  const second = await world();
  const [port = 0] = hub.ports;
  const listeners = [
    { kind: 'smtp', address: '127.0.0.1', port: 0 },
    { kind: 'lmtp', address: '127.0.0.1', port },
  ] as const;
  await assert.rejects(startHub({ ...second.options, listeners }), { code: 'EADDRINUSE' });
  await hub.close();
  await first.close();
  await second.close();
});

test('hub: a stranger asks for mail to be passed on, in every form that ever fooled a server: refused', async () => {
  const { copies, store, finder, options, close } = await world();
  const listeners = [{ kind: 'smtp', address: '127.0.0.1', port: 0 }] as const;
  const hub = await startHub({ ...options, listeners, outgoing: { send: async () => [], close: () => undefined } });
  copies.activate('node1', store);
  await finder.whenActive(HANG_LIMIT_MS);
  // The way is open, for people who have logged in.
  const connector = { name: 'out', addressSpaces: ['*'], smartHosts: [], isEnabled: true };
  await store.outbox.settings.set('connector/out', Buffer.from(JSON.stringify(connector)));
  const places = ['example.com', '[127.0.0.1]', 'localhost'];
  const forms = [
    'bo@outside.test',
    '"bo@outside.test"',
    '"bo%outside.test"',
    'outside.test!bo',
    ...places.flatMap((ours) => [
      `bo%outside.test@${ours}`,
      `"bo@outside.test"@${ours}`,
      `bo@outside.test@${ours}`,
      `@${ours}:bo@outside.test`,
      `outside.test!bo@${ours}`,
    ]),
  ];
  for (const sender of ['', 'anna@example.com', 'postmaster@[127.0.0.1]', 's@outside.test']) {
    const client = await RawSmtpClient.connect(hub.ports[0] ?? 0);
    await client.reply();
    await client.ask('EHLO stranger');
    assert.match(await client.ask(`MAIL FROM:<${sender}>`), /^250 /, sender);
    for (const form of forms) assert.match(await client.ask(`RCPT TO:<${form}>`), /^5\d\d /, `${sender}: ${form}`);
    client.close();
  }
  assert.equal(store.outbox.lastId, 0);
  await hub.close();
  await close();
});

const LARGE = `Subject: large\r\n\r\n${'one of many lines\r\n'.repeat(250_000)}end`;

for (const way of ['in pieces', 'by the queue', 'by the dumpster', 'from a bad file'] as const)
  test(`hub: a large message goes ${way}: it is read from its file a piece at a time, and is whole or refused`, async (t) => {
    const { copies, store, finder, options, close } = await world();
    const reads: number[] = [];
    const openFile: HubOptions['openFile'] = async () => {
      const file = await openMemoryFile();
      const read: typeof file.read = async (offset, length, memory) => {
        if (reads.push(length) > 2 && way === 'from a bad file') throw new Problem('DiskFailed', 'Cannot read it');
        return file.read(offset, length, memory);
      };
      return { ...file, read };
    };
    const mode = () => (way === 'by the dumpster' ? 'async' : 'sync');
    const storageGroups = options.storageGroups.map((group) => ({ ...group, mode }));
    const hub = await startHub({ ...options, storageGroups, openFile });
    t.after(() => hub.close().then(close));
    copies.activate('node1', store);
    await finder.whenActive(HANG_LIMIT_MS);
    const client = await RawSmtpClient.connect(hub.ports[0] ?? 0);
    await client.reply();
    await client.ask('LHLO relay');
    await sendTo(client, ['anna@example.com'], 'first');
    if (way === 'by the queue') copies.crash('node1');
    const [reply] = await sendTo(client, ['anna@example.com'], LARGE);
    if (way === 'by the queue') copies.activate('node2', store);
    await client.until(() => hub.status().queues[0]?.queuedMessages === 0);
    client.close();
    const isRefused = way === 'from a bad file';
    assert.equal(reply, isRefused ? '452 4.3.1' : '250 2.0.0');
    assert.ok(store.messagesOf('anna@example.com').join('|') === `first\r\n${isRefused ? '' : `|${LARGE}\r\n`}`);
    assert.ok(Math.max(...reads) < 1.01 * BYTES_PER_TURN);
    const { structure } = store.arrived.get('anna@example.com')?.at(-1) ?? assert.fail();
    assert.equal(decodeStructure(structure).root.lines, isRefused ? 0 : 250_001);
  });
