import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { csvOf } from './csv.ts';

const columns = [{ name: 'A' }, { name: 'B' }];

test('csv: values of every type: one line each, quoted where needed', () => {
  const rows = [{ A: -5, B: true }, { A: ['a@b.test', 'c@b.test'] }, { A: 'two\r\nlines', B: '<b>"x"</b>' }];
  assert.equal(csvOf(columns, rows), 'A,B\r\n-5,True\r\n"a@b.test, c@b.test",\r\n"two\nlines","<b>""x""</b>"\r\n');
  assert.equal(csvOf(columns, []), 'A,B\r\n');
});

test('csv: formulas and control characters: become text', () => {
  const cell = (text: string): string => csvOf([{ name: 'A' }], [{ A: text }]).slice(3, -2);
  assert.deepEqual(['=1+1', '+1', '-1', '@SUM(A1)', ' =1', '＝1', 'a;=1', 'a-b', '\u001b[2J\u202e'].map(cell), [
    "'=1+1",
    "'+1",
    "'-1",
    "'@SUM(A1)",
    "' =1",
    "'＝1",
    `"a;'=1"`,
    'a-b',
    '\\u{1b}[2J\\u{202e}',
  ]);
});

test('csv: any text, split at semicolons, tabs and line ends without regard to quotes: no piece is a formula', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'=+-@;"\t\r\n a\u00a0'.split('')) });
  await fc.assert(
    fc.property(text, (value) => {
      for (const piece of csvOf([{ name: 'A' }], [{ A: value }]).split(/[;\t\r\n]/))
        assert.doesNotMatch(piece, /^[\s"]*[=+\-@]/);
    }),
  );
});
