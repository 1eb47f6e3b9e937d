import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { HANG_LIMIT_MS } from '../../base/testing/hang-limit.ts';

const PROGRAM = fileURLToPath(new URL('./testing/folder-program.ts', import.meta.url));

/** `value` after the time, unless `first` comes before. */
async function within<T>(first: Promise<T>, limitMs: number, value: T): Promise<T> {
  return await Promise.race([first, pause(limitMs, value, { ref: false })]);
}

/** The processes are killed first, also stopped ones: one that waits for the folder keeps creating a file in it. */
function newFolder(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-sole-'));
  const children: ChildProcess[] = [];
  t.after(async () => {
    await Promise.all(children.filter((child) => child.kill('SIGKILL')).map((child) => once(child, 'exit')));
    rmSync(folder, { recursive: true });
  });
  const start = (role: string) => {
    const child = spawn(process.execPath, [PROGRAM, role, folder], { stdio: ['ignore', 'pipe', 'inherit'] });
    children.push(child);
    return { child, taken: once(child.stdout, 'data') };
  };
  return { start };
}

test('role process: the one before it still ends: waits for its end, and only then has the folder', async (t) => {
  const folder = newFolder(t);
  const before = folder.start('copy');
  await before.taken;
  const next = folder.start('copy');
  const taken = next.taken.then(() => true);
  assert.equal(await within(taken, 1_000, false), false);
  before.child.kill('SIGTERM');
  assert.equal(await taken, true);
});

test('role process: the one before it is stopped and never ends: it is killed, but not a tool of an administrator', {
  skip: process.platform === 'linux' ? false : 'whose process it is can be seen on Linux only',
}, async (t) => {
  for (const [role, isKilled] of [
    ['copy', true],
    ['eseutil', false],
  ] as const) {
    const folder = newFolder(t);
    const before = folder.start(role);
    await before.taken;
    before.child.kill('SIGSTOP');
    const ended = once(before.child, 'exit').then(() => true);
    const next = folder.start('copy');
    assert.equal(await within(ended, isKilled ? HANG_LIMIT_MS : 5_000, false), isKilled, role);
    if (isKilled) await next.taken;
  }
});
