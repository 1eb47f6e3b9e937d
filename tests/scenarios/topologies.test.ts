/**
 * Copies that are not one on each of two hosts: on another disk of the same machine (LCR), and standby copies (SCR).
 * They are the same parts with other traits, so every checker watches them too.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scenario } from '../../src/sim/scenario.ts';

const LOCAL = 'node1:local';
const folder = '/disk2';
const nodes = ['node1', 'node2', 'node3'];

test('two disks: the one that serves dies under load: nobody serves until somebody says so, and nothing is lost', async () => {
  await scenario(
    async (stage) => {
      const { cluster } = stage;
      const [first, local] = [cluster.host('node1'), cluster.host(LOCAL)];
      assert.equal(stage.active, first);
      await stage.inSync([first, local], 5_000);
      await stage.send(5);
      stage.startLoad();
      await stage.sleep(1_000);
      first.failDisk();
      await stage.sleep(8_000);
      assert.equal(cluster.serving, undefined);
      await stage.activate(local);
      await stage.servesOn(local, 1_000);
      await stage.well();
      await stage.inSync([first, local], 5_000);
    },
    { nodes: ['node1'], locals: [LOCAL], traits: { [LOCAL]: { folder, isManual: true } } },
  );
});

for (const delayMs of [0, 300, 1_000]) {
  test(`two disks, async: the first one dies ${delayMs} ms after the first mail of all: it does not begin again empty`, async () => {
    await scenario(
      async (stage) => {
        const { cluster, active, passive } = stage;
        await stage.deliver();
        await stage.catchesUp(passive, 1_000);
        await stage.sleep(delayMs);
        active.failDisk();
        await stage.stays('nobody serves', () => cluster.serving === undefined, 8_000);
        await stage.activate(passive);
        assert.equal((await stage.look()).messages.length, 1);
      },
      { mode: 'async', nodes: ['node1'], locals: [LOCAL], traits: { [LOCAL]: { folder, isManual: true } } },
    );
  });
}

test('two disks: the second one may go on by itself: it serves within seconds, and the first one is reseeded', async () => {
  await scenario(
    async (stage) => {
      const { cluster } = stage;
      const [first, local] = [cluster.host('node1'), cluster.host(LOCAL)];
      stage.startLoad();
      await stage.inSync([first, local], 5_000);
      first.failDisk();
      await stage.servesOn(local, 5_000);
      await stage.well();
      local.failDisk();
      await stage.servesOn(first, 5_000);
      await stage.well();
    },
    { nodes: ['node1'], locals: [LOCAL], traits: { [LOCAL]: { folder } } },
  );
});

test('two nodes and a second disk: the node dies: the other one takes over, and all three are in sync again', async () => {
  await scenario(
    async (stage) => {
      const { cluster } = stage;
      await stage.inSync(cluster.hosts, 5_000);
      stage.startLoad();
      cluster.host('node1').losePower();
      await stage.servesOn(cluster.host('node2'), 8_000);
      await stage.sleep(2_000);
      cluster.host('node1').start();
      await stage.well();
      cluster.host(LOCAL).failDisk();
      await stage.sleep(2_000);
      assert.equal(stage.active, cluster.host('node2'), 'the loss of a passive disk moves nothing');
    },
    { locals: [LOCAL], traits: { [LOCAL]: { folder, isManual: true } } },
  );
});

test('standby: no mail waits for it, it is late, and it never leads by itself', async () => {
  const replayLagMs = 60_000;
  await scenario(
    async (stage) => {
      const { cluster } = stage;
      const standby = cluster.host('node3');
      const others = cluster.hosts.filter((host) => host !== standby);
      await stage.inSync(others, 5_000);
      await stage.send(10);
      standby.losePower();
      await stage.send(5);
      standby.start();
      await stage.well();
      await stage.inSync(others, 0);
      const { view } = standby;
      assert.ok((standby.database?.appliedLsn ?? 0) < (view?.durableLsn ?? 0), 'it has the log, and replays it later');
      for (const host of others) host.killCopy('both disks hang');
      await stage.sleep(500);
      assert.notEqual(cluster.serving, standby);
    },
    { nodes, traits: { node3: { standby: { replayLagMs, truncationLagMs: 0 } } } },
  );
});

test('standby: its source fails over with a loss: it has what the new one lacks, and follows it without a seed', async () => {
  await scenario(
    async (stage) => {
      const { active, cluster } = stage;
      const standby = cluster.host('node3');
      const heir = cluster.hosts.find((host) => host !== active && host !== standby);
      assert.ok(heir);
      await stage.deliver(5);
      await stage.becomes('all have them', () => heir.view?.endLsn === active.view?.endLsn, 5_000);
      stage.cut(active.name, heir.name);
      await stage.deliver(5);
      await stage.becomes('the standby copy has them', () => standby.view?.endLsn === active.view?.endLsn, 5_000);
      active.losePower();
      stage.heal();
      await stage.servesOn(heir, 8_000);
      await stage.deliver(5);
      await stage.becomes('it follows', () => standby.view?.endLsn === heir.view?.endLsn, 10_000);
      assert.ok(!cluster.story.lines.some((line) => line.includes('reseeded')));
    },
    { mode: 'async', nodes, traits: { node3: { standby: { replayLagMs: 60_000, truncationLagMs: 0 } } } },
  );
});

test('standby: all other copies are lost: by a word it leads with everything that reached it, late or not', async () => {
  await scenario(
    async (stage) => {
      const { cluster } = stage;
      const standby = cluster.host('node3');
      await stage.deliver(10);
      await stage.becomes('it has the log', () => standby.view?.endLsn === stage.active.view?.endLsn, 5_000);
      for (const host of cluster.hosts) if (host !== standby) host.failDisk();
      await stage.sleep(5_000);
      assert.equal(cluster.serving, undefined);
      await stage.activate(standby);
      await stage.servesOn(standby, 2_000);
      assert.equal((await stage.look()).messages.length, 10);
      assert.equal(cluster.group?.traits?.[standby.name]?.standby, undefined, 'from then on it is an ordinary copy');
    },
    { nodes, traits: { node3: { standby: { replayLagMs: 60_000, truncationLagMs: 0 } } } },
  );
});

test('two disks: the places are changed under load before a disk is taken out: nobody sees an error, and back again', async () => {
  await scenario(
    async (stage) => {
      const { cluster } = stage;
      const [first, local] = [cluster.host('node1'), cluster.host(LOCAL)];
      await stage.inSync([first, local], 5_000);
      stage.startLoad();
      for (const target of [local, first]) {
        await stage.sleep(500);
        await stage.move(target);
        await stage.servesOn(target, 1_000);
      }
      await stage.stopLoad();
      const refused = cluster.history.operations.filter(({ outcome }) => outcome !== 'acknowledged');
      assert.deepEqual(refused, []);
    },
    { nodes: ['node1'], locals: [LOCAL], traits: { [LOCAL]: { folder, isManual: true } } },
  );
});

test('two disks: the second one is suspended for maintenance: mail goes on, nothing reaches it, and resumed it may lead', async () => {
  await scenario(
    async (stage) => {
      const { active, passive: local } = stage;
      await stage.deliver(3);
      await stage.suspend(local);
      const { durableLsn } = local;
      await stage.deliver(5);
      assert.equal(local.durableLsn, durableLsn);
      await stage.inSync([active], 0);
      await stage.resume(local);
      await stage.well(5_000);
      await stage.move(local);
      await stage.sleep(1_000);
      assert.equal((await stage.look()).messages.length, 8);
    },
    { nodes: ['node1'], locals: [LOCAL], traits: { [LOCAL]: { folder, isManual: true } } },
  );
});

test('two disks: their machine loses its power: mail waits in the queue, and the first disk serves again without a word', async () => {
  await scenario(
    async (stage) => {
      const { active, cluster } = stage;
      await stage.send(3);
      active.losePower();
      await stage.send(2);
      assert.equal(cluster.queuedMessages, 2);
      active.start();
      await stage.servesOn(active, 8_000);
    },
    { nodes: ['node1'], locals: [LOCAL], traits: { [LOCAL]: { folder, isManual: true } } },
  );
});

test('standby: the disk of its only source dies, and that host lives on with the address: by a word it leads all the same', async () => {
  await scenario(
    async (stage) => {
      const { active, passive: standby, cluster } = stage;
      await stage.deliver(3);
      await stage.sleep(2_000);
      active.failDisk();
      await stage.stays('nobody serves', () => cluster.serving === undefined, 5_000);
      await stage.activate(standby);
      await stage.sleep(1_000);
      assert.equal((await stage.look()).messages.length, 3);
    },
    { frontEnds: true, traits: { node2: { standby: { replayLagMs: 60_000, truncationLagMs: 0 } } } },
  );
});

test('standby: its only source cannot open its files for a while: that makes way, and goes on without a word or a loss when it can', async () => {
  await scenario(
    async (stage) => {
      const { active, cluster } = stage;
      await stage.deliver(3);
      active.killCopy('its disk is full');
      active.disk.isFull = true;
      await stage.becomes('nobody owns it', () => cluster.group?.active === null, 20_000);
      active.disk.isFull = false;
      await stage.servesOn(active, 30_000);
      assert.equal(cluster.group?.lossy, undefined);
    },
    { traits: { node2: { standby: { replayLagMs: 60_000, truncationLagMs: 0 } } } },
  );
});
