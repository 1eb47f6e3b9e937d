import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MAX_PAST_FAILOVERS } from './limits.ts';
import type { PastFailover } from './register/document-records.ts';
import { parseRegisterDocument } from './register/document-schema.ts';
import { type FailoverFindings, recordServed, withPastFailover } from './register/failover/past-failovers.ts';
import { ClusterWorld, GROUP } from './testing/cluster-world.ts';
import { documentOf } from './testing/documents.ts';

async function storiesAfter(world: ClusterWorld): Promise<readonly PastFailover[]> {
  await world.pass(1_000);
  return (await world.document()).takeOvers ?? [];
}

test('past takeovers: A dies: who had it, who took it, and for how long nobody served', async () => {
  const world = await ClusterWorld.running();
  assert.deepEqual(await storiesAfter(world), [], 'the first owner took it from nobody');
  world.kill('A');
  const unservedMs = await world.passUntil(() => world.copy('B').isServing);
  const [story, ...others] = await storiesAfter(world);
  assert.deepEqual(others, []);
  const { storageGroup, from, to, how, reason, missingGenerations } = story ?? assert.fail();
  assert.deepEqual([storageGroup, from, to, how], [GROUP, 'A', 'B', 'in-sync']);
  assert.deepEqual([reason, missingGenerations], [undefined, undefined]);
  // The last renewal may be from just before the death, or half a second old.
  assert(
    Math.abs((story?.unservedMs ?? 0) - unservedMs) < 500,
    `${story?.unservedMs} ms are told, ${unservedMs} are true`,
  );
});

test('past takeovers: a move and a stop: the reason is told; an owner that begins again is no takeover', async () => {
  const world = await ClusterWorld.running();
  assert.equal((await world.clock.until(world.service('A').handOff(GROUP, 'B'))).kind, 'moved');
  const [move, ...others] = await storiesAfter(world);
  assert.deepEqual([move?.how, move?.from, move?.to, others.length], ['move', 'A', 'B', 0]);
  assert((move?.unservedMs ?? Number.NaN) < 500, 'it serves, and says so');
  await world.clock.until(world.service('B').stop());
  await world.passUntil(() => world.copy('A').isServing);
  const [, stop] = await storiesAfter(world);
  assert.deepEqual([stop?.from, stop?.to, stop?.reason], ['B', 'A', 'the cluster service stops']);
  world.kill('A');
  world.kill('B');
  world.start('A');
  await world.passUntil(() => world.copy('A').isServing);
  assert.equal((await storiesAfter(world)).length, 2);
});

test('past takeovers: async, and records are missing: the story says so', async () => {
  const world = await ClusterWorld.running({ inSync: ['A'], mode: 'async' });
  world.copy('B').facts = { ...world.copy('B').facts, durableLsn: 900, generation: 8 };
  world.kill('A');
  await world.passUntil(() => world.copy('B').isServing);
  const [story] = await storiesAfter(world);
  assert.deepEqual([story?.how, story?.missingGenerations], ['dial', 2]);
});

test('past takeovers: whatever a clock or a reason is: the register takes it, and keeps the last ones only', async () => {
  const anyNumber = fc.oneof(fc.double(), fc.integer());
  const told = fc.record({
    reason: fc.string({ maxLength: 2_000 }),
    atMs: anyNumber,
    silentMs: anyNumber,
    since: anyNumber,
  });
  await fc.assert(
    fc.property(fc.array(told, { maxLength: 2 * MAX_PAST_FAILOVERS }), (all) => {
      let document = documentOf();
      for (const [index, { since, ...facts }] of all.entries()) {
        const story: FailoverFindings = {
          storageGroup: GROUP,
          epoch: index,
          from: 'A',
          to: 'B',
          how: 'in-sync',
          lossy: null,
          ...facts,
        };
        document = withPastFailover(document, story);
        document =
          recordServed(document, { storageGroup: GROUP, copy: 'B', epoch: index, sinceMs: since }) ?? assert.fail();
      }
      assert.equal(parseRegisterDocument(document).takeOvers?.length ?? 0, Math.min(all.length, MAX_PAST_FAILOVERS));
      for (const { atMs } of document.takeOvers ?? []) assert.doesNotThrow(() => new Date(atMs).toISOString());
    }),
  );
});
