import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { piecesOf } from '../../base/pieces.ts';
import { withBinaryPartsEncoded } from './binary-parts.ts';
import { decodeTransferEncoding } from './encoding/transfer-encoding.ts';
import { type Part, parseMessage } from './mime.ts';
import { repairedContent } from './repaired-content.ts';

async function stored(text: string): Promise<Buffer> {
  const bytes = Buffer.from(text, 'latin1');
  const pieces = await withBinaryPartsEncoded(piecesOf(bytes), async () => undefined);
  return repairedContent(pieces === undefined ? bytes : Buffer.concat(await Array.fromAsync(pieces)));
}

function contentsOf(bytes: Buffer, part: Part = parseMessage(bytes).root): string[] {
  const inside = part.message === null ? part.children : [part.message.root];
  if (inside.length > 0) return inside.flatMap((each) => contentsOf(bytes, each));
  return [decodeTransferEncoding(bytes.subarray(part.bodyStart, part.bodyEnd), part.encoding).toString('latin1')];
}

test('binary parts: any bytes in parts and in attached messages: the stored message decodes to the same', async () => {
  const body = fc.string({ unit: fc.constantFrom('\0', '\r', '\n', '\r\n', 'x', '\xff', '-'), maxLength: 200 });
  const header = fc.constantFrom('', 'A: b\r\n', 'Content-Type: message/rfc822\r\n\r\n');
  const property = fc.property(fc.array(fc.tuple(header, body), { minLength: 1 }), async (parts) => {
    const texts = parts.map(([before, text]) => `--b\r\n${before}Content-Transfer-Encoding: binary\r\n\r\n${text}\r\n`);
    const message = await stored(`Content-Type: multipart/mixed; boundary=b\r\n\r\n${texts.join('')}--b--\r\n`);
    assert.deepEqual(
      contentsOf(message),
      parts.map(([, text]) => text),
    );
  });
  await fc.assert(property, { seed: 3516, numRuns: 200 });
});

test('binary parts: a text with a NUL gets base64 and says MIME; one with LF alone has its line ends mended', async () => {
  const encoded = 'A: b\r\nMIME-Version: 1.0\r\nContent-Transfer-Encoding: base64\r\n\r\neAB5\r\n';
  assert.equal((await stored('A: b\n\nx\0y')).toString(), encoded);
  assert.equal((await stored('A: b\n\nx\ny')).toString(), 'A: b\r\n\r\nx\r\ny');
});

test('binary parts: any mix of MIME and garbage: there is a message without a NUL', async () => {
  const words = [
    'Content-Type: multipart/mixed; boundary=b',
    'Content-Type: message/rfc822',
    'Content-Transfer-Encoding: binary',
  ];
  const text = fc.string({
    unit: fc.constantFrom(...words, '\r\n', '\n', '\n\n', '--b', '--', '\0', ' '),
    maxLength: 40,
    size: 'max',
  });
  await fc.assert(
    fc.property(text, async (each) => !(await stored(each)).includes(0)),
    { seed: 1, numRuns: 500 },
  );
});
