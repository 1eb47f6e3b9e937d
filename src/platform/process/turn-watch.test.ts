import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause, setImmediate as turn } from 'node:timers/promises';
import { TurnWatch } from './turn-watch.ts';

/** A watch discards the turns of its first seconds. These timers never fire, however slowly the test runs. */
function startWatch(context: TestContext): TurnWatch {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const started = new TurnWatch();
  context.mock.timers.reset();
  return started;
}

/** Idles for a second. Returns an upper bound for a turn since `startMs` that excludes the idle time. */
async function rest(startMs: number): Promise<number> {
  const before = performance.eventLoopUtilization();
  while (performance.eventLoopUtilization(before).idle < 900) await pause(1_000);
  await turn();
  return performance.now() - startMs - 500;
}

test('turn watch: a process at rest: rest is no turn', async (context) => {
  const startMs = performance.now();
  const watch = startWatch(context);
  const boundMs = await rest(startMs);
  assert.ok(watch.report().longestMs < boundMs);
});

test('turn watch: a socket is opened, and nothing comes: that rest is no turn either', async (context) => {
  const startMs = performance.now();
  const watch = startWatch(context);
  for (let count = 0; count < 3; count++) await turn();
  const server = createServer();
  context.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const boundMs = await rest(startMs);
  assert.ok(watch.report().longestMs < boundMs, `${watch.report().longestMs}`);
});

test('turn watch: one long turn among short ones: it is the longest', async (context) => {
  const watch = startWatch(context);
  assert.deepEqual(new TurnWatch().report(), { longestMs: 0, most999Ms: 0, mostProcessorMs: 0 });
  for (let count = 0; count < 3; count++) await turn();
  const untilMs = performance.now() + 60;
  while (performance.now() < untilMs);
  for (let count = 0; count < 3; count++) await turn();
  const { longestMs, most999Ms } = watch.report();
  assert.ok(longestMs >= 50, `${longestMs}`);
  assert.ok(most999Ms <= longestMs + 1);
});

test('turn watch: one turn works and a longer one waits: the processor time is that of the first', async (context) => {
  const watch = startWatch(context);
  for (let count = 0; count < 3; count++) await turn();
  const before = process.threadCpuUsage();
  for (let used = { user: 0, system: 0 }; used.user + used.system < 30_000;) used = process.threadCpuUsage(before);
  for (let count = 0; count < 3; count++) await turn();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);
  for (let count = 0; count < 3; count++) await turn();
  const { longestMs, mostProcessorMs = 0 } = watch.report();
  assert.ok(longestMs >= 390, `${longestMs}`);
  assert.ok(mostProcessorMs >= 29 && mostProcessorMs < 300, `${mostProcessorMs}`);
});
