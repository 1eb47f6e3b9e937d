/**
 * Preloaded into every process of the cluster that budget.ts measures. SIGUSR2 starts V8's sampling profiler in the
 * main thread, and the next SIGUSR2 stops it and writes PID.cpuprofile into the folder that the module's URL names.
 */
import { renameSync, writeFileSync } from 'node:fs';
import { Session } from 'node:inspector';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

/** Each sample costs the thread a signal, so a shorter interval would distort what is measured. */
const SAMPLE_INTERVAL_US = 2_000;

const path = join(new URL(import.meta.url).searchParams.get('folder') ?? '.', `${process.pid}.cpuprofile`);
let session: Session | undefined;

function start(): void {
  session = new Session();
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.setSamplingInterval', { interval: SAMPLE_INTERVAL_US });
  session.post('Profiler.start');
}

function stop(running: Session): void {
  session = undefined;
  running.post('Profiler.stop', (error, result) => {
    if (error !== null) throw error;
    writeFileSync(`${path}.new`, JSON.stringify(result.profile));
    renameSync(`${path}.new`, path);
  });
  running.disconnect();
}

if (isMainThread) process.on('SIGUSR2', () => (session === undefined ? start() : stop(session)));
