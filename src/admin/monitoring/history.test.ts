import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as v from 'valibot';
import { MINUTE_MS } from '../../base/units.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { emptyQueue, noTraffic } from '../testing/fake-responses.ts';
import { overviewOf } from '../testing/overview-of.ts';
import type { ClusterOverview } from './cluster-overview.ts';
import {
  historySchema,
  historyUntil,
  mergeFailovers,
  noHistory,
  OverviewSampler,
  periods,
  type Reading,
  withReading,
} from './history.ts';

const START_MS = Date.UTC(2026, 0, 1);
const reading: Reading = {
  messages: 6,
  sent: 2,
  rejected: 1,
  replyMs: 10,
  commitMs: 4,
  waiting: 0,
  outgoing: 0,
  sessions: 3,
  behind: 1,
  freeBytes: 100,
  freeMemoryBytes: 9,
};

test('history: three days by the minute: each period keeps its length, and the longer ones sum up', () => {
  let history = noHistory;
  for (let minute = 0; minute < 3 * 24 * 60; minute++)
    history = withReading(history, START_MS + minute * MINUTE_MS, {
      ...reading,
      messages: minute % 2 === 0 ? 0 : 12,
      waiting: minute % 5,
      freeBytes: minute % 5 === 3 ? null : 100 - (minute % 5),
    });
  assert.deepEqual([history.hour.length, history.day.length, history.month.length], [60, 288, 36]);
  const { values, count } = history.month[7] ?? assert.fail();
  assert.deepEqual([count, values.waiting, values.freeBytes], [120, 4, 96]);
  assert.ok(Math.abs((values.messages ?? 0) - 6) < 1e-9);
  assert.deepEqual(v.parse(historySchema, JSON.parse(JSON.stringify(history))), history);
});

test('history: a clock that was an hour ahead is set right: what lies in the future is not shown, and it goes on', () => {
  const ahead = withReading(withReading(noHistory, START_MS, reading), START_MS + periods.hour.stepMs * 60, reading);
  const right = withReading(ahead, START_MS + MINUTE_MS, reading);
  assert.deepEqual(
    historyUntil(right, START_MS + MINUTE_MS).hour.map(({ atMs }) => atMs),
    [START_MS, START_MS + MINUTE_MS],
  );
});

test('history: readings: what hubs counted since the last picture, also when one of them began again', async () => {
  const picture = await overviewOf(new FakeCluster());
  const seen = (minute: number, counts: Readonly<Record<string, number>>): ClusterOverview => ({
    ...picture,
    atMs: START_MS + minute * MINUTE_MS,
    hosts: Object.entries(counts).map(([name, accepted]) => ({
      ...(picture.hosts[0] ?? assert.fail()),
      name,
      doors: [{ role: 'hub', faults: [], lost: [], traffic: trafficOf(accepted) }],
    })),
  });
  const reader = new OverviewSampler();
  assert.equal(reader.read(seen(0, { hub1: 100, hub2: 50 })).messages, null);
  const { messages, sent, rejected, replyMs, waiting } = reader.read(seen(2, { hub1: 110, hub2: 4 }));
  assert.deepEqual([messages, sent, rejected, waiting], [7, 3.5, 14, 4]);
  assert.ok(Math.abs((replyMs ?? 0) - 20) < 1e-9);
  assert.equal(reader.read(seen(3, { hub1: 110, hub2: 4 })).messages, 0);
});

function trafficOf(accepted: number) {
  const none = { deferred: 0, refused: 0, unanswered: 0 };
  return {
    ...noTraffic,
    sessions: 0,
    logins: { right: 0, wrong: 0, unavailable: 0 },
    messages: { accepted, ...none },
    sent: accepted / 2,
    rejected: accepted * 2,
    replyTimes: { upTo: [], sumSeconds: accepted / 50 },
    queues: [{ ...emptyQueue, storageGroup: 'First', messages: 2, bytes: 1, dumpsterMessages: 0, dumpsterBytes: 0 }],
  };
}

test('history: readings: how long commits took since the last picture, also when another copy leads now', async () => {
  const picture = await overviewOf(new FakeCluster());
  const reader = new OverviewSampler();
  const read = (count: number, sumMs: number) => {
    const groups = picture.groups.map((group) => ({ ...group, commitTimes: { count, sumMs } }));
    return reader.read({ ...picture, groups }).commitMs;
  };
  assert.deepEqual([read(100, 900), read(104, 908), read(104, 908), read(3, 9)], [null, 2, null, 3]);
});

test('history: takeovers: one that goes on is told again, and what the register has forgotten stays', () => {
  const story = {
    storageGroup: 'a',
    atMs: 0,
    from: 'A',
    to: 'B',
    noticed: '',
    decided: '',
    lost: '',
    unservedMs: null,
  };
  const known = [2, 1].map((epoch) => ({ ...story, epoch }));
  const told = [3, 2].map((epoch) => ({ ...story, epoch, unservedMs: 2_000 }));
  const joined = mergeFailovers(known, told);
  assert.deepEqual(
    joined.map(({ epoch, unservedMs }) => [epoch, unservedMs]),
    [
      [3, 2_000],
      [2, 2_000],
      [1, null],
    ],
  );
  assert.deepEqual(mergeFailovers(joined, []), joined, 'no register answers');
  assert.deepEqual(
    v.parse(historySchema, { hour: [], day: [], month: [] }),
    noHistory,
    'an old file without the newer values',
  );
});
