/** Counts work in each turn of Node's event loop, for tests that must not depend on the machine's speed. */
import type { TestContext } from 'node:test';

/** The most that `work` was given in one turn, until the test ends. */
export function countInTurns(t: TestContext): { work: (amount: number) => void; most: () => number } {
  let [now, most] = [0, 0];
  let turn = setImmediate(function next() {
    now = 0;
    turn = setImmediate(next);
  });
  t.after(() => clearImmediate(turn));
  const work = (amount: number): void => {
    now += amount;
    most = Math.max(most, now);
  };
  return { work, most: () => most };
}
