import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changeRegister } from '../../cluster/register/change-register.ts';
import type { ChangeOutcome, Register } from '../../cluster/register/register.ts';
import { documentOf } from '../../cluster/testing/documents.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { type CommandContextOptions, CommandContexts } from './command-context.ts';

test('commands: a password is set at a host without copies: it gets keys for SCRAM where that is on', async () => {
  const credential = (offersScram: boolean): Promise<string> => {
    const options = {
      dataFolder: 'unused',
      config: { hosts: [], clients: {}, clusteredMailboxServer: { storageGroups: [] } },
      // Only nodes start their cluster service.
      cluster: { status: () => ({ document: undefined }) },
      register: { peek: async () => ({ document: { ...documentOf(), imap: { offersScram } } }) },
      clock: machineClock,
    };
    return new CommandContexts(options as unknown as CommandContextOptions).forCommand().loginCredential('secret');
  };
  assert.ok((await credential(true)).length > (await credential(false)).length);
});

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
