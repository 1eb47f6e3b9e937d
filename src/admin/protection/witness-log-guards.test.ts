import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { execute } from '../registry.ts';
import { degraded, KEEPER, ownerDead, pairWithKeeper, SECOND, turnLogsOff } from '../testing/degraded-cluster.ts';
import { type FakeCluster, IDENTITY } from '../testing/fake-cluster.ts';

function run(cluster: FakeCluster, command: string, parameters: Record<string, unknown> = {}) {
  return execute(cluster, { command, parameters }, 'Server Administrator');
}

const copy = { Identity: IDENTITY, StandbyMachine: SECOND, Force: true };

/** hub1 is no longer the only front end, so it may be evicted. */
function withSecondHub(cluster: FakeCluster): FakeCluster {
  const { configuration } = cluster;
  const hub2 = { name: 'hub2', roles: ['hub', 'access'], address: '192.0.2.9', clusterPort: 3343, copyPorts: {} };
  const value = { ...configuration, hosts: [...configuration.hosts, hub2] };
  return Object.defineProperty(cluster, 'configuration', { value });
}

test('Set-Cluster -WitnessLog: on and off: Get-Cluster shows it', async () => {
  const cluster = pairWithKeeper();
  for (const WitnessLog of [false, true]) {
    await run(cluster, 'Set-Cluster', { WitnessLog });
    assert.equal((await run(cluster, 'Get-Cluster')).rows[0]?.['WitnessLog'], WitnessLog);
  }
  assert.equal(cluster.progress.at(-1), 'hub1 can keep logs (10 GiB of room left)');
});

test('Set-Cluster -WitnessLog: no witness host: it is turned on, says how to add one, and fails a check until it is turned off', async () => {
  const cluster = pairWithKeeper();
  turnLogsOff(cluster);
  const reports = (await cluster.hostReports()).map((host) => ({
    ...host,
    roles: host.roles.filter((role) => role !== 'witness'),
  }));
  cluster.hostReports = async () => reports;
  await run(cluster, 'Set-Cluster', { WitnessLog: true });
  assert.match(cluster.progress.at(-1) ?? '', /^Warning: no host has the role witness.*file share.*--roles witness/);
  assert.equal((await run(cluster, 'Get-StorageGroup')).rows[0]?.['WitnessLog'], 'NoKeeper');
  const failed = async () => (await run(cluster, 'Test-ReplicationHealth', { Quiet: true })).rows;
  assert.partialDeepStrictEqual(await failed(), [{ Check: 'WitnessLog' }]);
  await run(cluster, 'Set-Cluster', { WitnessLog: false });
  assert.deepEqual(await failed(), []);
});

test("a dead owner's mail is in the witness log: no command discards the log, its keeper or its holder", async () => {
  for (const [command, parameters, code] of [
    ['Set-Cluster', { WitnessLog: false }, 'WitnessLogNeeded'],
    ['Set-StorageGroup', { Identity: IDENTITY, ReplicationMode: 'async' }, 'WitnessLogNeeded'],
    ['Remove-ClusterNode', { Identity: KEEPER, Force: true }, 'WitnessLogNeeded'],
    ['Remove-ClusterNode', { Identity: SECOND, Force: true }, 'LastGoodCopy'],
    ['Disable-StorageGroupCopy', copy, 'LastGoodCopy'],
    ['Update-StorageGroupCopy', { ...copy, DeleteExistingFiles: true }, 'LastGoodCopy'],
  ] as const) {
    const cluster = withSecondHub(ownerDead());
    const before = cluster.document();
    await assert.rejects(run(cluster, command, parameters), { code, message: /witness log/ }, command);
    assert.deepEqual([cluster.document(), cluster.asked], [before, []], command);
  }
});

test('the owner serves: the log, its keeper and its holder may go, with a warning', async () => {
  for (const [command, parameters] of [
    ['Set-Cluster', { WitnessLog: false }],
    ['Remove-ClusterNode', { Identity: KEEPER, Force: true }],
    ['Remove-ClusterNode', { Identity: SECOND, Force: true, NoReplacement: true }],
    ['Disable-StorageGroupCopy', copy],
    ['Update-StorageGroupCopy', { ...copy, DeleteExistingFiles: true }],
  ] as const) {
    const cluster = withSecondHub(degraded());
    cluster.silentHosts.clear();
    await run(cluster, command, parameters);
    assert.match(cluster.progress.join('\n'), /^Warning: .* on one machine only until/m, command);
  }
});

test('the last holder is evicted: the log keeps counting, as -WhatIf says, until no further copy is wanted', async () => {
  const cluster = degraded();
  const { witnessLog } = cluster.group;
  const status = async () => (await run(cluster, 'Get-StorageGroup')).rows[0] ?? {};
  const { whatIf } = await run(cluster, 'Remove-ClusterNode', { Identity: SECOND, WhatIf: true });
  assert.match(whatIf ?? '', /the witness log keeps the new mail.* older mail is on one machine only.*-Replace/);
  await run(cluster, 'Remove-ClusterNode', { Identity: SECOND });
  assert.deepEqual(cluster.group.witnessLog, witnessLog);
  assert.partialDeepStrictEqual(await status(), { WitnessLog: 'Counting', OnTwoMachines: true });
  await run(cluster, 'Set-StorageGroup', { Identity: IDENTITY, Copies: 1 });
  assert.partialDeepStrictEqual(await status(), { WitnessLog: 'NotApplicable', OnTwoMachines: false });
});

test('an eviction cannot keep the log: -WhatIf says that mail will be on one machine', async () => {
  const [upgrading, off] = [degraded(), pairWithKeeper()];
  upgrading.formatLevel = PREVIOUS_LEVEL;
  turnLogsOff(off);
  for (const cluster of [upgrading, off]) {
    const { whatIf } = await run(cluster, 'Remove-ClusterNode', { Identity: SECOND, WhatIf: true });
    assert.match(whatIf ?? '', /all mail in .* is on one machine only/);
  }
});

test('Set-Cluster -WitnessLog:false: the owner gives up after it was seen serving: refused', async () => {
  const cluster = degraded();
  const changeRegister = cluster.changeRegister.bind(cluster);
  cluster.changeRegister = (change) => {
    cluster.group = { ...cluster.group, active: null };
    return changeRegister(change);
  };
  await assert.rejects(run(cluster, 'Set-Cluster', { WitnessLog: false }), { code: 'WitnessLogNeeded' });
});

test('Restore-StorageGroupCopy: it announces a loss only if the witness log cannot supply everything', async () => {
  const announced = async (cluster: FakeCluster) =>
    (await run(cluster, 'Restore-StorageGroupCopy', { ...copy, WhatIf: true })).whatIf ?? '';
  const cluster = ownerDead();
  assert.match(await announced(cluster), /node2, nothing is lost if it can read the witness log on hub1/);
  assert.match(await announced(ownerDead({ counts: false })), /are missing.*first fetches what it can/);
  const reports = await cluster.copyReports();
  const waitReason = 'only mbx01-node1 has all acknowledged changes. Cannot use the witness log: it is damaged';
  cluster.copyReports = async () => reports.map((report) => ({ ...report, waitReason }));
  assert.match(await announced(cluster), /are missing.*cannot be used \(.*it is damaged\)/);
  cluster.conditions = { [KEEPER]: { keeper: { logs: 0, usedBytes: 0, roomBytes: null } } };
  assert.match(await announced(cluster), /are missing.*hub1 has no log/);
  cluster.silentHosts.add(KEEPER);
  assert.match(await announced(cluster), /are missing.*start hub1 instead/);
});

test('Restore-StorageGroupCopy: after a fetch from the witness log: its result is the loss that was recorded', async () => {
  const lossOf = async (cluster: FakeCluster) =>
    String((await run(cluster, 'Restore-StorageGroupCopy', copy)).rows[0]?.['Loss']);
  assert.match(await lossOf(ownerDead()), /^nothing is lost: the witness log on hub1 had the rest$/);
  const cluster = ownerDead();
  cluster.onAskHost = () => {
    const { hint } = cluster.group;
    const lastKept = { lsn: hint.lsn - 1, generation: 9 };
    const lossy = { epoch: 2, from: null, to: SECOND, missingGenerations: 0, lastKept, hint };
    cluster.group = { ...cluster.group, lossy: { ...lossy, cause: 'administrator' } };
  };
  assert.match(await lossOf(cluster), /^its log ends with record 1:255 .* are missing/);
});
