import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CallerRole, decideCall, gateOf, type Member } from './callers.ts';

const members: Member[] = [
  { name: 'node1', roles: ['mailbox'] },
  { name: 'hub1', roles: ['hub', 'access'] },
];

test('callers: a member with a role that needs it, one without, and somebody who does not belong', () => {
  const decide = (caller: string, roles: readonly CallerRole[]) => decideCall({ caller, service: 'x', roles }, members);
  assert.equal(decide('node1', ['witness', 'mailbox']), 'allowed');
  assert.equal(decide('hub1', ['access']), 'allowed');
  assert.equal(decide('hub1', ['mailbox']), 'other-role');
  assert.equal(decide('hub1', []), 'other-role');
  for (const stranger of ['node2', 'NODE1', '', 'constructor']) assert.equal(decide(stranger, ['mailbox']), 'stranger');
});

test('callers: a gate: goes by the list as it is at each call, and says why it refuses', () => {
  const present = [...members];
  const gate = gateOf(() => present);
  const refusalOf = (caller: string) => gate({ caller, service: 'open', roles: ['mailbox'] })?.message;
  assert.equal(refusalOf('node1'), undefined);
  assert.match(refusalOf('hub1') ?? '', /^Cannot answer open to hub1: that requires the role mailbox/);
  present.length = 0;
  assert.match(refusalOf('node1') ?? '', /does not belong to this cluster/);
});
