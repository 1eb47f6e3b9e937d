import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clockFault } from './clock-check.ts';

/** Seconds that each clock is ahead of the one that asked; undefined for a host that does not say. */
function faultOf(clocks: Readonly<Record<string, number | undefined>>): string | undefined {
  return clockFault(
    Object.entries(clocks).map(([host, seconds]) => ({
      host,
      reachable: true,
      roles: [],
      ...(seconds === undefined ? {} : { clockAheadMs: seconds * 1_000 }),
    })),
  );
}

test('clocks of the hosts: within a few seconds, or one host that does not say: nothing is wrong', () => {
  assert.equal(faultOf({ node1: 0, node2: 2, hub1: -2 }), undefined);
  assert.equal(faultOf({ node1: 0, node2: undefined }), undefined);
  assert.equal(faultOf({}), undefined);
});

test('clocks of the hosts: one of three is apart: it is named, also when it is the one that was asked', () => {
  assert.match(faultOf({ node1: 0, node2: 1_296_000, hub1: 0 }) ?? '', /^the clock of node2 is 15 days ahead: correct/);
  assert.match(faultOf({ node1: 0, node2: 3_600, hub1: 0 }) ?? '', /^the clock of node2 is 60 minutes ahead: correct/);
  assert.match(
    faultOf({ node1: 0, node2: 60, hub1: 61 }) ?? '',
    /^the clock of node1 is 60 seconds behind: correct it/,
  );
});

test('clocks of the hosts: two that disagree: both are named, for nobody knows which is right', () => {
  assert.match(faultOf({ node1: 0, node2: -90 }) ?? '', /^the clock of node1 is 90 seconds ahead of that of node2: /);
});
