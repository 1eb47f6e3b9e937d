/** What a check says of storage that several hosts reach; the commands that refuse it have their tests with them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../base/problem.ts';
import { runChecks } from '../monitoring/run-checks.ts';
import { FakeCluster, IDENTITY } from '../testing/fake-cluster.ts';

const [FIRST, SECOND, FOLDER] = ['mbx01-node1', 'mbx01-node2', '/mnt/mail'];

/** As a plan forms it, without a fence command. */
class SharingCluster extends FakeCluster {
  keepsLocks = true;

  constructor() {
    super();
    const traits = { [FIRST]: { folder: FOLDER }, [SECOND]: { folder: FOLDER } };
    this.group = { ...this.group, sharedStorage: true, traits };
    this.start(1);
    this.onAskHost = ({ method, body }) => {
      const isTry = method === 'lock-storage' && (body as { step: string }).step === 'try';
      this.answers['lock-storage'] = { isHeld: this.keepsLocks || !isTry };
    };
  }

  start(incarnation: number): void {
    this.nodes = { [FIRST]: { incarnation: 1, lease: 0 }, [SECOND]: { incarnation, lease: 0 } };
  }

  get trials(): number {
    return this.asked.filter(({ method }) => method === 'lock-storage').length;
  }

  async said(): Promise<string | undefined> {
    const found = (await runChecks(this)).filter(({ check }) => check === 'SharedStorageLocks');
    assert.equal(found.length, 1);
    return found[0]?.error;
  }
}

test('shared storage: it forgets locks, and there is no fence command: said by name with the next step, until it is mounted again', async () => {
  const cluster = new SharingCluster();
  cluster.keepsLocks = false;
  const said = (await cluster.said()) ?? '';
  assert.ok(
    said.startsWith(`${IDENTITY}: ${FOLDER} does not enforce locks: ${SECOND} acquired a lock that ${FIRST} held.`),
    said,
  );
  assert.match(said, /Set-StorageGroup a -FenceCommand, or mount it/);
  const { trials } = cluster;
  assert.equal(await cluster.said(), said);
  assert.equal(cluster.trials, trials, 'once for each start of a host');
  cluster.keepsLocks = true;
  cluster.start(2);
  assert.equal(await cluster.said(), undefined);
  assert.ok(cluster.trials > trials);
});

test('shared storage: a host is away, or another trial runs: nobody is blamed, and it is tried later', async () => {
  const cluster = new SharingCluster();
  cluster.keepsLocks = false;
  cluster.silentHosts.add(SECOND);
  assert.equal(await cluster.said(), undefined);
  assert.equal(cluster.trials, 0);
  cluster.silentHosts.clear();
  const { onAskHost } = cluster;
  cluster.onAskHost = ({ method }) => {
    if (method === 'lock-storage') throw new Problem('LockTrialRuns', 'Cannot test the locks', { temporary: true });
  };
  assert.equal(await cluster.said(), undefined);
  cluster.onAskHost = onAskHost;
  assert.match((await cluster.said()) ?? '', /does not enforce locks/);
});

test('shared storage: with a fence command: nothing is to be tried', async () => {
  const cluster = new SharingCluster();
  cluster.group = { ...cluster.group, fenceCommand: 'off' };
  assert.ok((await runChecks(cluster)).every(({ check }) => check !== 'SharedStorageLocks'));
  assert.equal(cluster.trials, 0);
});
