import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { closeSync, copyFileSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { SeededRandom } from '../../../base/random.ts';
import { WAL_RESTART } from '../../../store/commit.ts';
import { takeSnapshot } from '../../../store/snapshot.ts';
import { CopyFolder } from '../copy-folder.ts';
import { DATABASE_NAME } from './seed-files.ts';
import { whileFileIsStable, wipeStep } from './wipe-database.ts';

const MARKER = 'ERASED';
const SEED = Number(process.env['HOLDFAST_SEED'] ?? 1);

/** Every kind of page, with rows of all sizes. Those with the marker are deleted without secure_delete. */
function usedDatabase(t: TestContext, autoVacuum: string, seed: number) {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-wipe-'));
  const path = join(folder, DATABASE_NAME);
  const writer = new DatabaseSync(path);
  writer.exec(`PRAGMA page_size = 1024; PRAGMA auto_vacuum = ${autoVacuum}; PRAGMA journal_mode = WAL;
    PRAGMA wal_autocheckpoint = 0; PRAGMA synchronous = OFF;
    CREATE TABLE item (id INTEGER PRIMARY KEY, text); CREATE INDEX item_text ON item (text)`);
  const [checkpointer, descriptor, random] = [new DatabaseSync(path), openSync(path, 'r+'), new SeededRandom(seed)];
  t.after(() => {
    for (const each of [writer, checkpointer]) each.close();
    closeSync(descriptor);
    rmSync(folder, { recursive: true });
  });
  const put = writer.prepare('INSERT OR REPLACE INTO item VALUES (?, ?)');
  const change = (rows: number, words: readonly string[]): void => {
    writer.exec('BEGIN');
    for (let row = 0; row < rows; row++) {
      const text = words[row % words.length]?.repeat(1 + random.below(row % 7 === 0 ? 500 : 20));
      put.run(random.below(3_000) ** 3, `${random.below(1_000)}${text}`);
    }
    writer.exec('COMMIT');
  };
  change(3_000, [MARKER, 'intact']);
  writer.exec(`DELETE FROM item WHERE instr(text, '${MARKER}')`);
  change(300, ['intact']);
  const step = (fromPage: number, pages?: number) => {
    checkpointer.exec('PRAGMA wal_checkpoint(PASSIVE)');
    const progress = wipeStep(checkpointer, { descriptor, walPath: `${path}-wal`, fromPage }, pages);
    writer.exec('PRAGMA shrink_memory; PRAGMA secure_delete = ON');
    return progress;
  };
  const hasMarker = () => [path, `${path}-wal`].some((file) => readFileSync(file).includes(MARKER));
  return { folder, path, writer, checkpointer, descriptor, change, step, hasMarker };
}

for (const [index, autoVacuum] of ['INCREMENTAL', 'INCREMENTAL', 'NONE'].entries())
  test(`database wipe: auto_vacuum ${autoVacuum}, seed ${SEED + index}, changes in between: only unused bytes go`, (t) => {
    const { writer, change, step, hasMarker } = usedDatabase(t, autoVacuum, SEED + index);
    const contents = () => writer.prepare('SELECT group_concat(id || text) AS text FROM item').get()?.['text'];
    assert.ok(hasMarker());
    for (let [nextPage, isDone] = [0, false]; !isDone;) {
      change(30, ['intact']);
      writer.exec('PRAGMA incremental_vacuum(8)');
      const before = contents();
      const progress = step(nextPage, 100);
      assert.ok('nextPage' in progress, JSON.stringify(progress));
      assert.ok(contents() === before);
      ({ nextPage, isDone } = progress);
    }
    assert.equal(hasMarker(), false);
    assert.equal(writer.prepare('PRAGMA integrity_check').get()?.['integrity_check'], 'ok');
  });

test('database wipe: a reader holds the WAL: it is not done before that ends', (t) => {
  const { path, step, hasMarker } = usedDatabase(t, 'INCREMENTAL', SEED);
  const reader = new DatabaseSync(path);
  reader.exec('BEGIN; SELECT count(*) FROM item');
  assert.partialDeepStrictEqual(step(0, 10_000), { isDone: false });
  reader.close();
  assert.partialDeepStrictEqual(step(10_000), { isDone: true });
  assert.equal(hasMarker(), false);
});

test('database wipe: a page has lost its cell count: it is reported and left as it is', (t) => {
  const { path, writer, descriptor, step } = usedDatabase(t, 'NONE', SEED);
  writer.exec('PRAGMA wal_checkpoint(TRUNCATE)');
  writeSync(descriptor, Buffer.alloc(2), 0, 2, 1_024 + 3);
  const before = readFileSync(path);
  assert.match(JSON.stringify(step(0)), /page 2 is damaged/);
  assert.ok(readFileSync(path).equals(before));
});

test('database wipe: a damaged free list names a page in use: that page is left as it is', (t) => {
  const { path, writer, descriptor, step } = usedDatabase(t, 'INCREMENTAL', SEED);
  writer.exec('PRAGMA wal_checkpoint(TRUNCATE)');
  const trunkStart = (readFileSync(path).readUInt32BE(32) - 1) * 1_024;
  writeSync(descriptor, Buffer.from([0, 0, 0, 3]), 0, 4, trunkStart + 8);
  const before = readFileSync(path);
  assert.match(JSON.stringify(step(0)), /page 3 is damaged/);
  assert.ok(readFileSync(path).equals(before));
});

test('database wipe: a commit and a checkpoint during a step: the file is stable, and the step fails', (t) => {
  const { path, writer, checkpointer, change } = usedDatabase(t, 'INCREMENTAL', SEED);
  const interfere = (): void => {
    const before = readFileSync(path);
    change(30, ['intact']);
    writer.exec('PRAGMA wal_checkpoint(PASSIVE)');
    assert.ok(readFileSync(path).equals(before));
  };
  assert.throws(() => whileFileIsStable(checkpointer, interfere), { code: 'WipeDelayed' });
});

test('database wipe: a reader is at an older commit: nothing is written', (t) => {
  const { path, checkpointer, change } = usedDatabase(t, 'INCREMENTAL', SEED);
  using reader = new DatabaseSync(path);
  reader.exec('BEGIN; SELECT count(*) FROM item');
  change(30, ['intact']);
  assert.throws(() => whileFileIsStable(checkpointer, () => assert.fail()), { code: 'WipeDelayed' });
});

test('database wipe: the copy is reopened: open connections keep their locks, and a new file is wiped', async (t) => {
  const { folder, path } = usedDatabase(t, 'INCREMENTAL', SEED);
  const storage = new CopyFolder(folder, takeSnapshot);
  t.after(() => storage.close());
  await storage.wipeDatabase(WAL_RESTART, 0);
  await storage.prepare();
  // A process that finds no lock of another deletes the WAL when it closes the database.
  const visit = 'const db = new sqlite.DatabaseSync(process.argv[1]); db.exec("SELECT 1 FROM item"); db.close()';
  assert.equal(spawnSync(process.execPath, ['-e', `const sqlite = require("node:sqlite"); ${visit}`, path]).status, 0);
  assert.ok(existsSync(`${path}-wal`));

  const seed = usedDatabase(t, 'INCREMENTAL', SEED);
  seed.writer.exec('PRAGMA wal_checkpoint(TRUNCATE)');
  await storage.putDatabaseAside();
  copyFileSync(seed.path, path);
  await storage.prepare();
  assert.ok(readFileSync(path).includes(MARKER));
  for (let [nextPage, isDone] = [0, false]; !isDone;) {
    const progress = await storage.wipeDatabase(WAL_RESTART, nextPage);
    assert.ok(progress !== undefined && 'nextPage' in progress, JSON.stringify(progress));
    ({ nextPage, isDone } = progress);
  }
  assert.ok(!readFileSync(path).includes(MARKER));
});
