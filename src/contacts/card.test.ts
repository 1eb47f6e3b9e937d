import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import * as v from 'valibot';
import { isProblem } from '../base/problem.ts';
import { COLLATIONS } from '../calendar/text-match.ts';
import { parseCard } from './card.ts';
import { contactOf, printCard } from './contact.ts';
import { contactSchema, emptyContact } from './contact-schema.ts';
import { matchesCard, selectCardData } from './filter.ts';
import { type CardFilter, cardFilter } from './filter-schema.ts';
import { contactLimits } from './limits.ts';
import { asVersion3 } from './version-3.ts';

const card = (...lines: string[]): string => ['BEGIN:VCARD', ...lines, 'END:VCARD', ''].join('\r\n');

const APPLE = card(
  'VERSION:3.0',
  'UID:a-1',
  'N:Müller;Zoë;Anna,Maria;;',
  'FN:Zoë Müller',
  'ORG:Acme\\, Inc.;Sales;North',
  'item1.EMAIL;type=INTERNET;type=pref:zoe@acme.test',
  'item1.X-ABLabel:Club',
  'item2.TEL:+1 555 0100',
  'item2.X-ABLabel:Boat',
  'TEL;CELL:+1 555 0101',
  'ADR;TYPE="work,pref";LABEL="a:b;c":;;1 Main St;Oslo;;0150;Norway',
  'BDAY;X-APPLE-OMIT-YEAR=1604:1604-04-12',
  'TZ:Europe/Oslo',
  'PHOTO;ENCODING=b;TYPE=JPEG:AAAA',
);

test('vCard: a byte order mark, LF, folds and a long UID: accepted', () => {
  const uid = 'u'.repeat(300);
  const parsed = parseCard(`\ufeffbegin:vcard\nversion:4.0\nuid:${uid}\nfn:Zo\n ë\n\tM\n\nend:vcard`);
  assert.deepEqual([parsed.uid, parsed.version, contactOf(parsed).fullName], [uid, '4.0', 'ZoëM']);
});

test('vCard: invalid, old and large cards: each refusal names its precondition', () => {
  const cases = [
    [card('VERSION:3.0', 'FN:A'), 'valid-address-data'],
    [card('VERSION:3.0', 'UID:a', 'UID:b'), 'valid-address-data'],
    [card('VERSION:3.0', 'UID:a', 'no colon'), 'valid-address-data'],
    [APPLE + APPLE, 'valid-address-data'],
    [APPLE.slice(0, -15), 'valid-address-data'],
    [card('VERSION:2.1', 'NOTE;QUOTED-PRINTABLE:a=', 'b'), 'supported-address-data'],
    [card('VERSION:3.0', 'UID:a', `NOTE:${'ä'.repeat(contactLimits.textBytes / 2)}`), 'max-resource-size'],
  ] as const;
  for (const [text, code] of cases) assert.throws(() => parseCard(text), { code });
});

test('vCard: damaged anywhere: refused, or shown and saved with the same fields', async () => {
  const noise = fc.string({ unit: fc.constantFrom(...Array.from('\\;:,"=.\r\n é')), maxLength: 4 });
  const property = fc.property(fc.nat(APPLE.length), fc.nat(5), noise, (at, removed, inserted) => {
    try {
      const parsed = parseCard(APPLE.slice(0, at) + inserted + APPLE.slice(at + removed));
      const contact = { ...v.parse(contactSchema, contactOf(parsed)), fullName: 'X' };
      assert.deepEqual(contactOf(parseCard(printCard(contact, parsed.uid, parsed))), contact);
    } catch (error) {
      if (!isProblem(error)) throw error;
    }
  });
  await fc.assert(property, { numRuns: 300 });
});

test('contact form: saved without a change: the card is the same', () => {
  const parsed = parseCard(APPLE);
  const contact = contactOf(parsed);
  assert.deepEqual(
    [contact.organisation, contact.birthday, contact.phones[1]?.type],
    ['Acme, Inc.', '--04-12', 'mobile'],
  );
  assert.equal(printCard(contact, 'a-1', parsed), APPLE);
});

test('contact form: fields changed and removed: labels follow their property, and everything else stays', () => {
  const parsed = parseCard(APPLE);
  const before = contactOf(parsed);
  const emails = [{ type: 'other', value: 'z@new.test' } as const];
  const edited = { ...before, familyName: 'Berg', department: 'Legal', emails, phones: before.phones.slice(1) };
  const expected = APPLE.replace('N:Müller', 'N:Berg').replace('Sales', 'Legal').replace('zoe@acme', 'z@new');
  assert.equal(printCard(edited, 'a-1', parsed), expected.replace(/item2.*\r\n/g, ''));
});

test('contact form: any text in any field: it stays text, in lines of at most 75 bytes', async () => {
  const text = fc
    .string({ unit: fc.constantFrom(...Array.from('\\;:,"\nn é😀'), 'END:VCARD'), maxLength: 60 })
    .map((end) => `a${end}`);
  const property = fc.property(text, text, fc.constantFrom('3.0', '4.0'), (one, two, version) => {
    const address = { type: 'home', street: one, city: two, region: '', postalCode: '', country: one } as const;
    const names = {
      fullName: one,
      familyName: two,
      organisation: one,
      department: two,
      note: two,
      birthday: '--02-29',
    };
    const contact = {
      ...emptyContact(),
      ...names,
      phones: [{ type: 'fax', value: one } as const],
      addresses: [address],
    };
    const printed = printCard(contact, 'id', { version, properties: [] });
    assert.deepEqual(contactOf(parseCard(printed)), contact);
    assert.ok(printed.split('\r\n').every((line) => Buffer.byteLength(line) <= 75));
  });
  await fc.assert(property);
});

test('address book query: each kind of test: matches as RFC 6352 defines', () => {
  const work = { name: 'type', textMatch: { text: 'WORK', matchType: 'equals' } } as const;
  const cases: [CardFilter['propFilters'][number], boolean][] = [
    [{ name: 'fn', textMatches: [{ text: 'MÜLL' }] }, true],
    [{ name: 'FN', textMatches: [{ text: 'MÜLL', collation: 'i;ascii-casemap' }] }, false],
    [{ name: 'FN', textMatches: [{ text: 'zo', matchType: 'ends-with' }] }, false],
    [{ name: 'FN', textMatches: [{ text: 'zo', matchType: 'starts-with', negate: true }] }, false],
    [{ name: 'ORG', textMatches: [{ text: 'acme, inc' }] }, true],
    [{ name: 'NOTE', textMatches: [{ text: 'x', negate: true }] }, false],
    [{ name: 'NOTE', isNotDefined: true }, true],
    [{ name: 'item1.EMAIL' }, true],
    [{ name: 'item2.EMAIL' }, false],
    [{ name: 'ADR', paramFilters: [work], textMatches: [{ text: 'Bergen' }] }, true],
    [{ name: 'ADR', test: 'allof', paramFilters: [work], textMatches: [{ text: 'Bergen' }] }, false],
    [{ name: 'EMAIL', paramFilters: [{ name: 'TYPE', isNotDefined: true }] }, false],
  ];
  const parsed = parseCard(APPLE);
  for (const [filter, expected] of cases)
    assert.equal(matchesCard(parsed, { propFilters: [filter] }), expected, JSON.stringify(filter));
  const propFilters = cases.map(([filter]) => filter);
  assert.equal(matchesCard(parsed, { propFilters }), true);
  assert.equal(matchesCard(parsed, { test: 'allof', propFilters }), false);
  assert.equal(matchesCard(parsed, { propFilters: [] }), true);
  assert.equal(v.is(cardFilter, { propFilters: Array(contactLimits.filterTests + 1).fill({ name: 'FN' }) }), false);
});

test('address book query: many tests on many properties: each text is folded once', (t) => {
  const fold = t.mock.method(COLLATIONS, 'i;unicode-casemap');
  const parsed = parseCard(card('VERSION:3.0', 'UID:a', ...Array.from({ length: 30 }, (_, at) => `NOTE:é${at}`)));
  const textMatches = Array.from({ length: 20 }, (_, at) => ({ text: `ö${at}` }));
  assert.equal(matchesCard(parsed, { propFilters: [{ name: 'NOTE', textMatches }] }), false);
  assert.equal(fold.mock.callCount(), 30 + 20);
});

test('address book query: some properties, one without its value: only those and the version are returned', () => {
  const data = selectCardData(parseCard(APPLE), { properties: [{ name: 'fn' }, { name: 'PHOTO', noValue: true }] });
  assert.equal(data, card('VERSION:3.0', 'FN:Zoë Müller', 'PHOTO;ENCODING=b;TYPE=JPEG:'));
});

test('vCard 4.0: converted to 3.0: has the older forms, and keeps what 3.0 lacks', () => {
  const lines = [
    ['VERSION:4.0', 'VERSION:3.0'],
    ['UID:a'],
    ['FN:Berg; Anna'],
    ['item1.TEL;VALUE=uri;TYPE="work,voice";PREF=1:tel:+1-555', 'item1.TEL;TYPE=work,voice;TYPE=pref:+1-555'],
    ['EMAIL;PREF=2:a@a.test', 'EMAIL:a@a.test'],
    ['ADR;LABEL="a;PREF=1":;;Road;;;;'],
    ['BDAY;VALUE=date:--0412', 'BDAY;X-APPLE-OMIT-YEAR=1604:1604-04-12'],
    ['PHOTO:data:image/png;base64\\,AAAA', 'PHOTO;ENCODING=b;TYPE=PNG:AAAA'],
    ['LOGO;MEDIATYPE=image/png:https://a.test/l', 'LOGO;VALUE=uri:https://a.test/l'],
    ['GEO:geo:1.5,-2', 'GEO:1.5;-2'],
    ['KIND:group', 'X-ADDRESSBOOKSERVER-KIND:group'],
    ['GENDER:F'],
  ];
  const converted = asVersion3(parseCard(card(...lines.map(([line = '']) => line))));
  const expected = card(...lines.map((pair) => pair.at(-1) ?? ''), 'N:Berg\\; Anna;;;;');
  assert.equal(selectCardData(converted, { properties: [] }), expected);
});
