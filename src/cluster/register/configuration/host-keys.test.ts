import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { documentOf } from '../../testing/documents.ts';
import { parseRegisterDocument } from '../document-schema.ts';
import type { RegisterDocument } from '../register-document.ts';
import { evictNode, placeNode, readmitNode } from './configuration-changes.ts';
import { announceKey, keyOfHost, setKey } from './host-keys.ts';
import { hostsToLearn } from './known-hosts.ts';

const cluster = documentOf();
const place = { address: '192.0.2.3', clusterPort: 3343, roles: ['mailbox'], copyPorts: {}, addresses: {} };

function changed(document: RegisterDocument | undefined): RegisterDocument {
  return parseRegisterDocument(document);
}

test('host keys: a host tells its own: the first word counts, and others put it on their lists once', () => {
  const told = changed(announceKey(cluster, 'hub1', 'a1'));
  equal(announceKey(told, 'hub1', 'b2'), undefined);
  equal(keyOfHost(told, 'hub1'), 'a1');
  const hub = { name: 'hub1', address: '192.0.2.9', clusterPort: 3343 };
  const learn = (key?: string) => hostsToLearn(told, [key === undefined ? hub : { ...hub, key }], 'A', new Map()).keys;
  deepEqual([learn(), learn('a0'), learn('a1')], [[{ name: 'hub1', key: 'a1' }], [{ name: 'hub1', key: 'a1' }], []]);
});

test('host keys: one that gets a place in the register, is evicted and comes back: the key stays, goes, and is told again', () => {
  const told = changed(announceKey(cluster, 'C', 'a1'));
  const placed = changed(placeNode(told, 'C', place));
  equal(keyOfHost(placed, 'C'), 'a1');
  const renewed = changed(setKey(placed, 'C', 'b2'));
  deepEqual([keyOfHost(renewed, 'C'), setKey(renewed, 'C', 'b2')], ['b2', undefined]);
  const evicted = changed(evictNode(renewed, 'C'));
  deepEqual([keyOfHost(evicted, 'C'), announceKey(evicted, 'C', 'a1')], [undefined, undefined]);
  equal(keyOfHost(changed(announceKey(changed(readmitNode(evicted, 'C')), 'C', 'c3')), 'C'), 'c3');
});
