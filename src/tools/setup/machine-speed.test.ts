import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { slowMachineWarning, warnIfSlow } from './machine-speed.ts';

const quick = { computeMs: 10, syncMs: 8, stallMs: 2 };

test('machine speed: a slow processor, disk or hypervisor: the warning names it and a time that is enough', () => {
  assert.equal(slowMachineWarning(quick, 1_900), undefined);
  for (const [slow, cause, seconds] of [
    [{ computeMs: 300 }, 'its processor is slow', 30],
    [{ syncMs: 250 }, 'its disk takes 250 ms', 10],
    [{ stallMs: 4_500 }, 'it stalled for 4500 ms', 60],
  ] as const) {
    const speed = { ...quick, ...slow };
    assert.match(slowMachineWarning(speed, 1_900) ?? '', new RegExp(`${cause}.*-TakeoverTime ${seconds}s$`));
    assert.equal(slowMachineWarning(speed, seconds * 1_000), undefined);
  }
  assert.match(slowMachineWarning({ ...quick, syncMs: 9_000 }, 60_000) ?? '', /Use a faster machine$/);
});

test('machine speed: the data folder does not exist yet: the measurement leaves nothing behind', async (t) => {
  const parent = mkdtempSync(join(tmpdir(), 'holdfast-speed-'));
  t.after(() => rmSync(parent, { recursive: true }));
  await warnIfSlow(join(parent, 'new', 'data'), undefined, () => undefined);
  assert.deepEqual(readdirSync(parent), []);
});
