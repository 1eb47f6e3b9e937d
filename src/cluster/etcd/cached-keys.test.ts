import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProblem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { documentOf, groupRecord } from '../testing/documents.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { CachedKeys } from './cached-keys.ts';
import { notingLeases } from './read-leases.ts';
import { changedKeys, REGISTER } from './register-keys.ts';

const pick = <T>(random: SeededRandom, all: readonly T[]): T => all[random.below(all.length)]!;

/** Members come and go; leases, hints, epochs and owners change in any direction, and again to what they were. */
function changed(document: RegisterDocument, random: SeededRandom): RegisterDocument {
  const [nodes, storageGroups] = [{ ...document.nodes }, { ...document.storageGroups }];
  const [host, name] = [pick(random, ['A', 'B']), pick(random, ['one', 'a/b', 'ü'])];
  const hint = { lsn: random.below(4), generation: 1 };
  pick(random, [
    () => (nodes[host] = { incarnation: random.below(2), lease: random.below(3) }),
    () => delete nodes[host],
    () => (storageGroups[name] = groupRecord({ active: pick(random, [host, null]), epoch: random.below(2), hint })),
    () => (storageGroups[name] = { ...(storageGroups[name] ?? groupRecord()), hint }),
    () => delete storageGroups[name],
  ])();
  return { ...document, version: document.version + 1, nodes, storageGroups };
}

function read(etcd: MemoryEtcd, changedAfter: number) {
  const result = etcd.apply({ expected: [], writes: [], reads: [{ prefix: REGISTER, changedAfter }], otherwise: [] });
  assert(result !== 'full');
  return result;
}

function catchUp(cache: CachedKeys, etcd: MemoryEtcd): void {
  if (!cache.takeChanged(read(etcd, cache.revision).found, etcd.revision))
    cache.takeAll(read(etcd, 0).found, etcd.revision);
}

function write(
  etcd: MemoryEtcd,
  cache: CachedKeys,
  before: RegisterDocument | undefined,
  after: RegisterDocument,
): void {
  etcd.apply({
    expected: [],
    writes: cache.writesOf(changedKeys(before, after), after.version),
    reads: [],
    otherwise: [],
  });
  catchUp(cache, etcd);
}

test('keys in etcd: random changes: the writer, and a reader that looks seldom, have the document that was written', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const random = new SeededRandom(seed);
    const [etcd, writer, reader] = [new MemoryEtcd(new ManualClock(), random), new CachedKeys(), new CachedKeys()];
    write(etcd, writer, undefined, documentOf());
    for (let step = 0; step < 60; step++) {
      const before = notingLeases(writer.document!, new Set());
      const after = changed(before, random);
      write(etcd, writer, before, after);
      const wanted: unknown = JSON.parse(JSON.stringify(after));
      assert.deepEqual(writer.document, wanted, `seed ${seed}, step ${step}`);
      if (random.below(4) > 0) continue;
      catchUp(reader, etcd);
      assert.deepEqual(reader.document, wanted, `seed ${seed}, step ${step}`);
    }
  }
});

test('keys in etcd: somebody changes or deletes a key of the state: it is damage, never another document', () => {
  const random = new SeededRandom(1);
  const etcd = new MemoryEtcd(new ManualClock(), random);
  write(etcd, new CachedKeys(), undefined, documentOf());
  const { found } = read(etcd, 0);
  for (const stored of found.filter(({ key }) => !/leases|head/.test(key))) {
    const at = random.below(stored.value.length);
    const others = found.filter((each) => each !== stored);
    for (const value of [undefined, '', 'null', `${stored.value.slice(0, at)}~${stored.value.slice(at + 1)}`]) {
      const keys = value === undefined ? others : [...others, { ...stored, value }];
      assert.throws(
        () => new CachedKeys().takeAll(keys, 9),
        (error) => isProblem(error, 'EtcdDamaged'),
        stored.key,
      );
    }
  }
});
