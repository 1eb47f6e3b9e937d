import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { DAY_MS } from '../../base/units.ts';
import { MemoryDisk } from '../../log/testing/memory-disk.ts';
import { yieldTurn } from '../../platform/process/machine.ts';
import type { ArchiveSetup } from '../../replication/archive/archive-facts.ts';
import { CopyArchiving } from '../../replication/archive/copy-archiving.ts';
import { PIECE_SIZES } from '../../store/limits.ts';
import { CopyWithArchive } from '../testing/copy-with-archive.ts';

test('archive: its facts: a failure is as old as its first attempt, through a takeover; new settings begin anew', async (t) => {
  const { files } = await CopyWithArchive.started(t);
  const clock = new ManualClock();
  const unusable = (): ArchiveSetup => ({
    history: 'h',
    keepMs: DAY_MS,
    open: () => assert.fail('no credentials'),
  });
  let setup = unusable();
  let epoch: number | undefined;
  const role = () => ({ epoch, turn: 1, committedLsn: files.durableLsn, activeLsn: files.durableLsn });
  const copy = { ...PIECE_SIZES, storageGroup: 'g', files, role, clock, logger: silentLogger, yieldTurn };
  const archiving = new CopyArchiving(
    { ...copy, storage: { disk: new MemoryDisk() }, servedMs: () => 0, onPutAside: () => undefined },
    () => setup,
  );
  const after = async (ms: number) => {
    await clock.advance(ms);
    const { failingSeconds, activeSeconds } = archiving.facts() ?? assert.fail('no facts');
    return { failingSeconds, activeSeconds };
  };
  archiving.look();
  await after(0);
  assert.deepEqual(await after(70_000), { failingSeconds: 70, activeSeconds: 0 });
  epoch = 2;
  assert.deepEqual(await after(5_500), { failingSeconds: 75, activeSeconds: 5 });
  setup = unusable();
  assert.deepEqual(await after(3_500), { failingSeconds: 3, activeSeconds: 3 });
  await archiving.stop();
});
