import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import {
  answerClientFinal,
  makeScramKeys,
  parseScramKeys,
  printScramKeys,
  printServerFirst,
  readClientFirst,
  strangersKeys,
} from './scram.ts';

// RFC 7677, section 3.
const FIRST = 'n,,n=user,r=rOprNGfwEbeRWgbNEkqO';
const OWN_NONCE = '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0';
const SERVER_FIRST = `r=rOprNGfwEbeRWgbNEkqO${OWN_NONCE},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`;
const FINAL = `c=biws,r=rOprNGfwEbeRWgbNEkqO${OWN_NONCE},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`;
const SERVER_FINAL = 'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=';
const salt = Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64');

test('scram: the example of the RFC: word for word', async () => {
  const keys = await makeScramKeys('pencil', salt, 4_096);
  const first = readClientFirst(FIRST);
  assert.ok(first !== undefined);
  const serverFirst = printServerFirst(first, OWN_NONCE, keys);
  assert.equal(serverFirst, SERVER_FIRST);
  assert.equal(answerClientFinal(FINAL, { first, serverFirst, keys }), SERVER_FINAL);
  const wrong = await makeScramKeys('pencil ', salt, 4_096);
  assert.equal(answerClientFinal(FINAL, { first, serverFirst, keys: wrong }), undefined);
  assert.deepEqual(parseScramKeys(printScramKeys(keys)), keys);
  assert.equal(parseScramKeys(printScramKeys(keys).replace('4096', '99999999')), undefined);
});

test('scram: one password on two keyboards: the same keys', async () => {
  const of = async (password: string) => printScramKeys(await makeScramKeys(password, salt, 1));
  assert.equal(await of('u\u0308ber\u00adall\u00a0\u2168'), await of('überall IX'));
});

test('scram: names: commas, equal signs, whom one wants to act as; what is none', () => {
  const read = (message: string) => readClientFirst(message);
  assert.equal(read('y,,n=a=2Cb=3Dc,r=x')?.user, 'a,b=c');
  assert.equal(read('n,a=ben,n=anna,r=x,ext=1')?.authorizationId, 'ben');
  for (const message of [
    '',
    'n,,',
    'p=tls-unique,,n=a,r=x',
    'n,,n=a=2cb,r=x',
    'n,,n=,r=x',
    'n,,m=1,n=a,r=x',
    'n,,n=a,r=',
    'n,,n=a,r=é',
  ])
    assert.equal(read(message), undefined, message);
  assert.equal(read(`n,,n=${'a'.repeat(5_000)},r=x`), undefined);
});

test('scram: another header, another nonce, a proof that is cut off, noise: refused', async () => {
  const keys = await makeScramKeys('pencil', salt, 4_096);
  const first = readClientFirst(FIRST) ?? assert.fail();
  const random = new SeededRandom(7);
  const answer = (message: string) => answerClientFinal(message, { first, serverFirst: SERVER_FIRST, keys });
  assert.equal(answer(FINAL), SERVER_FINAL);
  for (const message of [
    FINAL.replace('biws', 'eSws'),
    FINAL.replace('r=rO', 'r=rP'),
    FINAL.slice(0, -4),
    `${FINAL},x=y`,
    '',
  ])
    assert.equal(answer(message), undefined, message);
  for (let round = 0; round < 300; round++) {
    const at = random.below(FINAL.length);
    const noisy = `${FINAL.slice(0, at)}${String.fromCharCode(33 + random.below(90))}${FINAL.slice(at + 1)}`;
    if (noisy !== FINAL) assert.equal(answer(noisy), undefined, noisy);
  }
  assert.deepEqual(strangersKeys('nobody', salt), strangersKeys('nobody', salt));
});
