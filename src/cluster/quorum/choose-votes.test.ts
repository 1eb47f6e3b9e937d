import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AcceptorPlace } from '../register/document-records.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { chooseVotes, type NodeChange } from './choose-votes.ts';

/** Each letter is a host, and W the witness. */
function votesAfter(nodes: string, voting: string, down: string, change: NodeChange): string {
  const places = voting.split('').map((name): AcceptorPlace => ({ kind: name === 'W' ? 'process' : 'host', name }));
  const document = {
    storageGroups: {},
    clusteredMailboxServers: { mbx01: { redundantMachines: nodes.split('') } },
    votes: { incarnation: 2, places },
  } as unknown as RegisterDocument;
  const chosen = chooseVotes({ document, present: places, down: new Set(down), witness: { host: 'W' } }, change);
  return chosen.map(({ name }) => name).join('');
}

test('votes: a node joins or leaves: one that is down never has a vote in place of a working witness', () => {
  assert.equal(votesAfter('AB', 'ABW', '', { joining: 'C' }), 'ABC');
  assert.equal(votesAfter('AB', 'ABW', 'BC', { joining: 'C' }), 'ACW');
  assert.equal(votesAfter('AB', 'ABW', 'W', { joining: 'C' }), 'ABC');
  assert.equal(votesAfter('ABC', 'ABC', 'B', { joining: 'D' }), 'ABCDW');
  assert.equal(votesAfter('ABCD', 'ABCDW', 'B', { leaving: 'D' }), 'ACW');
});

test('votes: a node has none: it gets one when it runs, and never while it is down', () => {
  assert.equal(votesAfter('ABC', 'ACW', '', { joining: 'B' }), 'ACB');
  assert.equal(votesAfter('ABC', 'ACW', '', { leaving: 'C' }), 'ABW');
  assert.equal(votesAfter('ABC', 'ACW', 'B', { leaving: 'C' }), 'A');
});

test('votes: a node is replaced: its successor takes its vote, unless it is the only node', () => {
  assert.equal(votesAfter('AB', 'ABW', '', { joining: 'C', leaving: 'B' }), 'ACW');
  assert.equal(votesAfter('A', 'A', '', { joining: 'C', leaving: 'A' }), 'ACW');
});
