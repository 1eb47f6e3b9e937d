import assert from 'node:assert/strict';
import { once } from 'node:events';
import { getPriority } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { BackgroundThrottle } from './background-throttle.ts';

function machineOf(processors: number) {
  const now = { idleMs: 5_000, servingMs: 7_000, atMs: 0 };
  const rest = new BackgroundThrottle(() => ({ ...now, processors }));
  rest.after({ processorMs: 0, passedMs: 0 }, 0);
  /** The rest behind a stretch of `workedMs`, in so many times that. */
  return ({ passedMs = 1_000, idleMs = 0, workedMs = 10, servingMs = 1_000 * processors, waitedMs = 0 }) => {
    now.servingMs += servingMs;
    now.idleMs += idleMs;
    now.atMs += passedMs;
    return rest.after({ processorMs: workedMs, passedMs: workedMs + waitedMs }, now.atMs) / workedMs;
  };
}

test('rest: little while others leave a processor, long on a busy machine, by what the last moments were like', () => {
  const restAfter = machineOf(2);
  assert.equal(restAfter({ idleMs: 1_200 }), 0.5);
  assert.equal(restAfter({ passedMs: 100 }), 0.5, 'it has looked just now');
  assert.equal(restAfter({}), 100);
  assert.equal(Math.round(restAfter({ idleMs: 740 })), 25);
});

test('rest: its own work: does not make the machine busy, and the gaps of a busy one are not for it', () => {
  const restAfter = machineOf(2);
  assert.equal(restAfter({ idleMs: 400, workedMs: 660 }), 0.5);
  assert.equal(restAfter({ idleMs: 250, workedMs: 130 }), 100);
});

test('rest: a single processor with little else to do, and many of which most are busy: it rests little', () => {
  assert.equal(machineOf(1)({ idleMs: 200, workedMs: 660 }), 0.5);
  assert.equal(machineOf(16)({ idleMs: 2_000 }), 0.5);
});

test('rest: only the indexes of copies keep the machine busy: none, until they wait for each other or mail comes', () => {
  const restAfter = machineOf(2);
  assert.equal(restAfter({ servingMs: 300, workedMs: 850 }), 0);
  assert.equal(restAfter({ servingMs: 300, workedMs: 200, waitedMs: 600 }), 5);
  assert.equal(restAfter({ servingMs: 900, workedMs: 100 }), 100);
});

test('rest: the mail that made it long has stopped: it is over at the next look', () => {
  const now = { idleMs: 0, servingMs: 0, processors: 2 };
  const rest = new BackgroundThrottle(() => ({ ...now }));
  rest.isQuiet(0);
  now.servingMs += 2_000;
  assert.equal(rest.after({ processorMs: 100, passedMs: 100 }, 1_000), 10_000);
  now.servingMs += 500;
  assert.equal(rest.isQuiet(1_250), false);
  now.idleMs += 500;
  assert.equal(rest.isQuiet(1_500), true);
});

test('rest: a thread that does background work: the one that serves keeps its priority', async () => {
  const before = getPriority();
  const source = `
    const { beginBackgroundWork } = require(${JSON.stringify(join(import.meta.dirname, 'background-throttle.ts'))});
    const times = beginBackgroundWork()();
    require('node:worker_threads').parentPort.postMessage({ ...times, nice: require('node:os').getPriority() });`;
  const [{ nice, servingMs }] = await once(new Worker(source, { eval: true }), 'message');
  assert.deepEqual([nice, getPriority()], [process.platform === 'linux' ? Math.max(1, before) : before, before]);
  assert.ok(servingMs > 0);
});

test('rest: one large message on a busy machine: the next one waits for seconds, not for minutes', () => {
  assert.equal(machineOf(2)({ passedMs: 10_000, servingMs: 18_500, workedMs: 1_500 }), 10);
});
