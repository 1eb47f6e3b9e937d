import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { assertLinear } from '../testing/linear.ts';
import { foldForSearch } from './search-fold.ts';
import { MAX_WORD_CHARACTERS, searchPieces, wordsOf } from './search-words.ts';

/** As the content index reads them. */
const listOf = (folded: string) => wordsOf(folded).text.match(/[a-z0-9\u0080-\uffff]+/g) ?? [];

test('search fold: case, accents, width, ligatures and special letters are the same to a search', () => {
  const folded: readonly (readonly [string, string])[] = [
    ['Café ÉTÉ', 'cafe ete'],
    ['İstanbul ISTANBUL ısı', 'istanbul istanbul isi'],
    ['Straße STRASSE ẞ', 'strasse strasse ss'],
    ['ΟΔΟΣ οδός', 'οδοσ οδοσ'],
    ['ﬁne ｆｕｌｌ１２', 'fine full12'],
    ['Łódź Ørsted', 'lodz orsted'],
    ['co\u00adoperate', 'cooperate'],
    ['が か', 'がか'],
    ['हिन्दी', 'हिन्दी'],
    ['שָׁלוֹם מַלְכָּה', 'שלום מלכה'],
    ['مُحَمَّد كتـــاب', 'محمد كتاب'],
    ['don’t “say” «it» – צה״ל 5´', `don't "say" "it" - צה"ל 5'`],
    ['one\r\n  two\u00a0three\u200b four', 'one two three four'],
    ['東京，\r\n大阪 。 次 web', '東京,大阪。次 web'],
  ];
  for (const [text, expected] of folded) assert.equal(foldForSearch(text), expected.normalize('NFC'));
});

test('search fold: the same word or number from an Arabic, a Persian and an Urdu keyboard: is the same', () => {
  for (const spellings of [
    ['فارسي', 'فارسی', 'فارسى'],
    ['كتاب', 'کتاب', 'ﻛﺘﺎﺏ', 'ﮐﺘﺎﺏ'],
    ['مدرسة', 'مدرسه', 'مدرسۀ', 'مدرسہ'],
    ['أحمد', 'احمد', 'ٱحمد', 'إحمد'],
    ['رئيس', 'رییس', 'رئیس'],
    ['می\u200cروم', 'ميروم'],
    ['١٤٠٥٫٩', '۱۴۰۵٫۹', '1405.9'],
  ])
    assert.equal(new Set(spellings.map(foldForSearch)).size, 1, spellings.join(' '));
  assert.notEqual(foldForSearch('گل'), foldForSearch('کل'));
});

test('search fold: folding twice is folding once', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary', maxLength: 40 }), (text) => {
      const once = foldForSearch(text);
      assert.equal(foldForSearch(once), once);
    }),
  );
});

test('search fold: whatever stands around it: a text that is there is found', async () => {
  const unit = fc.constantFrom('a', ' ', '\n', '東', '。', '，', 'é', '´', '\u200b', '\u0301', '"', '가', 'ﬁ', '\0');
  const text = fc.string({ unit, maxLength: 8 });
  await fc.assert(
    fc.property(text, text, text, (before, wanted, after) => {
      const needle = foldForSearch(wanted);
      const folded = foldForSearch(before + wanted + after);
      // Blanks alone are nothing that anybody looks for: between two letters they may be none.
      if (needle.trim() !== '') assert.ok(folded.includes(needle), JSON.stringify([folded, needle]));
    }),
    { numRuns: 5_000 },
  );
});

test('search words: scripts without spaces are cut into pairs, and a run ends where the script changes', () => {
  assert.equal(wordsOf('東京都 でweb東京, 메일').text, '東京 京都 で web 東京 메일');
  assert.deepEqual(listOf('foo_bar-42@example.test'), ['foo', 'bar', '42', 'example', 'test']);
});

test('search words: a word that is too long is cut, and it says so', () => {
  const { text, isWhole } = wordsOf('x'.repeat(MAX_WORD_CHARACTERS + 1));
  assert.deepEqual([text.length, isWhole], [MAX_WORD_CHARACTERS, false]);
  assert.ok(wordsOf('x'.repeat(MAX_WORD_CHARACTERS)).isWhole);
});

const letters = fc.constantFrom(
  'a',
  'b',
  'é',
  'ß',
  '東',
  '京',
  '메',
  'が',
  'ส',
  ' ',
  '.',
  '-',
  '👍',
  '7',
  '\u0301',
  'Ж',
);
const shortText = fc.string({ unit: letters, maxLength: 12 });

test('search words: a search text within one word: in the text exactly if a word contains it', async () => {
  await fc.assert(
    fc.property(shortText, fc.string({ unit: letters, minLength: 1, maxLength: 3 }), (text, wanted) => {
      const [folded, needle] = [foldForSearch(text), foldForSearch(wanted)];
      if (!searchPieces(needle).isOneWord) return;
      const words = listOf(folded);
      assert.equal(
        words.some((word) => word.includes(needle)),
        folded.includes(needle),
      );
    }),
    { numRuns: 2_000 },
  );
});

test('search words: hostile text: the time stays linear', () => {
  assertLinear('pairs and words', (size) => {
    const text = '東a.'.repeat(size / 8);
    return () => wordsOf(foldForSearch(text));
  });
});

test('search words: words of about the longest length, anywhere in plain text: just those beyond it are cut', async () => {
  const lengths = fc.array(
    fc.oneof(fc.nat(5), fc.integer({ min: MAX_WORD_CHARACTERS - 4, max: MAX_WORD_CHARACTERS + 4 })),
    { maxLength: 8 },
  );
  await fc.assert(
    fc.property(lengths, fc.constantFrom(' ', '\0', '--'), (each, between) => {
      const folded = each.map((length) => 'x'.repeat(length)).join(between);
      const kept = each.filter((length) => length > 0).map((length) => Math.min(length, MAX_WORD_CHARACTERS));
      assert.deepEqual(
        listOf(folded).map(({ length }) => length),
        kept,
      );
      assert.equal(
        wordsOf(folded).isWhole,
        each.every((length) => length <= MAX_WORD_CHARACTERS),
      );
      assert.ok(!wordsOf(folded).text.includes('\0'));
    }),
    { numRuns: 1_000 },
  );
});
