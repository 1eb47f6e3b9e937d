import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConnectionBounds } from './connection-bounds.ts';

function story(limits: { strangers: number; strangersPerAddress: number }) {
  const bounds = new ConnectionBounds(limits);
  const ended: string[] = [];
  const open = (key: string, address: string) => bounds.opened({ key, address, end: () => ended.push(key) });
  return { bounds, ended, open };
}

test('connection bounds: too many strangers of one address: the one that came first goes, others are not touched', () => {
  const { bounds, ended, open } = story({ strangers: 10, strangersPerAddress: 2 });
  open('other', 'B');
  for (const key of ['a1', 'a2', 'a3']) open(key, 'A');
  assert.deepEqual(ended, ['a1']);
  bounds.closed('a2');
  open('a4', 'A');
  assert.deepEqual(ended, ['a1']);
});

test('connection bounds: too many strangers from everywhere: the oldest goes; who has shown the token never', () => {
  const { bounds, ended, open } = story({ strangers: 3, strangersPerAddress: 2 });
  open('administrator', 'A');
  bounds.trusted('administrator');
  for (const address of ['B', 'C', 'D', 'E', 'F']) open(address, address);
  assert.deepEqual(ended, ['B', 'C']);
});
