import assert from 'node:assert/strict';
import { BlockList } from 'node:net';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { deliveryLimits } from '../transit/delivery.ts';
import { decodeTrace, encodeTrace } from '../transit/delivery-trace.ts';
import { IpRangeSet } from './ip-ranges.ts';
import { compileLists, entriesFor, kindOfEntry, parseEntry } from './sender-lists.ts';

test('sender lists: entries: each has one spelling, and near misses are refused', () => {
  const spellings = {
    'Anna@XN--BCHER-KVA.test': 'anna@bücher.test',
    '*@Spam.test.': 'spam.test',
    '.xyz': '*.xyz',
    '2001:DB8:0::/32': '2001:db8::/32',
    '::ffff:192.0.2.1': '192.0.2.1',
    '::FFFF:c000:0201': '::ffff:c000:201',
    '192.0.2.1/32': '192.0.2.1',
  };
  for (const [text, entry] of Object.entries(spellings)) assert.equal(parseEntry(text), entry);
  const addresses = ['192.0.2', '192.0.2.256', '192.0.2.7/24', '192.0.2.0/33', '192.0.2.9-192.0.2.1', '::1-192.0.2.1'];
  for (const text of [...addresses, '*', 'com', 'a@', 'news*@a.test', 'a.*.test', '01.02.2027', 'http://a.test'])
    assert.equal(parseEntry(text), undefined, text);
});

test('sender lists: any text: an entry parses to itself, and an IP address matches itself', async () => {
  await fc.assert(
    fc.property(
      fc.oneof(fc.string({ unit: fc.constantFrom('A', 'ü', '.test', '@', '*', '.', '"', '1') }), fc.ipV4(), fc.ipV6()),
      (text) => {
        const entry = parseEntry(text);
        if (entry === undefined) return;
        assert.equal(parseEntry(entry), entry);
        if (kindOfEntry(entry) === 'IPRanges') assert.equal(new IpRangeSet([entry]).find(text), entry);
      },
    ),
  );
});

test('sender lists: overlapping IP ranges: the set agrees with a scan', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(30), fc.nat(10))), fc.nat(40), (ranges, wanted) => {
      const set = new IpRangeSet(ranges.map(([first, more]) => `10.0.0.${first}-10.0.0.${first + more}`));
      const isInside = ranges.some(([first, more]) => first <= wanted && wanted <= first + more);
      assert.equal(set.find(`::ffff:10.0.0.${wanted}`) !== undefined, isInside);
    }),
  );
  assert.equal(new IpRangeSet(['::/0']).find('192.0.2.1'), undefined);
});

test('sender lists: matching: by whole labels, whatever the case, quotes or tag', () => {
  const { blocked } = compileLists({ blocked: ['a@one.test', 'two.test', '*.three.test'], allowed: [] });
  const isBlocked = (address: string) => blocked({ entries: entriesFor(address), client: '' }) !== undefined;
  const hits = ['A+x@One.test', '"a"@one.test.', 'b@two.test', 'b@three.test', 'b@x.y.three.test'];
  const misses = ['', 'two.test', 'aa@one.test', 'b@x.two.test', 'b@xthree.test', '"a@two.test"@other.test'];
  assert.deepEqual([...hits, ...misses].filter(isBlocked), hits);
});

test('sender lists: findings for a thousand domains: the trace stays within its limit', () => {
  const blocked = Array.from({ length: 1_000 }, (_, index) => `customer${index}.test`);
  const lists = { blocked, allowed: blocked, author: 'a'.repeat(4_000) };
  const trace = encodeTrace({ received: 'r'.repeat(1_000), results: 'r'.repeat(2_000), names: new Map(), lists });
  assert.ok(trace.length <= deliveryLimits.maxTraceBytes);
  assert.equal(decodeTrace(trace).lists?.blocked?.[20], blocked[20]);
});

test("sender lists: IPv6 ranges and networks: the set agrees with Node's BlockList", async () => {
  const groups = fc.array(fc.constantFrom('0', '0', '1', 'fe80'), { minLength: 8, maxLength: 8 });
  await fc.assert(
    fc.property(groups, groups, groups, fc.nat(8), (first, last, wanted, kept) => {
      const network = first.map((group, index) => (index < kept ? group : '0')).join(':');
      const [from = '', to = ''] = [first.join(':'), last.join(':')].sort();
      const expected = new BlockList();
      expected.addSubnet(network, 16 * kept, 'ipv6');
      expected.addRange(from, to, 'ipv6');
      const set = new IpRangeSet(
        [`${network}/${16 * kept}`, `${from}-${to}`].map((text) => parseEntry(text) ?? assert.fail(text)),
      );
      assert.equal(set.find(wanted.join(':')) !== undefined, expected.check(wanted.join(':'), 'ipv6'));
    }),
  );
});
