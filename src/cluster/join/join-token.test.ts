import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isProblem } from '../../base/problem.ts';
import { AUTHORITY_BYTES, JOIN_SECRET_BYTES, type JoinToken, parseJoinToken, printJoinToken } from './join-token.ts';

const ADDRESSES = ['192.0.2.11', '10.10.10.1', '2001:0db8:0000:0000:0000:0000:0000:0001', 'node1.example.org'];

const bytes = (length: number) =>
  fc.uint8Array({ minLength: length, maxLength: length }).map((array) => Buffer.from(array));
const plain = { noNullPrototype: true };
const place = fc.record({ address: fc.constantFrom(...ADDRESSES), port: fc.integer({ min: 1, max: 65_535 }) }, plain);
const places = fc.array(place, { minLength: 1, maxLength: 4 });
const tokens: fc.Arbitrary<JoinToken> = fc.record(
  { authority: bytes(AUTHORITY_BYTES), secret: bytes(JOIN_SECRET_BYTES), places },
  plain,
);

const SOME: JoinToken = {
  authority: Buffer.alloc(AUTHORITY_BYTES, 1),
  secret: Buffer.alloc(JOIN_SECRET_BYTES, 2),
  places: [{ address: '192.0.2.11', port: 3343 }],
};

function faultOf(text: string): string {
  try {
    parseJoinToken(text);
    return 'none';
  } catch (error) {
    if (isProblem(error, 'TokenInvalid')) return error.message;
    throw error;
  }
}

test('join token: any one: is read as it was printed, also wrapped, indented and in capitals', async () => {
  await fc.assert(
    fc.property(tokens, fc.integer({ min: 1, max: 80 }), (token, width) => {
      const printed = printJoinToken(token);
      assert.match(printed, /^[0-9a-f]+$/);
      const wrapped = printed.toUpperCase().replace(new RegExp(`.{${width}}`, 'g'), '$&\r\n  ');
      assert.deepEqual(parseJoinToken(wrapped), token);
    }),
  );
});

test('join token: cut off anywhere, one character wrong, or more behind it: is refused', () => {
  const printed = printJoinToken(SOME);
  for (let length = 0; length < printed.length; length++) assert.notEqual(faultOf(printed.slice(0, length)), 'none');
  assert.match(faultOf(printed.slice(0, -5)), /cut off after \d+ of \d+ characters\. Copy the whole line again/);
  assert.match(faultOf(`${printed}00`), /2 characters follow its end/);
  for (let at = 0; at < printed.length; at++) {
    const wrong = printed[at] === '0' ? '1' : '0';
    assert.notEqual(faultOf(printed.slice(0, at) + wrong + printed.slice(at + 1)), 'none', `at ${at}`);
  }
});

test('join token: any text: is refused in a sentence, or is a token', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.stringMatching(/^01[0-9a-f]*$/)), (text) => faultOf(text) !== ''),
  );
  assert.match(faultOf(''), /there is none/);
  assert.match(faultOf('TOKEN'), /only the digits/);
  assert.match(faultOf('a'.repeat(10_000_000)), /far too long/);
});

test('join token: more hosts than it has room for: the last ones are left out', () => {
  const places = Array.from({ length: 16 }, (_, index) => ({
    address: `${'long-name-of-a-host-'.repeat(2)}${index}`,
    port: 3343,
  }));
  const read = parseJoinToken(printJoinToken({ ...SOME, places }));
  assert.deepEqual(read.places, places.slice(0, read.places.length));
  assert(read.places.length >= 4);
});
