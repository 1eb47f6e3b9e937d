/** Writes that go past the system's cache, on a file system that does not take them, and on a disk that fails. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { noFaultyDisk as skip } from '../support/disk-faults.ts';
import { buildFaultyDisk, type FaultAction, faultyEnvironment } from '../support/faulty-disk.ts';

const PROGRAM = fileURLToPath(new URL('../support/flood-program.ts', import.meta.url));
const disk = skip === false ? buildFaultyDisk() : undefined;
after(() => disk && rmSync(disk.folder, { recursive: true, force: true }));

/** What became of the pack, and of the log file. */
async function floodWith(point: string, number: number, action: FaultAction): Promise<string> {
  assert.ok(disk !== undefined);
  const root = mkdtempSync(join(disk.folder, 'flood-'));
  const env = { ...process.env, ...faultyEnvironment(disk, root) };
  const fault = JSON.stringify({ point, number, action, ever: false });
  return (await promisify(execFile)(process.execPath, [PROGRAM, root, fault], { env })).stdout;
}

test('direct writes: the file system refuses the flag, or the size of the blocks: the bytes go through the cache', {
  skip,
}, async () => {
  assert.equal(await floodWith('open', 1, 'EINVAL'), 'whole whole');
  assert.equal(await floodWith('write', 1, 'EINVAL'), 'whole whole');
});

test('direct writes: only a half is written, which is no whole block: the rest follows', { skip }, async () => {
  assert.equal(await floodWith('write', 1, 'short'), 'whole whole');
});

test('direct writes: one fails, the first or a later one: no sync succeeds behind it', { skip }, async () => {
  assert.equal(await floodWith('write', 1, 'EIO'), 'DiskFailed DiskFailed');
  assert.equal(await floodWith('write', 10, 'ENOSPC'), 'DiskFull DiskFull');
});
