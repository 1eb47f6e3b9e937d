import assert from 'node:assert/strict';
import { isAscii } from 'node:buffer';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { piecesOf } from '../../../base/pieces.ts';
import { decodeEncodedWords } from '../../message/encoding/encoded-word.ts';
import { decodeTransferEncoding } from '../../message/encoding/transfer-encoding.ts';
import { decodedParameter } from '../../message/header/parameters.ts';
import { parseMessage } from '../../message/mime.ts';
import { LineFlaws } from './line-flaws.ts';
import { wireMessage } from './wire-message.ts';

const LONG = 'x'.repeat(1_200);

async function mended(text: string, isSevenBit = true, pieceBytes = 500): Promise<Buffer> {
  const options = { isSevenBit, pieceBytes, yieldTurn: async () => undefined };
  return Buffer.concat(await Array.fromAsync(wireMessage(piecesOf(Buffer.from(text)), options)));
}

function isTooLong(bytes: Buffer): boolean {
  return /[^\r\n]{999}/.test(bytes.toString('latin1'));
}

function contentsOf(bytes: Buffer, part = parseMessage(bytes).root): readonly string[] {
  const inner = part.message === null ? part.children : [part.message.root];
  if (inner.length > 0) return inner.flatMap((each) => contentsOf(bytes, each));
  return [decodeTransferEncoding(bytes.subarray(part.bodyStart, part.bodyEnd), part.encoding).toString('hex')];
}

function multipart(subtype: string, parts: readonly string[], preamble = ''): string {
  const body = parts.map((part) => `--b\r\n${part}\r\n`).join('');
  return `Content-Type: multipart/${subtype}; boundary=b\r\n\r\n${preamble}\r\n${body}--b--\r\n`;
}

const words = ['ü', ' ', '\t', '\r\n', '=', '=41', '.', 'x--b', 'y'.repeat(74), 'z'.repeat(997), LONG];
const texts = fc.array(fc.constantFrom(...words), { maxLength: 12 }).map((each) => each.join(''));

test('wire message: any parts, cut anywhere: short lines, seven bits if wanted, and the same contents', async () => {
  const parts = texts.chain((text) =>
    fc.constantFrom(
      `\r\n${text}`,
      `Content-Type: application/json\r\nContent-Transfer-Encoding: 8bit\r\n\r\n${text}`,
      `Content-Transfer-Encoding: base64\r\n\r\n${Buffer.from(text).toString('base64')}`,
      `Content-Transfer-Encoding: quoted-printable\r\n\r\n${text.replaceAll('=', '=3D')}`,
      `Content-Type: message/rfc822\r\n\r\nSubject: ü\r\n\r\n${text}`,
    ),
  );
  const all = [
    fc.array(parts, { minLength: 1, maxLength: 3 }),
    texts,
    fc.boolean(),
    fc.integer({ min: 20, max: 2_000 }),
  ] as const;
  await fc.assert(
    fc.property(...all, async (each, preamble, isSevenBit, pieceBytes) => {
      const text = multipart('mixed', each, preamble);
      const bytes = await mended(text, isSevenBit, pieceBytes);
      assert.ok(!isTooLong(bytes) && (!isSevenBit || isAscii(bytes)));
      assert.deepEqual(contentsOf(bytes), contentsOf(Buffer.from(text)));
      if (!isSevenBit && !isTooLong(Buffer.from(text))) assert.equal(bytes.toString(), text);
    }),
  );
});

test('wire message: lines around the limit, cut anywhere: those above 998 bytes are found', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.constantFrom(0, 5, 997, 998, 999), { maxLength: 4 }),
      fc.integer({ min: 1, max: 1_100 }),
      (lengths, step) => {
        const bytes = Buffer.from(lengths.map((length) => `${'x'.repeat(length)}\r\n`).join(''));
        const flaws = new LineFlaws();
        for (let at = 0; at < bytes.length; at += step) flaws.add(bytes.subarray(at, at + step));
        assert.equal(flaws.hasLongLine, lengths.includes(999));
      },
    ),
  );
});

test('wire message: long and 8-bit fields: a reader finds what they said', async () => {
  const ids = Array.from({ length: 90 }, (_, index) => `<${index}.0123456789@example.test>`);
  const fields = [
    'From: "Müller, Jörg" <j@bücher.test>',
    `To: ${ids.join(',')}`,
    `References: ${ids.join(' ')}`,
    `Subject: ${LONG}`,
    `X-Token: ${LONG}`,
    'Content-Disposition: attachment; filename="Grüße; 1.txt"',
  ];
  const bytes = await mended(`${fields.join('\r\n')}\r\n\r\nGrüße\r\n`);
  assert.ok(!isTooLong(bytes) && isAscii(bytes));
  const { envelope, root } = parseMessage(bytes);
  const unfolded = decodeEncodedWords(bytes.toString().replaceAll('\r\n ', ' '));
  for (const line of ['From: Müller, Jörg <j@xn--bcher-kva.test>', fields[2], fields[3], 'MIME-Version: 1.0'])
    assert.ok(unfolded.includes(`${line}\r\n`), String(line));
  assert.ok(ids.every((id) => JSON.stringify(envelope.to).includes(id.slice(1, id.indexOf('@')))));
  assert.equal(
    decodedParameter(root.disposition?.parameters ?? [], 'filename', () => undefined),
    'Grüße; 1.txt',
  );
  assert.deepEqual(root.parameters, [{ name: 'charset', value: 'utf-8' }]);
});

test('wire message: what is signed: it stays byte for byte, and what stands beside it is mended', async () => {
  const signed = multipart('signed', [`Subject: ü\r\n\r\nü${LONG}`, '\r\nsignature']).replace(/(?<=--|=)b/g, 's');
  const text = (await mended(multipart('mixed', [signed, `\r\n${LONG}`]))).toString();
  assert.ok(text.includes(signed) && !isTooLong(Buffer.from(text.replace(signed, ''))));
  const withDkim = `DKIM-Signature: v=1\r\n\r\n${LONG}\r\n`;
  assert.equal((await mended(withDkim)).toString(), withDkim);
});

test('wire message: scraps of MIME in any order: without flaws nothing changes, and with them nothing fails', async () => {
  const types = ['multipart/mixed; boundary=b', 'message/rfc822'].map((type) => `Content-Type: ${type}`);
  const lines = fc.array(fc.constantFrom(...types, '', '', '--b', '--b--', 'To: "ü <(', 'ü', LONG), { size: 'medium' });
  await fc.assert(
    fc.property(lines, async (each) => {
      await mended(`${each.join('\r\n')}\r\n`);
      const sound = `${each.filter((line) => line !== LONG).join('\r\n')}\r\n`;
      assert.equal((await mended(sound, false)).toString(), sound);
    }),
  );
});
