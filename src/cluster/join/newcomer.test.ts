import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProblem } from '../../base/problem.ts';
import { type ClusterNetwork, defaultHeartbeat } from '../networks/cluster-network.ts';
import { type Newcomer, placeOfNewcomer } from './newcomer.ts';

const network = (
  name: string,
  role: ClusterNetwork['role'],
  priority: number,
  addresses: Record<string, string>,
): ClusterNetwork => ({ name, role, priority, prefixLength: 24, heartbeat: defaultHeartbeat, addresses });

const KNOWN = {
  hosts: [
    { name: 'node1', isNode: true, address: '192.0.2.11' },
    { name: 'witness1', isNode: false, address: '192.0.2.10' },
  ],
  networks: [
    network('Private', 'private', 1, { node1: '10.10.10.1' }),
    network('Public', 'mixed', 2, { node1: '192.0.2.11', witness1: '192.0.2.10' }),
  ],
};
const SELF: Newcomer = { name: 'node3', networks: {}, cards: ['10.10.10.3', '172.17.0.1', '192.0.2.13'] };

function faultOf(newcomer: Partial<Newcomer>): string {
  try {
    return JSON.stringify(placeOfNewcomer({ ...SELF, ...newcomer }, KNOWN));
  } catch (error) {
    if (isProblem(error)) return error.message;
    throw error;
  }
}

test('newcomer: an ordinary machine: is found on each network by the card in its subnet', () => {
  const addresses = { Private: '10.10.10.3', Public: '192.0.2.13' };
  assert.deepEqual(placeOfNewcomer(SELF, KNOWN), { name: 'node3', address: '192.0.2.13', addresses });
  const alone = placeOfNewcomer(SELF, { hosts: KNOWN.hosts, networks: undefined });
  assert.deepEqual(alone, { name: 'node3', address: '10.10.10.3', addresses: {} }, 'by which it has come');
});

test('newcomer: what is given by hand: counts more', () => {
  const place = placeOfNewcomer({ ...SELF, address: '192.0.2.99', networks: { private: '10.10.10.99' } }, KNOWN);
  assert.deepEqual(place.addresses, { Private: '10.10.10.99', Public: '192.0.2.99' });
  assert.equal(place.address, '192.0.2.99');
});

test('newcomer: addresses that cannot work: are refused with the next step', () => {
  assert.match(
    faultOf({ networks: { Backup: '10.0.0.1' } }),
    /there is no network Backup. Give one of Private, Public/,
  );
  assert.match(faultOf({ cards: ['192.0.2.11'] }), /node1 has the address 192.0.2.11. Give its own with --address/);
  assert.match(faultOf({ networks: { Public: '10.9.9.9' } }), /not in the subnet of the others.*--network/);
  assert.match(faultOf({ cards: ['172.17.0.1'] }), /no private or mixed network in common.*--network/);
  assert.match(faultOf({ cards: [] }), /it has no address. Give --address/);
});
