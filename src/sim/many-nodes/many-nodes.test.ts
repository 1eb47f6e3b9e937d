/** tests/large/many-nodes.test.ts has 500 storage groups, which take a minute. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManyNodes } from './many-nodes.ts';
import { measureManyNodes, type NodeTraffic, startAndCalm, surviveOutage, trafficOf } from './measure-many-nodes.ts';

const GROUPS_PER_NODE = 2;

function trafficAt(nodes: number): Promise<NodeTraffic> {
  const world = new ManyNodes({ nodes, storageGroups: GROUPS_PER_NODE * nodes, partners: 1 });
  return world.run(() => startAndCalm(world).then(() => trafficOf(world)));
}

test('many nodes: 64 start at once, lose etcd and then a node: they settle, stay put, take over within 5 s, and each asks no more than one of a pair', async () => {
  const large = await measureManyNodes({ nodes: 64, storageGroups: GROUPS_PER_NODE * 64, partners: 1 });
  assert.ok(large.coldStartMs < 5_000 && large.takeoverMs < 5_000, JSON.stringify(large));
  assert.equal(large.activationsAfterOutage, 0);
  const pair = await trafficAt(2);
  for (const traffic of [await trafficAt(4), await trafficAt(8), large]) {
    assert.ok(traffic.requestsPerSecond <= 1.05 * pair.requestsPerSecond, JSON.stringify([pair, traffic]));
    assert.ok(traffic.bytesPerSecond <= 1.05 * pair.bytesPerSecond, JSON.stringify([pair, traffic]));
  }
});

for (const outage of ['refuses', 'hangs'] as const) {
  test(`many nodes: etcd ${outage} for 0.5 to 5 s: every storage group is served again where it was`, async () => {
    const world = new ManyNodes({ nodes: 4, storageGroups: 3 });
    await world.run(async () => {
      await startAndCalm(world);
      for (let outageMs = 500; outageMs <= 5_000; outageMs += outageMs < 3_000 ? 70 : 500) {
        const { activationsAfterOutage } = await surviveOutage(world, outage, outageMs);
        assert.equal(activationsAfterOutage, 0, `after ${outageMs} ms`);
      }
    });
  });
}
