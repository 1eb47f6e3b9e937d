import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { crc32 as zlibCrc32 } from 'node:zlib';
import { vectorLimits, vectors } from './vectors.ts';

const WINDOW_BYTES = 64 * 1024;
const quick = vectors() ?? assert.fail('This machine has no vector instructions');
const noise = createHash('shake256', { outputLength: 4 * WINDOW_BYTES }).digest();
const around = (middle: number): number[] => Array.from({ length: 40 }, (_, index) => middle - 20 + index);

test('vectors: checksums: are those of zlib, for every length around a step and a window, and go on from any before', () => {
  const { leastChecksumBytes: least } = vectorLimits;
  const middles = [
    least + 20,
    WINDOW_BYTES,
    WINDOW_BYTES + least / 2,
    WINDOW_BYTES + least,
    3 * WINDOW_BYTES + least / 2,
  ];
  for (const length of middles.flatMap(around)) {
    const bytes = noise.subarray(length % 7, (length % 7) + length);
    for (const seed of [0, 0xff_ff_ff_ff, noise.readUInt32LE(length)])
      assert.equal(quick.crc32(bytes, seed), zlibCrc32(bytes, seed), `${length} bytes`);
  }
});

test('vectors: line ends at each place around the end of a window and of the run: whole ones pass, halves and NUL do not', () => {
  const length = 2 * WINDOW_BYTES + 5;
  const places = [0, 1, 15, 16, ...around(WINDOW_BYTES), ...around(length - 23)];
  const cases = { '\r\n': false, '\r': true, '\n': true, '\0': true, '\r\r\n': true, '\r\n\n': true, '\n\r': true };
  for (const at of places) {
    for (const [text, isStray] of Object.entries(cases)) {
      // What stands outside of the run would make any half whole.
      const bytes = Buffer.from(`\r${'x'.repeat(length)}\n`);
      bytes.write(text, 1 + at);
      assert.equal(quick.hasStray(bytes, 1, 1 + length), isStray, `${JSON.stringify(text)} at ${at}`);
      assert.equal(quick.countLineFeeds(bytes, 1, 1 + length), text.split('\n').length - 1);
    }
  }
  assert.equal(quick.hasStray(Buffer.from('x\r\n'), 0, 2), true);
});

test('vectors: what an earlier run has left in the window: counts for nothing', () => {
  for (let length = 1; length < 40; length++) {
    assert.equal(quick.countLineFeeds(Buffer.alloc(100, '\n'), 0, 100), 100);
    assert.equal(quick.countLineFeeds(Buffer.alloc(length, '\n'), 0, length), length);
    quick.crc32(noise, 0);
    assert.equal(quick.hasStray(Buffer.alloc(length, 'x'), 0, length), false);
  }
});

test('vectors: a processor without them: the plain ways give the same', { skip: process.arch !== 'x64' }, () => {
  const program = `
    const { vectors } = await import('./vectors.ts');
    const { crc32 } = await import('./checksum.ts');
    const { ControlBytes } = await import('../mail/message/control-bytes.ts');
    const bytes = Buffer.from('A line.\\r\\n'.repeat(9000));
    const controls = new ControlBytes(bytes);
    const strays = [controls.hasStray(0, bytes.length), controls.hasStray(0, bytes.length - 1)];
    console.log(JSON.stringify([vectors() === undefined, crc32(bytes), controls.countLineFeeds(0, bytes.length), strays]));`;
  const words = ['--no-enable-sse4-1', '--input-type=module', '--eval', program];
  const printed = execFileSync(process.execPath, words, { cwd: import.meta.dirname, encoding: 'utf8' });
  assert.deepEqual(JSON.parse(printed), [true, zlibCrc32('A line.\r\n'.repeat(9_000)), 9_000, [false, true]]);
});
