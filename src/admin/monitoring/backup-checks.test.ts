import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DAY_MS, HOUR_MS } from '../../base/units.ts';
import type { ArchiveFacts } from '../../replication/archive/archive-facts.ts';
import { BackedUpCluster, workingArchive } from '../testing/backed-up-cluster.ts';
import { FakeCluster, IDENTITY, NOW_MS } from '../testing/fake-cluster.ts';
import { overviewOf } from '../testing/overview-of.ts';
import { alertLimits, alertText, decideAlerts } from './alerts.ts';
import { metricsPage } from './metrics.ts';
import { runChecks } from './run-checks.ts';

const REFUSED = 'the store refuses the credentials';
const NO_BASE = { base: null, earliestMs: null, drill: null };
const drillOf = (daysAgo: number, failure: string | null = null) => ({
  drill: { atMs: NOW_MS - daysAgo * DAY_MS, seconds: 9, lsn: 0, failure },
});

async function checksOf(cluster: FakeCluster) {
  return (await runChecks(cluster)).filter(({ check }) => /^(Archive|Backup)/.test(check));
}

/** By check, without the storage group in front. */
async function failed(cluster: FakeCluster): Promise<Record<string, string | undefined>> {
  const checks = await checksOf(cluster);
  return Object.fromEntries(
    checks.flatMap(({ check, error }) => (error ? [[check, error.split(`${IDENTITY}: `)[1]]] : [])),
  );
}

const failedWith = (facts: Partial<ArchiveFacts>, sinceMs = NOW_MS - 30 * DAY_MS) =>
  failed(new BackedUpCluster().withArchive(facts, { sinceMs }));

test('backup check: none of any kind: passes through the first day of service, then says what to run', async () => {
  const cluster = new BackedUpCluster();
  cluster.servedMs = DAY_MS - 1;
  assert.deepEqual(await checksOf(cluster), [
    { server: 'mbx01', check: 'Backup', error: undefined, storageGroups: [] },
  ]);
  cluster.servedMs = DAY_MS;
  assert.deepEqual(await failed(cluster), {
    Backup: 'no backup was ever taken, and there is no archive. Run Enable-Archive, or Backup-StorageGroup',
  });
});

test("archive checks: the cluster's description is behind on every node, or the cluster has a successor: fail", async () => {
  const cluster = new BackedUpCluster().withArchive({});
  const history = (await cluster.register()).archive?.history ?? '';
  const behind = { history, describedMs: NOW_MS, behindSeconds: 500, failure: REFUSED, successor: null };
  cluster.conditions = { 'mbx01-node1': { description: behind } };
  assert.deepEqual(await failed(cluster), {
    ArchiveLag: `the cluster's description in the archive is 8 minutes behind: ${REFUSED}`,
  });
  const successor = { history: 'later', startedMs: NOW_MS };
  cluster.conditions['mbx01-node2'] = { description: { ...behind, behindSeconds: 0, failure: null, successor } };
  const { ArchiveSuccessor: warning = '', ...others } = await failed(cluster);
  assert.match(warning, /^a cluster that was restored from this one has been running since 2026-11-22/);
  assert.deepEqual(others, {});
});

test('backup check: the copies send no housekeeping report, or no copy serves: no verdict', async () => {
  assert.deepEqual(await failed(new FakeCluster()), {});
  const cluster = new BackedUpCluster().withArchive({ behindSeconds: 500 });
  cluster.changeView('mbx01-node1', { state: 'passive' });
  assert.deepEqual(await failed(cluster), {});
});

test('backup check: the newest backup that any copy knows counts, for 8 days; one of a wrong clock does not', async () => {
  const cluster = new BackedUpCluster();
  cluster.lastBackupMs = { 'mbx01-node1': NOW_MS - 20 * DAY_MS, 'mbx01-node2': NOW_MS - 8 * DAY_MS };
  assert.deepEqual(await failed(cluster), {});
  cluster.lastBackupMs = { 'mbx01-node2': NOW_MS - 9 * DAY_MS };
  assert.match((await failed(cluster))['Backup'] ?? '', /^the last backup is from 2026-11-13, and there is no archive/);
  cluster.lastBackupMs = { 'mbx01-node2': NOW_MS + 365 * DAY_MS };
  assert.match((await failed(cluster))['Backup'] ?? '', /^the last backup is from 2027-11-22/);
});

test('archive checks: it works: all three pass, without a backup by hand', async () => {
  const checks = await checksOf(new BackedUpCluster().withArchive());
  assert.deepEqual(
    checks.map(({ check, error }) => error ?? check),
    ['ArchiveLag', 'ArchiveDrill', 'Backup'],
  );
});

test('archive checks: only the passive node cannot reach the store: ArchiveLag names it after a minute', async () => {
  const cluster = new BackedUpCluster().withArchive();
  cluster.passiveFacts = { ...workingArchive, failure: REFUSED, failingSeconds: 60 };
  assert.deepEqual(await failed(cluster), {});
  cluster.passiveFacts = { ...cluster.passiveFacts, failingSeconds: 61 };
  assert.deepEqual(await failed(cluster), {
    ArchiveLag: `the archive would stop after a failover to mbx01-node2: ${REFUSED}`,
  });
});

test('archive checks: the store is away: ArchiveLag after a minute, with the cause; Backup after a day', async () => {
  const away = (seconds: number) => failedWith({ behindSeconds: seconds, failingSeconds: seconds, failure: REFUSED });
  assert.deepEqual(await away(60), {});
  assert.deepEqual(await away(61), { ArchiveLag: `the archive is 61 seconds behind: ${REFUSED}` });
  assert.match((await away(3 * 86_400))['Backup'] ?? '', /, and the archive is 3 days behind\. See Get-Archive/);
  assert.match((await failedWith({ behindSeconds: 600 }))['ArchiveLag'] ?? '', /10 minutes behind: the store is slow/);
});

test('archive checks: the log is sent, but a base keeps failing: told after a minute', async () => {
  assert.deepEqual(await failedWith({ failure: 'it is full', failingSeconds: 4 }), {});
  assert.deepEqual(await failedWith({ failure: 'it is full', failingSeconds: 7_200 }), {
    ArchiveLag: 'the archive has been failing for 2 hours: it is full',
  });
});

test('archive checks: just mounted, taken over or given new settings: nothing fails meanwhile', async () => {
  const justNow = { ...NO_BASE, isSurveyed: false, archivedLsn: null, activeSeconds: 3 };
  assert.deepEqual(await failedWith({ ...justNow, behindSeconds: 3_000 }), {});
  assert.deepEqual(await failedWith({ ...justNow, failure: REFUSED, failingSeconds: 2 }), {});
  assert.deepEqual(await failedWith({ history: 'the one before', behindSeconds: 3_000, ...drillOf(1, 'damage') }), {});
  const known = await failedWith({ ...justNow, failure: REFUSED, failingSeconds: 600 });
  assert.deepEqual(Object.keys(known), ['ArchiveLag'], 'what failed before the takeover goes on failing');
});

test('archive checks: the first base: may take an hour to begin and a day to end, and is no backup until then', async () => {
  const sending = { ...NO_BASE, work: { what: 'base', progress: '40 % of 9.0 MiB' } } as const;
  assert.deepEqual(Object.keys(await failedWith(NO_BASE, NOW_MS - HOUR_MS)), ['Backup']);
  assert.match((await failedWith(NO_BASE, NOW_MS - 2 * HOUR_MS))['ArchiveLag'] ?? '', /no base .* none is being sent/);
  assert.deepEqual(Object.keys(await failedWith(sending, NOW_MS - DAY_MS)), ['Backup']);
  assert.match((await failedWith(sending, NOW_MS - 2 * DAY_MS))['ArchiveLag'] ?? '', /is being sent \(40 %/);
});

test('archive checks: a new storage group beside an old archive: owes neither a base nor a drill', async () => {
  const cluster = new BackedUpCluster().withArchive(NO_BASE);
  cluster.servedMs = 600_000;
  assert.deepEqual(await failed(cluster), {});
});

test('archive checks: a drill interval of 30 days: a drill is overdue two days after that', async () => {
  const after = (days: number) =>
    failed(new BackedUpCluster().withArchive(drillOf(days), { drillIntervalMs: 30 * DAY_MS }));
  assert.deepEqual(await after(32), {});
  assert.match((await after(33))['ArchiveDrill'] ?? '', /due every 30 days/);
});

test('archive checks: a drill failed: the archive is no backup, and one by hand is', async () => {
  const cluster = new BackedUpCluster().withArchive(drillOf(1, 'an object is missing'));
  const ArchiveDrill = 'the drill of 2026-11-21 failed: an object is missing';
  assert.match((await failed(cluster))['Backup'] ?? '', /the archive has failed its last drill/);
  cluster.lastBackupMs = { 'mbx01-node2': NOW_MS };
  assert.deepEqual(await failed(cluster), { ArchiveDrill });
});

test('archive checks: no drill for more than 9 days: fails, unless one is under way', async () => {
  assert.deepEqual(await failedWith(drillOf(9)), {});
  assert.deepEqual(await failedWith(drillOf(10)), {
    ArchiveDrill: 'the last drill was on 2026-11-12, and one is due every week. Run Test-Archive',
  });
  assert.deepEqual(await failedWith({ ...drillOf(10), work: { what: 'drill', progress: 'starting' } }), {});
  assert.deepEqual(await failedWith({ drill: null }, NOW_MS - 9 * DAY_MS), {});
  assert.match((await failedWith({ drill: null }))['ArchiveDrill'] ?? '', /^there has been no drill/);
});

test('backup check: it fails: the headline says that mail is served, and an alert says what to do', async () => {
  const picture = await overviewOf(new BackedUpCluster());
  assert.deepEqual(picture.headline, { level: 'weak', text: 'Mail is served. One problem needs attention.' });
  const { known } = decideAlerts([], picture, 0);
  const [alert] = decideAlerts(known, picture, alertLimits.lastsMs).alerts;
  assert.ok(alert);
  const { subject, text } = alertText(alert, picture);
  assert.equal(subject, 'Holdfast mbx01: Mail has no recent backup');
  assert.match(text, /Enable-Archive.*\nMore: docs\/failures\/no-backup\.md/);
});

test('metrics: archive and backups: by storage group, and no line for what has never happened', async () => {
  const linesOf = async (cluster: FakeCluster) =>
    metricsPage(await overviewOf(cluster))
      .replaceAll('{storage_group="First Storage Group"}', '')
      .match(/^holdfast_(archive|last_backup).*/gm);
  const cluster = new BackedUpCluster();
  assert.equal(await linesOf(cluster), null);
  cluster.withArchive(drillOf(1, 'damage')).lastBackupMs = { 'mbx01-node2': NOW_MS };
  assert.deepEqual(await linesOf(cluster), [
    'holdfast_archive_behind_seconds 2',
    `holdfast_archive_last_base_timestamp_seconds ${(NOW_MS - 2 * DAY_MS) / 1000}`,
    `holdfast_archive_last_drill_timestamp_seconds ${(NOW_MS - DAY_MS) / 1000}`,
    'holdfast_archive_last_drill_passed 0',
    `holdfast_last_backup_timestamp_seconds ${NOW_MS / 1000}`,
  ]);
});
