import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ManualClock } from '../../cluster/testing/manual-clock.ts';
import { StorageLocks } from './storage-lock.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-locks-'));
after(() => rmSync(folder, { recursive: true }));

test('locks on shared storage: a folder that keeps them: nobody else gets what one holds, until it lets go', () => {
  const [one, other] = [new StorageLocks(new ManualClock()), new StorageLocks(new ManualClock())];
  assert.deepEqual(one.run({ folder, step: 'hold' }), { isHeld: true });
  assert.deepEqual(other.run({ folder, step: 'try' }), { isHeld: true });
  assert.throws(() => other.run({ folder, step: 'hold' }), { code: 'LockTrialRuns', temporary: true });
  one.run({ folder, step: 'hold' }); // the command was given again
  assert.deepEqual(one.run({ folder, step: 'release' }), { isHeld: true });
  assert.deepEqual(readdirSync(folder), []);
  assert.deepEqual(other.run({ folder, step: 'try' }), { isHeld: false });
});

test('locks on shared storage: whoever gave the command died: the lock goes by itself, and that is told', async () => {
  const clock = new ManualClock();
  const [one, other] = [new StorageLocks(clock), new StorageLocks(clock)];
  one.run({ folder, step: 'hold' });
  await clock.run(60_000);
  assert.deepEqual(other.run({ folder, step: 'try' }), { isHeld: false });
  assert.deepEqual(one.run({ folder, step: 'release' }), { isHeld: false });
});
