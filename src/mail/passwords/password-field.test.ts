import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { SeededRandom } from '../../base/random.ts';
import { parseImportedHash } from './imported-hash.ts';
import { columnHolds, type FieldSource, isDefaultScheme, isEvidentHash, readPasswordField } from './password-field.ts';

const PASSWORDS: FieldSource = { holds: 'passwords' };
const BCRYPT = '$2b$04$nkfk/qis5RfLhPu/mwpIF.pUwksuNavAWSLQiKdMdO40fT2HrJoIO';
const argon2 = (cost: string): string => `$argon2id$v=19$${cost}$${'s'.repeat(22)}$${'h'.repeat(43)}`;

test('password field: an unsupported, damaged or too costly hash: it is reported by name and never quoted', () => {
  const reasons: readonly (readonly [string, RegExp])[] = [
    ['$y$j9T$abcdefghijklmnop$Q5oI5UmSlI.dQjSqHtAgIny3aGxE6mJbDdbr5weADH1', /yescrypt is not supported/],
    ['{CRYPT}$y$j9T$abcdefghijklmnop$Q5oI5UmSlI.dQjSqHtAgIny3aGxE6mJbDdbr5weADH1', /yescrypt is not/],
    [`{CRAM-MD5}${'7f'.repeat(32)}`, /CRAM-MD5 is not/],
    ['{OTP}sha1 1024 f452388e1f0bc164 2acc4c49b2a83fff', /OTP is not/],
    ['{WHIRLPOOL}abc', /WHIRLPOOL is not/],
    [`{gost}${'ab'.repeat(16)}`, /GOST is not/],
    ['$P$HQMc0sRiB/M49X9C3aGj0mbcYNoigT/', /phpass is not/],
    ['$md5,rounds=34000$WsfCMxnD$$Qgqtbfh63.aB05JlRVzLa.', /\$md5\$ is not/],
    ['sha1$3MPelAaLoz9c$678c9a234e4504f046865afab422fae4a7cdbb19', /sha1 is not/],
    [`scrypt:32768:8:1$salt$${'ab'.repeat(32)}`, /scrypt is not/],
    ['*6360A63FAD2BA51A81D9FB7EB62016DE2188665F', /MYSQL41 is not/],
    [BCRYPT.slice(0, 40), /not a valid \$2b\$ hash/],
    ['{SSHA}5ySAAZEFmgUNyIPIQwaa/wryUrg=', /not a valid SSHA hash/],
    ['{SHA1.ROT13}5ySAAZEFmgUNyIPIQwaa/wryUrg=', /not a valid SHA1 hash/],
    ['$pbkdf2$1000$c2FsdA$AA', /not a valid PBKDF2 hash/],
    [BCRYPT.replace('$04$', '$15$'), /cost: 15, at most 14/],
    [`$6$rounds=1000001$salt$${'h'.repeat(86)}`, /SHA512-CRYPT hash is over the cost limit/],
    [`{PBKDF2}$1$salt$2000001$${'ab'.repeat(20)}`, /rounds: 2000001/],
    [`$pbkdf2$1500000$c2FsdA$${'h'.repeat(40)}`, /rounds: 3000000/],
    [`{SCRAM-SHA-1}9999999,c2FsdA==,${'h'.repeat(27)}=,${'h'.repeat(27)}=`, /rounds: 9999999/],
    [argon2('m=1048576,t=1,p=1'), /memory in KiB: 1048576/],
    [argon2('m=65536,t=17,p=1'), /times passes/],
    [`{SSHA}${'h'.repeat(100_000)}`, /more than 500 characters/],
    ...['!', '!!', '*', '!*', '*LK*'].map((mark) => [mark, /disabled password/] as const),
  ];
  for (const [text, reason] of reasons) {
    const field = readPasswordField(text, PASSWORDS);
    assert.equal(field.kind, 'unusable', text);
    assert.match(field.reason, reason);
    assert.ok(text.length < 8 || !field.reason.includes(text.slice(-8)), text);
  }
});

test('password field: ordinary passwords: they stay as they are, whatever they begin with', () => {
  const passwords = [
    '$ecret',
    '$5 bill',
    '$money$2024',
    '{curly}brace',
    '{',
    '!secret',
    '!{a}b',
    '*star*',
    'x',
    ' a b ',
  ];
  for (const password of [...passwords, 'Sommerregen12', 'ab$Xk29fLq0ZpT7vRw3NcY8dHs', 'Xk29fLq0ZpT7vRw3NcY8dHs5'])
    assert.deepEqual(readPasswordField(password, PASSWORDS), { kind: 'plain', password });
  assert.equal(readPasswordField('secret', { holds: 'hashes' }).kind, 'unusable');
});

test('password field: generated passwords: they stay passwords, alone or in a list', () => {
  const random = new SeededRandom(1);
  const generators = [
    ...[8, 16, 20, 24, 32, 64].map((size) => () => random.bytes(size).toString('hex')),
    ...[12, 16, 18, 20, 24, 30, 32, 48, 64].map((size) => () => random.bytes(size).toString('base64')),
    ...[13, 32, 48, 64].map((length) => () => random.bytes(99).toString('base64').replace(/\W/g, '').slice(0, length)),
  ];
  for (const generate of generators) {
    const column = Array.from({ length: 100 }, generate);
    for (const password of column)
      for (const holds of [columnHolds([password, '', '****']), columnHolds(column)]) {
        const field = readPasswordField(password, { holds });
        assert.equal(field.kind === 'plain' && field.password, password);
        assert.equal(isEvidentHash(password), false);
      }
  }
});

test('password field: a bare digest: it is a hash where its form or its column shows that', () => {
  const schemeOf = (text: string, ...others: string[]) => {
    const field = readPasswordField(text, { holds: columnHolds([text, ...others]) });
    return field.kind === 'hash' ? field.guessedScheme : field.kind;
  };
  const des = ['oNLosXNJXXkQ2', 'aB3dE5fG7hI9k', 'Zq8Wx7Ec6Rv5A', 'p0Oi9Uy8Tr7Ew', 'M1nB2vC3xZ4lQ'] as const;
  assert.deepEqual([schemeOf(...des), schemeOf(...des, 'secret')], ['DES-CRYPT', 'plain']);
  assert.deepEqual([schemeOf('oNLos.NJXXkQ2'), schemeOf('Anna.Berg2026')], ['DES-CRYPT', 'plain']);
  assert.equal(schemeOf(Buffer.alloc(68, 'digest').toString('base64')), 'SSHA512');
  for (const other of [BCRYPT, `!${BCRYPT}`, `{CRAM-MD5}${'7f'.repeat(32)}`]) {
    const texts = ['7f'.repeat(16), 'jrwKsEyuR7JFZByd9AujQUcdXzi6AIU4VelSohi26Q5s4w0P', '7f'.repeat(28), 'secret'];
    assert.deepEqual(
      texts.map((text) => schemeOf(text, other)),
      ['PLAIN-MD5', 'SSHA256', 'unusable', 'plain'],
    );
  }
});

test('password field: a lock mark before a hash: the hash is kept and the account is locked', () => {
  for (const mark of ['!', '!!', '*', '*LK*'])
    assert.deepEqual(readPasswordField(mark + BCRYPT, PASSWORDS), { kind: 'hash', text: BCRYPT, isLocked: true });
});

test('password field: a default scheme: it applies only to values that name none', () => {
  const read = (text: string, defaultScheme: string) => readPasswordField(text, { holds: 'hashes', defaultScheme });
  const salted = 'VdWwpztefvzAiKrZoZCPE2qHoeXP3cBK';
  assert.deepEqual(read(salted, 'ssha'), { kind: 'hash', text: `{ssha}${salted}` });
  assert.deepEqual(read(salted, 'PLAIN'), { kind: 'plain', password: salted });
  assert.deepEqual(read('!secret', 'PLAIN'), { kind: 'plain', password: '!secret' });
  assert.deepEqual(read(BCRYPT, 'PLAIN'), { kind: 'hash', text: BCRYPT });
  const names = ['ssha256.hex', 'PLAIN', 'CRAM-MD5', 'SHA.X', 'SHA}x', ''];
  assert.deepEqual(names.filter(isDefaultScheme), ['ssha256.hex', 'PLAIN']);
});

test('password field: any text: {PLAIN} makes it the password, and an accepted hash is one word that parses', async () => {
  const pieces = ['$', '{', '}', '{CRYPT}', '{SSHA}', '{MD5.HEX}', '$1$', '$6$', BCRYPT, '!', ' ', ',', 'ab'.repeat(8)];
  const texts = fc
    .array(fc.oneof(fc.constantFrom(...pieces), fc.string()), { minLength: 1 })
    .map((all) => all.join(''));
  const holds = fc.property(texts, (text) => {
    if (text !== '')
      assert.deepEqual(readPasswordField(`{PLAIN}${text}`, PASSWORDS), { kind: 'plain', password: text });
    const field = readPasswordField(text, PASSWORDS);
    if (field.kind !== 'hash') return;
    assert.match(field.text, /^\S{1,500}$/);
    assert.notEqual(parseImportedHash(field.text).kind, 'unusable');
  });
  await fc.assert(holds, { seed: Number(process.env['HOLDFAST_SEED'] ?? 1), numRuns: 500 });
});
