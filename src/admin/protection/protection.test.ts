import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GIB, MIB } from '../../base/units.ts';
import type { Row } from '../command.ts';
import { metricsPage } from '../monitoring/metrics.ts';
import { execute } from '../registry.ts';
import {
  BASE_LSN,
  degraded,
  FIRST,
  KEEPER,
  ownerDead,
  pairWithKeeper,
  SECOND,
  turnLogsOff,
} from '../testing/degraded-cluster.ts';
import type { FakeCluster } from '../testing/fake-cluster.ts';
import { overviewOf } from '../testing/overview-of.ts';

async function rows(cluster: FakeCluster, command: string, parameters = {}): Promise<readonly Row[]> {
  return (await execute(cluster, { command, parameters }, 'Server Administrator')).rows;
}

async function status(cluster: FakeCluster): Promise<readonly unknown[]> {
  const [row = {}] = await rows(cluster, 'Get-StorageGroup');
  return [row['OnTwoMachines'], row['WitnessLog'], row['Protection']];
}

async function failed(cluster: FakeCluster): Promise<Record<string, unknown>> {
  const found = await rows(cluster, 'Test-ReplicationHealth', { Quiet: true });
  return Object.fromEntries(found.map((row) => [row['Check'], row['Error']]));
}

const titles = async (cluster: FakeCluster) => (await overviewOf(cluster)).troubles.map(({ title }) => title);
const roomOf = (roomBytes: number) => ({ [KEEPER]: { keeper: { logs: 1, usedBytes: GIB, roomBytes } } });
const STOPPED = 'The witness log does not protect new mail';

test('protection: a healthy pair: two machines, the keeper is ready, and every check passes', async () => {
  const cluster = pairWithKeeper();
  assert.deepEqual(await status(cluster), [true, 'Ready', `new mail is on two machines: ${FIRST}, ${SECOND}`]);
  assert.deepEqual(await failed(cluster), {});
});

test('protection: a node is off and the log counts: status, health and metrics say two machines, and the room', async () => {
  const cluster = degraded();
  cluster.conditions = roomOf(3.5 * GIB);
  const summary = `new mail is on two machines: ${FIRST}, and the witness log on hub1`;
  assert.deepEqual(await status(cluster), [true, 'Counting', summary]);
  assert.equal((await rows(cluster, 'Get-StorageGroup'))[0]?.['WitnessLogRoomBytes'], 3.5 * GIB);
  assert.equal((await rows(cluster, 'Get-StorageGroupCopyStatus'))[0]?.['CoveredByWitnessLog'], true);
  assert.deepEqual((await rows(cluster, 'Get-ClusteredMailboxServerStatus'))[0]?.['Protection'], [summary]);
  assert.match(String((await failed(cluster))['DatabaseRedundancy']), /two machines.* \(3\.5 GiB of room left\)$/);
  assert.deepEqual(await titles(cluster), [`${SECOND} does not answer`]);
  const page = metricsPage(await overviewOf(cluster));
  for (const line of [
    'holdfast_storage_group_on_two_machines{storage_group="First Storage Group"} 1',
    'holdfast_witness_log_counting{storage_group="First Storage Group"} 1',
    `holdfast_witness_log_used_bytes{host="hub1"} ${GIB}`,
    `holdfast_witness_log_room_bytes{host="hub1"} ${3.5 * GIB}`,
  ])
    assert.ok(page.includes(`\n${line}\n`), line);
});

test('protection: the log is needed and does not count: an issue of its own, also beside a node in maintenance', async () => {
  const cluster = degraded({ counts: false });
  assert.deepEqual((await status(cluster)).slice(0, 2), [false, 'Filling']);
  assert.deepEqual(await titles(cluster), [`${SECOND} does not answer`, STOPPED]);
  cluster.changeView(FIRST, { witnessFault: `it lacks what ${SECOND} misses`, witnessAttemptMs: 60_000 });
  assert.equal((await rows(cluster, 'Get-StorageGroup'))[0]?.['WitnessLogNextAttempt'], '1970-01-01T00:01:00.000Z');
  cluster.described = { ...cluster.described, maintenance: { [SECOND]: { sinceMs: 1, comment: '', served: [] } } };
  assert.deepEqual((await status(cluster)).slice(0, 2), [false, 'Stopped']);
  assert.match(String((await failed(cluster))['WitnessLog']), /on one machine only, because .*: it lacks what/);
  assert.deepEqual(await titles(cluster), [`${SECOND} is in maintenance`, STOPPED]);
  assert.match(metricsPage(await overviewOf(cluster)), /^holdfast_storage_group_on_two_machines\{.*\} 0$/m);
  cluster.group = { ...cluster.group, mode: 'sync-strict' };
  assert.match(String((await status(cluster))[2]), /^sync-strict refuses new mail/);
});

test('protection: the keeper is away while its log still counts: two machines so far, and both checks fail', async () => {
  const cluster = degraded();
  cluster.silentHosts.add(KEEPER);
  assert.deepEqual((await status(cluster)).slice(0, 2), [true, 'Counting']);
  const { WitnessLog, WitnessKeeper } = await failed(cluster);
  assert.match(String(WitnessLog), /cannot take the next change: hub1 does not answer$/);
  assert.equal(WitnessKeeper, 'hub1 does not answer');
});

test('protection: an unfit keeper beside a healthy pair: a warning before it is needed, unless logs are off', async () => {
  const cluster = pairWithKeeper();
  for (const [conditions, error] of [
    [roomOf(100 * MIB), 'hub1 has only 100 MiB of room left for witness logs'],
    [{ [KEEPER]: { keeper: undefined } }, 'hub1 does not run as a witness, so it keeps no witness log'],
    [
      { [KEEPER]: { keeper: { logs: 0, usedBytes: 0, roomBytes: GIB, fault: 'EIO' } } },
      "the keeper's process on hub1 has exited: EIO",
    ],
  ] as const) {
    cluster.conditions = conditions;
    assert.deepEqual(await failed(cluster), { WitnessKeeper: error });
  }
  turnLogsOff(cluster);
  assert.deepEqual(await failed(cluster), {});
});

test('protection: the holder shows that it cannot use the log: one machine; while it only starts, two', async () => {
  for (const [view, isOnTwo] of [
    [{ seeding: true }, false],
    [{ state: 'failed' }, false],
    [{ durableLsn: BASE_LSN - 1 }, false],
    [{ durableLsn: BASE_LSN }, true],
    [{ state: 'starting', durableLsn: 0 }, true],
  ] as const) {
    const cluster = degraded();
    cluster.silentHosts.clear();
    cluster.changeView(SECOND, view);
    assert.deepEqual((await status(cluster)).slice(0, 2), [isOnTwo, isOnTwo ? 'Counting' : 'Unusable']);
  }
});

test('protection: async, shared storage, two disks, a new copy, and logs turned off: each has its own words', async () => {
  const local = [FIRST, `${FIRST}:local`];
  for (const [group, expected] of [
    [{ mode: 'async' }, [false, 'NotApplicable', 'new mail is acknowledged on one machine, because the mode is async']],
    [{ sharedStorage: true }, [null, 'NotApplicable', 'new mail is on shared storage']],
    [{ copies: local, inSync: local }, [false, 'NotApplicable', `new mail is on two disks of one machine: ${FIRST}`]],
    [
      { inSync: [FIRST] },
      [false, 'Unusable', 'new mail is on one machine only, because a copy on another machine must catch up first'],
    ],
  ] as const) {
    const cluster = pairWithKeeper();
    cluster.group = { ...cluster.group, ...group };
    assert.deepEqual(await status(cluster), expected);
  }
  const off = degraded({ counts: false });
  turnLogsOff(off);
  assert.deepEqual(await status(off), [
    false,
    'Off',
    'new mail is on one machine only, because the witness log is off',
  ]);
});

test('protection: two disks of one machine: the headline does not promise that a machine may fail', async () => {
  const cluster = pairWithKeeper();
  assert.equal((await overviewOf(cluster)).headline.text, 'All is well. No mail is lost if one machine fails.');
  const copies = [FIRST, `${FIRST}:local`];
  cluster.group = { ...cluster.group, copies, inSync: copies };
  cluster.changeView(`${FIRST}:local`, {});
  assert.equal((await overviewOf(cluster)).headline.text, 'All is well.');
});

test('protection: the owner is dead: pending while a copy can use the log, and otherwise failed with the cause', async () => {
  const stateOf = async (cluster: FakeCluster) => {
    const [row = {}] = await rows(cluster, 'Get-ClusteredMailboxServerStatus');
    return [row['State'], row['FailedResources']].map(String).join(': ');
  };
  const cluster = ownerDead();
  assert.equal(await stateOf(cluster), 'Online Pending: ');
  assert.match(String((await status(cluster))[2]), /^the latest mail was written to/);
  cluster.silentHosts.add(KEEPER);
  assert.match(await stateOf(cluster), /^Failed: .*node2 needs the witness log on hub1, which does not answer/);
  cluster.silentHosts.delete(KEEPER);
  cluster.silentHosts.add(SECOND);
  assert.match(await stateOf(cluster), /^Failed: .*node2 could take over with the witness log and does not answer/);
  assert.match(await stateOf(ownerDead({ counts: false })), /^Failed: .*Restore-StorageGroupCopy/);
});

test('Start-NodeMaintenance: a pair with a keeper: no -Force, and it says where mail is; with little room it is a risk', async () => {
  const cluster = pairWithKeeper();
  cluster.conditions = roomOf(MIB);
  await assert.rejects(rows(cluster, 'Start-NodeMaintenance', { Identity: SECOND }), {
    code: 'RiskNotAccepted',
    message: /one disk only \(hub1 has only 1 MiB of room/,
  });
  cluster.conditions = {};
  await rows(cluster, 'Start-NodeMaintenance', { Identity: SECOND });
  assert.match(
    cluster.progress[0] ?? '',
    /stays on two machines, with the witness log on hub1 \(10 GiB of room left\)$/,
  );
});
