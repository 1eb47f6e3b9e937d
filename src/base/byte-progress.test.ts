import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { ByteProgress } from './byte-progress.ts';
import { ManualClock } from './testing/manual-clock.ts';
import { MIB } from './units.ts';

test('byte progress: a line for every tenth, with the rate and the time left, and none beyond the whole', async () => {
  const clock = new ManualClock();
  const said: string[] = [];
  const progress = new ByteProgress(clock, 10 * MIB, (line) => said.push(line));
  equal(progress.secondsLeft, null);
  for (const bytes of [MIB / 2, MIB / 2, 4 * MIB, 5 * MIB, MIB]) {
    await clock.advance(1_000);
    progress.add(bytes);
  }
  deepEqual(said, [
    '0 % of 10.0 MiB',
    '10 % of 10.0 MiB, 0.5 MiB/s, 18 s left',
    '50 % of 10.0 MiB, 1.7 MiB/s, 3 s left',
    '100 % of 10.0 MiB, 2.5 MiB/s, 0 s left',
  ]);
});
