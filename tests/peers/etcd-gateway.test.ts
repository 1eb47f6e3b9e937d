/** The client for etcd's JSON gateway, with real members that die, hang, fill up, refuse it and are restored. */
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { isProblem } from '../../src/base/problem.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import type { Etcd, EtcdSettings, Transaction } from '../../src/cluster/etcd/etcd.ts';
import { transact, WatchRecord } from '../../src/cluster/testing/etcd.port-suite.ts';
import { EtcdGateway } from '../../src/host/peers/etcd/etcd-gateway.ts';
import { EtcdCluster, withoutEtcd } from '../support/etcd.ts';
import { waitFor } from '../support/wait.ts';

const skip = withoutEtcd;
const WRITE: Partial<Transaction> = { writes: [['a', '1']] };

function open(t: TestContext, settings: EtcdSettings): Etcd {
  const etcd = new EtcdGateway(settings);
  t.after(() => etcd.close());
  return etcd;
}

function notAsked(etcd: Etcd, message: RegExp, parts = WRITE): Promise<void> {
  return assert.rejects(transact(etcd, parts), { code: 'EtcdNotAsked', message });
}

/** Entries that are committed and not yet applied count too. */
async function surplusOf(etcd: Etcd): Promise<number> {
  const status = await etcd.status(HANG_LIMIT_MS);
  assert.ok(status !== undefined);
  return status.raftIndex - status.revision;
}

/** For plain HTTP. */
async function loginsAt({ settings }: EtcdCluster): Promise<number> {
  const metrics = await (await fetch(`${settings.endpoints[0]}/metrics`)).text();
  return Number(/^grpc_server_started_total\{grpc_method="Authenticate".* (\d+)$/m.exec(metrics)?.[1]);
}

void test('etcd gateway: three members: it passes over a dead one, leaves a silent one, and names a lost majority', {
  skip,
}, async (t) => {
  const cluster = await EtcdCluster.start(t, { members: 3 });
  const leader = await cluster.leader();
  const [one, other] = cluster.members.filter((member) => member !== leader);
  assert.ok(one !== undefined && other !== undefined);
  t.mock.method(Math, 'random', () => 0);
  const settings = { ...cluster.settings, endpoints: [one, leader, other].map(({ place }) => place.clientUrl) };
  const [etcd, second] = [open(t, settings), open(t, settings)];
  const watch = new WatchRecord(etcd, 'a');
  await watch.until(1);

  one.stop();
  const silence = { code: 'EtcdFailed', message: new RegExp(`${one.place.clientUrl}: it does not answer in time`) };
  await assert.rejects(transact(etcd, { writes: [['late', '1']] }, 2_000), silence);
  assert.match(String((await watch.until(2))[1]), /^end: .*does not answer in time/);
  await transact(etcd, WRITE);
  one.continue();

  await one.kill();
  await transact(second, WRITE);

  const last = new WatchRecord(second, 'a');
  await last.until(1);
  await other.kill();
  assert.match(String((await last.until(2))[1]), /^end: .*it has no leader/);
  await notAsked(etcd, /it has no leader\. Check that a majority/, { writes: [['never', '1']] });

  await one.start();
  const { found } = await waitFor('a majority', () => transact(etcd, { reads: [{ key: 'never' }] }));
  assert.deepEqual(found, []);
});

void test('etcd gateway: certificates: each mistake is named, and mended files are used without a restart', {
  skip,
}, async (t) => {
  const cluster = await EtcdCluster.start(t, { hasCertificates: true });
  const { settings } = cluster;
  const { endpoints, prefix, authorityFile = '', keyFile = '' } = settings;
  const stranger = await cluster.makeCertificate('stranger', '/CN=authority', false);
  const named = await cluster.makeCertificate('named', '/CN=holdfast');
  const at = (from: string, to: string) => ({
    ...settings,
    endpoints: endpoints.map((each) => each.replace(from, to)),
  });

  await notAsked(open(t, { endpoints, prefix }), /its certificate is not trusted .* Set authorityFile/);
  await notAsked(open(t, { ...settings, authorityFile: stranger.certificateFile }), /its certificate is not trusted/);
  await notAsked(
    open(t, { ...settings, authorityFile: `${authorityFile}.gone` }),
    /authorityFile .* cannot be read \(ENOENT\)/,
  );
  await notAsked(open(t, { ...stranger, endpoints, prefix, keyFile }), /must belong together/);
  await notAsked(open(t, at('127.0.0.1', 'localhost')), /its certificate is for another name/);
  await assert.rejects(transact(open(t, at('https', 'http')), WRITE), /https/);
  // The member's alert may be overtaken by its reset of the connection.
  await assert.rejects(transact(open(t, { endpoints, prefix, authorityFile }), WRITE), /client certificate/);
  const renewed = open(t, { ...settings, ...stranger });
  await assert.rejects(transact(renewed, WRITE), /client certificate/);
  copyFileSync(named.certificateFile, stranger.certificateFile);
  copyFileSync(named.keyFile, stranger.keyFile);
  await transact(renewed, WRITE);

  await cluster.enableLogin();
  await notAsked(renewed, /refuses a client certificate that has a common name\. Use a certificate without one/);
  await notAsked(open(t, { ...settings, ...named, ...cluster.loginSettings() }), /common name/);
  await notAsked(open(t, settings), /it requires a login|permission denied/);
  await transact(open(t, { ...settings, ...cluster.loginSettings() }), WRITE);
});

void test('etcd gateway: a login: it is made once, and again when the token is no longer good', { skip }, async (t) => {
  const cluster = await EtcdCluster.start(t);
  const settings = { ...cluster.settings, ...cluster.loginSettings() };
  const etcd = open(t, settings);
  await transact(etcd, WRITE);
  await cluster.enableLogin();
  const before = await loginsAt(cluster);
  await Promise.all(Array.from({ length: 10 }, () => transact(etcd, WRITE)));
  assert.equal(await loginsAt(cluster), before + 1);

  await cluster.killAll();
  await cluster.startAll();
  assert.deepEqual(await new WatchRecord(etcd, 'a').until(1), ['open']);
  await cluster.control(['role', 'add', 'other']);
  const { revision } = await transact(etcd, { reads: [{ key: 'a' }] });
  assert.equal((await transact(etcd, WRITE)).revision, revision + 1);

  await notAsked(etcd, /too large/, { writes: [['a', 'x'.repeat(1_600_000)]] });
  await notAsked(open(t, cluster.settings), /it requires a login\. Set user and passwordFile/);
  const elsewhere = open(t, { ...settings, prefix: '/other/' });
  await notAsked(elsewhere, /permission denied\. Give the user a role/);
  assert.match(String(await new WatchRecord(elsewhere, 'a').until(1)), /^end: .*permission denied/);

  const passwordFile = join(cluster.folder, 'typed');
  writeFileSync(passwordFile, 'wrong');
  const mended = open(t, { ...settings, passwordFile });
  const logins = await loginsAt(cluster);
  t.mock.method(performance, 'now', () => 0);
  for (let count = 0; count < 3; count++) await notAsked(mended, /refuses the user name or the password/);
  t.mock.restoreAll();
  assert.equal(await loginsAt(cluster), logins + 1);
  writeFileSync(passwordFile, readFileSync(settings.passwordFile, 'utf8').replace('\n', '\r\n'));
  await transact(mended, WRITE);

  const hasty = open(t, settings);
  cluster.member(0).stop();
  for (let count = 0; count < 3; count++) await assert.rejects(transact(hasty, WRITE, 20), { code: 'EtcdNotAsked' });
  cluster.member(0).continue();
  await transact(hasty, WRITE);
  assert.equal(await loginsAt(cluster), logins + 3);
});

void test('etcd gateway: the quota is exceeded: writes fail with what to do, and reads go on', { skip }, async (t) => {
  const cluster = await EtcdCluster.start(t, { words: ['--quota-backend-bytes=1000000'] });
  const etcd = open(t, cluster.settings);
  const fill = () =>
    transact(etcd, { writes: [['a', 'x'.repeat(400_000)]] }).then(
      () => undefined,
      (error: unknown) => error,
    );
  const problem = await waitFor('etcd is full', fill);
  assert.ok(isProblem(problem, 'EtcdFailed'));
  assert.match(problem.message, /its space quota is exceeded\. Run "etcdctl compact"/);
  assert.equal((await transact(etcd, { reads: [{ key: 'a' }] })).found.length, 1);
});

void test('etcd gateway: raftIndex - revision at rest: it falls only when a snapshot is restored', {
  skip,
}, async (t) => {
  const cluster = await EtcdCluster.start(t, { hasLogin: true });
  const etcd = open(t, cluster.settings);
  const write = async (): Promise<void> => {
    for (let count = 0; count < 50; count++)
      await transact(etcd, {
        writes: [
          ['a', '1'],
          ['b', '1'],
        ],
      });
  };
  const compact = async () => etcd.compact((await transact(etcd, WRITE)).revision, HANG_LIMIT_MS);
  const restart = () => cluster.killAll().then(() => cluster.startAll());
  let last = await surplusOf(etcd);
  for (const step of [write, compact, () => cluster.control(['defrag']), restart, write]) {
    await step();
    const now = await surplusOf(etcd);
    assert.ok(now >= last, `${now} after ${last}`);
    last = now;
  }
  await cluster.restore(await cluster.snapshot());
  // The member holds requests with the old token, which names an entry that the new log does not have.
  await waitFor('a new login', () => transact(etcd, WRITE, 500));
  await write();
  assert.ok((await surplusOf(etcd)) < last - 100);
});

void test('etcd gateway: raftIndex - revision while others write: it may be too high, and is never below that at rest before', {
  skip,
}, async (t) => {
  const etcd = open(t, (await EtcdCluster.start(t)).settings);
  const atRest = await surplusOf(etcd);
  const during: number[] = [];
  const writers = Array.from({ length: 8 }, async () => {
    for (let count = 0; count < 25; count++) {
      await transact(etcd, WRITE);
      during.push(await surplusOf(etcd));
    }
  });
  await Promise.all(writers);
  t.diagnostic(`at rest ${atRest}, meanwhile up to ${Math.max(...during)}`);
  assert.ok(Math.min(...during) >= atRest);
  assert.equal(await surplusOf(etcd), atRest);
});
