import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, settle } from '../base/testing/manual-clock.ts';
import { Copies } from '../mailbox/testing/copies.ts';
import { MemoryStore } from '../mailbox/testing/memory-store.ts';
import { askForPeopleSettings } from './people-settings.ts';

test('people settings: a new storage group has none, and the old one is away: nobody can say that there are none', async () => {
  const clock = new ManualClock();
  const [first, second] = [new Copies(clock), new Copies(clock, undefined, 'Second')];
  const finders = [first.finder(), second.finder()];
  second.activate('node1', new MemoryStore([]));
  await settle();
  assert.equal(await askForPeopleSettings(finders), undefined);
  first.activate('node1', new MemoryStore([]));
  await settle();
  assert.equal(await askForPeopleSettings(finders), null);
});
