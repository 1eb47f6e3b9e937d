import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { Copies } from '../../mailbox/testing/copies.ts';
import { MemoryStore } from '../../mailbox/testing/memory-store.ts';
import { MemoryJournal } from '../../store/testing/memory-journal.ts';
import { makeWorld } from '../../store/testing/store-world.ts';
import { fetchDirectorySettings } from './directory-settings.ts';

test('people settings: a new storage group has none, and the old one is away: nobody can say that there are none', async () => {
  const clock = new ManualClock();
  const [first, second] = [new Copies(clock), new Copies(clock, undefined, 'Second')];
  const finders = [first.finder(), second.finder()];
  second.activate('node1', new MemoryStore([]));
  await settle();
  assert.equal(await fetchDirectorySettings(finders), undefined);
  first.activate('node1', new MemoryStore([]));
  await settle();
  assert.deepEqual(await fetchDirectorySettings(finders), { settings: null });
});

test('people settings: one storage group hangs and one is behind: the others say it, and nothing older is believed', async () => {
  const clock = new ManualClock();
  const [hung, behind, current] = ['Hung', 'Behind', 'Current'].map((name) => {
    const { store } = makeWorld({ journal: new MemoryJournal({ commitsAtOnce: name !== 'Hung' }) });
    const copies = new Copies(clock, undefined, name);
    copies.activate('node1', store);
    return { settings: store.outbox.settings, finder: copies.finder() };
  });
  assert(hung && behind && current);
  for (const [index, { settings }] of [behind, hung, current].entries())
    await settings.replace([], { version: Math.min(index + 1, 2), stamp: 'a' }, '');
  await settle();
  assert.equal((await fetchDirectorySettings([hung.finder, behind.finder, current.finder], 2))?.version, 2);
  assert.equal(await fetchDirectorySettings([behind.finder], 2), undefined);
});
