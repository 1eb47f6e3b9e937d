import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ManualClock } from '../testing/manual-clock.ts';
import { MemoryNetwork } from '../testing/memory-network.ts';
import { DAY_MS } from '../units.ts';
import { Rpc } from '../wire/rpc.ts';
import { pollUntil } from './poll.ts';
import { scaledMs, unscaledMs } from './timeout-scale.ts';

const scaledBy = (scale: number) => ({ timeoutScale: () => scale });

test('timeout scale: any scale: the order of limits stays, the inverse holds, and a timer does not overflow', async () => {
  const limit = fc.integer({ min: 0, max: 24 * DAY_MS });
  await fc.assert(
    fc.property(fc.double({ min: 1, max: 32, noNaN: true }), limit, limit, (scale, one, other) => {
      const clock = scaledBy(scale);
      assert.equal(scaledMs({}, one), one);
      assert.equal(scaledMs(clock, one) < scaledMs(clock, other), one < other);
      assert.ok(Math.abs(scaledMs(clock, unscaledMs(clock, one)) - one) <= 1);
      assert.ok(scaledMs(clock, one) < 2 ** 31);
    }),
  );
});

test('timeout scale: a scale of 10: a request and a poll wait ten times as long', async () => {
  const [clock, network] = [Object.assign(new ManualClock(), scaledBy(10)), new MemoryNetwork()];
  network.host('node2').listen('node2/cluster', (channel) => channel.onFrame(() => undefined));
  const rpc = new Rpc(await network.host('node1').connect('node2/cluster', 1_000), { clock });
  const ended: string[] = [];
  rpc.ask('ping', Buffer.alloc(0), 1_500).catch((error: Error) => ended.push(error.message));
  void pollUntil(clock, { limitMs: 1_500, pauseMs: 100 }, () => false).then(() => ended.push('poll'));
  await clock.advance(14_900);
  assert.deepEqual(ended, []);
  await clock.advance(200);
  assert.deepEqual(ended, ['Cannot ask node2 for ping: no answer within 15000 ms', 'poll']);
});
