import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { FakeCluster } from '../../admin/testing/fake-cluster.ts';
import { pictureOf } from '../../admin/testing/picture-of.ts';
import { alertLimits } from '../../admin/watching/alerts.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { realClock } from '../../base/testing/real-clock.ts';
import { decodeEncodedWords } from '../../mail/message/encoded-word.ts';
import { MailSink } from '../../transport/testing/mail-sink.ts';
import { AlertTeller } from './alert-teller.ts';
import { type AlertSettings, alertWays } from './alert-ways.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-alerts-'));
after(() => rmSync(folder, { recursive: true }));

const alert = { subject: 'Holdfast mbx01: Größe', text: 'Line one\nLine two\n' };

function waysOf(settings: AlertSettings) {
  return alertWays({ settings, hostName: 'hub1', domain: 'example.test', clock: realClock, logger: silentLogger });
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
  const ways = waysOf({
    webhook: `http://127.0.0.1:${port}/hook`,
    command: `(echo "$HOLDFAST_SUBJECT"; cat) > '${path}'`,
  });
  for (const way of ways) await way.send(alert);
  assert.deepEqual(JSON.parse(heard.join('')), { subject: alert.subject, text: `${alert.subject}\n\n${alert.text}` });
  assert.equal(readFileSync(path, 'utf8'), `${alert.subject}\n${alert.text}`);
  status = 500;
  await assert.rejects(ways[0]?.send(alert) ?? Promise.resolve(), /the webhook answered 500/);
  await assert.rejects(waysOf({ command: 'exit 3' })[0]?.send(alert) ?? Promise.resolve(), /ended with 3/);
});

test('alerts: a host that tells: new ways first, then each trouble once, also over a restart', async () => {
  const cluster = new FakeCluster();
  cluster.conditions['hub1'] = { doors: [{ role: 'access', faults: [], lost: [], sendsAlerts: true }] };
  const clock = new ManualClock();
  const said: string[] = [];
  const way = { name: 'test', send: async ({ subject }: { subject: string }) => void said.push(subject) };
  const open = () => {
    const common = { host: 'hub1', path: join(folder, 'alerts.json'), ways: [way], settings: { command: 'x' } };
    return new AlertTeller({ ...common, picture: () => pictureOf(cluster), clock, logger: silentLogger });
  };
  const pass = async (ms: number) => {
    for (let left = ms; left > 0; left -= alertLimits.intervalMs) {
      await clock.advance(alertLimits.intervalMs);
      for (let turns = 0; turns < 5; turns++) await turn();
    }
  };
  const first = open();
  cluster.acceptorFailures.set('witness', 'gone');
  await pass(200_000);
  assert.deepEqual(said, ['Holdfast hub1: alerts come here', 'Holdfast mbx01: The witness is unavailable']);
  await first.stop();
  const second = open();
  await pass(200_000);
  assert.equal(said.length, 2);
  cluster.acceptorFailures.clear();
  await pass(200_000);
  await second.stop();
  assert.deepEqual(said.slice(2), ['Holdfast mbx01: over: The witness is unavailable']);
});
