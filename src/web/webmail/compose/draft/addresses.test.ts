import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { formatAddress, isValidAddress, matchAddresses, parseAddresses } from './addresses.ts';

/** An invalid entry starts with "!". */
const read = (text: string) =>
  parseAddresses(text).map((each) => (isValidAddress(each) ? formatAddress(each) : `!${each.email}`));
const BOTH = ['jo@a.test', 'al@b.test'];

const lists: Record<string, readonly [string, readonly string[]]> = {
  'mixed separators and a duplicate': [' jo@a.test al@b.test,;\r\nJO@a.test.', BOTH],
  'names from Outlook': [
    'Berg, Jo <jo@a.test>; Öz, Al (IT) <al@b.test>;',
    ['"Berg, Jo" <jo@a.test>', '"Öz, Al (IT)" <al@b.test>'],
  ],
  'a header': ['To: "Berg; Jo" <jo@a.test>, al@b.test (Al)', ['"Berg; Jo" <jo@a.test>', 'al@b.test']],
  'repeated addresses': ["'jo@a.test' <jo@a.test>; al@b.test<mailto:al@b.test>", BOTH],
  'quoted headers': ['Jo [mailto:jo@a.test]; Al <al@b.test<mailto:al@b.test>>', ['Jo <jo@a.test>', 'Al <al@b.test>']],
  'an address inside a name': ['Jo (old@a.test) <jo@a.test>', ['"Jo (old@a.test)" <jo@a.test>']],
  'invisible characters': ['\ufeff\u202ajo@a.test\u202c\u00a0“al@b.test”\u200b', BOTH],
  'an apostrophe': ["O'Neil <o'neil@a.test>", ["O'Neil <o'neil@a.test>"]],
  'spreadsheet cells': ['Staff\nName\tE-Mail\tPay\nJo\tjo@a.test\t1,5\n\t\t\nAl\tal@b.test\t2\n', BOTH],
  'a CSV file': ['"Name";"Email"\r\n"Berg, Jo";"jo@a.test"\r\n"Al";"al@b.test"', BOTH],
  'a row without an address': ['Bo\t\nJo\tjo@a.test', ['!Bo', 'jo@a.test']],
  mistakes: [
    'Bo Ek; bo, jo@a.test; al@; a@b@c; x@a..test',
    ['!Bo Ek', '!bo', 'jo@a.test', '!al@', '!a@b@c', '!x@a..test'],
  ],
};

for (const [name, [text, expected]] of Object.entries(lists))
  test(`recipients: ${name}: nobody is lost or invented`, () => assert.deepEqual(read(text), expected));

test('recipients: any formatted list: yields the same addresses', async () => {
  const name = fc.string({ unit: fc.constantFrom(...Array.from('aÖ ,;"\'\\<>@()[].')) });
  const property = fc.property(fc.array(name), fc.constantFrom(', ', ';', '\r\n'), (names, separator) => {
    const list = names.map((each, index) => ({ name: each, email: `u${index}@a.test` }));
    const parsed = parseAddresses(list.map(formatAddress).join(separator));
    assert.deepEqual(
      parsed.map(({ email }) => email),
      list.map(({ email }) => email),
    );
  });
  await fc.assert(property);
});

test('completion: the starts of words: match in any order and without accents', () => {
  const known = parseAddresses('Jörg Berg <jb@a.test>, Anjo <al@b.test>');
  for (const typed of ['jo', 'berg, jor', 'JB@']) assert.deepEqual(matchAddresses(known, typed), [known[0]]);
  assert.deepEqual(matchAddresses(known, ' '), []);
});
