import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changeRegister } from '../../cluster/register/change-register.ts';
import type { ChangeOutcome, Register } from '../../cluster/register/register.ts';

const SLOW = { kind: 'unavailable', reason: 'no answer within 1000 ms' } as const;
const READ = { kind: 'unchanged', document: undefined } as const;

function changeWith(...outcomes: ChangeOutcome[]): Promise<boolean> {
  const register: Register = { change: async () => outcomes.shift() ?? assert.fail(), peek: async () => undefined };
  return changeRegister(register, () => undefined);
}

test('orders: a vote that is slow once: the command goes on; twice: it is refused', async () => {
  assert.equal(await changeWith(SLOW, READ), false);
  await assert.rejects(changeWith(SLOW, SLOW, READ), { code: 'NoQuorum' });
});

test('orders: a change that may have happened: is not made again', async () => {
  await assert.rejects(changeWith({ ...SLOW, kind: 'unknown' }, READ), { code: 'OutcomeUnknown' });
});
