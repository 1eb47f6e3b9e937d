/** An open submission session belongs to a mailbox, whatever happens to the addresses that it logged in with. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { silentLogger as logger } from '../base/logger.ts';
import { SeededRandom } from '../base/random.ts';
import { settle } from '../base/testing/manual-clock.ts';
import { openMemoryFile } from '../base/testing/memory-file.ts';
import { MemoryNetwork } from '../base/testing/memory-network.ts';
import { stallProofClock as clock } from '../base/testing/stall-proof-clock.ts';
import { Authenticator, type LoginRequest } from '../directory/login/authentication.ts';
import { MemoryDisk } from '../log/testing/memory-disk.ts';
import { TransactionLog } from '../log/transaction-log.ts';
import { Copies } from '../mailbox/testing/copies.ts';
import { makeWorld } from '../store/testing/store-world.ts';
import { startHub } from './hub.ts';
import { RawSmtpClient } from './testing/raw-smtp-client.ts';
import { beginMessage, loginWords, sendMessage } from './testing/reception-dialogue.ts';
import { testCertificate } from './testing/reception-story.ts';

const [ANNA, ALIAS, NEW, BO] = ['anna@example.com', 'info@example.com', 'berg@example.com', 'bo@example.com'];

async function storageGroup(network: MemoryNetwork, name: string, seed: number) {
  const copies = new Copies(clock, network, name);
  const { store } = makeWorld({ seed });
  copies.activate('node1', store);
  const disk = new MemoryDisk();
  const parts = { disk, device: disk.device(), clock, random: new SeededRandom(seed), logger };
  const { log } = await TransactionLog.open({ ...parts, folder: '', ifMissing: 'empty' });
  const add = (address: string) => store.createMailbox({ address, displayName: '', credential: 'unused' });
  return { copies, store, add, finder: copies.finder(), log, mode: () => 'sync' as const };
}

/** Anna has logged in by her alias. The account watch is left out: it would end some sessions a second too late. */
async function story(t: TestContext) {
  const network = new MemoryNetwork();
  const groups = [await storageGroup(network, 'First', 1), await storageGroup(network, 'Second', 2)] as const;
  const [first, second] = groups;
  const [anna, bo] = [await first.add(ANNA), await second.add(BO)];
  await first.store.recipients.rename(anna.id, { added: [ALIAS] });
  const { password } = await first.store.recipients.access.addAppPassword(anna.id, 'Phone');
  const machine = { clock, random: new SeededRandom(3), logger };
  const logins = new Authenticator({ finders: groups.map(({ finder }) => finder), ...machine });
  const hub = await startHub({
    ...machine,
    storageGroups: groups,
    acceptedDomains: ['example.com'],
    directoryCache: { load: async () => undefined, save: async () => undefined },
    listeners: [{ kind: 'submission', address: '127.0.0.1', port: 0 }],
    hostName: 'mail.example.com',
    certificate: testCertificate(),
    allowPlaintextLogin: true,
    openFile: openMemoryFile,
    login: Object.assign((request: LoginRequest) => logins.verify(request), {
      addresses: logins.addresses.bind(logins),
    }),
    onFatal: (error) => assert.fail(error),
  });
  await settle();
  const client = await RawSmtpClient.connect(hub.ports[0] ?? 0);
  t.after(async () => {
    client.close();
    await hub.close();
    for (const { finder, copies, log } of groups) {
      finder.close();
      for (const service of copies.services.values()) service.close();
      await log.close();
    }
  });
  await client.reply();
  await client.ask('EHLO client.example.org');
  assert.match(await client.ask(`AUTH PLAIN ${loginWords(ALIAS, password)}`), /^235 /);
  const send = (from: string, sender = from) => sendMessage(client, `From: ${from}\r\n\r\nx`, [BO], sender);
  return { first, second, anna, bo, client, send };
}

for (const place of ['first', 'second'] as const) {
  test(`submission: her alias passes to a newcomer in the ${place} storage group: she cannot send as him`, async (t) => {
    const { first, anna, client, send, ...others } = await story(t);
    assert.match(await send(ALIAS), /^250 /);
    await beginMessage(client, [BO], ALIAS);
    await first.store.recipients.rename(anna.id, { removed: [ALIAS] });
    await { first, ...others }[place].add(ALIAS);
    assert.match(await client.ask(`From: ${ANNA}\r\n\r\nx\r\n.`), /^553 /, 'a message that she had begun');
    assert.match(await client.ask(`MAIL FROM:<${ALIAS}>`), /^553 /);
    assert.match(await send(ALIAS, ANNA), /^550 /);
    assert.match(await send(ALIAS, ''), /^550 /);
    assert.match(await send(ANNA), /^250 /);
  });
}

test('submission: she is renamed: the session follows her, and has no right of the newcomer at her old address', async (t) => {
  const { first, second, anna, bo, client, send } = await story(t);
  await first.store.recipients.rename(anna.id, { address: NEW });
  await first.store.recipients.rename(anna.id, { removed: [ALIAS] });
  assert.match(await send(NEW), /^250 /);
  await first.store.recipients.rename(anna.id, { removed: [ANNA] });
  await second.store.recipients.setSenders(bo.id, [(await first.add(ANNA)).guid]);
  for (const sender of [ANNA, BO]) assert.match(await client.ask(`MAIL FROM:<${sender}>`), /^553 /);
  assert.match(await send(NEW), /^250 /);
});

test('submission: she is removed, and a newcomer has her address: the session ends at its next message', async (t) => {
  const { first, anna, client } = await story(t);
  await first.store.recipients.remove(anna.id);
  await first.add(ANNA);
  assert.match(await client.ask(`MAIL FROM:<${ANNA}>`), /^421 /);
});

test('submission: a failover: she goes on sending, but not from an alias that she has lost unannounced', async (t) => {
  const { first, anna, client, send } = await story(t);
  first.copies.crash('node1');
  await settle();
  assert.match(await send(ALIAS), /^250 /);
  await first.store.recipients.rename(anna.id, { removed: [ALIAS] });
  await first.add(ALIAS);
  first.copies.activate('node2', first.store);
  await first.finder.whenActive(60_000);
  assert.match(await client.ask(`MAIL FROM:<${ALIAS}>`), /^553 /);
});
