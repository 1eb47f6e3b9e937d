import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { crc32, joinedCrc32 } from './checksum.ts';

test('checksums: two runs of bytes joined: the checksum is that of the whole', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.uint8Array({ maxLength: 300 }), (one, other) => {
      const whole = crc32(Buffer.concat([one, other]));
      assert.equal(joinedCrc32(crc32(one), crc32(other), other.length), whole);
    }),
  );
  const long = Buffer.alloc(3_000_001, 'long ');
  assert.equal(joinedCrc32(crc32('head'), crc32(long), long.length), crc32(Buffer.concat([Buffer.from('head'), long])));
});
