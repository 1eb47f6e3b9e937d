import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { runToEnd } from '../../base/async/turns.ts';
import { sampled } from '../../base/testing/sample.ts';
import { foldForSearch } from '../../mail/search/search-fold.ts';
import { INDEX_LOOKUP } from '../limits.ts';
import type { TextField } from './content-index.ts';
import { VERDICT } from './index-file.ts';
import { SearchIndex } from './search-index.ts';

const SIGNATURE = Buffer.alloc(16, 7);
const ALL = { first: 0, last: Number.MAX_SAFE_INTEGER };

function makeIndex(texts: readonly string[], connection = new DatabaseSync(':memory:')): SearchIndex {
  const index = new SearchIndex(connection, SIGNATURE);
  index.change(() => {
    texts.forEach((text, at) => {
      index.add({ bodyId: at + 1, crc32: 0, header: [{ lowerName: 'subject', value: `about ${text}` }], text });
    });
    index.moveTo(texts.length, 5);
  });
  return index;
}

/** Among the bodies that it has. */
function find(index: SearchIndex, text: string, field: TextField = 'body') {
  const ids = [...index.documents(ALL).keys()];
  const [verdicts] = runToEnd(index.lookUp([{ field, text }])(ids));
  const those = (verdict: number) => ids.filter((_, place) => verdicts?.[place] === verdict);
  return { found: those(VERDICT.found), open: those(VERDICT.open) };
}

function found(index: SearchIndex, text: string, field: TextField = 'body'): readonly number[] {
  const response = find(index, text, field);
  assert.deepEqual(response.open, []);
  return response.found;
}

/** Distinct words of letters. */
function manyWords(count: number): string[] {
  const letter = (digit: string) => 'ghijklmnop'.charAt(Number(digit));
  return Array.from({ length: count }, (_, at) => `x${String(at).replace(/./g, letter)}x`);
}

test('search index: words, beginnings, middles and ends of words are found', () => {
  const index = makeIndex(['the invoice of May', 'preinvoiced', 'nothing here']);
  assert.deepEqual(found(index, 'invoice'), [1, 2]);
  assert.deepEqual(found(index, 'INVO'), [1, 2]);
  assert.deepEqual(found(index, 'nvoic'), [1, 2]);
  assert.deepEqual(found(index, 'missing'), []);
  assert.deepEqual(found(index, 'invoice', 'subject'), [1, 2]);
  assert.deepEqual(found(index, 'about', 'text'), [1, 2, 3]);
  assert.deepEqual(found(index, 'about'), []);
});

test('search index: accents and scripts without spaces are found', () => {
  const index = makeIndex(['un café crème', '東京都庁', 'Straße', '북한 메일']);
  assert.deepEqual(found(index, 'CAFE'), [1]);
  assert.deepEqual(found(index, 'crème'), [1]);
  assert.deepEqual(found(index, '京'), [2]);
  assert.deepEqual(found(index, '京都'), [2]);
  assert.deepEqual(found(index, 'strasse'), [3]);
  assert.deepEqual(found(index, '메일'), [4]);
});

test('search index: several words: the messages in which they may be adjacent are to be looked at', () => {
  const index = makeIndex([
    'hello world',
    'othello, worldwide',
    'world hello',
    '東京都',
    '京都 東京',
    'order ab12345 sent',
  ]);
  const open = (text: string) => find(index, text).open;
  assert.deepEqual(find(index, 'hello world'), { found: [], open: [1, 2] });
  assert.deepEqual(['llo wor', ' world ', '東京都'].map(open), [[1, 2], [1, 3], [4]]);
  assert.deepEqual(['der ab1', '45 se', 'r ab12345 s', 'order sent', 'sent ab1'].map(open), [[6], [6], [6], [], []]);
});

test('search index: two words that every message has apart: few messages are to be looked at', () => {
  const words = manyWords(2_000);
  const texts = Array.from({ length: 500 }, (_, at) => `please ${words.slice(at, at + 50).join(' ')} linux`);
  const { open } = find(makeIndex([...texts, 'please linux']), 'please linux');
  assert.ok(open.includes(501) && open.length < 20, `${open.length} are open`);
});

test('search index: subject and addresses: any text is decided, and within its own field', () => {
  const index = makeIndex(['re: a!b', 're a b']);
  assert.deepEqual([found(index, 'RE: a', 'subject'), found(index, '!', 'subject')], [[1], [1]]);
  assert.deepEqual(found(index, 'about', 'from'), []);
});

test('search index: nothing but punctuation in the text: it cannot tell', () => {
  for (const text of ['!', '']) assert.deepEqual(find(makeIndex(['a!b', 'a']), text), { found: [], open: [1, 2] });
});

test('search index: long words, a large record and many blocks of words: all are decided, also after a restart', () => {
  const connection = new DatabaseSync(':memory:');
  const words = manyWords(INDEX_LOOKUP.recordBytes + 1);
  const index = makeIndex(['short', words.join(' '), `${'t0'.repeat(200)}ken`], connection);
  for (const each of [index, new SearchIndex(connection, SIGNATURE)]) {
    for (const word of [...words.slice(125, 131), ...words.slice(-1)]) assert.deepEqual(found(each, word), [2]);
    assert.deepEqual([found(each, 't0ken'), found(each, 'x'), found(each, 'absent')], [[3], [2], []]);
  }
  const again = new SearchIndex(connection, SIGNATURE);
  again.change(() => again.add({ bodyId: 4, crc32: 0, header: [], text: 'short novel' }));
  assert.deepEqual([found(again, 'short'), found(again, 'novel'), found(again, 'xgx')], [[1, 4], [4], [2]]);
});

test('search index: a body is added while a search is under way: its new words are not denied', () => {
  const index = makeIndex(['early']);
  const lookup = index.lookUp([{ field: 'body', text: 'late' }]);
  assert.deepEqual(runToEnd(lookup([1, 2])), [Uint8Array.of(VERDICT.absent, VERDICT.open)]);
  index.change(() => index.add({ bodyId: 2, crc32: 0, header: [], text: 'late' }));
  assert.deepEqual(runToEnd(lookup([1, 2])), [Uint8Array.of(VERDICT.absent, VERDICT.open)]);
});

test('search index: a text: is not in the file, and its identifiers go with it', () => {
  const connection = new DatabaseSync(':memory:');
  connection.exec('PRAGMA secure_delete = ON');
  const index = makeIndex([], connection);
  const has = (text: string) => Buffer.from(connection.serialize()).includes(text);
  index.change(() => index.add({ bodyId: 1, crc32: 0, header: [], text: 'to be or not to be de89370400' }));
  assert.deepEqual([has('not to be'), has('de89370400')], [false, true]);
  index.change(() => index.remove(1));
  assert.equal(has('de89370400'), false);
});

test('search index: removed and replaced bodies are gone, a failed change leaves it as it was', () => {
  const index = makeIndex(['first words', 'second words']);
  index.change(() => index.remove(1));
  assert.deepEqual(found(index, 'words'), [2]);
  index.change(() => index.add({ bodyId: 2, crc32: 9, header: [], text: 'other' }));
  assert.deepEqual(found(index, 'words'), []);
  assert.throws(() =>
    index.change(() => {
      index.add({ bodyId: 3, crc32: 0, header: [], text: 'unheard' });
      throw new Error('disk full');
    }),
  );
  assert.deepEqual(found(index, 'unheard'), []);
  assert.deepEqual([...index.documents(ALL)], [[2, 9]]);
  index.change(() => index.add({ bodyId: 3, crc32: 0, header: [], text: 'unheard' }));
  assert.deepEqual(found(index, 'unheard'), [3]);
});

test('search index: a transaction that goes on: searches see it, and a failure takes all of it back', () => {
  const index = makeIndex(['committed']);
  const take = (bodyId: number, text: string) => () => {
    index.add({ bodyId, crc32: 0, header: [], text });
    index.moveTo(bodyId, 5);
  };
  index.change(take(2, 'pending'), { goesOn: true });
  assert.deepEqual([found(index, 'pend'), index.lastBodyId], [[2], 2]);
  assert.throws(() => index.change(() => assert.fail('the disk is full'), { goesOn: true }));
  assert.deepEqual([found(index, 'pend'), found(index, 'commit'), index.lastBodyId], [[], [1], 1]);
  index.change(take(2, 'pending'));
  assert.deepEqual(found(index, 'pend'), [2]);
});

test('search index: a file of another stream or version is refused', () => {
  const connection = new DatabaseSync(':memory:');
  assert.ok(new SearchIndex(connection, SIGNATURE));
  assert.throws(() => new SearchIndex(connection, Buffer.alloc(16, 8)), { code: 'IndexUnusable' });
  connection.exec("UPDATE meta SET value = '1' || value WHERE name = 'made'");
  assert.throws(() => new SearchIndex(connection, SIGNATURE), { code: 'IndexUnusable' });
});

test('search index: whatever is asked: what it says is what a reader would say', async () => {
  const letters = fc.constantFrom('a', 'b', 'c', 'é', '東', '京', '都', ' ', ' ', '.', '"', 'ß', '7', '0123');
  const texts = fc.array(fc.string({ unit: letters, maxLength: 14 }), { minLength: 1, maxLength: 8 });
  await fc.assert(
    fc.property(texts, fc.string({ unit: letters, minLength: 1, maxLength: 5 }), (bodies, wanted) => {
      const { found: hits, open } = find(makeIndex(bodies), wanted);
      bodies.forEach((text, at) => {
        const isThere = foldForSearch(text).includes(foldForSearch(wanted));
        if (hits.includes(at + 1)) assert.ok(isThere, `${wanted} is said to be in ${text}`);
        else if (!open.includes(at + 1)) assert.ok(!isThere, `${wanted} was missed in ${text}`);
      });
    }),
    { numRuns: sampled(300) },
  );
});
