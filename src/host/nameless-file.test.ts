import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { testNamelessFile } from '../transport/nameless-file.port-suite.ts';
import { removeFolder } from './folders.ts';
import { namelessFiles } from './nameless-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-nameless-'));
process.once('exit', () => removeFolder(folder));

testNamelessFile('files without a name on the disk', namelessFiles(join(folder, 'suite')));

test('files without a name: the folder shows none of them, and what a killed process left is gone', async () => {
  const coming = join(folder, 'coming');
  mkdirSync(coming);
  writeFileSync(join(coming, 'left'), 'half a message');
  const file = await namelessFiles(coming)();
  await file.append([Buffer.from('here')]);
  assert.deepEqual(readdirSync(coming), []);
  await file.close();
});
