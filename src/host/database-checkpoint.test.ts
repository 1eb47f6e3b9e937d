import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { DatabaseCheckpoint } from './database-checkpoint.ts';

test('checkpoint: runs that follow each other share a thread; it ends when none comes, and the next run has a new one', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-checkpoint-'));
  const path = join(folder, 'mail.db');
  const database = new DatabaseSync(path);
  database.exec('PRAGMA journal_mode = WAL; CREATE TABLE filler (bytes BLOB)');
  const checkpoint = new DatabaseCheckpoint(path);
  let threads = 0;
  const count = (): void => {
    threads += 1;
  };
  process.on('worker', count);
  // Its thread keeps no process alive.
  const alive = setInterval(() => undefined, 1_000);
  t.after(async () => {
    process.off('worker', count);
    clearInterval(alive);
    await checkpoint.close();
    database.close();
    rmSync(folder, { recursive: true });
  });
  t.mock.timers.enable({ apis: ['setTimeout'] });
  for (const [pauseMs, expected] of [
    [0, 1],
    [1_000, 1],
    [60_000, 2],
  ] as const) {
    t.mock.timers.tick(pauseMs);
    const before = statSync(path).size;
    database.exec('INSERT INTO filler VALUES (zeroblob(100000))');
    assert.deepEqual([await checkpoint.run(), statSync(path).size > before, threads], [true, true, expected]);
  }
});
