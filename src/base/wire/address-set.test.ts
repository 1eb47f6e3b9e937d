import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AddressSet, isAddressOrNetwork } from './address-set.ts';

test('address set: single ones and networks of both families, however a socket writes them', () => {
  const set = new AddressSet(['192.0.2.7', '10.0.0.0/8', ' 2001:db8::/32 ', 'nonsense', '0.0.0.0/33']);
  const there = ['192.0.2.7', '::ffff:192.0.2.7', '10.255.1.2', '2001:db8:7::1', '2001:db8::1%eth0'];
  for (const address of there) assert.ok(set.has(address), address);
  for (const address of ['192.0.2.8', '11.0.0.1', '2001:db9::1', '', 'x']) assert.ok(!set.has(address), address);
  assert.ok(new AddressSet(['0.0.0.0/0']).has('198.51.100.1'));
  for (const wrong of ['', '10.0.0.0/33', '10.0.0', 'fe80::/129', '10.0.0.0/8/8', 'a/8'])
    assert.ok(!isAddressOrNetwork(wrong), wrong);
});
