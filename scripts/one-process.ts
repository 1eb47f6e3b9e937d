/**
 * `node scripts/one-process.ts TAP-FILE LIMIT-MS FILE…`: what `node --test --test-isolation=none` does, but for one
 * thing. Node's runner follows every promise with an async hook, to tell which test an uncaught error belongs to. Tests
 * on a clock of their own make millions of promises, and take up to ten times as long for it. So that hook is left off.
 * An uncaught error still fails the run, and is printed without the name of a test.
 *
 * The reporters list failures when the process has nothing left to do. A test that has timed out may still be running,
 * so a failure is named at once, and a run in which nothing happens any more is ended.
 */
import { createHook } from 'node:async_hooks';
import { createWriteStream } from 'node:fs';
import { PassThrough } from 'node:stream';
import { run } from 'node:test';
import { dot, tap } from 'node:test/reporters';
import fc from 'fast-check';
import { SEED } from '../tests/support/seed.ts';

const [tapFile = '', limitMs, ...files] = process.argv.slice(2);
const SILENCE_MS = Math.ceil(Number(limitMs) * 1.2);

function skipNextHook(): void {
  const prototype = Object.getPrototypeOf(createHook({})) as { enable: (this: unknown) => unknown };
  const { enable } = prototype;
  prototype.enable = function skip() {
    prototype.enable = enable;
    return this;
  };
}

// For property tests that name no seed of their own.
fc.configureGlobal({ seed: SEED });
skipNextHook();
const events = run({ files, isolation: 'none', timeout: Number(limitMs) });
const silence = setTimeout(() => {
  console.log(
    `\nNo test has ended for ${SILENCE_MS} ms. These keep the process alive:`,
    process.getActiveResourcesInfo(),
  );
  process.exit(1);
}, SILENCE_MS).unref();
events.on('test:complete', () => silence.refresh());
events.on('test:fail', ({ name, details }) => {
  console.log(`\nFailed: ${name}: ${details.error.message.split('\n')[0]}`);
  process.exitCode = 1;
});
events.on('test:diagnostic', ({ message }) => message.startsWith('Error:') && console.log(message));
const copyOfEvents = (): PassThrough => events.pipe(new PassThrough({ objectMode: true }));
copyOfEvents().compose(dot).pipe(process.stdout);
copyOfEvents().compose(tap).pipe(createWriteStream(tapFile));
