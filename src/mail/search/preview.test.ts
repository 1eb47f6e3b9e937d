import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MAX_PREVIEW_HTML_BYTES, MAX_PREVIEW_PARTS } from '../limits.ts';
import { parseMessage } from '../message/mime.ts';
import { corpusMails } from '../testing/corpus.ts';
import { assertLinear } from '../testing/linear.ts';
import { previewOf } from './preview.ts';

const previewIn = (bytes: Buffer): string => previewOf(bytes, parseMessage(bytes).root);
const part = (type: string, text: string, fields = ''): string => `Content-Type: ${type}\r\n${fields}\r\n${text}`;
const multipart = (...parts: string[]): string =>
  part('multipart/mixed; boundary=b', `${parts.map((each) => `--b\r\n${each}\r\n`).join('')}--b--\r\n`);
const isOneShortLine = (text: string): boolean => /^\P{Cc}{0,200}$/u.test(text) && text.isWellFormed();

test('preview: kinds of mail: the first words that the writer shows', () => {
  const html =
    '<title>T</title><style>p{}</style><p>M&uuml;ll<b>abfuhr</b></p>&nbsp;&zwnj; &#847;<a href="x">heute</a>';
  const stories = [
    [part('text/plain', 'Bo wrote:\r\n> Lunch?\r\n\r\nYes,\tat one.'), 'Bo wrote: Yes, at one.'],
    [part('text/plain', '> only a\r\n> quotation'), '> only a quotation'],
    [part('text/plain; charset=koi8-r', '=C4=C1', 'Content-Transfer-Encoding: quoted-printable\r\n'), 'да'],
    [part('text/plain', '😀'.repeat(300)), '😀'.repeat(200)],
    [part('text/plain', 'می\u200cخواهم'), 'می\u200cخواهم'],
    [part('text/html', html), 'Müllabfuhr heute'],
    [part('text/html', '<IFRAME><script src=a></script></IFRAME><noembed><a></noembed>News<noframes><p>'), 'News'],
    [multipart(part('text/plain', ' \r\n'), part('text/html', '<p>second')), 'second'],
    [multipart(part('text/plain', 'log', 'Content-Disposition: ATTACHMENT\r\n'), part('image/png', 'x')), ''],
    [part('text/plain', '-----BEGIN PGP MESSAGE-----\r\n\r\nhQEM'), ''],
  ] as const;
  for (const [message, wanted] of stories) assert.equal(previewIn(Buffer.from(message)), wanted, message);
});

test('preview: many long parts without a word: little is read', () => {
  const bytes = Buffer.from(
    multipart(...Array.from({ length: 10 }, () => part('text/html', '<p>\r\n'.repeat(40_000)))),
  );
  let readBytes = 0;
  const subarray = (start: number, end: number): Buffer => {
    readBytes += end - start;
    return bytes.subarray(start, end);
  };
  assert.equal(previewOf({ length: bytes.length, subarray }, parseMessage(bytes).root), '');
  assert.equal(readBytes, MAX_PREVIEW_PARTS * MAX_PREVIEW_HTML_BYTES);
});

test('preview: runs of what has no width: linear', () => {
  for (const piece of ['\u200c', ' \u200c', '<title>']) {
    assertLinear(piece, (size) => {
      const bytes = Buffer.from(part('text/html', `a${piece.repeat(size / 8)}b`));
      return () => previewIn(bytes);
    });
  }
});

test('preview: real mail, and any bytes: one line of at most 200 characters', async () => {
  const previews = Array.from(corpusMails(30), ({ bytes }) => previewIn(bytes));
  assert.deepEqual(
    previews.filter((text) => !isOneShortLine(text)),
    [],
  );
  assert.ok(previews.filter((text) => text === '').length < previews.length / 50);
  const types = fc.constantFrom('text/plain', 'text/html', 'text/plain; charset=utf-16', 'text/html; charset=utf-7');
  await fc.assert(
    fc.property(types, fc.uint8Array({ maxLength: 900, size: 'max' }), (type, body) =>
      isOneShortLine(previewIn(Buffer.concat([Buffer.from(part(type, '')), body]))),
    ),
    { seed: 8970, numRuns: 300 },
  );
});
