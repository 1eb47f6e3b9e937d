import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPeopleList } from './people-list.ts';

const told = (text: string) => {
  try {
    readPeopleList(text);
  } catch (error) {
    return (error as Error).message;
  }
  return assert.fail('it was taken');
};

test('people list: as spreadsheets save it: titles, any order, empty lines, quotes, semicolons', () => {
  const text = [
    'Staff; as of today;;',
    '',
    ' First Name ;Surname;E-Mail;Phone;Password;Email Addresses',
    'Anna;Berg; anna@example.test ;0123;"pass;word""1";"SMTP:anna@example.test;smtp:info@example.test"',
    ';;;;;',
    '"Bo\nO.";"van ""der"" Lind";mailto:Bo@example.test;;;',
    '',
  ];
  const { people, unused } = readPeopleList(text.join('\r\n'));
  const base = { storageGroup: undefined };
  assert.deepEqual(people, [
    {
      ...base,
      line: 4,
      address: 'anna@example.test',
      displayName: 'Anna Berg',
      password: 'pass;word"1',
      others: ['info@example.test'],
    },
    {
      ...base,
      line: 6,
      address: 'Bo@example.test',
      displayName: 'Bo O. van "der" Lind',
      password: undefined,
      others: [],
    },
  ]);
  assert.deepEqual(unused, ['Phone']);
  assert.equal(readPeopleList('sep=|\r\nEmail|Name\r\na@b.test|A, B; C').people[0]?.displayName, 'A, B; C');
  assert.equal(readPeopleList('Identity\ra@b.test\r').people[0]?.address, 'a@b.test');
});

test('people list: passwords: every blank counts that somebody can have meant', () => {
  const passwords = (text: string) => readPeopleList(`Email,Password\n${text}`).people.map(({ password }) => password);
  assert.deepEqual(
    passwords('a@b.test,two  blanks\nb@b.test," around "\nc@b.test, typed behind a comma \nd@b.test,  '),
    ['two  blanks', ' around ', 'typed behind a comma', undefined],
  );
});

test('people list: what is wrong: told by its lines, all at once', () => {
  const header = 'EmailAddress,DisplayName\n';
  assert.match(
    told(`${header}anna@b.test,Berg, Anna\n,Bo\n\nbo example.test,Bo`),
    /line 2: it has more cells.*quotes; line 3: the mail address is missing; line 5: "bo example\.test" is no mail address\. Nothing was done/,
  );
  assert.match(told(`${header}anna@b.test,A\nAnna@B.test,B`), /line 3: Anna@B\.test stands in line 2 already/);
  assert.match(told(`${header}anna@b.test,"A\nbo@b.test,B`), /quote that begins in line 2 is not closed/);
  assert.match(told('anna@b.test,Anna'), /no column is called EmailAddress.*EmailAddress;DisplayName;Password/);
  assert.match(told(header), /nobody is in it/);
  assert.match(told(header + 'x,\n'.repeat(50)), /: line 2 and 49 more: "x" is no mail address\. Nothing/);
  const different = Array.from({ length: 50 }, (_, index) => `x${index},\n`);
  assert.match(told(header + different.join('')), /; and 40 more\./);
});
