import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { SeededRandom } from '../../base/random.ts';
import { keyedHash, SALT_BYTES, seal, unseal } from './sealing.ts';

const random = new SeededRandom(1);
const [KEY, OTHER_KEY, SALT] = [random.bytes(32), random.bytes(32), random.bytes(SALT_BYTES)];
const TEXT = Buffer.from('Subject: the figures for March\r\n\r\n'.repeat(20));
const opened = (sealed: Buffer, name = 'a/b', key = KEY): Buffer => unseal(key, name, sealed, 'the place');

test('sealing: any bytes: come back the same', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 5_000 }), (bytes) => opened(seal(KEY, 'a/b', SALT, bytes)).equals(bytes)),
  );
});

test('sealing: mail: is shorter, and cannot be read or recognised', () => {
  const [one, other] = [seal(KEY, 'a/b', SALT, TEXT), seal(KEY, 'a/b', random.bytes(SALT_BYTES), TEXT)];
  assert.ok(one.length < TEXT.length / 4);
  assert.ok(!one.includes('figures'));
  assert.ok(!other.includes(one.subarray(30, 40)));
  assert.notDeepEqual(keyedHash(KEY, 'chunk', TEXT), keyedHash(OTHER_KEY, 'chunk', TEXT));
  assert.notDeepEqual(keyedHash(KEY, 'chunk', TEXT), keyedHash(KEY, 'stream', TEXT));
});

test('sealing: any bit flipped, or cut anywhere: is damage, and never taken for another key or version', () => {
  const sealed = seal(KEY, 'a/b', SALT, TEXT);
  const damaged = { code: 'ArchiveDamaged', message: /the place is damaged/ };
  for (const [at, byte] of sealed.entries()) {
    for (let bit = 0; bit < 8; bit++)
      assert.throws(() => opened(Buffer.from(sealed.with(at, byte ^ (1 << bit)))), damaged);
    assert.throws(() => opened(sealed.subarray(0, at)), damaged);
  }
});

test('sealing: an object under the name of another: is damage', () => {
  assert.throws(() => opened(seal(KEY, 'a/b', SALT, TEXT), 'a/c'), { code: 'ArchiveDamaged' });
});

test('sealing: another key: is named as the cause', () => {
  assert.throws(() => opened(seal(KEY, 'a/b', SALT, TEXT), 'a/b', OTHER_KEY), { code: 'ArchiveKeyWrong' });
});

test('sealing: an object of format 1, as it was first written: opens', () => {
  assert.equal(
    unseal(
      Buffer.alloc(32, 1),
      'a/b',
      Buffer.from(
        '48464101d7cb6bbb4f9380e2020202020202020202020202020202029374541e3eae302a34ba446baa8759e85d4372b70b25686ec8d70cd0a4fd627a4353',
        'hex',
      ),
      '',
    ).toString(),
    'hello',
  );
});
