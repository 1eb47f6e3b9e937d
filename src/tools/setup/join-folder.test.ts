import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { keysFor } from './join-folder.ts';

test('join: the mount point of a new file system: counts as empty, until it has other files', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-join-'));
  t.after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'lost+found'));
  await keysFor(folder);
  mkdirSync(join(folder, 'photos'));
  await assert.rejects(keysFor(folder), /it is not empty \(photos\)/);
});
