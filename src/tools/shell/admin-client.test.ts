import assert from 'node:assert/strict';
import { test } from 'node:test';
import { responseTimeoutMs } from './admin-client.ts';

test('admin client: commands that read or copy all mail are waited for as long as a seed, a move of the server is not', () => {
  const limitOf = (command: string) => responseTimeoutMs({ command, parameters: {} });
  for (const command of ['Move-Mailbox', 'Move-DatabasePath', 'Move-StorageGroupPath', 'Search-Mailbox'])
    assert.equal(limitOf(command), limitOf('Update-StorageGroupCopy'), command);
  assert.equal(limitOf('Move-ClusteredMailboxServer'), limitOf('Get-Mailbox'));
});
