import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../random.ts';
import { TimerQueue } from './timer-queue.ts';

test('agenda: thousands of times, set again and taken away: each comes once, at its last time, in order', () => {
  const random = new SeededRandom(1);
  const agenda = new TimerQueue();
  const times = new Map<number, number>();
  for (let step = 0; step < 5_000; step++) {
    const [id, atMs] = [random.below(1_000), random.below(100_000)];
    if (step % 7 === 0) {
      agenda.delete(id);
      times.delete(id);
    } else {
      agenda.set(id, atMs);
      times.set(id, atMs);
    }
  }
  const half = [...agenda.due(50_000)];
  assert.deepEqual(
    half.map((id) => times.get(id)),
    [...times.values()].filter((atMs) => atMs <= 50_000).sort((left, right) => left - right),
  );
  assert.equal(new Set(half).size, half.length);
  assert.equal(agenda.size, times.size - half.length);
  assert.equal([...agenda.due(50_000)].length, 0);
  assert.equal([...agenda.due(100_000)].length, times.size - half.length);
});
