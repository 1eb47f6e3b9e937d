/** On real processes: a command returns when the hosts have obeyed, and one that dies leaves no copy down. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { hostFiles } from '../../src/platform/config/cluster-files.ts';
import { Demo, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { waitFor } from '../support/wait.ts';

const demo = await Demo.start({ users: 1, takeover: 'long' });
after(() => demo.stop());
await demo.waitUntilHealthy();

test('orders: one right after the other: each finds what the one before has ordered', async () => {
  const group = { Identity: STORAGE_GROUP };
  // It looks whether the storage group is still served before it looks for a standby copy.
  const goBack = () => demo.cmdlet('Restore-StorageGroupCopy', { ...group, RestorePoint: '1:1', Force: true });
  await demo.cmdlet('Dismount-Database', group);
  await assert.rejects(goBack(), { code: 'CopyNotStandby' });
  await demo.cmdlet('Mount-Database', group);
  await demo.cmdlet('New-Mailbox', { Identity: 'anna@example.test' });
  await demo.cmdlet('Stop-ClusteredMailboxServer', { Identity: 'mbx01', StopReason: 'new switch' });
  await assert.rejects(demo.cmdlet('New-Mailbox', { Identity: 'bo@example.test' }));
  await demo.cmdlet('Start-ClusteredMailboxServer', { Identity: 'mbx01' });
  await demo.cmdlet('New-Mailbox', { Identity: 'bo@example.test' });
  for (const mode of ['async', 'sync']) {
    await demo.cmdlet('Set-StorageGroup', { ...group, ReplicationMode: mode, Force: true });
    await demo.cmdlet('New-Mailbox', { Identity: `${mode}@example.test` });
  }
});

test('orders: the host of a copy dies while its files are moved: it comes back with one whole copy', async () => {
  const passive = otherNode(await demo.waitUntilHealthy());
  const [from, to] = [hostFiles.copy(demo.hostFolder(passive), 'First Storage Group'), join(demo.folder, 'disk2')];
  let isOver = false;
  const order = { Identity: STORAGE_GROUP, Server: passive, LogFolderPath: to };
  const command = Promise.allSettled([demo.cmdlet('Move-StorageGroupPath', order)]).then(() => {
    isOver = true;
  });
  while (!isOver && (await demo.copyStatus())['Suspend'] !== true);
  await demo.kill(passive);
  const wasInterrupted = existsSync(hostFiles.moving(demo.hostFolder(passive)));
  console.log(`# the move was ${wasInterrupted ? 'interrupted' : 'over'}`);
  await command;
  await demo.startHost(passive);
  await demo.waitUntilHealthy();
  await waitFor('one folder has the files', async () =>
    [from, to].filter((folder) => existsSync(join(folder, 'log'))).length === 1 ? true : undefined,
  );
});
