import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import * as fc from 'fast-check';
import { MAX_MESSAGE_BYTES } from '../../store/limits.ts';
import { DOVECOT_LZ4, unpackDovecotLz4 } from './dovecot-lz4.ts';
import { folderWith, mail, reasons, subjects } from './testing/old-files.ts';

const lz4 = (...blocks: Buffer[]): Buffer =>
  Buffer.concat([
    DOVECOT_LZ4,
    Buffer.from([0, 1, 0, 0]),
    ...blocks.flatMap((block) => [Buffer.from([0, 0, 0, block.length]), block]),
  ]);

test('compressed mail: in a Maildir: comes; cut off, too large or encrypted: named, and the rest comes', () => {
  const text = Buffer.from(mail('x'));
  const byPrograms = ['bzip2', 'xz', 'lz4'].flatMap((name) => spawnSync(name, ['-c'], { input: text }).stdout ?? []);
  const literal = lz4(Buffer.concat([Buffer.from([0xf0, text.length - 15]), text]));
  for (const packed of [gzipSync(text), zstdCompressSync(text), literal, ...byPrograms]) {
    const folder = folderWith({ 'cur/1:2,SZ': packed.subarray(0, -9), 'cur/2:2,S': packed });
    assert.deepEqual(subjects(folder), ['INBOX: x']);
    assert.match(reasons(folder).join(), /^cur\/1:2,SZ: it is compressed with \w+, and damaged/);
  }
  const large = zstdCompressSync(Buffer.alloc(MAX_MESSAGE_BYTES + 1));
  const folder = folderWith({ 'cur/1:2,': large, 'cur/2:2,': 'CRYPTED\x03\x07', 'm.1': '2 M1e C5c7e4a00\n' });
  assert.match(reasons(folder).join(), /larger than 50 MB.*has encrypted.*mdbox/);
});

test("compressed mail: Dovecot's LZ4: matches repeat what they write, and any bytes end within the bound", async () => {
  const block = Buffer.from([0x2f, 0x61, 0x62, 2, 0, 1, 0x10, 0x63]);
  assert.equal(unpackDovecotLz4(lz4(block, block), 100).toString(), `${'ab'.repeat(11)}c`.repeat(2));
  assert.throws(() => unpackDovecotLz4(lz4(block, block), 30), RangeError);
  const check = (bytes: Uint8Array): void => {
    try {
      assert.ok(unpackDovecotLz4(lz4(Buffer.from(bytes)), 1_000).length <= 1_000);
    } catch (error) {
      assert.match(String(error), /malformed|too large/);
    }
  };
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 40, max: 33 }), check), { numRuns: 500, seed: 3 });
});
