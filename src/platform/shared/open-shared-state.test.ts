import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { GIB } from '../../base/units.ts';
import { machineClock } from '../process/machine.ts';
import { openSharedState } from './open-shared-state.ts';
import { SharedFolder, sharedFiles } from './shared-folder.ts';
import { defaultAccessProcesses } from './sibling-count.ts';

function temporaryFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-shared-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function siblings(t: TestContext) {
  const parent = temporaryFolder(t);
  const folder = new SharedFolder(parent, 3, parent);
  const errors: string[] = [];
  const logger = { ...silentLogger, error: (_: object, message: string) => void errors.push(message) };
  const open = (index: number) => openSharedState(folder.placeOf(index), machineClock, logger);
  const [one, two, three] = await Promise.all([open(0), open(1), open(2)]);
  return { folder, errors, one, two, three };
}

test('shared counts: three processes: the limit holds for all, and the counts of one that has exited are released', async (t) => {
  const { folder, one, two, three } = await siblings(t);
  const [first, second, third] = [one.counts('imap'), two.counts('imap'), three.counts('imap')];
  assert.deepEqual(
    [first, second, second, third, first].map((counts) => counts.take('all', 3)),
    [true, true, true, false, false],
  );
  assert.equal(third.takeAll(['address', 1], ['all', 3]), false);
  assert.deepEqual([first.total('address'), three.counts('pop').total('all')], [0, 0]);
  first.release('all');
  assert.equal(third.take('all', 3), true);
  folder.clear(1);
  assert.equal(first.total('all'), 1);
});

test('shared counts: many keys come and go: none disturbs another', async (t) => {
  const { errors, one, two } = await siblings(t);
  const [own, other] = [one.counts('users'), two.counts('users')];
  const users = Array.from({ length: 10_000 }, (_, index) => index);
  for (const user of users) own.add(`old ${user}`, 1);
  for (const user of users) own.add(`old ${user}`, user % 2 === 0 ? -1 : user);
  for (const user of users) own.add(`new ${user}`, 2);
  for (const user of users) {
    assert.equal(other.total(`old ${user}`), user % 2 === 0 ? 0 : user + 1);
    assert.equal(other.total(`new ${user}`), 2);
  }
  assert.deepEqual(errors, []);
});

test('shared maps: entries of one process: another reads them, one deletes them, and the oldest are evicted', async (t) => {
  const { one, two } = await siblings(t);
  const weightOf = (value: Map<string, Buffer>): number => value.size;
  const [here, there] = [one.map('lists', 4, weightOf), two.map('lists', 4, weightOf)];
  const list = (size: number) => new Map(Array.from({ length: size }, (_, index) => [`${index}`, Buffer.of(index)]));
  one.map('other', 1).set('a', 'stays');
  here.set('a', list(1));
  there.set('b', list(1));
  here.set('a', list(2));
  there.set('c', list(2));
  assert.deepEqual([there.get('a'), here.has('b'), here.size], [list(2), false, 2]);
  assert.deepEqual([there.delete('a'), here.delete('a'), here.get('a')], [true, false, undefined]);
  assert.equal(two.map('other', 1).get('a'), 'stays');
});

test('shared maps: a process has stopped in a write: the others still read, and log their lost writes', async (t) => {
  const { folder, errors, one } = await siblings(t);
  const map = one.map('failures', 10);
  map.set('a', 1);
  const stopped = new DatabaseSync(sharedFiles.maps(folder.placeOf(0).folder));
  t.after(() => stopped.close());
  stopped.exec('BEGIN IMMEDIATE');
  map.set('a', 2);
  assert.deepEqual([map.get('a'), map.delete('a'), errors.length], [1, false, 1]);
});

test('shared folder: services were killed: only the folders of this host and of deleted hosts are removed', (t) => {
  const parent = temporaryFolder(t);
  const create = (host: string): string => {
    mkdirSync(join(parent, host), { recursive: true });
    return new SharedFolder(join(parent, host), 2, parent).placeOf(0).folder;
  };
  const earlier = ['own', 'running', 'deleted'].map(create);
  rmSync(join(parent, 'deleted'), { recursive: true });
  assert.equal(statSync(create('own')).mode & 0o777, 0o700);
  assert.deepEqual(earlier.map(existsSync), [false, true, false]);
});

test('access processes: by default: one for each core, unless memory is short or hosts share the machine', () => {
  const count = (cores: number, gib: number, hosts?: number) =>
    defaultAccessProcesses({ cores, memoryBytes: gib * GIB }, hosts);
  assert.deepEqual([count(1, 8), count(2, 1.9), count(6, 16), count(64, 256)], [1, 2, 6, 8]);
  assert.deepEqual([count(8, 0.4), count(8, 3), count(2, 8, 3), count(16, 32, 3)], [1, 3, 1, 5]);
});
