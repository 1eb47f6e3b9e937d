import assert from 'node:assert/strict';
import { test } from 'node:test';
import { upgradingCluster } from '../../admin/testing/upgrading-cluster.ts';
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { LiftWait } from './lift-wait.ts';

const OLD = PREVIOUS_LEVEL - 1;

async function started(level: number, notedLevel: number | undefined, { mayLift = true, hasQuorum = true } = {}) {
  const [cluster, clock] = [upgradingCluster(level), new ManualClock()];
  const [served, warnings]: [unknown[], unknown[]] = [[], []];
  cluster.hasQuorum = hasQuorum;
  const wait = new LiftWait({
    host: 'hub1',
    notedLevel,
    peek: async () => (cluster.hasQuorum ? cluster.document() : undefined),
    context: () => cluster,
    mayLift,
    clock,
    logger: { ...silentLogger, warn: (fields) => void warnings.push(Reflect.get(fields, 'reason')) },
  });
  await wait.start(async (document) => void served.push(document?.formatLevel));
  const refusalOf = (service: string) => wait.guard(() => undefined)({ caller: 'A', service, roles: [] })?.code;
  return { cluster, clock, wait, served, warnings, refusalOf };
}

test('lift wait: an old host runs: nothing is served, it is named once, and its upgrade lifts the level', async () => {
  const { cluster, clock, wait, served, warnings, refusalOf } = await started(OLD, OLD);
  cluster.oldHosts.add('mbx01-node2');
  await clock.advance(5_000);
  assert.deepEqual([served, warnings], [[], ['mbx01-node2 runs an earlier version. Install the new one there.']]);
  await assert.rejects(wait.admit('New-Mailbox'), { code: 'UpgradeWaits', message: /level 8\. mbx01-node2 runs an/ });
  await wait.admit('set-clusterversion');
  assert.deepEqual([refusalOf('ping'), refusalOf('learn-settings')], [undefined, 'UpgradeWaits']);
  cluster.oldHosts.clear();
  await clock.advance(5_000);
  await wait.admit('New-Mailbox');
  assert.deepEqual([served, refusalOf('learn-settings'), clock.pending], [[HIGHEST_LEVEL], undefined, 0]);
});

test('lift wait: a witness: does not lift the level, and starts once another host has', async () => {
  const { cluster, clock, served } = await started(1, undefined, { mayLift: false });
  await clock.advance(5_000);
  assert.deepEqual([served, cluster.formatLevel], [[], 1]);
  cluster.formatLevel = HIGHEST_LEVEL;
  await clock.advance(1_000);
  assert.deepEqual(served, [HIGHEST_LEVEL]);
});

test('lift wait: no majority: a host starts only if it has seen a level at which it runs', async () => {
  for (const [notedLevel, starts] of [
    [PREVIOUS_LEVEL, 1],
    [HIGHEST_LEVEL, 1],
    [OLD, 0],
    [undefined, 0],
  ] as const) {
    const { cluster, clock, wait, served } = await started(PREVIOUS_LEVEL, notedLevel, { hasQuorum: false });
    await clock.advance(5_000);
    assert.equal(served.length, starts);
    if (notedLevel === OLD) await assert.rejects(wait.admit('Get-Mailbox'), /No majority of the votes answers/);
    cluster.hasQuorum = true;
    await wait.admit('Get-Mailbox');
    assert.deepEqual([served.length, cluster.formatLevel], [1, PREVIOUS_LEVEL]);
  }
});

test('lift wait: the host is stopped while it waits: it never starts', async () => {
  const { cluster, clock, wait, served } = await started(OLD, OLD, { hasQuorum: false });
  await clock.advance(1_000);
  await wait.stop();
  cluster.hasQuorum = true;
  await clock.advance(5_000);
  assert.deepEqual([served, cluster.formatLevel], [[], OLD]);
});
