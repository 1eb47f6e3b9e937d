import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { BYTES_PER_TURN } from '../../base/async/turns.ts';
import { piecesOf } from '../../base/pieces.ts';
import { assertLinear } from '../testing/linear.ts';
import { ContentScanner } from './content.ts';
import { repairedContent, repairPieces } from './repaired-content.ts';

function mended(text: string): string {
  return repairedContent(Buffer.from(text, 'latin1')).toString('latin1');
}

test('mended content: line ends of every kind of machine: CR LF', () => {
  const right = 'A: b\r\nC: d\r\n\r\none\r\n\r\ntwo\r\n';
  assert.equal(mended(right.replaceAll('\r\n', '\n')), right);
  assert.equal(mended(right.replaceAll('\r\n', '\r')), right);
  assert.equal(mended(right.replaceAll('\r\n', '\r\r\n')), right);
  assert.equal(mended('A: b\n\nx\ry'), 'A: b\r\n\r\nx\r\ny');
});

test('mended content: a stray CR in a header: cuts no field in two and joins none', () => {
  assert.equal(mended('A: b\rFrom: c\r\n\r\n'), 'A: b From: c\r\n\r\n');
  assert.equal(mended('A: b\n\rC: d\n\n'), 'A: b\r\nC: d\r\n\r\n');
});

test('mended content: NUL: a space, and no length changes', () => {
  assert.equal(mended('A: b\r\n\r\nline\0two\0\r\n'), 'A: b\r\n\r\nline two \r\n');
});

test('mended content: what is right already: the same bytes, not a copy', () => {
  const clean = Buffer.from('A: \xff\r\n\r\n\tx\r\n', 'latin1');
  assert.equal(repairedContent(clean), clean);
});

test('mended content: any bytes: sendable, and mended once and for all', async () => {
  const piece = fc.constantFrom('\r', '\n', '\0', 'a', '\r\n', ' ');
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 30 }), (pieces) => {
      const result = repairedContent(Buffer.from(pieces.join('')));
      const scanner = new ContentScanner();
      scanner.add(result);
      scanner.finish();
      assert.equal(scanner.isClean, true);
      assert.equal(repairedContent(result), result);
    }),
    { seed: 31, numRuns: 2_000 },
  );
});

test('mended content: longer than one step: as if it were looked at in one piece', () => {
  for (const [line, right] of [
    ['x\n', 'x\r\n'],
    ['\r\r\n', '\r\n'],
    ['a\r\r\r\n', 'a\r\n'],
  ] as const) {
    assert.equal(mended(`A: b\n\n${line.repeat(300_000)}`), `A: b\r\n\r\n${right.repeat(300_000)}`);
  }
});

test('mended content: long and many lines: time in proportion to length', () => {
  for (const unit of ['\r', '\n', 'a', 'a\r\n', '\0']) {
    assertLinear(JSON.stringify(unit), (size) => {
      const bytes = Buffer.from(unit.repeat(size));
      return () => repairedContent(bytes);
    });
  }
});

test('mended content: what is wrong stands where one piece ends and the next begins: the same as of the whole', async () => {
  const before = `A: ${'x'.repeat(BYTES_PER_TURN - 4)}`;
  for (const rest of ['\r\n\r\n', '\r\r\n', '\rx', '\rx\n', 'x\n', '\0\r', 'xx\r']) {
    const bytes = Buffer.from(before + rest);
    const pieces: Buffer[] = [];
    const put = async (piece: Buffer) => void pieces.push(piece);
    const wasMended = await repairPieces(piecesOf(bytes), put, async () => undefined);
    assert.equal(wasMended, repairedContent(bytes) !== bytes);
    assert.ok(
      Buffer.concat(wasMended ? pieces : [bytes, ...pieces]).equals(repairedContent(bytes)),
      JSON.stringify(rest),
    );
  }
});
