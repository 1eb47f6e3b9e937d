import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, settle } from '../testing/manual-clock.ts';
import { Admission, admissionLimits } from './admission.ts';

const { sessionsAtOnce, openingMs, connectionsATurn, connectionPauseMs, waitingConnections } = admissionLimits;
const numbers = (length: number) => Array.from({ length }, (_, index) => index);

function start() {
  const clock = new ManualClock();
  const admission = new Admission(clock);
  const [opened, begun] = [new Map<string, () => void>(), [] as number[]];
  const open = async (storageGroup: string, mailboxes: readonly number[]) => {
    for (const [index, mailbox] of mailboxes.entries())
      void admission.session(storageGroup, mailbox).then((free) => opened.set(`${storageGroup} ${index}`, free));
    await settle();
  };
  const connect = (count: number) => {
    for (const number of numbers(count)) admission.connection(() => begun.push(number));
  };
  return { clock, opened, begun, open, connect };
}

test('admission: a crowd of sessions: each response of the copy lets in the next, in order', async () => {
  const { opened, open } = start();
  await open('mbx01', numbers(3 * sessionsAtOnce));
  for (const responses of numbers(2 * sessionsAtOnce)) {
    assert.deepEqual(
      [...opened.keys()],
      numbers(sessionsAtOnce + responses).map((number) => `mbx01 ${number}`),
    );
    opened.get(`mbx01 ${responses}`)?.();
    await settle();
  }
});

test('admission: one user opens many slow sessions: they open side by side, but leave places, and no connection waits', async () => {
  const { opened, begun, open, connect } = start();
  await open('mbx01', [...numbers(100).map(() => 1), 2]);
  connect(1);
  const expected = [...numbers(sessionsAtOnce / 2), 100].map((number) => `mbx01 ${number}`);
  assert.deepEqual([[...opened.keys()], begun], [expected, [0]]);
});

test('admission: sessions wait: connections begin after them, in order, a few in each turn', async () => {
  const { clock, opened, begun, open, connect } = start();
  await open('mbx01', numbers(sessionsAtOnce + 2));
  connect(3 * connectionsATurn);
  opened.get('mbx01 0')?.();
  await clock.advance(1);
  assert.deepEqual(begun, []);
  opened.get('mbx01 1')?.();
  await settle();
  assert.deepEqual(begun, numbers(connectionsATurn));
  await clock.advance(1);
  assert.deepEqual(begun, numbers(3 * connectionsATurn));
});

test('admission: a copy hangs: the users of another are served, and its own sessions go on slowly', async () => {
  const { clock, opened, begun, open, connect } = start();
  await open('hung', numbers(10 * sessionsAtOnce));
  await open('mbx02', [1]);
  assert.ok(opened.has('mbx02 0'));
  connect(10 * connectionsATurn);
  await clock.advance(connectionPauseMs);
  assert.deepEqual(begun, numbers(connectionsATurn));
  await clock.advance(openingMs - connectionPauseMs);
  assert.equal(opened.size, 2 * sessionsAtOnce + 1);
});

test('admission: more connections than may wait: the oldest begin at once', async () => {
  const { begun, open, connect } = start();
  await open('mbx01', numbers(sessionsAtOnce + 1));
  connect(waitingConnections + 2);
  assert.deepEqual(begun, [0, 1]);
});
