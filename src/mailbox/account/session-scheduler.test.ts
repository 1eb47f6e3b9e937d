import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SessionScheduler } from './session-scheduler.ts';
import { TimeSlice } from './time-slice.ts';

const SLICE_MS = 5;

/** Time passes by work alone, and a turn is one of Node's. */
function thread() {
  let nowMs = 0;
  const after = (_delayMs: number, fire: () => void) => {
    setImmediate(fire);
    return () => undefined;
  };
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs, after };
  const turns = new SessionScheduler({ clock, sliceMs: SLICE_MS, yieldTurn: () => nextTurn() });
  const command = async (mailboxId: number, steps: number, stepMs = 1): Promise<number> => {
    const [slice, cameMs] = [new TimeSlice(clock, turns, mailboxId), nowMs];
    slice.begin();
    for (let step = 0; step < steps; step++) {
      while (slice.isOver()) await slice.step();
      nowMs += stepMs;
    }
    return nowMs - cameMs;
  };
  return { clock, command };
}

for (const sessions of [1, 10, 300])
  test(`session turns: one person keeps ${sessions} sessions busy: a turn has two slices, and another waits for two`, async () => {
    const { clock, command } = thread();
    let isOver = false;
    const all = Promise.all(Array.from({ length: sessions }, () => command(1, 50))).then(() => {
      isOver = true;
    });
    const waits: Promise<number>[] = [];
    for (let beforeMs = 0; !isOver; await nextTurn()) {
      assert.ok(clock.monotonicMs() - beforeMs <= 2 * SLICE_MS, `a turn of ${clock.monotonicMs() - beforeMs} ms`);
      beforeMs = clock.monotonicMs();
      waits.push(command(2, 1, 0));
    }
    await all;
    assert.equal(clock.monotonicMs(), sessions * 50);
    assert.ok(Math.max(...(await Promise.all(waits))) <= 2 * SLICE_MS);
  });

test('session turns: a thousand short commands come at once: they need few turns, and none is long', async () => {
  const { clock, command } = thread();
  let [done, turns] = [0, 0];
  for (let mailboxId = 1; mailboxId <= 1_000; mailboxId++) void command(mailboxId, 1, 0.125).then(() => done++);
  for (let beforeMs = 0; done < 1_000; await nextTurn()) {
    assert.ok(clock.monotonicMs() - beforeMs <= SLICE_MS);
    beforeMs = clock.monotonicMs();
    turns += 1;
  }
  assert.ok(turns <= 40, `${turns} turns`);
});
