import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../../base/problem.ts';
import type { ArchiveFacts } from '../../../replication/archive/archive-facts.ts';
import type { Row } from '../../command.ts';
import type { CopyReport } from '../../context.ts';
import { execute, registry } from '../../registry.ts';
import { FakeCluster, NOW_MS } from '../../testing/fake-cluster.ts';

const PASSED = { atMs: NOW_MS, seconds: 3, lsn: 0x1_0000_0010, failure: null };
const WELL: ArchiveFacts = {
  history: 'ours',
  archivedLsn: 0x1_0000_0010,
  behindSeconds: 1,
  isSurveyed: true,
  base: { takenMs: NOW_MS, lsn: 0x1_0000_0001 },
  earliestMs: 0,
  drill: PASSED,
  work: null,
  failure: null,
  failingSeconds: 0,
  activeSeconds: 600,
};

class Archiving extends FakeCluster {
  /** By the first node. */
  told: ArchiveFacts | undefined = WELL;

  constructor() {
    super();
    const secrets = { sealedKey: 'sealed key', sealedSecret: 'sealed secret' };
    this.described = { archive: { to: 's3://b/mail', history: 'ours', keepMs: 86_400_000, sinceMs: 0, ...secrets } };
  }

  override async copyReports(): Promise<readonly CopyReport[]> {
    const backups = { latestFullMs: null, latestIncrementalMs: null };
    const upkeep = { backups, contentIndex: null, ...(this.told && { archive: this.told }) };
    return (await super.copyReports()).map((report) =>
      report.host === 'mbx01-node1' ? { ...report, upkeep } : report,
    );
  }

  async run(command: string): Promise<readonly Row[]> {
    return (await execute(this, { command, parameters: {} }, 'Server Administrator')).rows;
  }
}

test('get archive: all is well: the settings without secrets, and what the active copy tells', async () => {
  const cluster = new Archiving();
  cluster.told = { ...WELL, work: { what: 'base', progress: '10 % of 4.0 MiB' } };
  const [row = {}] = await cluster.run('Get-Archive');
  assert.deepEqual(
    ['Status', 'ArchivedPosition', 'LastBase', 'LastDrillResult', 'Work', 'To', 'Keep'].map((name) => row[name]),
    ['Healthy', '1:16', '2026-11-22T00:00:00.000Z', 'Passed', 'base: 10 % of 4.0 MiB', 's3://b/mail', '1.00:00:00'],
  );
  assert.doesNotMatch(JSON.stringify(row), /sealed/);
});

test('get archive: something is amiss: never Healthy, nor by the word of another copy or history', async () => {
  const cluster = new Archiving();
  const status = async (told: ArchiveFacts | undefined): Promise<unknown> => {
    cluster.told = told;
    return (await cluster.run('Get-Archive'))[0]?.['Status'];
  };
  assert.equal(await status({ ...WELL, base: null }), 'Starting');
  assert.equal(await status({ ...WELL, behindSeconds: 3_600 }), 'Behind');
  assert.equal(await status({ ...WELL, failure: 'the store is full' }), 'Failed');
  assert.equal(await status({ ...WELL, drill: { ...PASSED, failure: 'a chunk is damaged' } }), 'Failed');
  assert.equal(await status({ ...WELL, history: 'earlier' }), 'Unknown');
  assert.equal(await status(undefined), 'Unknown');
  cluster.group = { ...cluster.group, active: 'mbx01-node2' };
  assert.equal(await status(WELL), 'Unknown');
  cluster.described = {};
  assert.equal(await status(WELL), 'Disabled');
});

test('test archive: one storage group cannot be tried: the others are, and a script sees a failure', async () => {
  const cluster = new Archiving();
  const outcome = async (): Promise<readonly unknown[]> => {
    const rows = await cluster.run('Test-Archive');
    return [registry.find('Test-Archive').isFailure?.({}, rows), ...rows.map((row) => row['Error'] ?? row['Result'])];
  };
  cluster.answers['drill-archive'] = PASSED;
  cluster.onAskHost = (_asked, onProgress) => onProgress('50 % of 4.0 MiB');
  assert.deepEqual(await outcome(), [false, 'Passed']);
  assert.equal(cluster.progress.at(-1), '50 % of 4.0 MiB');
  cluster.answers['drill-archive'] = { ...PASSED, lsn: 0, failure: 'a chunk is damaged' };
  assert.deepEqual(await outcome(), [true, 'a chunk is damaged']);
  cluster.answers['drill-archive'] = PASSED;
  cluster.others = { Second: { ...cluster.group, active: 'mbx01-node2' } };
  cluster.otherServers = { mbx02: { ...cluster.server, storageGroups: ['Second'] } };
  cluster.onAskHost = ({ to }) => {
    if (to === 'mbx01-node2') throw new Problem('DiskFull', 'no room');
  };
  assert.deepEqual(await outcome(), [true, 'no room', 'Passed']);
});

test('archive: a dismounted storage group: is not said to be starting, and its drill says how to go on', async () => {
  const cluster = new Archiving();
  cluster.told = { ...WELL, isSurveyed: false, base: null };
  cluster.group = { ...cluster.group, mounted: false };
  cluster.changeView('mbx01-node1', { state: 'passive' });
  assert.equal((await cluster.run('Get-Archive'))[0]?.['Status'], 'Unknown');
  assert.match(String((await cluster.run('Test-Archive'))[0]?.['Error']), /Mount-Database/);
});

test('test archive: just after it was enabled: waits until the first base is under way', async () => {
  const cluster = new Archiving();
  const surveyed = { ...WELL, base: null };
  const sending: ArchiveFacts = { ...surveyed, work: { what: 'base', progress: 'starting' } };
  cluster.told = undefined;
  cluster.meanwhile = [undefined, surveyed, sending, WELL].map((told) => () => {
    cluster.told = told;
  });
  cluster.answers['drill-archive'] = PASSED;
  await cluster.run('Test-Archive');
  assert.equal(cluster.told, sending);
});
