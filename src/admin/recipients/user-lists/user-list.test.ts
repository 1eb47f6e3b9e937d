import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readUserList } from './user-list.ts';

const told = (text: string) => {
  try {
    readUserList(text);
  } catch (error) {
    return (error as Error).message;
  }
  return assert.fail('it was taken');
};

test('people list: as spreadsheets save it: titles, any order, empty lines, quotes, semicolons', () => {
  const text = [
    'Staff; as of today;;',
    '',
    ' First Name ;Surname;E-Mail;Staff No;Password;Email Addresses',
    'Anna;Berg; anna@example.test ;0123;"pass;word""1";"SMTP:anna@example.test;smtp:info@example.test"',
    ';;;;;',
    '"Bo\nO.";"van ""der"" Lind";mailto:Bo@example.test;;;',
    '',
  ];
  const { people, unused } = readUserList(text.join('\r\n'));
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
  assert.deepEqual(unused, ['Staff No']);
  assert.equal(readUserList('sep=|\r\nEmail|Name\r\na@b.test|A, B; C').people[0]?.displayName, 'A, B; C');
  assert.equal(readUserList('Identity\ra@b.test\r').people[0]?.address, 'a@b.test');
});

const first = (text: string) => readUserList(text).people[0];

test('people list: as systems export them: each person with name and addresses, and nothing that is no address', () => {
  const x500 = 'X500:/o=Firm/ou=Exchange Administrative Group (FYD)/cn=Recipients/cn=a@b.test';
  const lists = [
    `#TYPE Selected.ADUser\n"Name","mail","proxyAddresses"\n"Guest",,\n"Jo Berg","a@b.test","X400:C=US;A= ;P=Firm;S=Berg;;SMTP:a@b.test;${x500};smtp:i+x@b.test;sip:s@b.test"`,
    `Display name,User principal name,Proxy addresses\nJo Berg,a@f.onmicrosoft.com,smtp:i+x@b.test+SMTP:a@b.test+smtp:a@f.onmicrosoft.com\nG,g_c.test#EXT#@f.onmicrosoft.com,`,
    `Identity,Alias,DisplayName,PrimarySmtpAddress,EmailAddresses\nf.local/Users/Jo,jo,Jo Berg,a@b.test,SIP:a@b.test ${x500} smtp:i+x@b.test SMTP:a@b.test`,
    'First Name [Required],Last Name [Required],Email Address [Required],Password [Required],Alias 1,Alias 2\nJo,Berg,a@b.test,****,,i+x@b.test',
    'Email (all staff)\nVorname;Nachname;E-Mail-Adresse;Kennwort;Aliase\nJo;Berg;a@b.test;{SSHA}abc;a@b.test; i+x@b.test',
  ];
  for (const text of lists) {
    const { people, notes } = readUserList(text);
    assert.deepEqual(
      people.map(({ address, displayName, others, password }) => [address, displayName, others, password]),
      [['a@b.test', 'Jo Berg', ['i+x@b.test'], undefined]],
      text,
    );
    assert.ok(notes.length > 0, 'what is left out is told');
  }
  assert.deepEqual(first('Email,Aliases\na@b.test,c@b.test; d@b.test')?.others, ['c@b.test', 'd@b.test']);
  assert.match(told('Email,Name\na@b.test,J\ufffdrg'), /letters of the name were lost/);
});

test('people list: quotas as systems write them: the same size; one that may mean two things is refused', () => {
  const written = [
    ['ProhibitSendReceiveQuota', '"1.5 GB (1,610,612,736 bytes)"'],
    ['Quota', '"1,5 GB"'],
    ['Quota', '1536M'],
    ['Quota', '1536'],
    ['Quota', '1 536 MB'],
    ['Quota', '1.610612736E+09'],
    ['Quota', '1.610.612.736'],
    ['Quota', '1610612736'],
    ['Quota (GB)', '1.5'],
    ['mDBOverHardQuotaLimit', '1572864'],
  ];
  for (const [title, size] of written)
    assert.deepEqual(first(`Email,${title}\na@b.test,${size}`)?.limits, { storageBytes: 1.5 * 2 ** 30 }, `${size}`);
  for (const size of ['Unlimited', '0'])
    assert.equal(first(`Email,Quota\na@b.test,${size}`)?.limits?.storageBytes, Number.MAX_SAFE_INTEGER);
  assert.equal(first('Email,Quota,UseDatabaseQuotaDefaults\na@b.test,1GB,True')?.limits, undefined);
  for (const size of ['1572864', '1.536', 'much'])
    assert.match(told(`Email,Quota\na@b.test,${size}`), /line 2: .* is not a valid size/);
});

test('people list: passwords: every blank counts that somebody can have meant', () => {
  const passwords = (text: string) => readUserList(`Email,Password\n${text}`).people.map(({ password }) => password);
  assert.deepEqual(
    passwords('a@b.test,two  blanks\nb@b.test," around "\nc@b.test, typed behind a comma \nd@b.test,  '),
    ['two  blanks', ' around ', 'typed behind a comma', undefined],
  );
});

test('people list: what is wrong: told by its lines, all at once', () => {
  const header = 'EmailAddress,DisplayName\n';
  assert.match(
    told(`${header}anna@b.test,Berg, Anna\n,Bo\n\nbo example.test,Bo`),
    /line 2: it has more cells.*quotes; line 3: the mail address is missing; line 5: "bo example\.test" is not a mail address\. Nothing was done/,
  );
  assert.match(told(`${header}anna@b.test,A\nAnna@B.test,B`), /line 3: Anna@B\.test is already in line 2/);
  assert.match(told(`${header}anna@b.test,"A\nbo@b.test,B`), /quote that begins in line 2 is not closed/);
  assert.match(told('anna@b.test,Anna'), /no column is called EmailAddress.*EmailAddress;DisplayName;Password/);
  assert.match(told(header), /it contains no users/);
  assert.match(told(header + 'x,\n'.repeat(50)), /: line 2 and 49 more: "x" is not a mail address\. Nothing/);
  const different = Array.from({ length: 50 }, (_, index) => `x${index},\n`);
  assert.match(told(header + different.join('')), /; and 40 more\./);
});

test('user list: phones as spreadsheets save them: read as they were typed, or left out with a note', () => {
  const read = (cell: string) => {
    const { people, notes } = readUserList(`Email;Phone (home);Title;Job Title;Phone\na@b.test;7;Dr;Buyer;${cell}`);
    const { phone, ...others } = people[0]?.profile ?? {};
    assert.deepEqual(others, { title: 'Buyer', homePhone: '7' });
    return phone ?? notes.length;
  };
  for (const cell of ['+49 30 1', "'+49 30 1", '"=""+49 30 1"""', '\u202a+49\u00a030 1\u202c', '"+49\r\n30 1"'])
    assert.equal(read(cell), '+49 30 1');
  for (const cell of ['4,91701E+11', '#NAME?', '1'.repeat(129), 'System.String[]']) assert.equal(read(cell), 1);
  assert.equal(read(''), 0);
});

test('user list: letters that an export has turned into question marks: refused, or noted if in doubt', () => {
  const read = (name: string, office = '') => readUserList(`Email;DisplayName;Office\na@b.test;${name};${office}`);
  for (const name of ['J?rg M?ller', '?mile', '???? ??????']) assert.throws(() => read(name), /-Encoding UTF8/, name);
  assert.match(read('Ren? Roy').notes.join(), /question mark/);
  assert.match(read('Bo', 'K?ln').notes.join(), /Office is not used: letters were lost/);
});
