import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isProblem } from '../../base/problem.ts';
import { parseEntry } from '../../mail/policy/sender-lists.ts';
import { readPastedEntries } from './pasted-entries.ts';

test('pasted entries: as people and spreadsheets write them: the same entries', async () => {
  for (const text of [
    'a@x.test, y.test;',
    'a@x.test y.test',
    '\ufeffA@X.test\u00a0\r\n\r\n\u200by.test\r\n',
    '"Doe, Ann" <a@x.test>; @y.test',
    "# from z.test\nmailto:a@x.test\n'y.test'",
    'Blocked in 2027\t\t\nNo.\tSender\tNote\n1\ta@x.test\tlike z.test, but worse\n2\ty.test\t01.02.2027\nTotal\t\t2',
    'sep=;\nSender;Note\n"a@x.test";"two\nlines"\ny.test;1,5',
  ])
    assert.deepEqual((await readPastedEntries(text)).entries, ['a@x.test', 'y.test'], text);
  assert.deepEqual((await readPastedEntries('Sender\n\na@x.test')).skippedLines, [1]);
});

test('pasted entries: a typo or an unclear table: nothing is read, and the place is named', async () => {
  for (const [text, message] of [
    ['a@x.test\n\nb@', /"b@" in line 3/],
    ['a@@x.test\nb@x.test', /line 1/],
    ['192.0.2.300\nb@x.test', /line 1/],
    ['a@x.test, spammer', /"spammer"/],
    ['Sender\nnobody', /line 1/],
    ['Sender,Reported by\na@x.test,me@our.test', /columns 1 and 2/],
    ['a@x.test\tme@our.test\nb@x.test\tme@our.test', /columns 1 and 2/],
    ['a@x.test,me@our.test\nb@x.test,me@our.test', /columns 1 and 2/],
    ['a.bc,'.repeat(300_000), /too long/],
  ] as const)
    await assert.rejects(readPastedEntries(text), { code: 'ListInvalid', message }, text.slice(0, 80));
});

test('pasted entries: any text: canonical entries or a refusal', async () => {
  const unit = fc.constantFrom('a@x.test', 'Y.test', '::1', ...',;\t\n "<>#@*.-|'.split(''));
  await fc.assert(
    fc.property(fc.string({ unit }), async (text) => {
      try {
        return (await readPastedEntries(text)).entries.every((entry) => parseEntry(entry) === entry);
      } catch (error) {
        return isProblem(error, 'ListInvalid');
      }
    }),
  );
});
