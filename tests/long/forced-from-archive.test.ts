/** Forced activations with an archive in a folder, on real processes. Each story continues with the same cluster. */
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ALL_ROLES, ANNA, append, begin, FLOATING, FORCE, GROUP, inbox, untilRow } from '../support/lost-majority.ts';
import { holdfast, untilArchived, untilCopiesHealthy } from '../support/lost-site.ts';
import { PlannedCluster } from '../support/planned-cluster.ts';
import { waitFor } from '../support/wait.ts';

const RESTORE = ['Restore-StorageGroupCopy', GROUP];

/** `lost` serves alone and archives these messages. Then it dies, and `heir` returns. */
async function loseOnlyCopy(cluster: PlannedCluster, [lost, heir]: readonly [string, string], ...numbers: number[]) {
  await untilRow(cluster, 'Get-StorageGroup', (row) => String(row['InSyncCopies']).includes(','));
  await cluster.kill(heir);
  cluster.asked = lost;
  await untilRow(cluster, 'Get-StorageGroup', (row) => row['ActiveCopy'] === lost);
  await inbox(cluster);
  await append(cluster, ...numbers);
  await untilArchived(cluster);
  await cluster.kill(lost);
  cluster.asked = heir;
}

/** Repeats the command while the copy starts, and while the lost node may still hold its lease. */
function untilSucceeds(cluster: PlannedCluster, ...words: string[]): Promise<string> {
  return waitFor(words.join(' '), async () => {
    const { code, text } = await cluster.type(...words);
    return code === 0 ? text : Promise.reject(new Error(text));
  });
}

void test('forced activation with an archive', async (t) => {
  const hosts = [
    { name: 'node1', roles: ALL_ROLES, address: '127.0.0.2' },
    { name: 'node2', roles: ALL_ROLES, address: '127.0.0.3' },
    { name: 'witness1', roles: ['witness'], address: '127.0.0.4' },
  ];
  const cluster = await PlannedCluster.form(t, hosts, { witness: { host: 'witness1' }, address: FLOATING });
  await begin(cluster, 'node1', 'node2', 'witness1');
  // With a witness log the returning node would take over by itself.
  await cluster.cmdlet('Set-Cluster', { WitnessLog: false });
  const store = join(cluster.root, 'archive');
  await holdfast(['Enable-Archive', store, join(cluster.root, 'archive.key'), '--data', cluster.folder]);
  await untilRow(cluster, 'Get-Archive', (row) => row['Status'] === 'Healthy');

  await t.test('alerts: a host that is only a witness: it has new settings at once, and sends a test', async () => {
    await cluster.cmdlet('Set-AlertSettings', { Command: 'true' });
    assert.equal((await cluster.cmdlet('Test-Alert', { Server: 'witness1' }))[0]?.['Result'], 'Sent');
    await cluster.cmdlet('Set-AlertSettings', { Command: 'none' });
  });

  await t.test('forced activation: the archive has newer mail: it is there, and the lost node rejoins', async () => {
    await loseOnlyCopy(cluster, ['node1', 'node2'], 3, 4);
    cluster.start('node2');
    const preview = await untilSucceeds(cluster, ...RESTORE, '-WhatIf');
    assert.match(preview, /is fetched from the archive first\. That reaches the last one known/);
    const result = await untilSucceeds(cluster, ...RESTORE, '-Force');
    assert.match(result, /reaches the last one known to be acknowledged.* was fetched from the archive/);
    assert.deepEqual(await inbox(cluster), [1, 2, 3, 4]);
    assert.match((await cluster.type('Get-LossReport')).text, /node2 took over.* was fetched from the archive/);
    await append(cluster, 5);
    await untilArchived(cluster);
    await untilSucceeds(cluster, 'Test-Archive');
    cluster.start('node1');
    await untilCopiesHealthy(cluster, 1);
  });

  await t.test('forced activation: the share is not mounted: it warns, and its advice restores the mail', async () => {
    await loseOnlyCopy(cluster, ['node2', 'node1'], 6);
    renameSync(store, `${store}-away`);
    cluster.start('node1');
    assert.match(await untilSucceeds(cluster, ...RESTORE, '-WhatIf'), /may have newer mail that is not fetched/);
    const result = await untilSucceeds(cluster, ...RESTORE, '-Force');
    assert.match(result, /Warning: .*may have newer mail that was not fetched/);
    assert.deepEqual(await inbox(cluster), [1, 2, 3, 4, 5]);
    renameSync(`${store}-away`, store);
    await untilArchived(cluster);
    const point = /Restore-Mailbox -RestorePoint (\S+)/.exec((await cluster.type('Get-LossReport')).text)?.[1];
    await cluster.cmdlet('Restore-Mailbox', { Identity: ANNA.address, RestorePoint: point ?? assert.fail() });
    assert.deepEqual(await inbox(cluster), [1, 2, 3, 4, 5, 6]);
    cluster.start('node2');
    const copy = { Identity: GROUP, StandbyMachine: 'node2', DeleteExistingFiles: true };
    await waitFor('node2 is reseeded', () => cluster.cmdlet('Update-StorageGroupCopy', copy));
  });

  await t.test('forced quorum: the archive has newer mail: it is there, and a new history begins', async () => {
    await loseOnlyCopy(cluster, ['node1', 'node2'], 7);
    await cluster.kill('witness1');
    cluster.start('node2');
    assert.match(await untilSucceeds(cluster, ...FORCE, '-WhatIf'), /is fetched from the archive first/);
    const { code, text } = await cluster.type(...FORCE, '-Confirm:false');
    assert.equal(code, 0, text);
    assert.deepEqual(await inbox(cluster), [1, 2, 3, 4, 5, 6, 7]);
    assert.match((await cluster.type('Get-LossReport')).text, /ForceQuorum.* was fetched from the archive/);
    await untilArchived(cluster);
    await untilSucceeds(cluster, 'Test-Archive');
  });
});
