import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import getTlsOptions from 'smtp-server/lib/tls-options.js';
import { silentLogger } from '../../base/logger.ts';
import { openMemoryFile } from '../../base/testing/memory-file.ts';
import { openSecureSocket, openSocket, RawClient } from '../../base/testing/raw-client.ts';
import { stallProofClock } from '../../base/testing/stall-proof-clock.ts';
import { Admission } from '../../base/wire/admission.ts';
import { Copies, type CopyHost, STORAGE_GROUP } from '../../mailbox/testing/copies.ts';
import { searchHere } from '../../mailbox/testing/search-here.ts';
import { defaultSwitchedSettings } from '../../settings/switched-protocols.ts';
import { makeMailbox, makeWorld, newMessage } from '../../store/testing/store-world.ts';
import { allSessions } from '../all-sessions.ts';
import { pop3Protocol } from '../pop3/pop3-greeting.ts';
import { SwitchedFront } from './switched-front.ts';

/** Another program, on a port that the system chooses. */
async function squatter(): Promise<{ port: number; leave: () => Promise<unknown> }> {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { port: (server.address() as net.AddressInfo).port, leave: () => once(server.close(), 'close') };
}

/** POP3 before real sessions. Both of its ports are another program's to begin with. */
async function story(context: TestContext) {
  const { store } = makeWorld();
  const { mailbox, inbox } = await makeMailbox(store, 'jo@example.test');
  await store.append(inbox.id, [newMessage('one'), newMessage('two')]);
  const copies = new Copies(stallProofClock);
  const machine = { clock: stallProofClock, logger: silentLogger };
  const parts = { ...machine, openFile: openMemoryFile, searchReader: searchHere, yieldTurn: () => nextTurn() };
  const sessions = { node1: allSessions(parts), node2: allSessions(parts) };
  copies.onOther = (hello, channel, host) => sessions[host].join(channel, hello);
  const finder = copies.finder('access');
  const activate = (host: CopyHost): void => {
    for (const [name, each] of Object.entries(sessions)) each.serve(name === host ? store : undefined);
    copies.activate(host, store);
  };
  activate('node1');
  await finder.whenActive(60_000);
  const [plain, secure] = [await squatter(), await squatter()];
  const settings = { ...defaultSwitchedSettings, isEnabled: true };
  const { cert, key } = getTlsOptions();
  const login = {
    outcome: 'ok',
    mailboxId: mailbox.id,
    address: mailbox.address,
    storageGroup: STORAGE_GROUP,
  } as const;
  const front = new SwitchedFront({
    admission: new Admission(stallProofClock),
    ...machine,
    protocol: pop3Protocol,
    label: 'POP3',
    listeners: [plain, secure].map(({ port }) => ({ address: '127.0.0.1', port, implicitTls: port === secure.port })),
    certificate: { certificate: cert as string, key: key as string },
    allowPlaintextLogin: false,
    verify: async () => login,
    finders: [finder],
    network: copies.network.host('access'),
    limits: () => settings,
    isOn: () => settings.isEnabled,
    onChange: () => undefined,
  });
  context.after(async () => {
    await front.close();
    finder.close();
    for (const each of Object.values(sessions)) each.serve(undefined);
    for (const service of copies.services.values()) service.close();
  });
  return { front, settings, plain, secure, activate, uids: () => [...store.uids(inbox.id)] };
}

async function greeted(socket: net.Socket): Promise<RawClient> {
  const client = new RawClient(socket);
  await client.until(() => client.heard.endsWith('\r\n'));
  return client;
}

async function ask(client: RawClient, ...lines: string[]): Promise<string> {
  const from = client.heard.length;
  await client.send(lines.map((line) => `${line}\r\n`).join(''));
  await client.until(() => client.heard.slice(from).split('\r\n').length > lines.length);
  return client.heard.slice(from);
}

test('switched front: another program has a port: that is told, the other one serves, and it opens once it is free', async (context) => {
  const { front, plain, secure } = await story(context);
  await secure.leave();
  await front.follow();
  const next = 'Free it, or run Set-PopSettings -Enabled:false';
  assert.deepEqual(front.faults, [`POP3 at 127.0.0.1:${plain.port}: another program has the port. ${next}`]);
  assert.match((await greeted(openSecureSocket(secure.port, ['pop3']))).heard, /^\+OK /);
  await plain.leave();
  await front.follow();
  assert.deepEqual(front.faults, []);
  assert.match((await greeted(openSocket(plain.port))).heard, /^\+OK /);
});

test('switched front: too many clients, then turned off and on: sessions end with nothing deleted, and ports close', async (context) => {
  const { front, settings, plain, secure, uids } = await story(context);
  await Promise.all([plain.leave(), secure.leave()]);
  await front.follow();
  const client = await greeted(openSecureSocket(secure.port));
  assert.match(await ask(client, 'USER jo', 'PASS secret', 'DELE 1'), /^(\+OK .*\r\n){3}$/);
  settings.maxConnections = 1;
  assert.match((await greeted(openSocket(plain.port))).heard, /^-ERR \[SYS\/TEMP\] Too many connections/);
  settings.isEnabled = false;
  await Promise.all([front.follow(), client.untilEnd()]);
  assert.equal((await greeted(openSocket(plain.port))).heard, '');
  assert.deepEqual(
    [uids(), front.ports.map(({ server }) => server())],
    [
      [1, 2],
      [undefined, undefined],
    ],
  );
  settings.isEnabled = true;
  await front.follow();
  assert.match((await greeted(openSocket(plain.port))).heard, /^\+OK /);
});

test('switched front: STLS, a login and a takeover: the client notices nothing, and QUIT ends the connection', async (context) => {
  const { front, plain, secure, activate, uids } = await story(context);
  await Promise.all([plain.leave(), secure.leave()]);
  await front.follow();
  const client = await greeted(openSocket(plain.port));
  await ask(client, 'STLS');
  await client.startTls();
  await ask(client, 'USER jo', 'PASS secret', 'DELE 1');
  activate('node2');
  assert.match(await ask(client, 'STAT', 'QUIT'), /^\+OK 1 \d+\r\n\+OK Goodbye\r\n$/);
  await client.untilEnd();
  assert.deepEqual(uids(), [2]);
});
