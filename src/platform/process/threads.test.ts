import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { tellsEffort } from './thread-effort.ts';
import { startThread } from './threads.ts';

const skip = tellsEffort ? false : 'only Linux tells what a thread does';
const LIMIT_MS = 400;

function threadOf(program: string) {
  const file = new URL(`data:text/javascript,${encodeURIComponent(program)}`);
  return startThread(file, { name: 'test', limitMs: LIMIT_MS });
}

for (const [what, program] of Object.entries({
  'a loop': 'for (;;);',
  'a deadlock': 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);',
})) {
  test(`threads: one hangs in ${what}: its owner hears an error that names it, and it ends`, { skip }, async () => {
    const worker = threadOf(program);
    const ended = new Promise((resolve) => worker.once('exit', resolve));
    const [error] = await once(worker, 'error');
    assert.match(String(error), /the thread "test \d+" has made no progress/);
    await ended;
  });
}

for (const [what, program] of Object.entries({
  rests: `setTimeout(() => undefined, ${3 * LIMIT_MS});`,
  'reads in one long turn': `
    import { readFileSync } from 'node:fs';
    for (const end = Date.now() + ${3 * LIMIT_MS}; Date.now() < end; ) readFileSync('/proc/self/status');`,
})) {
  test(`threads: one ${what} for longer than its limit: it is left alone`, { skip }, async () => {
    assert.deepEqual(await once(threadOf(program), 'exit'), [0]);
  });
}
