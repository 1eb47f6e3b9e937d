import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackgroundRest } from './background-rest.ts';

function machineOf(processors: number) {
  const now = { idleMs: 5_000, atMs: 0 };
  const rest = new BackgroundRest(() => ({ idleMs: now.idleMs, processors }));
  rest.after(0, 0);
  /** The rest behind a stretch of `workedMs`, in so many times that. */
  return ({ passedMs = 1_000, idleMs = 0, workedMs = 10 }) => {
    now.idleMs += idleMs;
    now.atMs += passedMs;
    return rest.after(workedMs, now.atMs) / workedMs;
  };
}

test('rest: little while others leave a processor, long on a busy machine, by what the last moments were like', () => {
  const restAfter = machineOf(2);
  assert.equal(restAfter({ idleMs: 1_200 }), 0.5);
  assert.equal(restAfter({ passedMs: 100 }), 0.5, 'it has looked just now');
  assert.equal(restAfter({}), 100);
  assert.equal(Math.round(restAfter({ idleMs: 740 })), 25);
});

test('rest: its own work: does not make the machine busy, and the gaps of a busy one are not for it', () => {
  const restAfter = machineOf(2);
  assert.equal(restAfter({ idleMs: 400, workedMs: 660 }), 0.5);
  assert.equal(restAfter({ idleMs: 250, workedMs: 130 }), 100);
});

test('rest: a single processor with little else to do, and many of which most are busy: it rests little', () => {
  assert.equal(machineOf(1)({ idleMs: 200, workedMs: 660 }), 0.5);
  assert.equal(machineOf(16)({ idleMs: 2_000 }), 0.5);
});

test("rest: by the machine's own clock: a number within its bounds", () => {
  const restMs = new BackgroundRest().after(10, 0);
  assert.ok(restMs >= 5 && restMs <= 1_000, String(restMs));
});

test('rest: one large message on a busy machine: the next one waits for seconds, not for minutes', () => {
  assert.equal(machineOf(2)({ passedMs: 10_000, workedMs: 1_500 }), 10);
});
