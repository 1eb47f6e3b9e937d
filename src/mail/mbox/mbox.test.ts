import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { assertLinear } from '../testing/linear.ts';
import { MboxSplitter, withoutFromQuotes } from './mbox.ts';

/** The messages of a file that comes in pieces of `pieceBytes`. */
function split(file: string | Buffer, pieceBytes = 7): string[] {
  const bytes = Buffer.from(file);
  const found: string[] = [];
  const splitter = new MboxSplitter(({ start, end }) => found.push(bytes.toString('latin1', start, end)));
  for (let at = 0; at < bytes.length; at += pieceBytes) splitter.push(bytes.subarray(at, at + pieceBytes));
  splitter.finish();
  return found;
}

const ONE = 'Subject: one\n\none\n';
const TWO = 'Subject: two\n\ntwo\n';

test('mbox: the lines between messages as each program writes them: the same messages', () => {
  const separators = [
    'From anna@example.test Sat Dec 19 21:36:07 2026',
    'From - Sat Dec 19 21:36:07 2026',
    'From ',
    'From MAILER-DAEMON Fri Jul  8 12:08:34 2011 +0200',
    'From "a b"@x  Thu Jan  1 00:00:00 1970',
    'From 1734@xxx Sat Dec 19 21:36:07 +0000 2026',
  ];
  for (const line of separators) {
    assert.deepEqual(split(`${line}\n${ONE}\n${line}\n${TWO}\n`), [ONE, TWO], line);
    const windows = `${line}\n${ONE}\n${line}\n${TWO}\n`.replaceAll('\n', '\r\n');
    assert.deepEqual(
      split(windows),
      [ONE, TWO].map((text) => text.replaceAll('\n', '\r\n')),
      line,
    );
    assert.deepEqual(split(`${line}\n${ONE}\n${line}\n${TWO}`), [ONE, TWO], 'no empty line at the end');
  }
});

test('mbox: no empty line between messages: a time in the line, or the fields of Thunderbird, begin the next one', () => {
  const separators = [
    'From - Tue Mar 05 10:00:00 2019',
    `From ${'a'.repeat(200)}@example.test  Tue Mar  5 10:00 CET 2019`,
    'From 1734@xxx Sat Dec 19 21:36:07 +0000 2026',
    'From MAILER-DAEMON Fri Jul  8 12:08:34 2011 +0200',
    'From - Tue, 05 Mar 2019 10:00:00 GMT',
  ];
  for (const line of separators) assert.deepEqual(split(`${line}\n${ONE}${line}\n${TWO}`), [ONE, TWO], line);
  const marked = `X-Mozilla-Status: 0001\n${TWO}`;
  assert.deepEqual(split(`From \n${ONE}From \n${marked}`), [ONE, marked]);
  for (const text of [
    'From me\nTo: you\n',
    'From Tue Mar 5 10:00:00 2019 on\nPlace: here\n',
    'From a Tue Mar 5 10:00:00 2019\n',
  ])
    assert.equal(split(`From a\n${ONE}${text}end\n`).length, 1, text);
});

test('mbox: text that begins with From: stays text', () => {
  const text = 'Subject: x\n\nDear all,\n\nFrom now on we meet on Mondays.\nYours\nFrom: x\n\nFrom \n\nbye\n\n\n';
  assert.deepEqual(split(`From a\n${text}\nFrom a\n${TWO}\n`), [text, TWO]);
});

test('mbox: no messages, half a message, a beginning at the end', () => {
  assert.deepEqual(split(''), []);
  assert.deepEqual(split('hello\n\nFrom me\nto you\n'), []);
  assert.deepEqual(split('From a\nSubject: x'), ['Subject: x']);
  assert.deepEqual(split(`From a\n${ONE}\nFrom a\n`), [ONE]);
});

test('mbox: quoted lines lose one quote, and nothing else changes', () => {
  const cases = [
    ['>From a\nx', 'From a\nx'],
    ['a\n>From b\n>>From c\n> From d\n>Fromage\n', 'a\nFrom b\n>From c\n> From d\n>Fromage\n'],
    ['a >From b', 'a >From b'],
    ['', ''],
  ];
  for (const [quoted = '', plain] of cases) assert.equal(withoutFromQuotes(Buffer.from(quoted)).toString(), plain);
});

test('mbox: whatever is written as the standard says: comes back, however the file is cut', async () => {
  const line = fc.oneof(
    fc.constantFrom('', 'From me', '>From you', '>>From us', 'x:y'),
    fc.stringMatching(/^[ -~]{0,20}$/),
  );
  const message = fc
    .array(line, { maxLength: 8 })
    .map((lines) => `Subject: x\n\n${lines.map((each) => `${each}\n`).join('')}`);
  await fc.assert(
    fc.property(fc.array(message, { maxLength: 5 }), fc.integer({ min: 1, max: 50 }), (messages, pieceBytes) => {
      const file = messages.map((text) => `From a\n${text.replace(/^(>*From )/gm, '>$1')}\n`).join('');
      const found = split(file, pieceBytes).map((text) => withoutFromQuotes(Buffer.from(text)).toString());
      assert.deepEqual(found, messages);
    }),
    { numRuns: 300, seed: 5 },
  );
});

test('mbox: a large file without an end: in linear time', () => {
  for (const unit of ['>', 'From a\n\n', '\n>', 'From a\nx:y\n\n']) {
    assertLinear(unit, (size) => {
      const bytes = Buffer.from(unit.repeat((4 * size) / unit.length));
      return () => {
        split(bytes, 4_096);
        withoutFromQuotes(bytes);
      };
    });
  }
});
