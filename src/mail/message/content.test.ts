import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MAX_HEADER_BYTES, MAX_HEADER_FIELDS } from '../limits.ts';
import { assertLinear } from '../testing/linear.ts';
import { ContentScanner } from './content.ts';

function scan(chunks: readonly (string | Buffer)[]): ContentScanner {
  const scanner = new ContentScanner();
  for (const chunk of chunks) scanner.add(Buffer.from(chunk));
  scanner.finish();
  return scanner;
}

/** bad-end sequences of SMTP smuggling; those made of CR LF only are harmless here. */
const SMUGGLED = [
  '\n.\n',
  '\n.\r\n',
  '\r.\r',
  '\r.\r\n',
  '\r\n.\n',
  '\r\n.\r',
  '\0\r\n.\r\n',
  '\r\n\0.\r\n',
  '\r\0\n.\r\n',
  '\r\n.\0\r\n',
  '\r\n.\r\0\n',
  '\r\n.\r\n\0',
  '\r.\n',
  '\n.\r',
  '\r\r\n.\r\n',
  '\r\n.\r\r\n',
  '\r\r\n.\r\r\n',
];

test('content: every smuggling sequence, cut at every byte: found', () => {
  for (const sequence of SMUGGLED) {
    const text = `A: b\r\n\r\nbody${sequence}MAIL FROM:<x@y>\r\n`;
    for (let cut = 0; cut <= text.length; cut++) {
      assert.equal(scan([text.slice(0, cut), text.slice(cut)]).isClean, false, JSON.stringify([sequence, cut]));
    }
  }
});

test('content: clean text: no defect, its size counted', () => {
  const scanner = scan(['A: b\r\n\r\nlonger line\r\n.\r\n']);
  assert.deepEqual([scanner.isClean, scanner.sizeBytes], [true, 24]);
  assert.equal(scan([]).isClean, true);
  assert.equal(scan(['x']).isClean, true);
  assert.equal(scan(['x\r']).isClean, false);
});

test('content: Received fields: those of the header only, in any case and cut anywhere', () => {
  const text =
    'Received: a\r\n received: folded\r\nRECEIVED:b\r\nReceived-SPF: c\r\nX-Received: d\r\n\r\nReceived: body\r\n';
  for (let cut = 0; cut <= text.length; cut++)
    assert.equal(scan([text.slice(0, cut), text.slice(cut)]).receivedCount, 2);
});

test('content: any bytes in any pieces: the same finding as in one piece', async () => {
  const piece = fc.constantFrom('\r', '\n', '\r\n', '\0', 'a', 'Received:', '.', '\r\n\r\n');
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 20 }), (pieces) => {
      const whole = scan([pieces.join('')]);
      const cut = scan(pieces);
      assert.deepEqual(
        [cut.isClean, cut.receivedCount, cut.sizeBytes],
        [whole.isClean, whole.receivedCount, whole.sizeBytes],
      );
      const bad = /\0|\r(?!\n)|(?<!\r)\n/.test(pieces.join(''));
      assert.equal(whole.isClean, !bad);
    }),
    { seed: 51764, numRuns: 3_000 },
  );
});

test('content: long and many lines: time in proportion to length', () => {
  for (const unit of ['\r\n', '\r', 'a', 'Received: x\r\n']) {
    assertLinear(unit, (size) => {
      const bytes = Buffer.from(unit.repeat(size));
      return () => scan([bytes]);
    });
  }
});

test('content: a header at its limits, and one field or one byte beyond them: told apart, wherever it is cut', () => {
  const fields = (count: number) => 'A: b\r\n folded\r\n'.repeat(count);
  const bytes = (count: number) => `A: ${'b'.repeat(count - 5)}\r\n`;
  for (const [header, isWithin] of [
    [fields(MAX_HEADER_FIELDS), true],
    [`${fields(MAX_HEADER_FIELDS)}no field\r\n`, false],
    [bytes(MAX_HEADER_BYTES), true],
    [bytes(MAX_HEADER_BYTES + 1), false],
  ] as const) {
    const scanner = scan([header.slice(0, 6), header.slice(6), '\r', '\nB: body\r\n']);
    assert.deepEqual([scanner.isHeaderWithinLimits, scanner.headerBytes], [isWithin, header.length]);
  }
});
