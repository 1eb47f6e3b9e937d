import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../../registry.ts';
import { FakeCluster, GROUP } from '../../testing/fake-cluster.ts';
import { overviewOf } from '../../testing/overview-of.ts';

async function renamed() {
  const cluster = new FakeCluster();
  cluster.others = { Second: { ...cluster.group } };
  cluster.server = { ...cluster.server, storageGroups: [GROUP, 'Second'] };
  const run = async (command: string, parameters: Record<string, unknown>) =>
    (await execute(cluster, { command, parameters }, 'Server Administrator')).rows;
  await run('Set-StorageGroup', { Identity: GROUP, Name: 'Büro' });
  return { cluster, run };
}

test('a storage group is renamed: people see the new name and may use both, and hosts go by the first', async () => {
  const { cluster, run } = await renamed();
  for (const command of ['Get-StorageGroup', 'Get-StorageGroupCopyStatus'])
    for (const Identity of ['büro', 'mbx01\\Büro', GROUP, `mbx01\\${GROUP}`])
      assert.equal((await run(command, { Identity }))[0]?.['Name'], 'Büro', `${command} ${Identity}`);
  assert.deepEqual((await run('Get-MailboxServer', {}))[0]?.['StorageGroups'], ['Büro', 'Second']);
  assert.equal((await overviewOf(cluster)).groups.find(({ name }) => name === GROUP)?.shownName, 'Büro');
  await run('Update-ContentIndex', { Identity: 'Büro' });
  assert.deepEqual(cluster.asked.at(-1)?.body, { storageGroup: GROUP });
  await run('Set-StorageGroup', { Identity: 'Büro', Name: GROUP });
  await assert.rejects(run('Get-StorageGroup', { Identity: 'Büro' }), { code: 'StorageGroupNotFound' });
});

test('a storage group is renamed: no other one gets either of its names, and no name that could be a path', async () => {
  const { run } = await renamed();
  for (const Name of ['BÜRO', GROUP]) {
    await assert.rejects(run('Set-StorageGroup', { Identity: 'Second', Name }), { code: 'StorageGroupRefused' });
    await assert.rejects(run('New-StorageGroup', { Identity: Name }), { code: 'StorageGroupRefused' });
  }
  await assert.rejects(run('Set-StorageGroup', { Identity: 'Second', Name: 'a\\b' }), { message: /letters, digits/ });
});
