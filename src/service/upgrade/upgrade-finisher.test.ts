import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../../admin/registry.ts';
import { upgradingCluster } from '../../admin/testing/upgrading-cluster.ts';
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { DAY_MS, HOUR_MS } from '../../base/units.ts';
import { upgradeFinisher } from './upgrade-finisher.ts';

const NODE = 'mbx01-node2';

function upgrading(host = 'hub1') {
  const [cluster, clock] = [upgradingCluster(), new ManualClock({ wallMs: 1_000 * DAY_MS })];
  const run = (command: string, parameters = {}) => execute(cluster, { command, parameters }, 'Server Administrator');
  /** A new finisher looks every hour, as if its host had restarted. Returns the level at the end. */
  const after = async (hours: number) => {
    for (let hour = 0; hour < hours; hour++) {
      clock.skip(HOUR_MS);
      await upgradeFinisher({ host, context: () => cluster, clock, logger: silentLogger }).seen(cluster.document());
    }
    return cluster.formatLevel;
  };
  return { cluster, clock, run, after };
}

test('upgrade finisher: the last host runs the new version: a day later the level rises, and the conversions follow', async () => {
  const { cluster, clock, run, after } = upgrading();
  cluster.oldHosts.add(NODE);
  assert.equal(await after(72), PREVIOUS_LEVEL);
  cluster.oldHosts.clear();
  assert.equal(await after(24), PREVIOUS_LEVEL);
  const [row] = (await run('Get-ClusterVersion')).rows;
  assert.equal(row?.['RaisesAt'], new Date(clock.wallMs() + HOUR_MS).toISOString());
  assert.equal(await after(1), HIGHEST_LEVEL);
  await after(1);
  assert.deepEqual([cluster.document().upgrade, cluster.document().keepsWitnessLogs], [undefined, true]);
  cluster.hostReports = () => assert.fail('Nothing is left to do');
  await after(1);
});

test('upgrade finisher: a host is downgraded, or only off: the day starts again, or only its end waits', async () => {
  const { cluster, after } = upgrading();
  await after(20);
  cluster.oldHosts.add(NODE);
  await after(1);
  cluster.oldHosts.clear();
  assert.equal(await after(20), PREVIOUS_LEVEL);
  cluster.silentHosts.add(NODE);
  assert.equal(await after(20), PREVIOUS_LEVEL);
  cluster.silentHosts.clear();
  assert.equal(await after(1), HIGHEST_LEVEL);
});

test('upgrade finisher: the upgrade is held, also at the last moment: the level stays until the command finishes it', async () => {
  const { cluster, clock, run, after } = upgrading();
  await after(24);
  const before = cluster.document();
  await run('Set-ClusterVersion', { Hold: true });
  clock.skip(HOUR_MS);
  await upgradeFinisher({ host: 'hub1', context: () => cluster, clock, logger: silentLogger }).seen(before);
  assert.equal(await after(100), PREVIOUS_LEVEL);
  await run('Set-ClusterVersion');
  assert.equal(await after(1), HIGHEST_LEVEL);
});

test('upgrade finisher: one clock is a year off, at the start or later: the day is never shortened, and does end', async () => {
  for (const offsetMs of [-365 * DAY_MS, 365 * DAY_MS])
    for (const [isOwn, wrongHour] of [
      [true, 0],
      [true, 5],
      [false, 0],
      [false, 5],
    ] as const) {
      const { cluster, clock, after } = upgrading();
      const shift = (byMs: number): void => {
        if (isOwn) clock.jumpWall(byMs);
        cluster.clocksAheadMs = byMs === offsetMs ? { [NODE]: isOwn ? -byMs : byMs } : {};
      };
      await after(wrongHour);
      shift(offsetMs);
      await after(2);
      shift(-offsetMs);
      assert.equal(await after(22 - wrongHour), PREVIOUS_LEVEL);
      assert.equal(await after(8), HIGHEST_LEVEL);
    }
});

test('upgrade finisher: another host comes first: this one leaves the work to it while it runs', async () => {
  const { cluster, after } = upgrading('mbx01-node1');
  await after(1);
  assert.equal(cluster.document().upgrade, undefined);
  cluster.formatLevel = HIGHEST_LEVEL;
  cluster.described = { upgrade: { pending: ['postmaster'] } };
  cluster.silentHosts.add('hub1');
  await after(1);
  assert.equal(cluster.document().upgrade, undefined);
});
