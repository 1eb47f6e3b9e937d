import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { getPriority } from 'node:os';
import { test } from 'node:test';
import { lowerPriorityOf, SERVICE_LEAD } from './priority.ts';
import { tellsEffort, threadsOf } from './thread-effort.ts';

test('priority: a process has started its threads already: all are lowered, and its end is no error', {
  skip: !tellsEffort && 'needs Linux',
}, async (t) => {
  const child = spawn(process.execPath, ['--eval', 'console.log(); process.stdin.resume()']);
  t.after(() => child.kill());
  await once(child.stdout, 'data');
  const { pid = assert.fail() } = child;
  lowerPriorityOf(pid);
  const nices = threadsOf(pid).map(({ id }) => getPriority(id));
  assert.ok(nices.length > 1);
  assert.deepEqual(new Set(nices), new Set([Math.min(getPriority() + SERVICE_LEAD, 19)]));
  child.kill();
  await once(child, 'close');
  lowerPriorityOf(pid);
});
