import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BackgroundRest } from './background-rest.ts';

test('rest: little on a machine with nothing else to do, long on a busy one, by what the last moments were like', () => {
  const times = { idle: 1_000, total: 5_000 };
  const pass = (idle = 0, busy = 0) => {
    times.idle += idle;
    times.total += idle + busy;
  };
  const rest = new BackgroundRest(() => ({ ...times }));
  pass(600, 400);
  assert.equal(rest.after(10, 1_000), 5);
  pass(0, 1_000);
  assert.equal(rest.after(10, 1_100), 5, 'it has looked just now');
  pass(0, 1_000);
  assert.equal(rest.after(10, 2_000), 400);
  pass(100, 900);
  assert.equal(Math.round(rest.after(16, 3_000)), 166);
  assert.equal(Math.round(rest.after(16, 4_000)), 166, 'no time has passed by that clock');
});

test("rest: by the machine's own clock: a number within its bounds", () => {
  const restMs = new BackgroundRest().after(10, 0);
  assert.ok(restMs >= 5 && restMs <= 400, String(restMs));
});
