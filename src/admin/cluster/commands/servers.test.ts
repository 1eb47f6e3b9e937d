import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../../base/problem.ts';
import type { Row } from '../../command.ts';
import { execute } from '../../registry.ts';
import { FakeCluster, GROUP } from '../../testing/fake-cluster.ts';

const SECOND = 'Second';

async function run(cluster: FakeCluster, command: string, parameters: object = {}): Promise<readonly Row[]> {
  return (await execute(cluster, { command, parameters: { ...parameters } }, 'Server Administrator')).rows;
}

test('servers: a second one is made with its storage group, and goes when that has gone', async () => {
  const cluster = new FakeCluster();
  cluster.answers['prepare-copy'] = { port: 3345 };
  const Machines = ['mbx01-node2', 'mbx01-node1'];
  const [row] = await run(cluster, 'New-ClusteredMailboxServer', { Identity: 'mbx02', StorageGroup: SECOND, Machines });
  assert.equal(row?.['Identity'], 'mbx02');
  assert.deepEqual(cluster.otherServers['mbx02']?.storageGroups, [SECOND]);
  assert.deepEqual(cluster.others[SECOND]?.copies, Machines);
  assert.equal(cluster.others[SECOND]?.active, 'mbx01-node2');
  assert.equal(cluster.asked.at(-1)?.method, 'settle-organisation', 'its people send as the others do');
  assert.equal((await run(cluster, 'Get-ClusteredMailboxServerStatus')).length, 2);
  await assert.rejects(run(cluster, 'New-StorageGroup', { Identity: 'Third' }), { message: /Choose one with -Server/ });

  const rename = (Name: string) => run(cluster, 'Set-MailboxServer', { Identity: 'mbx02', Name });
  await assert.rejects(rename('Mbx01'), { code: 'ServerRefused' });
  await assert.rejects(rename('hub1'), { code: 'ServerRefused' });
  await rename('sales');
  assert.deepEqual(cluster.otherServers['sales']?.storageGroups, [SECOND]);
  await run(cluster, 'Set-MailboxServer', { Identity: 'sales', Name: 'mbx02' });

  const remove = (Identity: string) => run(cluster, 'Remove-ClusteredMailboxServer', { Identity });
  await assert.rejects(remove('MBX02'), { code: 'ServerRefused', message: /\(Second\).*Remove-StorageGroup/ });
  await run(cluster, 'Remove-StorageGroup', { Identity: SECOND });
  assert.match(cluster.progress.join('\n'), /mbx02 serves nothing now/);
  await remove('mbx02');
  assert.deepEqual(cluster.otherServers, {});
  await assert.rejects(remove('mbx01'), { code: 'ServerRefused' });
});

test('servers: a name that a server or a host has, or a storage group that is there: refused before a host hears of it', async () => {
  const cluster = new FakeCluster();
  const make = (Identity: string, StorageGroup = SECOND) =>
    run(cluster, 'New-ClusteredMailboxServer', { Identity, StorageGroup });
  await assert.rejects(make('MBX01'), { message: /there is a server of this name/ });
  await assert.rejects(make('hub1'), { message: /a host has this name/ });
  await assert.rejects(make('mbx 02'), { code: 'ParameterInvalid' });
  await assert.rejects(make('mbx02', GROUP.toUpperCase()), { code: 'StorageGroupRefused' });
  await assert.rejects(make('mbx02', '../x'), { code: 'ParameterInvalid' });
  assert.ok(cluster.asked.every(({ method }) => method === 'settle-organisation'));
});

test('addresses: in two storage groups: one that the other has, or may have, is refused for a mailbox, a group and an alias', async () => {
  const cluster = new FakeCluster();
  cluster.others = { [SECOND]: cluster.group };
  cluster.mailboxes.push({ guid: '1', address: 'anna@example.test', displayName: 'Anna', createdMs: 0 });
  const ask = cluster.answerCopy.bind(cluster);
  let state: 'there' | 'silent' = 'there';
  cluster.answerCopy = async (group, method, body) => {
    if (group !== SECOND || method !== 'claim-addresses')
      return group === SECOND && method === 'list-mailboxes' ? [] : ask(group, method, body);
    if (state === 'silent') throw new Problem('NotActive', 'Cannot ask: nobody serves it', { temporary: true });
    return [{ address: 'bo@example.test', state: 'taken' }];
  };
  const StorageGroup = GROUP;
  const commands = [
    ['New-Mailbox', { Identity: 'bo@example.test', StorageGroup }],
    ['New-DistributionGroup', { Identity: 'bo@example.test', StorageGroup }],
    ['Set-Mailbox', { Identity: 'anna@example.test', AddEmailAddress: ['bo@example.test'] }],
  ] as const;
  for (const [command, parameters] of commands) {
    state = 'there';
    await assert.rejects(run(cluster, command, parameters), { code: 'AddressTaken' }, command);
    state = 'silent';
    await assert.rejects(run(cluster, command, parameters), { code: 'AddressUnsure', temporary: true }, command);
  }
  assert.ok(cluster.asked.every(({ method }) => !/create|rename/.test(method)));
});
