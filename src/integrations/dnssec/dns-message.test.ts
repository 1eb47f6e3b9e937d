import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { decodeResponse, encodeQuery, type QueryType } from './dns-message.ts';

const [ID, NAME, EDNS_BYTES] = [7, 'far.test', 11];
/** The offsets of the question's name, and of the data of the first record. */
const [ASKED, FIRST_DATA] = ['c00c', 'c026'];

/** Each record is its name, type and data, in hex. */
function response(type: QueryType, ...records: readonly (readonly [string, string, string])[]): Buffer {
  const head = encodeQuery(ID, { name: NAME, type }).subarray(0, -EDNS_BYTES);
  head.write(`81a00001000${records.length}00000000`, 2, 'hex');
  const lengthOf = (data: string): string => (data.length / 2).toString(16).padStart(4, '0');
  const encoded = records.map(([name, kind, data]) => `${name}${kind}00010000003c${lengthOf(data)}${data}`);
  return Buffer.concat([head, Buffer.from(encoded.join(''), 'hex')]);
}

const decode = (bytes: Buffer, type: QueryType, id = ID, name = NAME) => decodeResponse(bytes, id, { name, type });
const ALIASED = response(
  'MX',
  [ASKED, '0005', `0141${ASKED}`],
  [FIRST_DATA, '000f', `000a024d58${FIRST_DATA}`],
  [`0162${ASKED}`, '000f', `0005${ASKED}`],
);

test('DNS response: aliases and compressed names: give the records of the last name only', () => {
  const { isSecure, name, values } = decode(ALIASED, 'MX') ?? assert.fail();
  assert.deepEqual([isSecure, name, values], [true, 'a.far.test', [{ priority: 10, exchange: 'mx.a.far.test' }]]);
  const addresses = ['00000001', 'ffff7f000001'].map((end) => [ASKED, '001c', end.padStart(32, '0')] as const);
  assert.deepEqual(decode(response('AAAA', ...addresses), 'AAAA')?.values, ['::1', '::ffff:7f00:1']);
});

test('DNS query: asks for recursion and validation, with EDNS', () => {
  const edns = '00002904d0000080000000';
  assert.equal(encodeQuery(ID, { name: '', type: 'SOA' }).toString('hex'), `0007012000010000000000010000060001${edns}`);
  assert.equal(encodeQuery(ID, { name: NAME, type: 'A' }, true).toString('hex', 2, 4), '0130');
});

test('DNS response: TLSA records, a null MX, a truncated message and a bare error: are read', () => {
  const tlsa = response('TLSA', [ASKED, '0034', '030101abcd']);
  assert.deepEqual(decode(tlsa, 'TLSA')?.values, [{ usage: 3, selector: 1, matchingType: 1, hex: 'abcd' }]);
  assert.deepEqual(decode(response('MX', [ASKED, '000f', '000000']), 'MX')?.values, [{ priority: 0, exchange: '' }]);
  assert.equal(decode(Buffer.from(tlsa.subarray(0, 15)).fill(0x83, 2, 3), 'TLSA')?.isTruncated, true);
  assert.equal(decode(Buffer.from('000781820000000000000000', 'hex'), 'A')?.code, 2);
});

test('DNS response: to another query, cut off, or with a loop: is ignored', () => {
  for (const ignored of [
    decode(ALIASED, 'MX', ID + 1),
    decode(ALIASED, 'MX', ID, 'near.test'),
    decode(ALIASED, 'A'),
    decode(encodeQuery(ID, { name: NAME, type: 'A' }), 'A'),
    decode(response('A', [ASKED, '0005', ASKED]), 'A'),
    decode(response('A', [ASKED, '0005', FIRST_DATA]), 'A'),
    decode(response('A', [ASKED, '0001', '0102']), 'A'),
    decode(response('TLSA', [ASKED, '0034', '030101abcd']).subarray(0, -1), 'TLSA'),
    ...Array.from(ALIASED.keys(), (length) => decode(ALIASED.subarray(0, length), 'MX')),
  ])
    assert.equal(ignored, undefined);
});

test('DNS response: with any bytes changed: never throws, and has only names that can be quoted', async () => {
  const changes = fc.array(fc.tuple(fc.nat(ALIASED.length - 1), fc.nat(255)), { maxLength: 4 });
  const property = fc.property(changes, (list) => {
    const bytes = Buffer.from(ALIASED);
    for (const [at, value] of list) bytes[at] = value;
    for (const { exchange } of decodeResponse(bytes, ID, { name: NAME, type: 'MX' })?.values ?? [])
      assert.match(exchange, /^[\w.*?-]*$/);
  });
  await fc.assert(property, { numRuns: 3_000, seed: 1 });
});
