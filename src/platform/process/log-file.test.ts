import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, createReadStream, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { LogFile } from './log-file.ts';
import { loggerTo } from './pino-logger.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-log-file-'));
after(() => rmSync(folder, { recursive: true }));

/** More than a pipe takes before somebody reads. */
const LONG_LINE = `${'x'.repeat(200_000)}\n`;

test('log file: a write does not come back: nobody waits, the wait is told, and lines follow in order up to the bound', async () => {
  // A named pipe that nobody reads holds a writer as a disk that hangs does.
  const path = join(folder, 'held');
  execFileSync('mkfifo', [path]);
  const descriptor = openSync(path, 'r+');
  const clock = new ManualClock();
  const file = new LogFile(descriptor, LONG_LINE.length + 8, clock);
  let drops = 0;
  file.on('drop', () => drops++);
  for (const line of [LONG_LINE, 'one\n', 'two\n', 'dropped\n']) file.write(line);
  await clock.advance(7_000);
  assert.deepEqual([file.waitedMs, drops], [7_000, 1]);
  const read = createReadStream(path, 'utf8').toArray();
  await once(file, 'drain');
  closeSync(descriptor);
  assert.equal((await read).join(''), `${LONG_LINE}one\ntwo\n`);
  assert.equal(file.waitedMs, 0);
});

test('log file: a flood of lines: the first are written one by one, and the rest together after 100 ms', async () => {
  const path = join(folder, 'busy.log');
  const clock = new ManualClock();
  const file = new LogFile(openSync(path, 'a'), 1_000, clock);
  for (let number = 0; number < 8; number++) {
    file.write('a');
    await once(file, 'drain');
  }
  for (const line of 'bcd') file.write(line);
  await clock.advance(99);
  assert.deepEqual([readFileSync(path, 'utf8'), file.waitedMs], ['aaaaaaaa', 0]);
  await Promise.all([once(file, 'drain'), clock.advance(1)]);
  assert.equal(readFileSync(path, 'utf8'), 'aaaaaaaabcd');
});

test('log file: a warning or an error during a flood: it is written at once, after the lines before it', async () => {
  const path = join(folder, 'urgent.log');
  const file = new LogFile(openSync(path, 'a'), 10_000, new ManualClock());
  const logger = loggerTo(file, {});
  for (let number = 0; number < 8; number++) {
    logger.info({}, 'routine');
    await once(file, 'drain');
  }
  for (const level of ['warn', 'error'] as const) {
    logger.info({}, 'before');
    logger[level]({}, level);
    await once(file, 'drain');
  }
  const messages = Array.from(readFileSync(path, 'utf8').matchAll(/"msg":"(\w+)"/g), ([, message]) => message);
  assert.deepEqual(messages.slice(8), ['before', 'warn', 'before', 'error']);
});

test('log file: the process ends: what waits is written', async () => {
  const path = join(folder, 'host.log');
  const logger = JSON.stringify(new URL('./pino-logger.ts', import.meta.url).href);
  const program = `
    const logger = (await import(${logger})).pinoLogger({});
    for (let number = 1; number <= 100; number++) logger.info({ number }, 'line');
    process.exit(0);`;
  execFileSync(process.execPath, ['--input-type=module', '-e', program], { stdio: ['ignore', openSync(path, 'a')] });
  assert.equal(readFileSync(path, 'utf8').trimEnd().split('\n').length, 100);
});

test('log file: its disk is full: it is told, and the line still waits', {
  skip: process.platform !== 'linux',
}, async () => {
  const file = new LogFile(openSync('/dev/full', 'w'), 4, new ManualClock());
  file.write('one\n');
  await new Promise<void>((resolve) => file.once('error', resolve));
  let drops = 0;
  file.on('drop', () => drops++).write('two\n');
  assert.deepEqual([drops, file.flush()], [1, false]);
});
