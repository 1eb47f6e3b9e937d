import assert from 'node:assert/strict';
import fs, { mkdir, mkdtemp, readdir, rm, stat, truncate, utimes, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { namesIn, testObjectStore } from '../../replication/archive/object-store.port-suite.ts';
import { machineClock } from '../process/machine.ts';
import { FolderStore } from './folder-store.ts';
import { FOLDER_SILENCE_MS, LEFTOVER_AGE_MS, MAX_OBJECT_BYTES, SIZES_A_CALL } from './limits.ts';

const BYTES = Buffer.from('bytes');

async function newStore(t: TestContext, clock = machineClock): Promise<FolderStore> {
  const root = await mkdtemp(join(tmpdir(), 'holdfast-archive-'));
  t.after(() => rm(root, { recursive: true, force: true }));
  return new FolderStore(root, clock);
}

/** Puts a fault of the file system before each call of that function. */
function before(t: TestContext, name: 'open' | 'rename' | 'unlink', fault: (path: string) => Promise<void>): void {
  const real = fs[name] as (...words: unknown[]) => Promise<never>;
  const mock = t.mock.method(fs, name, (...words: unknown[]) => fault(String(words[0])).then(() => real(...words)));
  syncBuiltinESMExports();
  t.after(() => {
    mock.mock.restore();
    syncBuiltinESMExports();
  });
}

testObjectStore('folder store', newStore);

test('folder store: an object comes and goes: it is private, and no folder of it stays', async (t) => {
  const store = await newStore(t);
  await store.put('a/b/1', BYTES);
  const modeOf = async (name: string) => (await stat(join(store.location, name))).mode & 0o777;
  assert.deepEqual([await modeOf('a'), await modeOf('a/b/1')], [0o700, 0o600]);
  await store.remove('a/b/1');
  assert.deepEqual(await readdir(store.location, { recursive: true }), ['.unfinished']);
});

test('folder store: the root is gone: every call says so, and none makes it again', async (t) => {
  const store = await newStore(t);
  await store.put('a/1', BYTES);
  await rm(store.location, { recursive: true });
  const calls = [
    store.put('a/2', BYTES),
    store.get('a/1'),
    namesIn(store, 'a/'),
    store.folders(''),
    store.remove('a/1'),
  ];
  const missing = { code: 'archive-unreachable', temporary: true, message: /is missing.*mounted/ };
  await Promise.all(calls.map((call) => assert.rejects(call, missing)));
  await assert.rejects(stat(store.location), { code: 'ENOENT' });
});

test('folder store: files of others and of crashes: are not listed, and the old ones of crashes are removed', async (t) => {
  const store = await newStore(t);
  const path = (name: string) => join(store.location, name);
  for (const folder of ['.unfinished', 'lost+found', 'a/.snapshot', 'empty/too'])
    await mkdir(path(folder), { recursive: true });
  for (const name of ['.unfinished/old', '.unfinished/new', 'lost+found/1', 'a/.snapshot/1'])
    await writeFile(path(name), '');
  await utimes(path('.unfinished/old'), 0, new Date(Date.now() - 2 * LEFTOVER_AGE_MS));
  await store.put('a/1', BYTES);
  assert.deepEqual([await store.folders(''), await namesIn(store, 'a/')], [['a'], ['a/1']]);
  assert.deepEqual(await readdir(path('.unfinished')), ['new']);
});

test('folder store: more files than one call looks at, one of them huge: all are listed, and that one is not read', async (t) => {
  const store = await newStore(t);
  const names = Array.from({ length: 2 * SIZES_A_CALL + 1 }, (_, index) => `a/${1000 + index}`);
  await mkdir(join(store.location, 'a'));
  for (const name of names) await writeFile(join(store.location, name), '');
  await truncate(join(store.location, 'a/1000'), MAX_OBJECT_BYTES + 1);
  assert.deepEqual(await namesIn(store, 'a/'), names);
  await assert.rejects(store.get('a/1000'), /more than any object/);
  await assert.rejects(store.get('../a'), /no name of an object/);
});

test('folder store: errors of the file system: each has its code, and leaves no file', async (t) => {
  const store = await newStore(t);
  let failure = '';
  before(t, 'rename', () => Promise.reject(Object.assign(new Error(failure), { code: failure })));
  const kinds = { ENOSPC: 'full', EDQUOT: 'full', EACCES: 'refused', EROFS: 'refused', EIO: 'unreachable' };
  for (const [code, kind] of Object.entries(kinds)) {
    failure = code;
    await assert.rejects(store.put('a/1', BYTES), { code: `archive-${kind}`, message: new RegExp(code) });
    assert.deepEqual(await readdir(store.location, { recursive: true }), ['.unfinished']);
  }
});

test('folder store: a share hangs: calls end, two threads are held, other folders work, and no late put lands', async (t) => {
  const clock = new ManualClock();
  const [store, other] = [await newStore(t, clock), await newStore(t)];
  await store.put('a/0', BYTES);
  const share = Promise.withResolvers<void>();
  let held = 0;
  before(t, 'open', async (path) => {
    if (!path.startsWith(store.location)) return;
    held++;
    await share.promise;
  });
  const silent = { code: 'archive-unreachable', message: /no answer for 120 seconds/ };
  const puts = [1, 2, 3, 4, 5].map((index) => assert.rejects(store.put(`a/${index}`, BYTES), silent));
  await Promise.all([...puts, clock.advance(FOLDER_SILENCE_MS)]);
  const openedAgain = new FolderStore(store.location, clock);
  await Promise.all([assert.rejects(openedAgain.get('a/0'), silent), clock.advance(FOLDER_SILENCE_MS)]);
  await other.put('a/1', BYTES);
  assert.equal(held, 2);
  share.resolve();
  while ((await namesIn(store, 'a/')).length === 1 && (await readdir(join(store.location, '.unfinished'))).length > 0);
  assert.deepEqual([await namesIn(store, 'a/'), clock.pending], [['a/0'], 0]);
});

test('folder store: a slow share with a long line of calls: none is given up', async (t) => {
  const clock = new ManualClock();
  const store = await newStore(t, clock);
  before(t, 'unlink', () => new Promise((resolve) => clock.after(FOLDER_SILENCE_MS * 0.4, resolve)));
  await store.put('top', BYTES);
  const removals = Array.from({ length: 12 }, () => store.remove('top'));
  for (let index = 0; index < removals.length; index += 2) {
    await clock.advance(FOLDER_SILENCE_MS * 0.4);
    await Promise.all(removals.slice(index, index + 2));
  }
});
