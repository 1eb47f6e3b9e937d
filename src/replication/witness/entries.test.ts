/** The sealing of a witness log's entries: what a keeper, or a host with other keys, cannot do with them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import { type Entry, EntrySealer } from './entries.ts';

const ID = 'a'.repeat(32);
const OLD_KEY = Buffer.alloc(32, 1);
const NEW_KEY = Buffer.alloc(32, 2);
const RECORD = new SeededRandom(7).bytes(64);
const ENTRY: Entry = {
  claim: 'the claim',
  lastLsn: 2 ** 32 + 9,
  chain: 0xfeedbeef,
  items: [
    { isHeader: true, bytes: Buffer.from('header') },
    { isHeader: false, bytes: RECORD },
  ],
};

function sealer(keys: readonly Buffer[], id = ID): EntrySealer {
  return new EntrySealer(id, () => keys, new SeededRandom(1));
}

test('witness entries: another host with the key: opens the same entry', () => {
  assert.deepEqual(sealer([NEW_KEY]).open(3, sealer([NEW_KEY]).seal(3, ENTRY)), ENTRY);
});

test('witness entries: sealed twice: the bytes differ, and show neither the claim nor a record', () => {
  const writer = sealer([NEW_KEY]);
  const sealed = writer.seal(3, ENTRY);
  assert.notDeepEqual(writer.seal(3, ENTRY), sealed);
  assert(!sealed.includes(RECORD.subarray(0, 16)) && !sealed.includes(ENTRY.claim));
});

test('witness entries: a host without any key: cannot use a log', () => {
  assert.throws(() => sealer([]), { code: 'WitnessLogKey' });
});

test('witness entries: a wrong key: is reported as such, not as damage', () => {
  assert.throws(() => sealer([OLD_KEY]).open(3, sealer([NEW_KEY]).seal(3, ENTRY)), { code: 'WitnessLogKey' });
});

test('witness entries: a new log: is sealed with the current key', () => {
  assert.deepEqual(sealer([NEW_KEY]).open(0, sealer([NEW_KEY, OLD_KEY]).seal(0, ENTRY)), ENTRY);
});

test('witness entries: the key changes during a log: the next entry has the new key, and earlier ones still open', () => {
  let keys = [OLD_KEY, NEW_KEY];
  const writer = new EntrySealer(ID, () => keys, new SeededRandom(1));
  const first = writer.seal(0, ENTRY);
  keys = [NEW_KEY, OLD_KEY];
  assert.deepEqual(writer.open(0, first), ENTRY);
  assert.throws(() => sealer([OLD_KEY]).open(1, writer.seal(1, ENTRY)), { code: 'WitnessLogKey' });
  assert.deepEqual(sealer([OLD_KEY, NEW_KEY]).open(1, writer.seal(1, ENTRY)), ENTRY);
});

test('witness entries: the host loses its keys: it seals as before, until it gets keys that do not open the log', () => {
  let keys = [OLD_KEY];
  const writer = new EntrySealer(ID, () => keys, new SeededRandom(1));
  writer.seal(0, ENTRY);
  keys = [];
  assert.deepEqual(sealer([OLD_KEY]).open(1, writer.seal(1, ENTRY)), ENTRY);
  keys = [NEW_KEY];
  assert.throws(() => writer.seal(2, ENTRY), { code: 'WitnessLogKey' });
});

test('witness entries: moved to another number: is damage', () => {
  assert.throws(() => sealer([NEW_KEY]).open(4, sealer([NEW_KEY]).seal(3, ENTRY)), { code: 'WitnessLogDamaged' });
});

test('witness entries: moved to another log: does not open, because each log has its own key', () => {
  const sealed = sealer([NEW_KEY]).seal(3, ENTRY);
  assert.throws(() => sealer([NEW_KEY], 'b'.repeat(32)).open(3, sealed), { code: 'WitnessLogKey' });
});

test('witness entries: any byte changed, or the end cut off: is damage', () => {
  const reader = sealer([NEW_KEY]);
  const sealed = reader.seal(3, ENTRY);
  for (let at = 0; at < sealed.length; at++) {
    const flipped = Buffer.from(sealed);
    flipped.writeUInt8(flipped.readUInt8(at) ^ 1, at);
    assert.throws(() => reader.open(3, flipped), { code: 'WitnessLogDamaged' }, `byte ${at}`);
    assert.throws(() => reader.open(3, sealed.subarray(0, at)), { code: 'WitnessLogDamaged' }, `length ${at}`);
  }
});
