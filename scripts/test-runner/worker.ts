/**
 * The process of one job: runs its files with node:test, and writes one JSON event per line to file descriptor 3.
 * Its only argument is the job as JSON.
 */
import { createHook } from 'node:async_hooks';
import { writeSync } from 'node:fs';
import { relative } from 'node:path';
import { beforeEach, run } from 'node:test';
import { inspect } from 'node:util';
import fc from 'fast-check';
import '../../tests/support/caller-proxy.ts';
import { SEED } from '../../tests/support/seed.ts';
import { CpuMeter } from './cpu-meter.ts';
import type { Job } from './plan.ts';

export interface FileTimes {
  readonly file: string;
  readonly wallSeconds: number;
  readonly cpuSeconds: number;
}

export type WorkerEvent =
  | ({ readonly kind: 'file' } & FileTimes)
  | { readonly kind: 'passed' | 'failed' | 'skipped'; readonly name: string; readonly detail: string }
  | { readonly kind: 'finished' };

const { group, files } = JSON.parse(process.argv[2] ?? '') as Job;
const timeoutMs = group.testTimeoutMinutes * 60_000;
const meter = new CpuMeter();
/** With the totals at its start. The first file is also charged for loading the whole batch. */
let current: FileTimes = { file: relative('.', files[0] ?? ''), wallSeconds: 0, cpuSeconds: 0 };

function send(event: WorkerEvent): void {
  writeSync(3, `${JSON.stringify(event)}\n`);
}

function switchTo(file: string): void {
  if (file === current.file) return;
  const previous = current;
  current = { file, wallSeconds: process.uptime(), cpuSeconds: Math.max(meter.seconds(), previous.cpuSeconds) };
  const wallSeconds = current.wallSeconds - previous.wallSeconds;
  send({ kind: 'file', file: previous.file, wallSeconds, cpuSeconds: current.cpuSeconds - previous.cpuSeconds });
}

/**
 * node:test follows every promise with an async hook, to attribute an uncaught error to a test. Tests on a simulated
 * clock create millions of promises, and take up to ten times as long with it. Without the hook, an uncaught error
 * still fails the job.
 */
function skipNextAsyncHook(): void {
  const prototype = Object.getPrototypeOf(createHook({})) as { enable: (this: unknown) => unknown };
  const { enable } = prototype;
  prototype.enable = function skip() {
    prototype.enable = enable;
    return this;
  };
}

fc.configureGlobal({ seed: SEED });
skipNextAsyncHook();
const events = run({ files, isolation: 'none', timeout: timeoutMs });
// A hook, because events are delivered only after the next test has begun.
events.once('test:enqueue', () => beforeEach((t) => switchTo(relative('.', t.filePath ?? current.file))));
process.once('exit', () => switchTo(''));

// A test that has timed out, or has leaked a socket, keeps the process alive.
const watchdog = setTimeout(() => {
  console.log('No test finishes any more. These keep the process alive:', process.getActiveResourcesInfo());
  process.exit(1);
}, timeoutMs * 1.2).unref();

events.on('test:complete', () => watchdog.refresh());
events.on('test:pass', ({ name, skip, details }) => {
  if (details.type === 'suite') return;
  console.log(`${(details.duration_ms / 1000).toFixed(1)} s: ${name}`);
  send({ kind: skip ? 'skipped' : 'passed', name, detail: typeof skip === 'string' ? skip : '' });
});
events.on('test:fail', ({ name, details: { error } }) => {
  send({ kind: 'failed', name, detail: inspect(error.cause ?? error) });
});
events.on('test:diagnostic', ({ message, file }) => {
  if (message.startsWith('Error:')) send({ kind: 'failed', name: 'uncaught error', detail: message });
  else if (file !== undefined) console.log(message);
});
events.on('test:summary', () => send({ kind: 'finished' }));
events.resume();
