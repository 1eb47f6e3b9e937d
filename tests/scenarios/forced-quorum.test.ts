/** A forced quorum (Q1, Q2). The absent hosts are evicted, so these scenarios do not end with everything mended. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../src/base/assert.ts';
import { forcedRegister } from '../../src/cluster/quorum/forced-register.ts';
import { passEpoch } from '../../src/cluster/register/configuration/configuration-changes.ts';
import { votesOfNodes } from '../../src/cluster/votes/acceptor-places.ts';
import { allCheckers } from '../../src/sim/checkers/all.ts';
import type { ClusterOptions } from '../../src/sim/cluster-options.ts';
import type { SimulatedHost } from '../../src/sim/host/simulated-host.ts';
import { forcedSetIsOnlyTheNext, withoutSkippedEpochs } from '../../src/sim/planted-bugs/forced-quorum.ts';
import { Stage } from '../../src/sim/scenario.ts';
import { SimulatedCluster, STORAGE_GROUP } from '../../src/sim/simulated-cluster.ts';
import { earlierSoftware } from '../../src/sim/software-versions.ts';

async function play(story: (stage: Stage) => Promise<void>, options: Partial<ClusterOptions> = {}): Promise<void> {
  const cluster = new SimulatedCluster({ seed: 1, movesVotes: true, ...options });
  const stage = new Stage(cluster);
  const whole = async (): Promise<void> => {
    await cluster.begin();
    await stage.well();
    await story(stage);
  };
  await cluster.run(whole());
}

/** As Start-ClusterNode -ForceQuorum does on the only survivor. */
async function forceQuorum(stage: Stage, host: SimulatedHost, bug?: typeof withoutSkippedEpochs): Promise<void> {
  await stage.becomes('it has no majority', () => host.service?.status().hasMajority === false, 5_000);
  const set = present(host.acceptorSet, 'The survivor runs');
  const document = present(host.service?.status().document, 'It has seen the register');
  const copies = [{ storageGroup: STORAGE_GROUP, copy: host.name, view: present(host.liveView, 'Its copy runs') }];
  const forced = forcedRegister({ document, incarnation: set.incarnation, nodes: [host.name], absent: [], copies });
  await set.force(bug?.(forced, host.liveView?.epochSeen ?? 0) ?? forced);
  await stage.becomes('the survivor serves', () => host.serving?.lossy === true, 5_000);
}

const worlds: Readonly<Record<string, Partial<ClusterOptions>>> = {
  sync: {},
  'sync-strict': { mode: 'sync-strict' },
  async: { mode: 'async' },
  'the previous format level': { software: earlierSoftware },
};

for (const [name, options] of Object.entries(worlds)) {
  test(`forced quorum: the active node and the witness are lost, ${name}: the survivor serves all mail`, async () => {
    await play(async (stage) => {
      const { active, passive, cluster } = stage;
      cluster.watch(...allCheckers(cluster));
      await stage.deliver(5);
      await stage.catchesUp(passive, 2_000);
      active.losePower();
      stage.cut(cluster.share, passive.name);
      await forceQuorum(stage, passive);
      await stage.deliver(2);
      assert.equal((await stage.look()).messages.length, 7);
      assert.deepEqual(cluster.group?.inSync, [passive.name]);
    }, options);
  });
}

async function missedTakeovers(stage: Stage, bug?: typeof withoutSkippedEpochs): Promise<void> {
  const { active, passive, cluster } = stage;
  await stage.deliver(2);
  stage.cut(passive.name, active.name, cluster.share);
  for (let restart = 0; restart < 3; restart++) {
    await stage.deliver(2);
    active.losePower();
    active.start();
    await stage.servesOn(active, 15_000);
  }
  const shown = (await stage.look()).messages.map(({ uid }) => uid);
  const lastEpoch = present(active.serving, 'The old side serves').epoch;
  active.losePower();
  await forceQuorum(stage, passive, bug);
  assert((passive.serving?.epoch ?? 0) > lastEpoch, 'no epoch is used again');
  await stage.deliver(1);
  const uids = (await stage.look()).messages.map(({ uid }) => uid);
  assert.deepEqual(uids.slice(0, -1), shown.slice(0, 2));
  assert((uids.at(-1) ?? 0) > Math.max(...shown));
  assert.equal(cluster.group?.lossy?.to, passive.name);
}

test('forced quorum: the survivor has missed mail and takeovers: no UID is used again, and the loss is recorded', async () => {
  await play(missedTakeovers);
});

test('forced quorum: planted bug, no epochs are skipped: an epoch is seen to be used again', async () => {
  await assert.rejects(
    play((stage) => missedTakeovers(stage, withoutSkippedEpochs)),
    /no epoch is used again/,
  );
});

/** The absent hosts keep their majority, and raise epoch, ballot and incarnation beyond those of the survivor. */
async function splitBrain(stage: Stage): Promise<void> {
  const { active, passive, cluster } = stage;
  const witnesses = [cluster.spareVote, cluster.share];
  stage.cut(passive.name, active.name, ...witnesses);
  await stage.deliver(2);
  for (const name of witnesses)
    await active.acceptorSet?.changePlaces([...votesOfNodes([active.name, passive.name]), { kind: 'process', name }]);
  await active.acceptorSet?.change((now) => now && passEpoch(now, STORAGE_GROUP, 500), { timeoutMs: 3_000 });
  await stage.becomes('the old side serves', () => (active.serving?.epoch ?? 0) > 500, 5_000);
  await stage.sleep(20_000);
  await forceQuorum(stage, passive);
  const epoch = passive.serving?.epoch;
  await stage.stays('both serve', () => active.serving !== undefined, 3_000);
  stage.heal();
  await stage.becomes('the old node has stopped', () => active.serving === undefined && !active.isUp, 3_000);
  active.start();
  const servesAlone = () => active.serving === undefined && passive.serving?.epoch === epoch;
  await stage.stays('the survivor serves alone', servesAlone, 10_000);
}

test('forced quorum: the old majority is ahead in every number: it stops on first contact, and for good', async () => {
  await play(splitBrain);
});

test('forced quorum: planted bug, the forced set is only the next one: the old majority is seen to go on', async () => {
  await assert.rejects(play(splitBrain, { ports: forcedSetIsOnlyTheNext }), /the old node has stopped/);
});
