import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import { Archive } from './archive.ts';
import {
  chooseHistory,
  type HistoryAbout,
  type HistoryChoice,
  historiesIn,
  historyAtTime,
  newHistoryId,
  putHistory,
} from './histories.ts';
import { MemoryStore } from './testing/memory-store.ts';

function bucket() {
  const [store, random] = [new MemoryStore(), new SeededRandom(1)];
  const top = (key = 1): Archive => new Archive({ store, key: Buffer.alloc(32, key), random });
  const begin = async (startedMs: number, about: Partial<HistoryAbout> = {}, key = 1): Promise<string> => {
    const id = newHistoryId(top(key), startedMs);
    await putHistory(top(key), { id, cluster: 'firm', family: 'a', startedMs, ...about });
    return id;
  };
  const chosen = async (choice: HistoryChoice = {}, key = 1) =>
    chooseHistory(await historiesIn(top(key)), choice, 'there');
  return { store, top, begin, chosen };
}

test('histories: a cluster that was restored twice: the newest is chosen, or the one of the time asked for', async () => {
  const { top, begin, chosen } = bucket();
  const first = await begin(100);
  const second = await begin(200, { parent: first });
  const third = await begin(300, { parent: first });
  assert.deepEqual(
    [await chosen(), await chosen({ untilMs: 250 }), await chosen({ untilMs: 50 })],
    [third, second, first],
  );
  const found = await historiesIn(top());
  assert.deepEqual(
    [350, 250, 50].map((timeMs) => historyAtTime(found, third, timeMs)),
    [third, first, first],
  );
});

test('histories: two clusters with one path: their keys keep them apart, or the administrator must choose', async () => {
  const { begin, chosen } = bucket();
  const [ours, theirs] = [await begin(100), await begin(200, { cluster: 'other', family: 'b' }, 2)];
  assert.deepEqual([await chosen(), await chosen({}, 2)], [ours, theirs]);
  const third = await begin(300, { cluster: 'third', family: 'c' });
  await assert.rejects(chosen(), {
    code: 'BackupAmbiguous',
    message: new RegExp(`--history: ${ours} \\(firm.*${third} \\(third`),
  });
  assert.equal(await chosen({ id: ours }), ours);
});

test('histories: nothing there, a wrong key, a wrong id: each is named', async () => {
  const { begin, chosen } = bucket();
  await assert.rejects(chosen(), /there is no archive/);
  const id = await begin(100);
  await assert.rejects(chosen({}, 2), { code: 'ArchiveKeyWrong' });
  await assert.rejects(chosen({ id: 'x' }), new RegExp(`no history x. This key opens ${id}`));
});

test('histories: the newest is damaged: an older one does not pass for it', async () => {
  const { store, begin, chosen } = bucket();
  await begin(100);
  const newest = await begin(200);
  store.damage(`${newest}/about`);
  await assert.rejects(chosen(), {
    code: 'ArchiveDamaged',
    message: new RegExp(`${newest}/about is damaged.*--history`),
  });
  assert.equal(await chosen({ id: newest }), newest);
});
