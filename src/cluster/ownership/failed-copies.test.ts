import assert from 'node:assert/strict';
import { test } from 'node:test';
import { watchedView } from '../decisions/hang.ts';
import { ClusterWorld, GROUP } from '../testing/cluster-world.ts';
import type { FakeCopy } from '../testing/fake-copy.ts';

/** It does nothing that it is told any more, and would answer whoever it can for as long as its lease runs. */
function hang(copy: FakeCopy): void {
  copy.facts = watchedView(copy.facts, { of: 'disk', isHung: true }, '/disk');
  copy.stepDown = () => new Promise(() => undefined);
}

test('failed copies: the active one hangs and does not step down: the other serves, but only when its lease is over', async () => {
  const world = await ClusterWorld.running();
  hang(world.copy('A'));
  await world.passUntil(() => world.copy('B').isServing, 2_500);
  assert.match((await world.document()).takeOvers?.at(-1)?.reason ?? '', /the disk with \/disk hangs/);
});

test('failed copies: a process is ended because it hung: the other copy serves, without a restart in place', async () => {
  const world = await ClusterWorld.running();
  world.copy('A').isDead = true;
  assert.equal(await world.clock.until(world.service('A').copyDied(GROUP, 'A', true)), 'give-up');
  await world.passUntil(() => world.copy('B').isServing, 1_000);
});

test('failed copies: the process that was started again dies before it serves: the group is given up', async () => {
  const world = await ClusterWorld.running();
  await world.clock.until(world.service('A').copyDied(GROUP));
  const starting = world.restartCopy('A');
  starting.facts = { ...starting.facts, state: 'starting' };
  world.service('A').attach(GROUP, starting);
  await world.clock.until(world.service('A').copyDied(GROUP));
  assert.equal((await world.group()).givenUpBy, 'A');
});

test('failed copies: it hangs and no other copy may lead: it is kept, until an administrator names another one', async () => {
  const world = await ClusterWorld.running({ inSync: ['A'] });
  assert.equal(await world.clock.until(world.service('A').release(GROUP)), 'refused', 'one that serves stays');
  hang(world.copy('A'));
  await world.pass(30_000);
  assert.equal((await world.clock.until(world.service('B').force(GROUP))).kind, 'not-moved');
  assert.equal(await world.clock.until(world.service('A').release(GROUP)), 'changed');
  await world.pass(300);
  assert.deepEqual(await world.clock.until(world.service('B').force(GROUP)), { kind: 'moved' });
  await world.pass(1_000);
  assert(world.copy('B').isServing);
});
