import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MAX_SORT_KEY_CHARACTERS, MAX_THREAD_REFERENCES } from '../limits.ts';
import { parseMessage } from '../message/mime.ts';
import { assertLinear } from '../testing/linear.ts';
import { baseSubject, type KeyName, keyOfMessage, type MessageKey } from './sort-keys.ts';

const SEED = 5256;
const NAMES: readonly KeyName[] = ['date', 'subject', 'from', 'to', 'cc', 'displayFrom', 'displayTo', 'references'];

function keyOf(name: KeyName, header: string): MessageKey {
  const bytes = Buffer.from(`${header}\r\n\r\n`, 'latin1');
  const { envelope } = parseMessage(bytes);
  const message = { internalDateMs: 5_500, sizeBytes: bytes.length, charset: () => 'koi8-r' };
  return keyOfMessage(name, {
    ...message,
    dateField: () => envelope.date,
    envelope: () => envelope,
    header: () => bytes,
  });
}

/** The steps of RFC 5256 2.1, word for word. */
function slowBaseSubject(subject: string): string {
  let text = subject.replace(/[ \t]+/g, ' ');
  for (;;) {
    text = text.replace(/(?:\(FWD\)| )*$/, '');
    for (let before = ''; before !== text;) {
      before = text;
      text = text.replace(/^(?:(?:\[[^[\]]*\] *)*(?:RE|FWD?) *(?:\[[^[\]]*\] *)?:| )/, '');
      text = text.replace(/^\[[^[\]]*\] *(?=[^ ])/, '');
    }
    if (!text.startsWith('[FWD:') || !text.endsWith(']')) return text;
    text = text.slice('[FWD:'.length, -1);
  }
}

test('base subject: any mixture of marks: as the steps of the RFC give it', async () => {
  const words = fc.constantFrom('RE', 'RE:', 'FW', 'D', ':', ' ', '\t', '[', ']', '[A]', '[FWD:', '(FWD)', 'X');
  const subjects = fc.array(words, { maxLength: 12 }).map((each) => each.join(''));
  await fc.assert(
    fc.property(subjects, (subject) => baseSubject(subject).text === slowBaseSubject(subject)),
    { seed: SEED, numRuns: 5_000 },
  );
});

test('base subject: only replies and forwards count as such, and not the tag of a list', () => {
  for (const subject of ['RE: A', '[L] FW[2]: A', 'A (FWD)', '[FWD: A]'])
    assert.ok(baseSubject(subject).isReply, subject);
  for (const subject of ['A', '[L] A', ' A ', 'REPLY: A']) assert.ok(!baseSubject(subject).isReply, subject);
});

test('base subject: marks without end: linear', () => {
  const shapes = [
    ['[A]', ''],
    ['RE:', ''],
    ['[FWD:', ']'],
    ['[', ''],
    ['RE[', '(FWD)'],
  ] as const;
  for (const [before, behind] of shapes) {
    assertLinear(before, (size) => {
      const subject = `${before.repeat(size / 4)}X${behind.repeat(size / 4)}`;
      return () => baseSubject(subject);
    });
  }
});

test('sort keys: raw bytes: are read in the charset of the message', () => {
  assert.deepEqual(keyOf('subject', 'Subject: Re: \xc4\xc1'), { number: 1, texts: ['ДА'] });
});

test('sort keys: very many references: the first one and the nearest count', () => {
  const ids = Array.from({ length: 2_000 }, (_, index) => `<${index}@x>`);
  const counted = [ids[0], ...ids.slice(1 - MAX_THREAD_REFERENCES)];
  const key = keyOf('references', `References: ${ids.join(' ')}`);
  assert.deepEqual(key, keyOf('references', `References: ${counted.join(' ')}`));
  assert.equal(new Set(key.texts).size, MAX_THREAD_REFERENCES);
});

test('sort keys: a References field of brackets: linear', () => {
  for (const piece of ['<', '<@>', '<a', '"(']) {
    assertLinear(piece, (size) => {
      const header = `References: ${piece.repeat(size / piece.length)}`;
      return () => keyOf('references', header);
    });
  }
});

test('sort keys: any bytes in the fields: a whole number, and short texts that are well formed', async () => {
  const pieces = [
    '<',
    '>',
    '@',
    '"',
    ',',
    ':',
    '=?utf-8?q?',
    '=F0=9F=98=80',
    '?=',
    '\xff',
    '\xef\xb7\xba'.repeat(40),
    '\r\n ',
  ];
  const values = fc.array(fc.oneof(fc.constantFrom(...pieces), fc.string()), { maxLength: 20 });
  const fields = ['Date', 'Subject', 'From', 'To', 'Cc', 'References', 'Message-ID', 'In-Reply-To'];
  const isGood = ({ number, texts }: MessageKey): boolean =>
    Number.isSafeInteger(number) &&
    texts.every((text) => text !== '' && text.length <= MAX_SORT_KEY_CHARACTERS && text.isWellFormed());
  await fc.assert(
    fc.property(values, (value) => {
      const header = fields.map((name) => `${name}: ${value.join('')}`).join('\r\n');
      return NAMES.every((name) => isGood(keyOf(name, header)));
    }),
    { seed: SEED, numRuns: 300 },
  );
});
