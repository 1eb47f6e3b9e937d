import assert from 'node:assert/strict';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { importLimits } from '../../transfer/import/limits.ts';
import { folderWith } from '../../transfer/import/testing/old-files.ts';
import { DOWNLOADS_PREFIX, ImportLeftovers } from './import-leftovers.ts';

const OWNER = { storageGroup: 'First', mailbox: 'anna@example.test' };

async function interruptedImport() {
  const folder = folderWith({ 'fetched-1/1': 'left by an earlier version', 'notes.json': '{}' });
  const path = join(folder, `${DOWNLOADS_PREFIX}1`);
  const host = { ageMs: 0, freeBytes: Infinity, removed: '' };
  const leftovers = new ImportLeftovers(folder, {
    wallMs: () => statSync(path).mtimeMs + host.ageMs,
    freeBytes: () => Promise.resolve(host.freeBytes),
    isRemoved: ({ mailbox }) => Promise.resolve(mailbox === host.removed),
    remove: (unused) => rm(unused, { recursive: true }),
  });
  await assert.rejects(leftovers.use(path, OWNER, () => Promise.reject(new Error('the mailbox is full'))));
  return { folder, path, host, leftovers };
}

test('import leftovers: a failed run keeps its downloads, and a successful one removes them', async () => {
  const { folder, path, leftovers } = await interruptedImport();
  assert.deepEqual([await leftovers.sweep(), existsSync(path)], [true, true]);
  await leftovers.use(path, OWNER, () => Promise.resolve());
  assert.deepEqual([await leftovers.sweep(), readdirSync(folder)], [false, ['notes.json']]);
});

test('import leftovers: too old, a full disk, a removed mailbox: removed, but never during a run', async () => {
  for (const change of [{ ageMs: importLimits.downloadsKeptMs + 1 }, { freeBytes: 0 }, { removed: OWNER.mailbox }]) {
    const { folder, path, host, leftovers } = await interruptedImport();
    Object.assign(host, change);
    const run = async () => {
      await leftovers.sweep();
      throw new Error(`kept: ${existsSync(path)}`);
    };
    await assert.rejects(leftovers.use(path, OWNER, run), /kept: true/);
    assert.deepEqual([await leftovers.sweep(), readdirSync(folder)], [false, ['notes.json']]);
  }
});
