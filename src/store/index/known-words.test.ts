import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { KNOWN_WORDS } from '../limits.ts';
import { KnownWords } from './known-words.ts';

test('known words: a word is new once, and again after all were forgotten', () => {
  const known = new KnownWords();
  assert.deepEqual(known.newsIn('the fox, the-dog: 東京 42'), ['the', 'fox', 'dog', '東京', '42']);
  assert.deepEqual(known.newsIn(' dog dogs 東京.'), ['dogs']);
  known.forget();
  assert.deepEqual(known.newsIn('dog'), ['dog']);
});

test('known words: far more words than places: each is told, and nothing that is no word', () => {
  const known = new KnownWords();
  const words = Array.from({ length: 3 * KNOWN_WORDS.count }, (_, number) => number.toString(36));
  assert.deepEqual(known.newsIn(words.join(' ')), words);
});

test('known words: long words use up its memory: each is told, and the last one is known', () => {
  const known = new KnownWords();
  const words = Array.from({ length: KNOWN_WORDS.bytes / 32 }, (_, number) => String(number).padStart(64, 'x'));
  assert.deepEqual(known.newsIn(words.join(' ')), words);
  assert.deepEqual(known.newsIn(`${words.at(-1)} ${words[0]}`), [words[0]]);
});

test('known words: any texts: what was told are just their words', () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '0', 'é', '𠀀', ' ', '/', ':', '{', '`') });
  fc.assert(
    fc.property(fc.array(text), (texts) => {
      const known = new KnownWords();
      const told = texts.flatMap((each) => known.newsIn(each));
      assert.deepEqual(new Set(told), new Set(texts.join(' ').match(/[ab0é𠀀]+/gu)));
    }),
  );
});
