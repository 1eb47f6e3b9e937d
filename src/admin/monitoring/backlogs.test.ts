import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Backlogs, backlogLimits } from './backlogs.ts';

function watching() {
  const backlogs = new Backlogs();
  return (second: number, left: number, copy = 'node2') => {
    const seen = backlogs.seen(copy, { kind: 'log', left }, second * 1_000);
    return seen && [seen.percent, seen.secondsLeft];
  };
}

test('backlogs: a copy works its log off: the time left follows from the pace, and the next backlog begins again', () => {
  const at = watching();
  assert.deepEqual(
    [at(0, 3), at(1, 400), at(11, 300), at(11, 50, 'node3')],
    [undefined, [0, null], [25, 30], [0, null]],
  );
  assert.deepEqual([at(41, 0), at(42, 100)], [undefined, [0, null]]);
});

test('backlogs: more comes than is done, or nobody has looked for long: no time is promised', () => {
  const at = watching();
  assert.deepEqual(
    [at(0, 100), at(5, 200), at(10, 100)],
    [
      [0, null],
      [0, null],
      [50, 5],
    ],
  );
  assert.deepEqual(at(11 + backlogLimits.forgottenMs / 1_000, 50), [0, null]);
});

test('backlogs: an index says how long it needs: that is shown from the first look on', () => {
  const seen = new Backlogs().seen('node2', { kind: 'index', left: 5_000, secondsLeft: 12 }, 0);
  assert.deepEqual(seen, { kind: 'index', left: 5_000, percent: 0, secondsLeft: 12 });
});
