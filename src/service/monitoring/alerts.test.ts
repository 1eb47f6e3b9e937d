import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { SMTPServer } from 'smtp-server';
import { alertLimits } from '../../admin/monitoring/alerts.ts';
import { FakeCluster } from '../../admin/testing/fake-cluster.ts';
import { overviewOf } from '../../admin/testing/overview-of.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { realClock } from '../../base/testing/real-clock.ts';
import { documentOf } from '../../cluster/testing/documents.ts';
import { decodeEncodedWords } from '../../mail/message/encoding/encoded-word.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { sealSetting } from '../../platform/config/sealed-setting.ts';
import { listenOnLoopback, trustedIdentity } from '../../platform/http-client/testing/tunnel-proxy.ts';
import { LocalSettingsWriter } from '../../processes/common/local-settings.ts';
import type { AlertSettings, FileAlertSettings } from '../../settings/alert-settings.ts';
import { MailSink } from '../../transport/testing/mail-sink.ts';
import { type AlertChannel, alertChannels } from './alert-channels.ts';
import { AlertNotifier } from './alert-notifier.ts';
import { startAlerts } from './host-alerts.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-alerts-'));
after(() => rmSync(folder, { recursive: true }));

const alert = { subject: 'Holdfast mbx01: Größe', text: 'Line one\nLine two\n', atMs: 0 };

function waysOf(file: FileAlertSettings, cluster: AlertSettings = {}) {
  const open = (sealed: string) => sealed;
  return alertChannels({ file, cluster, open, hostName: 'hub1', domain: 'example.test', clock: realClock });
}

async function pass(clock: ManualClock, ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= alertLimits.intervalMs) {
    await clock.advance(alertLimits.intervalMs);
    for (let turns = 0; turns < 5; turns++) await turn();
  }
}

test('alerts: by mail through a relay: it arrives, from an address of ours', async (t) => {
  const greetings: unknown[] = [];
  const sink = new MailSink({
    onMailFrom: (_address, session, callback) => {
      greetings.push(session.hostNameAppearsAs);
      callback();
    },
  });
  const port = await sink.start();
  t.after(() => sink.stop());
  const settings = { mail: ['admin@outside.test'], relay: `127.0.0.1:${port}` };
  await waysOf(settings)[0]?.send(alert);
  const [mail] = sink.accepted;
  assert.deepEqual(greetings, ['hub1.example.test']);
  assert.deepEqual([mail?.sender, mail?.recipients], ['postmaster@example.test', ['admin@outside.test']]);
  const [head = '', body = ''] = String(mail?.text).split('\r\n\r\n');
  assert.match(decodeEncodedWords(head), /^Subject: Holdfast mbx01: Größe$/m);
  assert.equal(Buffer.from(body, 'base64').toString(), alert.text);
  sink.refusals.set('admin@outside.test', '550 5.7.1 not from you');
  await assert.rejects(waysOf(settings)[0]?.send(alert) ?? Promise.resolve(), /Cannot send an alert: .*not from you/);
});

test('alerts: by a webhook and by a command: the text arrives, and a refusal is told', async (t) => {
  const heard: string[] = [];
  let status = 200;
  const server = createServer((request, response) => {
    request.on('data', (bytes) => heard.push(String(bytes)));
    request.on('end', () => response.writeHead(status).end());
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const path = join(folder, 'said');
  const channels = waysOf({
    webhook: `http://127.0.0.1:${port}/hook`,
    command: `(echo "$HOLDFAST_SUBJECT"; cat) > '${path}'`,
  });
  for (const channel of channels) await channel.send(alert);
  assert.deepEqual(JSON.parse(heard.join('')), { subject: alert.subject, text: `${alert.subject}\n\n${alert.text}` });
  assert.equal(readFileSync(path, 'utf8'), `${alert.subject}\n${alert.text}`);
  status = 500;
  await assert.rejects(channels[0]?.send(alert) ?? Promise.resolve(), /the webhook answered 500/);
  await assert.rejects(waysOf({ command: 'exit 3' })[0]?.send(alert) ?? Promise.resolve(), /ended with 3/);
});

test('alerts: a host that tells: new ways first, then each trouble once, also over a restart', async () => {
  const cluster = new FakeCluster();
  cluster.conditions['hub1'] = { doors: [{ role: 'access', faults: [], lost: [], sendsAlerts: true }] };
  const clock = new ManualClock();
  const said: string[] = [];
  const channel = {
    name: 'test',
    isFromFile: true,
    send: async ({ subject }: { subject: string }) => void said.push(subject),
  };
  const open = () => {
    const common = { host: 'hub1', path: join(folder, 'alerts.json'), ways: () => [channel], file: { command: 'x' } };
    return new AlertNotifier({ ...common, picture: () => overviewOf(cluster), clock, logger: silentLogger });
  };
  const first = open();
  cluster.acceptorFailures.set('witness', 'gone');
  await pass(clock, 200_000);
  assert.deepEqual(said, ['Holdfast hub1: alerts come here', 'Holdfast mbx01: The witness is unavailable']);
  await first.stop();
  const second = open();
  await pass(clock, 200_000);
  assert.equal(said.length, 2);
  cluster.acceptorFailures.clear();
  await pass(clock, 200_000);
  await second.stop();
  assert.deepEqual(said.slice(2), ['Holdfast mbx01: over: The witness is unavailable']);
});

test('alerts: a relay with a login: it works by STARTTLS and by implicit TLS, and a refusal is quoted without the password', async (t) => {
  const identity = await trustedIdentity('localhost', '127.0.0.1');
  for (const isImplicitTls of [false, true]) {
    const senders: unknown[] = [];
    const relay = new SMTPServer({
      ...identity,
      secure: isImplicitTls,
      disableReverseLookup: true,
      onAuth: ({ username, password }, _session, done) =>
        password === 'right one' ? done(null, { user: username }) : done(new Error(`${password} is not it`)),
      onMailFrom: ({ address }, { user, secure }, done) => done(void senders.push([address, user, secure])),
    }).on('error', () => undefined);
    const port = await listenOnLoopback(t, relay.server);
    const cluster = { relay: `127.0.0.1:${port}`, isImplicitTls, from: 'alerts@own.test', relayUser: 'me' };
    const send = async (sealedRelayPassword: string) =>
      waysOf({ mail: ['admin@outside.test'], relay: '127.0.0.1:1' }, { ...cluster, sealedRelayPassword })[0]?.send(
        alert,
      );
    await send('right one');
    assert.deepEqual(senders, [['alerts@own.test', 'me', true]]);
    await assert.rejects(send('wrong one'), /535 … is not it/);
  }
});

test('alerts: many at once, and a relay that allows three connections as Microsoft does: all arrive', async (t) => {
  const sink = new MailSink({ maxClients: 3 });
  const relay = `127.0.0.1:${await sink.start()}`;
  t.after(() => sink.stop());
  const mail = ['a@outside.test', 'b@outside.test'];
  const sendToAll = () => waysOf({}, { mail, relay }).map((channel) => channel.send(alert));
  await Promise.all([...sendToAll(), ...sendToAll(), ...sendToAll()]);
  assert.equal(sink.accepted.length, 6);
});

test('alerts: the relay hangs on one message: the next one is sent after a while', async (t) => {
  const hanging = Promise.withResolvers<() => void>();
  const sink = new MailSink({
    onMailFrom: ({ address }, _session, done) => (address === 'slow@own.test' ? hanging.resolve(done) : done()),
  });
  const relay = `127.0.0.1:${await sink.start()}`;
  t.after(() => sink.stop());
  const clock = new ManualClock();
  const host = { file: {}, open: String, hostName: 'hub1', domain: 'example.test', clock };
  const send = async (from: string) =>
    alertChannels({ ...host, cluster: { mail: ['a@outside.test'], relay, from } })[0]?.send(alert);
  const slow = send('slow@own.test');
  const release = await hanging.promise;
  const next = send('next@own.test');
  await clock.advance(15_000);
  await next;
  release();
  await slow;
  assert.deepEqual(
    sink.accepted.map(({ sender }) => sender),
    ['next@own.test', 'slow@own.test'],
  );
});

test('alerts: a relay that counts as remote and offers no TLS: it gets neither the login nor the message', async (t) => {
  const sink = new MailSink({ allowInsecureAuth: true });
  // This spelling reaches the loopback interface, but is not recognised as it.
  const relay = `[::ffff:127.0.0.1]:${await sink.start()}`;
  t.after(() => sink.stop());
  const cluster = { mail: ['admin@outside.test'], relay, relayUser: 'me', sealedRelayPassword: 'secret' };
  await assert.rejects(async () => waysOf({}, cluster)[0]?.send(alert), /STARTTLS/);
  assert.deepEqual([sink.users, sink.arrived], [[], 0]);
});

test('alerts: a webhook refuses and repeats its URL: its words are quoted, and the secret parts are not', async (t) => {
  const server = createServer(({ url, headers }, response) =>
    response.writeHead(404).end(`no route ${url}\nfor T0KEN-T0KEN, ${headers.authorization?.split(' ')[0]}`),
  );
  const webhook = `http://me:pw@127.0.0.1:${await listenOnLoopback(t, server)}/hooks/T0KEN-T0KEN?key=1`;
  const message = 'Cannot send an alert: the webhook answered 404 "no route … for …, Basic".';
  await assert.rejects(async () => waysOf({ webhook })[0]?.send(alert), { message });
});

test('alerts: settings by command: a running host follows them, and after a restart it needs only its own disk', async () => {
  const dataFolder = mkdtempSync(join(folder, 'host-'));
  writeFileSync(hostFiles.heartbeatKey(dataFolder), Buffer.alloc(32, 7));
  const clock = new ManualClock();
  const said = join(dataFolder, 'said');
  const start = () => {
    const config = { host: 'hub1', acceptedDomains: ['example.test'] };
    return startAlerts({ config, dataFolder, picture: () => assert.fail('no quorum'), clock, logger: silentLogger });
  };
  const first = start();
  assert.deepEqual([first.report(), await first.test()], [{ sendsAlerts: false }, []]);
  const notes = new LocalSettingsWriter(dataFolder, clock, silentLogger);
  const sealedCommand = sealSetting(dataFolder, `echo "$HOLDFAST_SUBJECT" > '${said}'`);
  notes.seen({ ...documentOf({}), alerts: { sealedCommand, sealedWebhook: 'damaged' } });
  await notes.written;
  await clock.advance(1_000);
  assert.equal(first.report().sendsAlerts, true);
  await first.stop();
  const second = start();
  const [webhook, command] = await second.test();
  await second.stop();
  assert.match(webhook?.error ?? '', /^Cannot send an alert/);
  assert.deepEqual(command, { destination: 'command', error: null });
  assert.equal(readFileSync(said, 'utf8'), 'Holdfast hub1: test alert\n');
});

test('alerts: the postmaster: gets them without another destination or on request, and a local address needs no SMTP', () => {
  const unused = () => assert.fail();
  const inboxes = { has: (to: string) => to === 'bo@example.test', sendTo: unused, sendToPostmaster: unused };
  const host = { open: String, hostName: 'hub1', domain: 'example.test', clock: realClock, inboxes };
  const mail = ['a@far.test'];
  for (const [cluster, file, expected] of [
    [{}, { relay: 'x' }, 'postmaster*'],
    [{ postmaster: 'Never' }, {}, ''],
    [{ mail }, {}, 'mail to a@far.test'],
    [{}, { command: 'x' }, 'command'],
    [{ mail, postmaster: 'Always' }, {}, 'mail to a@far.test,postmaster*'],
    [{ mail: ['bo@example.test'] }, {}, 'mail to bo@example.test*'],
    [{ mail: ['bo@example.test'] }, { relay: 'x' }, 'mail to bo@example.test'],
  ] as const) {
    const channels = alertChannels({ ...host, cluster, file });
    assert.equal(channels.map(({ name, isInbox }) => (isInbox ? `${name}*` : name)).join(), expected);
  }
});

test('alerts: their mailbox fails for long: they wait in order, also over a restart, and the log has each failure once', async (t) => {
  const cluster = new FakeCluster();
  cluster.conditions['hub1'] = { doors: [{ role: 'access', faults: [], lost: [], sendsAlerts: true }] };
  const clock = new ManualClock();
  const [said, errors]: [string[], object[]] = [[], []];
  const picture = t.mock.fn(() => overviewOf(cluster));
  const open = (send: (subject: string) => unknown) => {
    const channel: AlertChannel = {
      name: 'postmaster',
      isFromFile: false,
      isInbox: true,
      send: async ({ subject }) => void send(subject),
    };
    const common = { host: 'hub1', path: join(folder, 'waiting.json'), ways: () => [channel], file: undefined, clock };
    const logger = { ...silentLogger, error: (fields: object) => errors.push(fields) };
    return new AlertNotifier({ ...common, picture, logger });
  };
  const first = open(() => assert.fail('offline'));
  await pass(clock, 300_000);
  assert.ok(picture.mock.callCount() <= 11, 'an idle cluster is asked every 30 s');
  cluster.acceptorFailures.set('witness', 'too short to report');
  await pass(clock, 50_000);
  cluster.acceptorFailures.clear();
  await pass(clock, 100_000);
  assert.equal(errors.length, 0);
  cluster.acceptorFailures.set('witness', 'gone');
  await pass(clock, 200_000);
  cluster.acceptorFailures.clear();
  await pass(clock, 200_000);
  await first.stop();
  assert.equal(errors.length, 1);
  const second = open((subject) => said.push(subject));
  await pass(clock, 100_000);
  await second.stop();
  assert.deepEqual(
    said,
    ['', 'over: '].map((word) => `Holdfast mbx01: ${word}The witness is unavailable`),
  );
});

test('alerts: only a later host has destinations in its file: it still sends to those, and the first host to the rest', async () => {
  const cluster = new FakeCluster();
  const access = { role: 'access', faults: [], lost: [], sendsAlerts: true } as const;
  const order = (await overviewOf(cluster)).hosts.map(({ name }) => name);
  const clock = new ManualClock();
  const said: string[] = [];
  const tellers = order.map((host, index) => {
    cluster.conditions[host] = { doors: [{ ...access, alertFile: index > 0 ? { command: 'x' } : { relay: 'x' } }] };
    const channel = (name: string) => ({
      name,
      isFromFile: name === 'file',
      send: async () => void said.push(`${name} ${index}`),
    });
    const ways = () => [index === 0 ? 'postmaster' : 'file'].map(channel);
    const common = { host, path: join(folder, `${host}-turns.json`), ways, file: undefined };
    return new AlertNotifier({ ...common, picture: () => overviewOf(cluster), clock, logger: silentLogger });
  });
  cluster.acceptorFailures.set('witness', 'gone');
  await pass(clock, 100_000);
  await Promise.all(tellers.map((teller) => teller.stop()));
  assert.deepEqual(said.toSorted(), ['file 1', 'postmaster 0']);
});
