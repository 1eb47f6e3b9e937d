import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { testNamelessFile } from '../../base/temp-file.port-suite.ts';
import { removeFolder } from './folders.ts';
import { tempFilesIn } from './temp-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-nameless-'));
process.once('exit', () => removeFolder(folder));

testNamelessFile('files without a name on the disk', tempFilesIn(join(folder, 'suite')));

test('files without a name: the folder shows none of them, and what a killed process left is gone', async () => {
  const coming = join(folder, 'coming');
  mkdirSync(coming);
  writeFileSync(join(coming, 'left'), 'half a message');
  const file = await tempFilesIn(coming)();
  await file.append([Buffer.from('here')]);
  assert.deepEqual(readdirSync(coming), []);
  await file.close();
});

test('files without a name: a few mebibytes are never synced; beyond that nothing piles up', async (t) => {
  const any = await open(folder);
  const { mock } = t.mock.method(Object.getPrototypeOf(any), 'datasync');
  await any.close();
  const openFile = tempFilesIn(join(folder, 'many'));
  const syncsFor = async (count: number): Promise<number> => {
    mock.resetCalls();
    const files = await Promise.all(Array.from({ length: count }, openFile));
    for (const file of files) await file.append([Buffer.alloc(1024 * 1024)]);
    for (const file of files) await file.close();
    return mock.callCount();
  };
  assert.deepEqual([await syncsFor(16), await syncsFor(20), await syncsFor(16)], [0, 4, 0]);
});

test('files without a name: an operation fails and is not awaited: the process has no unhandled rejection', async () => {
  const file = await tempFilesIn(join(folder, 'unawaited'))();
  await file.close();
  void file.append([Buffer.from('late')]);
  await assert.rejects(file.append([Buffer.from('later')]), { name: 'Problem' });
  await new Promise((resolve) => setImmediate(resolve));
});
