/**
 * The process of one job: runs its files with node:test, and writes one JSON event per line to file descriptor 3.
 * Its only argument is the job as JSON.
 */
import { writeSync } from 'node:fs';
import { relative } from 'node:path';
import { after, beforeEach, run } from 'node:test';
import { inspect } from 'node:util';
import * as fc from 'fast-check';
import '../../tests/support/caller-proxy.ts';
import { SEED } from '../../tests/support/seed.ts';
import { CpuMeter } from './cpu-meter.ts';
import type { Job } from './plan.ts';
import { TimerTracker } from './timer-tracker.ts';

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
/** From the last test to the exit: 15 s in most groups. It only has to cover the closing of sockets and children. */
const exitLimitMs = timeoutMs / 60;
const meter = new CpuMeter();
/** The running file, with the totals at its start. The name is empty while the files are being loaded. */
let current: FileTimes = { file: '', wallSeconds: 0, cpuSeconds: 0 };
/** Each file's equal share of the loading, so that its recorded cost does not depend on its place in the batch. */
let loading = { wallSeconds: 0, cpuSeconds: 0 };
const timers = new TimerTracker(() => current.file || 'the top level of a module');

function send(event: WorkerEvent): void {
  writeSync(3, `${JSON.stringify(event)}\n`);
}

function switchTo(file: string): void {
  if (file === current.file) return;
  const previous = current;
  current = { file, wallSeconds: process.uptime(), cpuSeconds: Math.max(meter.seconds(), previous.cpuSeconds) };
  const wallSeconds = current.wallSeconds - previous.wallSeconds + loading.wallSeconds;
  const cpuSeconds = current.cpuSeconds - previous.cpuSeconds + loading.cpuSeconds;
  if (previous.file !== '') send({ kind: 'file', file: previous.file, wallSeconds, cpuSeconds });
  else loading = { wallSeconds: wallSeconds / files.length, cpuSeconds: cpuSeconds / files.length };
}

function failAsStillAlive(name: string): never {
  const resources = `These keep the process alive: ${process.getActiveResourcesInfo().join(', ')}.`;
  const detail = [resources, ...timers.files().map((file) => `A pending timer was set by ${file}.`)].join('\n');
  send({ kind: 'failed', name, detail });
  process.exit(1);
}

/** The timer is unreferenced, so it fires only if something else keeps the process alive. */
function expectExit(): void {
  setTimeout(() => failAsStillAlive(`the process outlives its last test, in ${current.file}`), exitLimitMs).unref();
}

fc.configureGlobal({ seed: SEED });
const events = run({ files, isolation: 'none', timeout: timeoutMs });
// A hook, because results are delivered only after the next test has begun.
events.once('test:enqueue', () => beforeEach((t) => switchTo(relative('.', t.filePath ?? current.file))));
// All files are loaded when the first test starts, so this hook runs after their own final hooks.
events.once('test:dequeue', () => {
  switchTo(relative('.', files[0] ?? ''));
  after(expectExit);
});
process.once('exit', () => switchTo(''));

// A hook that hangs is not ended by the timeout of the tests.
const watchdog = setTimeout(() => failAsStillAlive(`no test finishes in ${current.file}`), timeoutMs * 1.2).unref();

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
