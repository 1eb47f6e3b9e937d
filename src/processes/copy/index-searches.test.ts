import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Steps } from '../../base/async/turns.ts';
import { IndexSearches } from './index-searches.ts';

/** A search has as many steps of 10 ms as its folder's id. Folder 0 fails. */
function thread() {
  const state = { nowMs: 0, begun: 0, sent: [] as string[], planned: [] as (() => void)[] };
  function* search(steps: number): Steps<undefined> {
    state.begun += 1;
    assert.ok(steps > 0);
    for (let step = 0; step < steps; step++) {
      state.nowMs += 10;
      yield;
    }
    return undefined;
  }
  const searches = new IndexSearches({
    begin: ({ scope }) => search(Number(scope)),
    send: (message) => state.sent.push(message.type === 'answer' ? `answer ${message.id}` : message.type),
    onFailure: () => state.sent.push('failure'),
    nowMs: () => state.nowMs,
    soon: (work) => state.planned.push(work),
  });
  const add = (steps: number) => searches.add({ type: 'search', id: steps, scope: steps, questions: [] });
  const finish = (): readonly string[] => {
    while (state.planned.length > 0) state.planned.shift()?.();
    return state.sent;
  };
  return { state, searches, add, finish };
}

test('index searches: a long one comes first: the others are answered before it, and it gives signs of life', () => {
  const { add, finish } = thread();
  for (const steps of [60, 3, 0]) add(steps);
  assert.deepEqual(finish(), ['failure', 'answer 0', 'answer 3', 'searching', 'searching', 'answer 60']);
});

test('index searches: the index is replaced meanwhile: a search begins again, and is answered once', () => {
  const { state, searches, add, finish } = thread();
  add(3);
  searches.restart();
  assert.deepEqual([finish(), state.begun], [['answer 3'], 2]);
});
