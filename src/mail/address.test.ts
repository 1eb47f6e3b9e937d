import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  type Address,
  addressKeys,
  canonicalAddress,
  canonicalDomain,
  formatAddress,
  parseAddress,
} from './address.ts';

const GOOD: readonly (readonly [string, Address])[] = [
  ['bob@example.com', { localPart: 'bob', domain: 'example.com' }],
  ['a.b+c@x', { localPart: 'a.b+c', domain: 'x' }],
  ['"john doe"@example.com', { localPart: 'john doe', domain: 'example.com' }],
  ['"a@evil.example"@example.com', { localPart: 'a@evil.example', domain: 'example.com' }],
  ['"a\\"b\\\\"@example.com', { localPart: 'a"b\\', domain: 'example.com' }],
  ['"plain"@example.com', { localPart: 'plain', domain: 'example.com' }],
  ['dörte@münchen.example', { localPart: 'dörte', domain: 'münchen.example' }],
  [`a@${'\u0e01'.repeat(40)}.example`, { localPart: 'a', domain: `${'\u0e01'.repeat(40)}.example` }],
  ['user%other@example.com', { localPart: 'user%other', domain: 'example.com' }],
  ['x@[192.000.02.099]', { localPart: 'x', domain: '[192.000.02.099]' }],
  ['x@[127.0.0.1]', { localPart: 'x', domain: '[127.0.0.1]' }],
  ['x@[IPv6:2001:db8::1]', { localPart: 'x', domain: '[IPv6:2001:db8::1]' }],
  ['x@[IPv6:::ffff:192.0.2.1]', { localPart: 'x', domain: '[IPv6:::ffff:192.0.2.1]' }],
  [`${'l'.repeat(64)}@x.example`, { localPart: 'l'.repeat(64), domain: 'x.example' }],
];

const BAD = [
  '',
  '@',
  'bob',
  'bob@',
  '@example.com',
  '""@example.com',
  '.a@x',
  'a.@x',
  'a..b@x',
  'a b@x',
  '<a@x>',
  'Bob <a@x>',
  'a@x, b@x',
  '@relay:a@x',
  'a@b@c',
  '"a"b@x',
  '"a@x',
  '"a\\"@x',
  'a@-x.example',
  'a@x-.example',
  'a@x..example',
  'a@x.example.',
  'a@.x',
  'a@x_y',
  'a@x y',
  'a@[300.0.0.1]',
  'a@[1.2.3]',
  'a@[::1]',
  'a@[IPv6:192.0.2.1]',
  'a@[IPv6:fe80::1%eth0]',
  'a@[IPv6:1::2::3]',
  'a@[IPv6:1:2:3:4:5:6:7:8:9]',
  'a@[tag:x]',
  'a@[127.0.0.1',
  'a(comment)@x',
  'a\r\nRCPT TO:<b@x>@x',
  'a@x\0',
  'a\u0085@x',
  'a\ud800@x',
  `${'l'.repeat(65)}@x`,
  `a@${'d'.repeat(64)}`,
  `a@${'d.'.repeat(130)}d`,
  `${'l'.repeat(60)}@${'d23456789.'.repeat(20)}x`,
];

test('address: well-formed mailboxes: taken apart, and printed so that they parse the same', () => {
  for (const [text, address] of GOOD) {
    assert.deepEqual(parseAddress(text), address, text);
    assert.deepEqual(parseAddress(formatAddress(address)), address, text);
  }
});

test('address: what is no mailbox: refused whole, never repaired', () => {
  for (const text of BAD) assert.equal(parseAddress(text), undefined, JSON.stringify(text));
});

test('address: spellings of one mailbox: one key', () => {
  assert.equal(canonicalAddress('Bob@Example.COM'), 'bob@example.com');
  assert.equal(canonicalAddress('"Bob"@example.com'), 'bob@example.com');
  assert.equal(canonicalAddress('DO\u0308RTE@x'), 'd\u00f6rte@x');
  assert.equal(canonicalAddress({ localPart: 'A B', domain: 'X' }), '"a b"@x');
  assert.equal(canonicalAddress('Bob'), 'bob');
});

test('address: a domain as people write it and as DNS has it: one key, also in other cases and compositions', () => {
  const spellings = [
    'bücher.example',
    'BÜCHER.Example',
    'bu\u0308cher.example',
    'xn--bcher-kva.example',
    'XN--BCHER-KVA.EXAMPLE',
  ];
  for (const domain of spellings) {
    assert.equal(canonicalDomain(domain), 'bücher.example');
    assert.equal(canonicalAddress(`Anna@${domain}`), 'anna@bücher.example');
  }
  assert.equal(canonicalDomain('Example.org.'), 'example.org');
  assert.equal(canonicalDomain('xn--fa-hia.example'), 'faß.example');
  assert.notEqual(canonicalDomain('faß.example'), canonicalDomain('fass.example'));
  assert.equal(canonicalDomain('xn--zzzz99999.example'), 'xn--zzzz99999.example', 'not IDNA: left as it is');
});

test('address: keys under which a mailbox may be stored: as written first, then the other forms', () => {
  assert.deepEqual(addressKeys('Anna@Example.com'), ['anna@example.com']);
  assert.deepEqual(addressKeys('anna@Bücher.example'), ['anna@bücher.example', 'anna@xn--bcher-kva.example']);
  assert.deepEqual(addressKeys('anna@xn--bcher-kva.example'), ['anna@xn--bcher-kva.example', 'anna@bücher.example']);
  assert.deepEqual(addressKeys('Anna'), ['anna']);
});

test('address: a quoted at sign: cannot move the domain', () => {
  assert.notEqual(canonicalAddress('"a@x"@y'), canonicalAddress('a@x'));
});

test('address: any text: parse of print is the same address, and the key is stable', async () => {
  const piece = fc.oneof(
    fc.constantFrom('a', 'B', '.', '@', '"', '\\', ' ', '-', '[', ']', '1', 'é', 'ß', 'x.example', 'xn--', 'bcher-kva'),
    fc.string({ unit: 'binary' }),
  );
  const anything = fc.array(piece, { maxLength: 12 }).map((pieces) => pieces.join(''));
  const quoted = anything.map((text) => `"${text.replace(/["\\]/g, '\\$&')}"@x.example`);
  await fc.assert(
    fc.property(fc.oneof(anything, quoted), (text) => {
      const address = parseAddress(text);
      const key = canonicalAddress(text);
      assert.equal(canonicalAddress(key), key);
      assert.ok(addressKeys(text).includes(key));
      if (address === undefined) return;
      assert.deepEqual(parseAddress(formatAddress(address)), address);
      assert.ok(!/[\r\n\0]/.test(formatAddress(address)));
    }),
    { seed: 5321, numRuns: 1_000 },
  );
});

test('address: a short one, and the same with a domain that makes it long: both are addresses, or neither is', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'aZ0_+-.@ \n\u212a'.split('')), maxLength: 9 });
  const more = `.${'x'.repeat(63)}`;
  const property = fc.property(text, text, (local, domain) => {
    const short = parseAddress(`${local}@${domain}`);
    assert.deepEqual(short && { ...short, domain: short.domain + more }, parseAddress(`${local}@${domain}${more}`));
  });
  await fc.assert(property, { numRuns: 5_000 });
});
