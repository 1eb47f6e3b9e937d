/** Case 19 of the protocol: three copies on three nodes, a majority of whose disks is the register. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stopProcess } from '../../src/sim/faults/hang-faults.ts';
import { scenario } from '../../src/sim/scenario.ts';

const nodes = ['node1', 'node2', 'node3'];

test('case 19: three copies, one is slow: commits go on without it, it may not lead, and it joins again', async () => {
  await scenario(
    async (stage) => {
      const { active, cluster } = stage;
      const [quick, slow] = cluster.hosts.filter((host) => host !== active);
      assert(quick !== undefined && slow !== undefined);
      await stage.send(3);
      slow.disk.slowMs = 8_000;
      await stage.send(3);
      await stage.inSync([active, quick], 10_000);
      active.losePower();
      slow.disk.slowMs = 0;
      await stage.servesOn(quick, 20_000);
      await stage.send(3);
      active.start();
      await stage.sleep(10_000);
      await stage.well(20_000);
      await stage.inSync(cluster.hosts, 0);
    },
    { nodes },
  );
});

test('case 19: the leader of three dies: one of the two that hold everything leads, the third follows it', async () => {
  await scenario(
    async (stage) => {
      const { active, cluster } = stage;
      await stage.send(5);
      active.losePower();
      await stage.becomes('another one serves', () => cluster.serving !== undefined, 8_000);
      await stage.send(3);
      assert.equal((await stage.look()).messages.length, 8);
      assert.equal(cluster.group?.inSync.includes(active.name), false);
    },
    { nodes },
  );
});

test('case 19: the new leader loses its disk, and is filled by the old one, which slept: it does not lead with that', async () => {
  await scenario(
    async (stage) => {
      const { cluster } = stage;
      const [next, third, old] = cluster.hosts;
      assert(next !== undefined && third !== undefined && old !== undefined);
      await stage.move(old);
      await stage.deliver(2);
      await stage.sleep(3_000);
      const wake = stopProcess(cluster, old, 'service');
      stage.cut(old.name, next.name, third.name);
      await stage.servesOn(next, 8_000);
      // It need not wait for the old connection to time out, so all this happens before the next hint.
      third.killCopy('by hand');
      await stage.inSync([next, third], 5_000);
      await stage.deliver(1);
      next.loseCopyDisk();
      third.losePower();
      stage.heal();
      next.start();
      await stage.becomes('it has the old log', () => next.view?.durableLsn === old.view?.endLsn, 5_000);
      wake();
      await stage.sleep(10_000);
      assert.equal(cluster.serving, undefined);
      third.start();
      await stage.servesOn(third, 20_000);
      await stage.well();
      await stage.deliver(1);
      assert.equal((await stage.look()).messages.length, 4);
    },
    { nodes },
  );
});
