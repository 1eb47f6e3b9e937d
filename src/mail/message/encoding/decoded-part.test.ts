import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { piecesOf } from '../../../base/pieces.ts';
import { decodedPart } from './decoded-part.ts';
import { decodeTransferEncoding } from './transfer-encoding.ts';

const STEP_BYTES = 100;
const textOf = (...units: string[]) => fc.string({ unit: fc.constantFrom(...units), maxLength: 300, size: 'max' });
const texts = {
  base64: textOf('A', 'A', 'AAAA', 'z', 'Q/+', '=', '\r\n', '!'),
  'quoted-printable': textOf(
    '=',
    '=41',
    '=00',
    '4',
    ' ',
    ' \t ',
    '\r',
    '\n',
    '=\r\n',
    '= \r\n',
    '\r\n',
    'some text without any escape',
  ),
};

for (const [encoding, text] of Object.entries(texts)) {
  test(`decoded part: ${encoding}, right or wrong: any range of it is that of the whole decoded at once`, async () => {
    const property = fc.property(text, fc.nat(400), fc.nat(400), async (encoded, offset, length) => {
      const bytes = Buffer.from(encoded);
      const whole = decodeTransferEncoding(bytes, encoding);
      const part = await decodedPart(piecesOf(bytes), encoding, async () => undefined, STEP_BYTES);
      assert.deepEqual([part.sizeBytes, part.hasNul], [whole.length, whole.includes(0)]);
      assert.deepEqual(await part.read(offset, length), whole.subarray(offset, offset + length));
    });
    await fc.assert(property, { seed: 3516, numRuns: 300 });
  });
}

test('decoded part: no place where it can be cut: it ends all the same, and has as many bytes as it says', async () => {
  for (const [encoding, text] of [
    ['base64', `A${'!'.repeat(999)}`],
    ['quoted-printable', '='.repeat(1_000)],
  ] as const) {
    const part = await decodedPart(piecesOf(Buffer.from(text)), encoding, async () => undefined, STEP_BYTES);
    assert.equal((await part.read(0, 2_000)).length, part.sizeBytes);
  }
});

test('decoded part: quoted-printable: blanks at the end of a line are removed, wherever a step ends', async () => {
  for (const [encoded, expected] of [
    ['a \t\r\nb  \n \r\nc ', 'a\r\nb\n\r\nc'],
    ['a=20 \r\nb=09\r\n', 'a \r\nb\t\r\n'],
    [`a =${' '.repeat(30)}\r\n\r\nb  c \rd =`, 'a \r\nb  c \rd '],
    ['a =0D=0Ab', 'a \r\nb'],
  ] as const) {
    for (let before = 0; before <= STEP_BYTES; before++) {
      const start = 'x'.repeat(before);
      const bytes = piecesOf(Buffer.from(start + encoded));
      const part = await decodedPart(bytes, 'quoted-printable', async () => undefined, STEP_BYTES);
      assert.deepEqual([part.sizeBytes, String(await part.read(before, 99))], [before + expected.length, expected]);
    }
  }
});
