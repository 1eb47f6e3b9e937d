import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { csvRows } from '../base/text/csv-rows.ts';
import { parseCard } from './card.ts';
import { contactOf, printCard } from './contact.ts';
import { type Contact, emptyContact } from './contact-schema.ts';
import { CSV_HEADER, csvRowOf } from './csv-export.ts';
import { splitCsvFile } from './csv-file.ts';
import { decodeFile, type FileEntry } from './imported-file.ts';
import { contactLimits } from './limits.ts';
import { splitCardFile } from './vcf-file.ts';

function read(entries: Iterable<FileEntry>): { texts: string[]; contacts: Contact[]; remarks: string[] } {
  const all = [...entries];
  const texts = all.flatMap((entry) => (entry.kind === 'object' ? entry.text : []));
  const remarks = all.flatMap((entry) =>
    'reason' in entry ? `${entry.kind} ${entry.line} ${entry.name}: ${entry.reason}` : [],
  );
  return { texts, contacts: texts.map((text) => contactOf(parseCard(text))), remarks };
}

const vcf = (text: string, encoding: BufferEncoding = 'latin1') => read(splitCardFile(Buffer.from(text, encoding)));
const csv = (...lines: string[]) => read(splitCsvFile(lines.join('\r\n')));

const OLD = [
  'BEGIN:VCARD',
  'VERSION:2.1',
  'N;CHARSET=UTF-8;ENCODING=QUOTED-PRINTABLE:=4D=C3=',
  '=BCller;Zo=C3=AB;;;',
  'ORG;CHARSET=windows-1251:\xc4\xee\xec, Ltd',
  'TITLE:G\xe9rante',
  'TEL;CELL;PREF:+1 555 0100',
  'NOTE;QUOTED-PRINTABLE:one; two=0D=0A= ',
  'C:\\new',
  'X-ANDROID-CUSTOM:vnd.android.cursor.item/nickname;Zo;1;;',
  'PHOTO;JPEG;ENCODING=BASE64:',
  '  AAAA',
  'BBBB',
  '',
  'REV:20260101T000000Z',
  'END:VCARD',
  '',
].join('\r\n');

test('.vcf file: vCard 2.1 from Outlook and Android: becomes 3.0, with a UID that a later export repeats', () => {
  const { texts, remarks } = vcf(OLD);
  const [text = ''] = texts;
  assert.deepEqual(remarks, []);
  assert.deepEqual(text.split('\r\n').slice(3, -3), [
    'FN:Zoë Müller',
    'N:Müller;Zoë;;;',
    'ORG:Дом\\, Ltd',
    'TITLE:Gérante',
    'TEL;TYPE=CELL;TYPE=PREF:+1 555 0100',
    'NOTE:one\\; two\\nC:\\\\new',
    'NICKNAME:Zo',
    'PHOTO;TYPE=JPEG;ENCODING=b:AAAABBBB',
  ]);
  const uidOf = (file: string): string => parseCard(vcf(file).texts[0] ?? '').uid;
  assert.equal(uidOf(OLD.replace('2026', '2027').replaceAll('\r', '')), parseCard(text).uid);
  assert.notEqual(uidOf(OLD.replace('0100', '0101')), parseCard(text).uid);
});

test('.vcf file: cut, nested, joined and oversized cards: the others are read, and each loss has its line', () => {
  const start = (name: string): string => `BEGIN:VCARD\nVERSION:3.0\nFN:${name}\n`;
  const photo = `PHOTO;ENCODING=b:${'A'.repeat(contactLimits.cardBytes)}\n`;
  const file =
    `${start('Cut')}${start('Zoë')}AGENT:\n${start('Aide')}END:VCARD\nEND:VCARD` +
    `${start('Big')}${photo}END:VCARD\ntext`;
  const { contacts, remarks } = vcf(`\ufeff${file}`, 'utf16le');
  assert.deepEqual(
    contacts.map(({ fullName }) => fullName),
    ['Zoë', 'Big'],
  );
  assert.deepEqual(remarks, [
    'skipped 1 Cut: it does not end with END:VCARD',
    'warning 4 Zoë: the card of its assistant is left out',
    'warning 12 Big: its photo is left out, because a contact may have at most 8388608 bytes',
    'skipped 17 : it does not start with BEGIN:VCARD',
  ]);
});

test('.vcf file: damaged anywhere: something is reported, and importing the result again changes nothing', async () => {
  const property = fc.property(fc.nat(OLD.length), fc.nat(9), fc.string({ unit: 'binary-ascii' }), (at, cut, noise) => {
    const { texts, remarks } = vcf(`\n\n${OLD.slice(0, at)}${noise}${OLD.slice(at + cut)}`);
    assert.ok(texts.length + remarks.length > 0);
    assert.deepEqual(
      vcf(texts.join(''), 'utf8').contacts,
      texts.map((text) => contactOf(parseCard(text))),
    );
  });
  await fc.assert(property, { numRuns: 200, seed: 1, examples: [[50, 0, '\0']] });
});

const ZOE: Contact = {
  ...emptyContact(),
  fullName: 'Zoë Berg',
  givenName: 'Zoë',
  familyName: 'Berg',
  title: 'Chef',
  birthday: '1980-04-02',
  emails: [{ type: 'other', value: 'z@a.test' }],
  phones: [{ type: 'mobile', value: '+47 1' }],
  addresses: [{ type: 'work', street: 'Vei 1', city: 'Oslo', region: '', postalCode: '0150', country: '' }],
};

test('contact CSV: the columns of Outlook in three languages, Google and Thunderbird: the same contact', () => {
  const row = 'Zoë,Berg,Chef,z@a.test,+47 1,Vei 1,Oslo,0150';
  const google =
    'E-mail 1 - Value,Phone 1 - Value,Address 1 - Street,Address 1 - City,Address 1 - Postal Code,Birthday';
  const files = [
    `First Name,Last Name,Job Title,E-mail Address,Mobile Phone,Business Street,Business City,` +
      `Business Postal Code,Birthday,Anniversary,Gender,E-mail Type\n${row},1980-04-02,0/0/00,Unspecified,SMTP`,
    `sep=;\nVorname;Nachname;Position;E-Mail-Adresse;Mobiltelefon;Straße geschäftlich;` +
      `Ort geschäftlich;Postleitzahl geschäftlich;Geburtstag\n${row.replaceAll(',', ';')};2.4.1980`,
    `Titre,Prénom,Nom,Titre,Adresse de messagerie,Tél. mobile,Rue (bureau),Ville (bureau),` +
      `Code postal (bureau),Anniversaire\n,${row},02/04/1980`,
    `Given Name,Family Name,Organization 1 - Title,${google},Phone 1 - Type,Address 1 - Type,` +
      `Group Membership\n${row},1980-04-02,Mobile,Work,* myContacts`,
    `First Name,Last Name,Organization Title,${google},Phone 1 - Label,Address 1 - Label\n${row},` +
      `1980-04-02,Mobile,Work`,
    `First Name,Last Name,Job Title,Primary Email,Mobile Number,Work Address,Work City,Work ZipCode,` +
      `Birth Year,Birth Month,Birth Day\n${row},1980,04,02`,
  ];
  const results = files.map((file) => csv(decodeFile(Buffer.from(file, 'latin1'))));
  for (const { contacts, remarks } of results) assert.deepEqual([contacts, remarks], [[ZOE], []]);
  assert.equal(new Set(results.flatMap(({ texts }) => texts)).size, 1);
});

test('contact CSV: an address in one column and also in parts: its street is not repeated', () => {
  const streets = (...lines: string[]) => csv(...lines).contacts.map(({ addresses }) => addresses[0]?.street);
  const rows = ['A,"Vei 1\n0150 Oslo",Vei 1,Oslo', 'B,Vei 2 Bergen,,'];
  assert.deepEqual(streets('Name,Home Address,Home Street,Home City', ...rows), ['Vei 1', 'Vei 2 Bergen']);
  assert.deepEqual(streets('Name,Home Address,Home Address 2,Home City', 'A,Vei 1,Bak,Oslo'), ['Vei 1\nBak']);
  assert.deepEqual(streets('Nom,B.P. professionnelle,Boîte postale du domicile', 'A,1,', 'B,,2'), ['1', '2']);
  const { contacts, remarks } = csv('Nachname,Ort privat,Ort', 'A,Bonn,Raum 2');
  assert.deepEqual([contacts[0]?.addresses.length, remarks], [1, ['warning 2 : the column "Ort" is not imported']]);
});

test("contact CSV: Exchange's internal name as an address: replaced from the display name, or reported", () => {
  const { contacts, remarks } = csv(
    'Name,E-mail Address,E-mail Type,E-mail Display Name,E-mail 2 Address,E-mail 2 Type,E-mail 2 Display Name,Birthday',
    'A,/o=Firm/ou=Site/cn=Recipients/cn=a,EX,A (a@a.test),,,,1/1/4501',
    'B,/O=FIRM/CN=B,EX,B,b@home.test,SMTP,B (b@home.test),',
  );
  assert.deepEqual(
    contacts.map(({ emails, birthday }) => [birthday, ...emails.map(({ value }) => value)]),
    [
      ['', 'a@a.test'],
      ['', 'b@home.test'],
    ],
  );
  assert.match(remarks.join(), /^warning 3 B: an address that only Exchange knows is left out[^,]*$/);
});

test('contact CSV: a birthday that could be two dates: decided by the other rows, or else reported', () => {
  assert.equal(csv('Name,Birthday', 'A,4/2/1980', 'B,4/13/1980').contacts[0]?.birthday, '1980-04-02');
  assert.equal(csv('Name,Birthday', 'A,4/2/1980', 'B,13/4/1980').contacts[0]?.birthday, '1980-02-04');
  const named = csv('Name,Birthday', 'A,2 Apr 1980', 'B,"April 2, 1980"', 'C,02-Apr-1980').contacts;
  assert.deepEqual(
    named.map(({ birthday }) => birthday),
    Array(3).fill('1980-04-02'),
  );
  const { contacts, remarks } = csv('Name,Birthday', 'A,4/2/1980');
  assert.deepEqual([contacts[0]?.birthday, contacts[0]?.note], ['', 'Birthday: 4/2/1980']);
  assert.match(remarks.join(), /^warning 2 A: its birthday "4\/2\/1980" is ambiguous/);
});

test('contact CSV: an unknown column, faulty rows and an open quote: each is reported with its line', () => {
  const { contacts, remarks } = csv(
    'Name,Email,Spouse,Hobby',
    'A,a@a.test ::: b@a.test,Kim,',
    ',,Kim',
    'B,,,,x',
    '"C,',
    'D',
  );
  assert.deepEqual(
    contacts.map(({ emails }) => emails.length),
    [2],
  );
  assert.deepEqual(remarks, [
    'skipped 3 : it has no name, email address or phone number',
    'skipped 4 B: it has more cells than there are columns',
    'skipped 5 : a quote that begins in line 5 is not closed, so the rest of the file is unread',
    'warning 2 : the column "Spouse" is not imported',
  ]);
  assert.throws(() => csv('a,b', '1,2'), { code: 'FileInvalid' });
});

test('contact files: an unknown code page: is refused with its line, in a table and in a card', () => {
  const refusal = { code: 'FileInvalid', message: /line 2 has letters that are not UTF-8\. Save the file as UTF-8\.$/ };
  assert.throws(() => decodeFile(Buffer.from('Name\nPawe\xb3', 'latin1')), refusal);
  assert.throws(() => [...splitCardFile(Buffer.from('BEGIN:VCARD\nFN:Pawe\xb3\nEND:VCARD', 'latin1'))], refusal);
});

test('CSV export: formulas in any position: no spreadsheet runs one, and the import restores the text', async () => {
  const note = fc.string({ unit: fc.constantFrom(...Array.from('=+-@\'";,\t\n A')) }).map((text) => `${text}A`.trim());
  const property = fc.property(note, (text) => {
    const contact = { ...ZOE, note: text };
    const row = csvRowOf(parseCard(printCard(contact, 'id')));
    assert.deepEqual(csv(decodeFile(Buffer.from(CSV_HEADER + row))).contacts, [contact]);
    assert.doesNotMatch(csvRows(row, ',')[0]?.cells.at(-1) ?? '=', /(?:^|[;\t\n])[ "]*[=+@-]/);
    assert.match(row, /,\+47 1,/);
  });
  await fc.assert(property);
});

test('CSV export: more numbers than columns: the others are in the note', () => {
  const contact = { ...ZOE, phones: [...ZOE.phones, { type: 'mobile', value: '+47 2' } as const] };
  assert.match(csvRowOf(parseCard(printCard(contact, 'id'))), /,Phone \(mobile\): \+47 2\r\n$/);
});

test('contact files: an enormous card or row, or endless blank lines: reported, and read in short steps', () => {
  const card = `BEGIN:VCARD\nFN:Big\nNOTE:${'a'.repeat(contactLimits.fileCardBytes)}\nEND:VCARD\n`;
  const { contacts, remarks } = vcf(card + OLD);
  assert.deepEqual([contacts.length, remarks], [1, ['skipped 1 Big: it is too large']]);
  assert.match(csv('Name', 'a'.repeat(contactLimits.csvRowCharacters + 1)).remarks.join(), /line 2 is too long/);
  const blank = '\n'.repeat(3 * contactLimits.fileLinesPerStep);
  for (const entries of [splitCardFile(Buffer.from(blank)), splitCsvFile(`Name${blank}`)])
    assert.ok([...entries].length >= 3);
});
