/** The largest cluster, in simulation (src/sim/many-nodes). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { measureManyNodes } from '../../src/sim/many-nodes/measure-many-nodes.ts';

test('many nodes: 64 with 500 storage groups start at once, lose etcd and then a node: they settle, stay put, and take over within 5 s', async (t) => {
  const figures = await measureManyNodes({ nodes: 64, storageGroups: 500 });
  t.diagnostic(JSON.stringify(figures));
  assert.ok(figures.coldStartMs < 10_000);
  assert.equal(figures.activationsAfterOutage, 0);
  assert.ok(figures.takeoverMs < 5_000);
});
