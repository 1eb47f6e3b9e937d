import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findRepeated, meansSubnet, parseFloatingAddress, placeFor } from './floating-address.ts';

const cards = [
  { card: 'lo', address: '127.0.0.1', prefixLength: 8 },
  { card: 'eth0', address: '192.0.2.99', prefixLength: 32 },
  { card: 'eth1', address: '10.0.0.1', prefixLength: 8 },
  { card: 'eth0', address: '192.0.2.11', prefixLength: 24 },
  { card: 'eth0', address: '2001:db8::11', prefixLength: 64 },
];

test('moving address: the card in whose subnet it is; one that was given alone has none around it', () => {
  const cardOf = (written: string) => {
    const moving = parseFloatingAddress(written);
    assert(moving !== undefined);
    return placeFor(moving, cards)?.card;
  };
  assert.equal(cardOf('192.0.2.20'), 'eth0');
  assert.equal(cardOf('192.0.2.20/24'), 'eth0');
  assert.equal(cardOf('2001:db8::20/64'), 'eth0');
  assert.equal(cardOf('10.200.0.1'), 'eth1');
  assert.equal(cardOf('10.200.0.1/24'), undefined);
  assert.equal(cardOf('198.51.100.20'), undefined);
});

test('moving address: what no server can have is none', () => {
  const wrong = [
    '',
    'mail',
    '192.0.2.20/',
    '192.0.2.20/0',
    '192.0.2.20/33',
    '224.0.0.1',
    '0.0.0.0',
    '::',
    'ff02::1',
    '169.254.1.1',
  ];
  for (const written of wrong) assert.equal(parseFloatingAddress(written), undefined, written);
});

test('moving address: written in two ways it is one address, as the system prints it', () => {
  assert.equal(parseFloatingAddress('2001:DB8:0:0::20/64')?.text, '2001:db8::20');
  assert.equal(findRepeated(['192.0.2.20', '192.0.2.20/24']), '192.0.2.20/24');
  assert.equal(findRepeated(['2001:db8::20', '192.0.2.20', '2001:DB8::0:20']), '2001:DB8::0:20');
  assert.equal(findRepeated(['192.0.2.20', '192.0.2.21', '2001:db8::20']), undefined);
});

test('moving address: the ends of a subnet are no machine’s', () => {
  const isEnd = (address: string, prefixLength: number) => {
    const { ip } = parseFloatingAddress(address) ?? {};
    assert(ip !== undefined);
    return meansSubnet(ip, prefixLength);
  };
  for (const [address, prefixLength] of [
    ['192.0.2.0', 24],
    ['192.0.2.255', 24],
    ['192.0.2.63', 26],
    ['2001:db8::', 64],
  ] as const)
    assert(isEnd(address, prefixLength), address);
  for (const [address, prefixLength] of [
    ['192.0.2.255', 23],
    ['192.0.2.1', 24],
    ['192.0.2.1', 31],
    ['192.0.2.1', 32],
    ['2001:db8::ffff:ffff:ffff:ffff', 64],
  ] as const)
    assert(!isEnd(address, prefixLength), address);
});
