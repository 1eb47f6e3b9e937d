import assert from 'node:assert/strict';
import { test } from 'node:test';
import { documentOf } from '../../cluster/testing/documents.ts';
import { machineClock } from '../../host/machine.ts';
import { AdminService, type AdminServiceOptions } from './admin-service.ts';

test('commands: a password is set at a host without copies: it gets keys for SCRAM where that is on', async () => {
  const credential = (offersScram: boolean): Promise<string> => {
    const options = {
      config: { hosts: [], clusteredMailboxServer: { storageGroups: [] } },
      // Only nodes start their cluster service.
      cluster: { status: () => ({ document: undefined }) },
      register: { peek: async () => ({ document: { ...documentOf(), imap: { offersScram } } }) },
      clock: machineClock,
    };
    return new AdminService(options as unknown as AdminServiceOptions)
      .context(() => undefined)
      .loginCredential('secret');
  };
  assert.ok((await credential(true)).length > (await credential(false)).length);
});
