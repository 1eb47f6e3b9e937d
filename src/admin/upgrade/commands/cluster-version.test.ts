import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../../../base/format-levels.ts';
import { pendingConversions } from '../../../cluster/register/upgrade.ts';
import { execute } from '../../registry.ts';
import type { FakeCluster } from '../../testing/fake-cluster.ts';
import { upgradingCluster } from '../../testing/upgrading-cluster.ts';

const [HUB, NODE] = ['hub1', 'mbx01-node2'];

async function run(cluster: FakeCluster, command: string, parameters = {}) {
  return (await execute(cluster, { command, parameters }, 'Server Administrator')).rows;
}

async function errorOf(cluster: FakeCluster, check: string): Promise<string> {
  const rows = await run(cluster, 'Test-ReplicationHealth');
  return rows.flatMap((row) => (row['Check'] === check ? (row['Error'] ?? []) : [])).join('\n');
}

for (const level of [1, PREVIOUS_LEVEL - 1, PREVIOUS_LEVEL]) {
  test(`Set-ClusterVersion: from level ${level}: an old or silent host is named, and only a silent one can be left out`, async () => {
    for (const host of [HUB, NODE]) {
      const cluster = upgradingCluster(level);
      const refused = (parameters: object, message: RegExp) =>
        assert.rejects(run(cluster, 'Set-ClusterVersion', parameters), { code: 'FormatLevelNotRead', message });
      cluster.oldHosts.add(host);
      await refused({ Without: [host] }, new RegExp(`: ${host} runs an earlier version`));
      cluster.silentHosts.add(host);
      await refused({}, new RegExp(`: ${host} does not answer.* -Without ${host}`));
      await refused({ Without: [host, 'mars'] }, /no host mars/);
      assert.equal((await run(cluster, 'Get-ClusterVersion'))[0]?.['CanRaiseTo'], null);
      assert.equal(cluster.formatLevel, level);
      await run(cluster, 'Set-ClusterVersion', { Without: [host] });
      assert.equal(cluster.formatLevel, HIGHEST_LEVEL);
    }
  });
}

test('Set-ClusterVersion: another host completes the rise first: what it has changed is still reported', async () => {
  const cluster = upgradingCluster();
  const changeOnce = cluster.changeRegister.bind(cluster);
  cluster.changeRegister = (change) => changeOnce(change).then(() => changeOnce(change));
  await run(cluster, 'Set-ClusterVersion');
  assert.match(cluster.progress.join('\n'), /writes at format level \d+ from now on/);
});

test('Set-ClusterVersion: a node answers with the new version, but has not joined with it: the level stays', async () => {
  const cluster = upgradingCluster();
  cluster.nodes = { ...cluster.nodes, [NODE]: { incarnation: 1, lease: 1 } };
  await assert.rejects(run(cluster, 'Set-ClusterVersion', { Without: [NODE] }), /mbx01-node2 has not joined/);
});

test('Set-ClusterVersion: a conversion has to wait: the others run, a check says so, and a second run finishes it', async () => {
  const cluster = upgradingCluster();
  cluster.silentHosts.add(NODE);
  await run(cluster, 'Set-ClusterVersion', { Without: [NODE] });
  assert.deepEqual(pendingConversions(cluster.document()), ['domains']);
  assert.match(
    cluster.progress.join('\n'),
    /The witness log is on.*1000 external.*Warning: the upgrade is not complete/s,
  );
  assert.match(await errorOf(cluster, 'ClusterVersion'), /domains move into the register once every host runs/);
  cluster.silentHosts.clear();
  await run(cluster, 'Set-ClusterVersion');
  assert.deepEqual(cluster.described.acceptedDomains, ['example.test', 'hub.test']);
  assert.equal(await errorOf(cluster, 'ClusterVersion'), '');
  cluster.progress.length = 0;
  await run(cluster, 'Set-ClusterVersion', { FormatLevel: HIGHEST_LEVEL });
  assert.deepEqual(cluster.progress, [`The cluster writes at format level ${HIGHEST_LEVEL} already`]);
});

test('Set-ClusterVersion: a level that is lower, or unknown to this version: refused', async () => {
  const cluster = upgradingCluster();
  await assert.rejects(run(cluster, 'Set-ClusterVersion', { FormatLevel: 1 }), { code: 'FormatLevelNotRaised' });
  const higher = { FormatLevel: HIGHEST_LEVEL + 1 };
  await assert.rejects(run(cluster, 'Set-ClusterVersion', higher), { code: 'FormatLevelNotRead' });
  assert.equal(cluster.formatLevel, PREVIOUS_LEVEL);
});

test('Set-ClusterVersion -Hold: a check fails until the upgrade is finished, and it is refused where there is no way back', async () => {
  const cluster = upgradingCluster();
  assert.equal(await errorOf(cluster, 'ClusterVersion'), '');
  await run(cluster, 'Set-ClusterVersion', { Hold: true });
  assert.match(await errorOf(cluster, 'ClusterVersion'), /the upgrade is held/);
  assert.partialDeepStrictEqual(await run(cluster, 'Get-ClusterVersion'), [
    { FormatLevel: PREVIOUS_LEVEL, Held: true },
  ]);
  await run(cluster, 'Set-ClusterVersion');
  assert.equal(await errorOf(cluster, 'ClusterVersion'), '');
  await assert.rejects(run(cluster, 'Set-ClusterVersion', { Hold: true, Without: [NODE] }), /-Hold alone/);
  for (const level of [PREVIOUS_LEVEL - 1, HIGHEST_LEVEL])
    await assert.rejects(run(upgradingCluster(level), 'Set-ClusterVersion', { Hold: true }), /Cannot hold/);
});

test('upgrade checks: a host returns with an earlier version after the rise: it is named', async () => {
  const cluster = upgradingCluster();
  cluster.oldHosts.add(HUB);
  assert.equal(await errorOf(cluster, 'ClusterVersion'), '');
  cluster.formatLevel = HIGHEST_LEVEL;
  assert.match(await errorOf(cluster, 'ClusterVersion'), /^hub1 runs a version that does not read format level/);
});

test('upgrade checks: the witness log was never set, or has no keeper: fails until an administrator decides', async () => {
  const cluster = upgradingCluster();
  assert.match(await errorOf(cluster, 'WitnessLog'), /never turned on.*Set-ClusterVersion/);
  await run(cluster, 'Set-ClusterVersion');
  assert.equal(await errorOf(cluster, 'WitnessLog'), '');
  cluster.networks = { ...cluster.networks, hosts: cluster.networks.hosts.filter(({ isNode }) => isNode) };
  assert.match(await errorOf(cluster, 'WitnessLog'), /no host can keep the witness log.*-WitnessLog:false/);
  const pair = cluster.group;
  cluster.group = { ...pair, copies: [...pair.copies, 'mbx01-node3'] };
  assert.equal(await errorOf(cluster, 'WitnessLog'), '', 'a third machine has a copy');
  cluster.group = pair;
  await run(cluster, 'Set-Cluster', { WitnessLog: false });
  assert.equal(await errorOf(cluster, 'WitnessLog'), '');
});
