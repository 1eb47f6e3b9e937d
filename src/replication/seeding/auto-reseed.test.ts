import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { replicationLimits } from '../limits.ts';
import { AutoReseed, type SeedNeed } from './auto-reseed.ts';
import type { SeedRequest } from './copy-seeding.ts';

const NEED: SeedNeed = { source: 'node1', reason: 'its log is gone' };

function world(seed: (order: SeedRequest) => Promise<void> = async () => undefined) {
  const clock = new ManualClock();
  const orders: SeedRequest[] = [];
  const state = { need: NEED as SeedNeed | undefined, isFollowing: false };
  const own = new AutoReseed({
    clock,
    logger: silentLogger,
    need: () => state.need,
    isFollowing: () => state.isFollowing,
    seed: (order) => {
      orders.push(order);
      return seed(order);
    },
  });
  return { clock, orders, state, own };
}

test('own seed: a copy has no log to go on with: it is seeded from whoever said so, with the brake on', async () => {
  const { own, orders, state } = world();
  await own.step();
  const { ownSeedBytesPerSecond: maxBytesPerSecond } = replicationLimits;
  assert.deepEqual(orders, [{ source: 'node1', maxBytesPerSecond, keepLog: false, byItselfBecause: NEED.reason }]);
  state.need = undefined;
  await own.step();
  assert.equal(orders.length, 1);
});

test('own seed: it needs the next one and the next: each comes later than the one before, until it has followed', async () => {
  const { own, orders, state, clock } = world();
  const secondsUntilNext = async (): Promise<number> => {
    const before = orders.length;
    for (let seconds = 0; ; seconds++) {
      await own.step();
      if (orders.length > before) return seconds;
      await clock.advance(1_000);
    }
  };
  const pauses: number[] = [];
  for (let seed = 0; seed < 12; seed++) pauses.push(await secondsUntilNext());
  assert.deepEqual(pauses, [0, 3, 6, 12, 24, 48, 96, 192, 384, 600, 600, 600]);
  state.isFollowing = true;
  await own.step();
  state.isFollowing = false;
  await secondsUntilNext();
  assert.equal(await secondsUntilNext(), 3);
});

test('own seed: it fails: the copy says why, and that it is tried again', async () => {
  const full = new Problem('DiskFull', 'Cannot seed this copy: the disk is full.');
  const { own, state } = world(() => Promise.reject(full));
  await own.step();
  assert.match(own.failure ?? '', /^Cannot seed this copy: the disk is full\. .*its log is gone; it will be retried/);
  state.isFollowing = true;
  await own.step();
  assert.equal(own.failure, null);
});
