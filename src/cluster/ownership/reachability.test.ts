import assert from 'node:assert/strict';
import { test } from 'node:test';
import { documentOf, GROUP } from '../testing/documents.ts';
import { betterReached, reachOf, successorsOf } from './reachability.ts';

const hosts = ['A', 'B', 'hub1'];

test('reach: a copy is as open to people as the best front end that is connected to it', () => {
  const healthy = documentOf();
  const document = {
    ...healthy,
    nodes: { ...healthy.nodes, A: { incarnation: 1, lease: 1, door: 'closed' as const } },
  };
  assert.equal(reachOf(document, { doors: ['A', 'B'] }, hosts), 'open');
  assert.equal(reachOf(document, { doors: ['A'] }, hosts), 'closed');
  assert.equal(reachOf(document, { doors: ['A', 'hub1'] }, hosts), 'open');
  assert.equal(reachOf(document, { doors: [] }, hosts), 'closed');
  assert.equal(reachOf(document, { doors: ['witness1'] }, hosts), 'closed');
  assert.equal(reachOf(document, {}, hosts), 'open', 'a view without a process does not report them');
  assert.equal(reachOf(document, undefined, hosts), 'closed');
});

test('reach: the storage group moves only to a copy that holds everything and that people reach better', () => {
  assert.deepEqual(successorsOf(documentOf(), GROUP), ['B']);
  assert.deepEqual(successorsOf(documentOf({ inSync: ['A'] }), GROUP), []);
  assert.deepEqual(successorsOf(documentOf({ suspended: { B: 'new disk' } }), GROUP), []);
  assert.deepEqual(successorsOf(documentOf({ mounted: false }), GROUP), []);
  assert.equal(betterReached('closed', new Map([['B', 'open']])), 'B');
  assert.equal(betterReached('closed', new Map([['B', 'closed']])), undefined);
  assert.equal(betterReached('doubtful', new Map([['B', 'doubtful']])), undefined);
});
