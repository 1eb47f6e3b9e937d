/** J1 to J3: a node of a pair is replaced. The checkers fail if any change is acknowledged on one machine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { resumeCopy } from '../../src/cluster/register/configuration/configuration-changes.ts';
import { bothWays, cut } from '../../src/sim/faults/fault.ts';
import { Replacement, replacementOrders } from '../../src/sim/faults/node-replacement.ts';
import type { SimulatedHost } from '../../src/sim/host/simulated-host.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';
import { STORAGE_GROUP } from '../../src/sim/simulated-cluster.ts';
import { logOf } from '../support/witness-stage.ts';

const pair = { keeper: 'healthy', movesVotes: true, spares: ['node3'] } as const;

function replacing({ cluster }: Stage, old: SimulatedHost): Replacement {
  return new Replacement(cluster, new SeededRandom(1), old);
}

function stepsDone(stage: Stage): Promise<void> {
  return stage.becomes('the steps are done', () => stage.cluster.administrator.isDone, 30_000);
}

async function losePassive(stage: Stage): Promise<SimulatedHost> {
  const { passive } = stage;
  await stage.deliver(2);
  passive.losePower();
  passive.isGivenUp = true;
  await stage.deliver(3);
  return passive;
}

for (const mode of ['sync', 'sync-strict'] as const) {
  for (const order of replacementOrders) {
    test(`node replacement: ${mode}, ${order}, under load: mail is accepted throughout, and always on two machines`, async () => {
      await scenario(
        async (stage) => {
          const { cluster, active } = stage;
          const replacement = replacing(stage, await losePassive(stage));
          stage.startLoad();
          replacement.run(order);
          await stepsDone(stage);
          await stage.inSync([active, replacement.successor], 5_000);
          const votes = cluster.register.chosen()?.votes?.places.map(({ name }) => name);
          assert.deepEqual(votes?.toSorted(), [active.name, 'node3', cluster.share]);
          assert.equal(cluster.history.count('refused'), 0);
        },
        { ...pair, mode },
      );
    });
  }

  test(`node replacement: ${mode}, a running in-sync node is evicted under load: the log counts before the next change`, async () => {
    await scenario(
      async (stage) => {
        const replacement = replacing(stage, stage.passive);
        stage.startLoad();
        await stage.sleep(500);
        replacement.run('evict first');
        await stepsDone(stage);
      },
      { ...pair, mode },
    );
  });
}

test('node replacement: an in-sync node is evicted, and the owner fails before it has started a log: its next epoch starts one', async () => {
  await scenario(async (stage) => {
    const { cluster, active, passive } = stage;
    await stage.deliver(2);
    const replacement = replacing(stage, passive);
    replacement.evict();
    await stage.becomes('the copy is removed', () => cluster.group?.copies.length === 1, 5_000);
    assert.equal(cluster.group?.witnessLog, undefined);
    active.killCopy('it fails');
    await stage.deliver(3);
    replacement.join(false);
    replacement.seed();
    await stepsDone(stage);
  }, pair);
});

test('node replacement: evicted first, and the active node is destroyed after the seed: the new one takes over from the log', async () => {
  await scenario(async (stage) => {
    const { cluster, active } = stage;
    const replacement = replacing(stage, await losePassive(stage));
    const { successor } = replacement;
    replacement.evict();
    replacement.join(false);
    await stepsDone(stage);
    successor.beginCopy();
    await stage.catchesUp(successor, 5_000);
    successor.kill();
    await stage.deliver(4);
    await cluster.administrator.order((document) => resumeCopy(document, STORAGE_GROUP, successor.name));
    active.loseCopyDisk();
    successor.start();
    await stage.servesOn(successor, 15_000);
    assert.equal((await stage.look()).messages.length, 9);
    assert.equal(cluster.register.chosen()?.takeOvers?.at(-1)?.how, 'witness-log');
  }, pair);
});

test('node replacement: the active node is destroyed during the seed, and the old one returns: it takes over from the log', async () => {
  await scenario(async (stage) => {
    const { active } = stage;
    const old = await losePassive(stage);
    const replacement = replacing(stage, old);
    replacement.join(true);
    await stepsDone(stage);
    await stage.deliver(4);
    active.loseCopyDisk();
    old.isGivenUp = false;
    old.start();
    await stage.servesOn(old, 15_000);
    assert.equal((await stage.look()).messages.length, 9);
    replacement.seed();
  }, pair);
});

test('node replacement: the votes change while the active node reaches neither node: a log counts throughout', async () => {
  await scenario(async (stage) => {
    const { cluster, active, passive } = stage;
    await stage.deliver(2);
    const heal = cut(cluster, bothWays(active.name, [passive.name, 'node3']));
    stage.startLoad();
    await stage.becomes('the log counts', () => logOf(stage) !== undefined, 5_000);
    replacing(stage, passive).run('replace');
    await stage.becomes('the votes change', () => cluster.register.chosen()?.votes !== undefined, 30_000);
    await stage.stays('a log counts', () => logOf(stage) !== undefined, 4_000);
    heal();
    await stepsDone(stage);
  }, pair);
});
