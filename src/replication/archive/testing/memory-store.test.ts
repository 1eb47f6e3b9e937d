import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../base/testing/manual-clock.ts';
import { namesIn, testObjectStore } from '../object-store.port-suite.ts';
import { MemoryStore } from './memory-store.ts';

testObjectStore('memory store', () => new MemoryStore());

test('memory store: slow and listing late: an object is read at once and listed later', async () => {
  const clock = new ManualClock();
  const store = Object.assign(new MemoryStore(clock), { delayMs: 10, listsLateMs: 100 });
  const put = store.put('a/1', Buffer.from('one'));
  assert.equal(store.objects.size, 0);
  await Promise.all([put, clock.advance(10)]);
  store.delayMs = 0;
  assert.deepEqual([await store.get('a/1'), await store.folders('')], [Buffer.from('one'), []]);
  await clock.advance(100);
  assert.deepEqual(await namesIn(store, 'a/'), ['a/1']);
});

test('memory store: faults: each has its code, and a put without an answer takes effect', async () => {
  for (const [fault, code] of Object.entries({ away: 'unreachable', full: 'full', refused: 'refused' })) {
    const store = Object.assign(new MemoryStore(), { [fault]: true });
    await assert.rejects(store.put('a', Buffer.from('one')), { code: `archive-${code}` });
    assert.equal(store.objects.size, 0);
  }
  const store = Object.assign(new MemoryStore(), { putAnswersToLose: 1 });
  await assert.rejects(store.put('a', Buffer.from('one')), { code: 'archive-unreachable' });
  store.damage('a');
  assert.deepEqual(await store.get('a'), Buffer.from('ooe'));
  store.lose('a');
  assert.equal(await store.get('a'), undefined);
  assert.deepEqual([store.puts, store.gets, store.fetchedBytes], [1, 2, 3]);
});
