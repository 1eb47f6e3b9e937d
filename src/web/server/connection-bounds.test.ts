import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memorySiblings } from '../../base/shared/testing/memory-siblings.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { ConnectionBounds } from './connection-bounds.ts';

function story(limits: { unauthenticated: number; unauthenticatedPerAddress: number }) {
  const bounds = new ConnectionBounds(limits);
  const ended: string[] = [];
  const open = (key: string, address: string) => bounds.opened({ key, address, end: () => ended.push(key) });
  return { bounds, ended, open };
}

test('connection bounds: too many from one address: its oldest is closed, and no other', () => {
  const { bounds, ended, open } = story({ unauthenticated: 10, unauthenticatedPerAddress: 2 });
  open('other', 'B');
  for (const key of ['a1', 'a2', 'a3']) open(key, 'A');
  assert.deepEqual(ended, ['a1']);
  bounds.closed('a2');
  open('a4', 'A');
  assert.deepEqual(ended, ['a1']);
});

test('connection bounds: too many in total: the oldest is closed, unless it is authenticated', () => {
  const { bounds, ended, open } = story({ unauthenticated: 3, unauthenticatedPerAddress: 2 });
  open('administrator', 'A');
  bounds.trusted('administrator');
  for (const address of ['B', 'C', 'D', 'E', 'F']) open(address, address);
  assert.deepEqual(ended, ['B', 'C']);
});

test('connection bounds: sibling processes: their connections count together', () => {
  const sibling = memorySiblings(new ManualClock());
  const limits = { unauthenticated: 4, unauthenticatedPerAddress: 2 };
  const [one, other] = [1, 2].map(() => new ConnectionBounds(limits, sibling().counts('http')));
  const ended: string[] = [];
  const open = (at: typeof one, key: string) => at?.opened({ key, address: key[0] ?? '', end: () => ended.push(key) });
  open(one, 'a1');
  open(other, 'a2');
  open(other, 'a3');
  for (const key of ['b1', 'c1', 'd1']) open(one, key);
  assert.deepEqual(ended, ['a2', 'a1']);
});
