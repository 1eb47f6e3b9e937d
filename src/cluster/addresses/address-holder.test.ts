import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusteredMailboxServerRecord, RegisterDocument } from '../register/register-document.ts';
import { documentOf, GROUP } from '../testing/documents.ts';
import { defaultTiming } from '../timing.ts';
import { decideTaking, type HolderFacts, leadingHost } from './address-holder.ts';
import { type DoorState, judgeDoor, SteadyDoor } from './door-state.ts';

const addresses = ['192.0.2.20/24'];

/** B looks at a server that A serves. */
function reasonOf(
  server: Partial<ClusteredMailboxServerRecord>,
  facts: Partial<HolderFacts> & { theirDoor?: DoorState; active?: string } = {},
): string | undefined {
  const { theirDoor, active = 'A', ...others } = facts;
  const document = documentOf({ active }, { addresses, ...server });
  const nodes: RegisterDocument['nodes'] =
    theirDoor === undefined ? document.nodes : { ...document.nodes, A: { incarnation: 3, lease: 40, door: theirDoor } };
  const own = { document: { ...document, nodes }, owner: 'mbx01', host: 'B', door: 'open', stoodStillMs: 0 } as const;
  return decideTaking({ ...own, ...others }, defaultTiming)?.reason;
}

test('address: nobody has it: the host that serves takes it at once, another one after a moment', () => {
  assert.equal(reasonOf({}), undefined);
  assert.equal(reasonOf({}, { stoodStillMs: 1_000 }), 'nobody has it');
  assert.equal(reasonOf({}, { active: 'B' }), 'nobody has it');
});

test('address: nobody has it, and the door of the host that serves is closed: the other one need not wait for it', () => {
  assert.equal(reasonOf({}, { theirDoor: 'closed' }), 'nobody has it');
  assert.equal(reasonOf({}, { theirDoor: 'closed', door: 'doubtful' }), 'nobody has it');
});

test('address: its holder lives and people reach it: it stays, unless the mail is served elsewhere', () => {
  assert.equal(reasonOf({ addressHolder: 'A' }), undefined);
  assert.equal(reasonOf({ addressHolder: 'B' }), undefined);
  assert.equal(reasonOf({ addressHolder: 'A' }, { active: 'B' }), 'the mail is served here');
  assert.equal(reasonOf({ addressHolder: 'A' }, { active: 'B', door: 'doubtful' }), undefined);
});

test('address: the lease of its holder stands still: another door takes it, a closed one does not', () => {
  const gone = { stoodStillMs: defaultTiming.graceMs + 1_000 };
  assert.equal(reasonOf({ addressHolder: 'A' }, gone), 'A is gone');
  for (const door of ['closed', undefined] as const) {
    assert.equal(reasonOf({ addressHolder: 'A' }, { ...gone, door }), undefined);
  }
});

test('address: people do not reach its holder: a door that is better takes it, one that is no better does not', () => {
  const held = { addressHolder: 'A' };
  assert.equal(reasonOf(held, { theirDoor: 'closed' }), 'people do not reach A');
  assert.equal(reasonOf(held, { theirDoor: 'closed', door: 'doubtful' }), 'people do not reach A');
  assert.equal(reasonOf(held, { theirDoor: 'doubtful' }), 'people do not reach A');
  assert.equal(reasonOf(held, { theirDoor: 'doubtful', door: 'doubtful' }), undefined);
});

test('address: there is none, or this host is none of the machines: nothing to take', () => {
  const document = documentOf();
  const own = { document, owner: 'mbx01', host: 'B', door: 'open', stoodStillMs: 60_000 } as const;
  assert.equal(decideTaking(own, defaultTiming), undefined);
  assert.equal(reasonOf({}, { host: 'C', stoodStillMs: 60_000 }), undefined);
});

test('address: storage groups on both hosts: the one with more of them leads, the first when equal', () => {
  const document = documentOf({ active: 'B' });
  const [server] = Object.values(document.clusteredMailboxServers);
  assert(server !== undefined);
  assert.equal(leadingHost(document, server), 'B');
  const [group] = Object.values(document.storageGroups);
  assert(group !== undefined);
  const storageGroups = { [GROUP]: group, second: { ...group, active: 'A' } };
  const both = { ...server, storageGroups: [GROUP, 'second'] };
  assert.equal(leadingHost({ ...document, storageGroups }, both), 'A');
});

test('door: what a host sees of itself: processes, cable, and whether anybody is heard', () => {
  const well = { answers: true, isConnected: true, heard: [true, false] };
  assert.equal(judgeDoor(well), 'open');
  assert.equal(judgeDoor({ ...well, heard: [] }), 'open');
  assert.equal(judgeDoor({ ...well, heard: [false, false] }), 'doubtful');
  assert.equal(judgeDoor({ ...well, answers: false }), 'closed');
  assert.equal(judgeDoor({ ...well, isConnected: false }), 'closed');
});

test('door: a process that is back within a second closes nothing; after a longer fault the door must prove itself', () => {
  const door = new SteadyDoor();
  const well = { answers: true, isConnected: true, heard: [] };
  const silent = { ...well, answers: false };
  const story = [
    [0, silent, undefined],
    [400, well, 'open'],
    [1_000, silent, 'open'],
    [1_500, well, 'open'],
    [2_500, silent, 'open'],
    [3_000, silent, 'closed'],
    [3_500, well, 'doubtful'],
    [7_900, well, 'doubtful'],
    [8_100, well, 'open'],
    [8_200, { ...well, isConnected: false }, 'closed'],
  ] as const;
  for (const [nowMs, facts, expected] of story) {
    door.observe(facts, nowMs);
    assert.equal(door.state, expected, `${nowMs}`);
  }
  const never = new SteadyDoor();
  never.observe(silent, 0);
  never.observe(silent, 16_000);
  assert.equal(never.state, 'closed');
});
