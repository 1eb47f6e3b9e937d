import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { FIRST_LEVEL, HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { Announcements } from '../heartbeat/announcements.ts';
import { LeaseWatcher, leaseMarkOf, readClock } from '../lease.ts';
import { documentOf } from '../testing/documents.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { defaultTiming } from '../timing.ts';
import { WatchCache } from './watch-cache.ts';

test('C18: heartbeats announce renewals that the register lacks: the grace period ends all the same', async () => {
  const clock = new ManualClock();
  const announcements = new Announcements({ host: 'B', clock, timing: defaultTiming });
  announcements.sendThrough({ announce: () => undefined, hearsEveryPeer: () => true, silentMs: () => 0 });
  const cache = new WatchCache({ announcements, acceptors: [], clock });
  let stored = { ...documentOf(), formatLevel: HIGHEST_LEVEL };
  const watcher = new LeaseWatcher();
  let lease = 40;
  const poll = async (): Promise<'cached' | 'read'> => {
    const cached = cache.current();
    if (cached === undefined) cache.noteRead(stored, readClock(clock));
    const [group = ''] = Object.keys(stored.storageGroups);
    watcher.observe(present(leaseMarkOf(cached ?? stored, group), 'The group exists'), clock.monotonicMs());
    await clock.run(defaultTiming.watchMs);
    announcements.receive('A', { ...present(announcements.own, 'B has read'), incarnation: 3, lease: ++lease });
    return cached === undefined ? 'read' : 'cached';
  };
  for (let turn = 0; turn < 20; turn++) await poll();
  assert.ok(watcher.stoodStillForMs(clock.monotonicMs()) >= defaultTiming.graceMs);
  stored = { ...stored, nodes: { ...stored.nodes, A: { incarnation: 3, lease } } };
  assert.deepEqual([await poll(), await poll()], ['read', 'cached'], 'a true renewal ends the polling');
});

test('C18: a register that needs a lift: the heartbeats get no summary, which a peer might discard', () => {
  const clock = new ManualClock();
  const announcements = new Announcements({ host: 'B', clock, timing: defaultTiming });
  const cache = new WatchCache({ announcements, acceptors: [], clock });
  cache.noteRead({ ...documentOf(), formatLevel: FIRST_LEVEL }, readClock(clock));
  assert.equal(announcements.byHost.size, 0);
  cache.noteRead({ ...documentOf(), formatLevel: HIGHEST_LEVEL }, readClock(clock));
  assert.equal(announcements.own?.version, documentOf().version);
});
