import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  isPrivateRange,
  isSameSubnet,
  nearbyV4,
  parseIpAddress,
  parseOwnAddress,
  parsePeerAddress,
  plainAddress,
  printIpAddress,
  reverseName,
} from './ip-address.ts';

test('IP addresses: each spelling: is read alike as written, as that of a peer, and as that of a card', () => {
  const NO = undefined;
  const same = (text: string) => [text, text, text];
  const spellings = {
    '2001:DB8::A': same('2001:db8::a'),
    '2001:0db8:0000:0:0:0:0:0001': same('2001:db8::1'),
    '::': same('::'),
    '1:2:3:4:5:6:7::': same('1:2:3:4:5:6:7:0'),
    '::2:3:4:5:6:7:8': same('0:2:3:4:5:6:7:8'),
    '1:0:0:2:0:0:0:3': same('1:0:0:2::3'),
    'fe80::1%eth0': [NO, 'fe80::1', NO],
    'fe80::1%br-lan.7': [NO, 'fe80::1', NO],
    '::ffff:192.0.2.7': ['::ffff:c000:207', '192.0.2.7', NO],
    '0:0:0:0:0:FFFF:192.0.2.7': ['::ffff:c000:207', '192.0.2.7', NO],
    '::ffff:c000:207': ['::ffff:c000:207', '192.0.2.7', '::ffff:c000:207'],
    '::ffff:1:2:3': same('::ffff:1:2:3'),
    '::192.0.2.7': ['::c000:207', '::c000:207', NO],
    '64:ff9b::192.0.2.7': ['64:ff9b::c000:207', '64:ff9b::c000:207', NO],
  };
  const read = (text: string) =>
    [parseIpAddress, parsePeerAddress, parseOwnAddress]
      .map((parse) => parse(text))
      .map((ip) => ip && printIpAddress(ip));
  for (const [text, expected] of Object.entries(spellings)) deepEqual(read(text), expected, text);
  const wrong = ['010.0.0.1', '0x7f.0.0.1', '127.1', '7', '::ffff:010.0.0.1', '00001::', '1:2:3:4::5:6:7:8', '[::1]'];
  for (const text of wrong) deepEqual([read(text), plainAddress(text)], [[NO, NO, NO], text]);
});

test('IP addresses: any IPv6 address: is printed as URLs print it, which is the form that is stored', async () => {
  const sparse = fc.array(fc.constantFrom('0', '0', '10', 'ffff'), { minLength: 8, maxLength: 8 });
  const property = fc.property(
    fc.oneof(
      fc.ipV6(),
      sparse.map((groups) => groups.join(':')),
    ),
    (text) => {
      const ip = parseIpAddress(text);
      deepEqual(`[${ip && printIpAddress(ip)}]`, new URL(`http://[${text}]`).hostname);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 2_000 });
});

test('IP addresses: reverse names: have every byte or digit, the last one first', () => {
  deepEqual(reverseName('192.0.2.7'), '7.2.0.192.in-addr.arpa');
  deepEqual(reverseName('2001:DB8::A'), `a.${'0.'.repeat(23)}8.b.d.0.1.0.0.2.ip6.arpa`);
});

test('IP addresses: read strictly, compared by bits', () => {
  const parsed = (text: string) => parseIpAddress(text) ?? { bytes: [] };
  for (const wrong of [
    '',
    '1.2.3',
    '1.2.3.256',
    '01.2.3.4',
    'host',
    '1::2::3',
    ':1',
    'fe80::1%eth0',
    '1:2:3:4:5:6:7',
  ]) {
    deepEqual(parseIpAddress(wrong), undefined, wrong);
  }
  deepEqual(isSameSubnet(parsed('10.0.0.1'), parsed('10.0.1.1'), 23), true);
  deepEqual(isSameSubnet(parsed('10.0.0.1'), parsed('10.0.1.1'), 24), false);
  deepEqual(isSameSubnet(parsed('fd00::1'), parsed('fd00:0:0:1::1'), 48), true);
  deepEqual(isSameSubnet(parsed('fd00::1'), parsed('10.0.0.1'), 0), false);
  deepEqual(
    ['172.16.0.1', '172.32.0.1', '127.0.1.2', 'fd12::1', '2001:db8::1'].map((text) => isPrivateRange(parsed(text))),
    [true, false, true, true, false],
  );
});

test('IP addresses: one nearby: in the subnet, none of those that are taken, none at its ends', () => {
  const near = (address: string, prefixLength: number, taken: readonly string[] = []) =>
    nearbyV4(parseIpAddress(address) ?? { bytes: [] }, prefixLength, taken);
  deepEqual(near('192.0.2.20', 24), '192.0.2.21');
  deepEqual(near('192.0.2.20', 24, ['192.0.2.21', '192.0.2.19']), '192.0.2.22');
  deepEqual(near('192.0.2.254', 24), '192.0.2.253');
  deepEqual(near('192.0.2.20', 32), undefined);
});
