import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { replaceFile } from './synced-files.ts';

test('synced files: a text or bytes replace a file: they are synced before the rename, and the folder after it', (t) => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'holdfast-synced-'));
  const path = join(folder, 'note');
  fs.writeFileSync(path, 'old');
  const synced: string[] = [];
  const watch = t.mock.method(fs, 'fsyncSync', (descriptor: number) => {
    synced.push(`${fs.fstatSync(descriptor).isFile() ? 'file' : 'folder'} at ${fs.readFileSync(path, 'utf8')}`);
  });
  syncBuiltinESMExports();
  try {
    for (const text of ['text', Buffer.from('bytes')]) replaceFile(path, text);
  } finally {
    watch.mock.restore();
    syncBuiltinESMExports();
    fs.rmSync(folder, { recursive: true });
  }
  assert.deepEqual(synced, ['file at old', 'folder at text', 'file at text', 'folder at bytes']);
});
