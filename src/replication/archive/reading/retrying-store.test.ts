import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryProblem } from '../../../base/problem.ts';
import { ManualClock } from '../../../base/testing/manual-clock.ts';
import { namesIn } from '../object-store.port-suite.ts';
import { MemoryStore } from '../testing/memory-store.ts';
import { retryingStore } from './retrying-store.ts';

test('retrying store: away after its first response: is outlasted for an hour; before it, or refusing: is told soon', async () => {
  const [clock, store] = [new ManualClock(), new MemoryStore()];
  const lines = new Set<string>();
  const retrying = retryingStore(store, clock, (line) => lines.add(line));
  store.away = true;
  await Promise.all([assert.rejects(retrying.get('a'), { code: 'archive-unreachable' }), clock.advance(20_000)]);
  assert.match([...lines].join(), /^waiting for the store.*does not answer/);
  store.away = false;
  await retrying.put('a', Buffer.from('one'));
  store.away = true;
  const outlasted = retrying.get('a');
  await clock.advance(59 * 60_000);
  store.away = false;
  await clock.advance(10_000);
  assert.deepEqual(await outlasted, Buffer.from('one'));
  store.away = true;
  await Promise.all([assert.rejects(retrying.get('a'), { code: 'archive-unreachable' }), clock.advance(60 * 60_000)]);
  Object.assign(store, { away: false, refused: true });
  await assert.rejects(retrying.get('a'), { code: 'archive-refused' });
});

test('retrying store: a list that breaks off again and again: goes on behind the last name', async () => {
  class BreakingOff extends MemoryStore {
    override async *list(folder: string, after?: string) {
      for await (const object of super.list(folder, after)) {
        yield object;
        throw temporaryProblem('archive-unreachable', 'cut');
      }
    }
  }
  const [clock, store] = [new ManualClock(), new BreakingOff()];
  const names = Array.from({ length: 9 }, (_, index) => `a/${index}`);
  for (const name of names) await store.put(name, Buffer.of(1));
  const [listed] = await Promise.all([namesIn(retryingStore(store, clock), 'a/'), clock.advance(60_000)]);
  assert.deepEqual(listed, names);
});
