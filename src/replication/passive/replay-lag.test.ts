import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { HOUR_MS } from '../../base/units.ts';
import { ReplayLag } from './replay-lag.ts';

/** A standby copy that receives one log file of ten records an hour. */
function standby(replayLagMs: number, truncationLagMs: number) {
  const clock = new ManualClock();
  const closedFiles: { lastLsn: number }[] = [];
  const files = { isOpen: true, log: { closedFiles } };
  let saved: Buffer | undefined;
  const disk = {
    size: async () => saved?.length,
    read: async () => saved ?? Buffer.alloc(0),
    writeAtomically: async (_name: string, bytes: Uint8Array) => {
      saved = Buffer.from(bytes);
    },
  };
  const options = { files, storage: { disk }, clock, logger: silentLogger };
  let lag: ReplayLag;
  const start = async (): Promise<void> => {
    lag = new ReplayLag({ ...options, lag: () => ({ replayLagMs, truncationLagMs }) });
    assert.equal(lag.limitLsn, 0);
    await clock.advance(1);
  };
  const limits = () => [lag.limitLsn, lag.logNeeds[0]?.lsn];
  const run = async (hours: number): Promise<void> => {
    for (let hour = 0; hour < hours; hour++) {
      closedFiles.push({ lastLsn: 10 * (closedFiles.length + 1) });
      limits();
      await clock.advance(HOUR_MS);
    }
  };
  return { clock, files, start, run, limits, savedBytes: () => saved?.length ?? 0 };
}

test('replay lag: a file is replayed and removed by the time since it arrived, whatever the date', async () => {
  const { clock, start, run, limits } = standby(5 * HOUR_MS, 3 * HOUR_MS);
  await start();
  await run(4);
  assert.deepEqual(limits(), [0, 0]);
  clock.jumpWall(50_000 * HOUR_MS);
  await run(6);
  assert.deepEqual(limits(), [60, 30]);
  clock.jumpWall(-60_000 * HOUR_MS);
  await run(2);
  assert.deepEqual(limits(), [80, 50]);
});

test('replay lag: a restart: the ages are kept, and the downtime does not count', async () => {
  const { clock, start, run, limits } = standby(5 * HOUR_MS, 0);
  await start();
  await run(10);
  assert.deepEqual(limits(), [60, 60]);
  await clock.advance(100 * HOUR_MS);
  await start();
  assert.deepEqual(limits(), [60, 60]);
});

test('replay lag: a short lag and a long truncation lag: the marks stay few, and files go about on time', async () => {
  const { start, run, limits, savedBytes } = standby(0, 1_000 * HOUR_MS);
  await start();
  await run(1_500);
  const [replayed, removed = 0] = limits();
  assert.equal(replayed, 15_000);
  assert(removed <= 5_010 && removed >= 4_900, `up to ${removed}`);
  assert(savedBytes() < 5_000, `${savedBytes()} bytes`);
});

test('replay lag: the log is closed while its tail is cut off: nothing is replayed and all is kept', async () => {
  const { files, start, run, limits } = standby(HOUR_MS, 0);
  await start();
  await run(3);
  files.isOpen = false;
  assert.deepEqual(limits(), [0, 0]);
});

test('replay lag: the log starts again from a seed: its new files are not taken for old ones', async () => {
  const { files, start, run, limits } = standby(2 * HOUR_MS, 0);
  await start();
  await run(5);
  files.log.closedFiles.length = 0;
  await run(1);
  assert.deepEqual(limits(), [0, 0]);
});
