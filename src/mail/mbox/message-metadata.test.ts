import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FLAG_ANSWERED, FLAG_FLAGGED, FLAG_SEEN } from '../flags.ts';
import { arrivalOf, beginsWithHeader, marksOf } from './message-metadata.ts';

const message = (...fields: string[]): Buffer => Buffer.from(`${fields.join('\r\n')}\r\n\r\nStatus: R\r\n`);
const READPST = 'Content-Type: multipart/mixed;\r\n\tboundary="--boundary-LibPST-iamunique-77_-_-"';

test('kept message: what its program noted: flags and keywords, and whether it was deleted', () => {
  const cases: [string[], number, string[]][] = [
    [['Status: O'], 0, []],
    [
      ['Status: RO', 'X-Status: AF', 'X-Keywords: work  $Label1, work (no)'],
      FLAG_SEEN | FLAG_ANSWERED | FLAG_FLAGGED,
      ['work', '$Label1'],
    ],
    [['X-Mozilla-Status: 0005', 'X-Mozilla-Keys: home   '], FLAG_SEEN | FLAG_FLAGGED, ['home']],
    [['X-Mozilla-Status: 0000'], 0, []],
    [['X-Mozilla-Status: 1000', 'Status: RO'], 0, ['$Forwarded']],
    [['X-Evolution: 0000002a-0018', 'Status: O'], FLAG_SEEN | FLAG_FLAGGED, []],
    [[READPST], 0, []],
    [['Status: U', 'Status: RO', READPST], FLAG_SEEN, []],
    [['X-Mozilla-Status: nonsense'], 0, []],
  ];
  for (const [fields, flags, keywords] of cases) {
    const marks = marksOf(message(...fields));
    assert.deepEqual([marks?.flags, marks?.keywords, marks?.isGone], [flags, keywords, false], fields.join());
  }
  assert.equal(marksOf(message('X-Mozilla-Status: 0009'))?.isGone, true);
  for (const field of ['Subject: x', 'Status: 5.1.1', 'X-Status: Delivered'])
    assert.equal(marksOf(message(field)), undefined);
});

test('kept message: when it came: by the last server, else by its own date', () => {
  const [date, received] = ['Date: Thu, 1 Jan 1998 10:00:00 +0100', 'Received: by x; Fri, 2 Jan 1998 10:00:00 +0000'];
  assert.equal(
    arrivalOf(message(date, received, 'Received: by y; Sat, 3 Jan 1998 10:00:00 +0000')),
    Date.UTC(1998, 0, 2, 10),
  );
  assert.equal(arrivalOf(message(date, 'Received: by x; soon')), Date.UTC(1998, 0, 1, 9));
  assert.equal(arrivalOf(message('Subject: x')), undefined);
});

test('kept message: whether it is one', () => {
  for (const text of ['From: a\n', 'X-Y : z\r\n\r\n']) assert.equal(beginsWithHeader(Buffer.from(text)), true, text);
  for (const text of ['', '\n', '%PDF-1.4', '<html>', '{"id":1}', ' a: b', '\u0000\u0001'])
    assert.equal(beginsWithHeader(Buffer.from(text)), false, text);
});
