import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../../base/problem.ts';
import type { Row } from '../../command.ts';
import { execute } from '../../registry.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { emptyQueue, noTraffic } from '../../testing/fake-responses.ts';

const ID = '0123456789abcdef0123456789abcdef';

async function run(
  cluster: FakeCluster,
  command: string,
  parameters: Record<string, unknown> = {},
): Promise<readonly Row[]> {
  return (await execute(cluster, { command, parameters }, 'Server Administrator')).rows;
}

test('queues: Get-Queue and Get-Message: what waits, why, until when', async () => {
  const cluster = new FakeCluster();
  const queue = { messages: 2, isHeld: false, nextAttemptMs: 60_000, lastReply: '451 later' };
  cluster.copyAnswers['outgoing-queues'] = [
    { ...queue, domain: 'b.test' },
    { ...queue, domain: 'a.test', nextAttemptMs: null, isHeld: true },
  ];
  const rows = await run(cluster, 'Get-Queue');
  assert.deepEqual(
    rows.map((row) => [row['Identity'], row['Status'], row['MessageCount'], row['NextRetryTime'], row['LastError']]),
    [
      ['a.test', 'Suspended', 2, null, '451 later'],
      ['b.test', 'Retry', 2, '1970-01-01T00:01:00.000Z', '451 later'],
    ],
  );
  assert.equal((await run(cluster, 'Get-Queue', { Identity: 'B.test' })).length, 1);
  const recipient = { attempts: 1, nextAttemptMs: 60_000, lastReply: '451 later' };
  const recipients = [
    { ...recipient, address: 'bo@a.test', state: 'delivered' },
    { ...recipient, address: 'cy@b.test', state: 'waiting' },
  ];
  const message = { id: ID, sender: 'anna@example.test', acceptedMs: 0, sizeBytes: 1024, recipients };
  cluster.copyAnswers['outgoing-messages'] = [message];
  const [row] = await run(cluster, 'Get-Message', { Queue: 'b.test' });
  assert.deepEqual(row?.['Recipients'], ['bo@a.test (delivered)', 'cy@b.test (waiting)']);
  cluster.copyAnswers['outgoing-messages'] = [];
  await assert.rejects(run(cluster, 'Get-Message', { Identity: ID }), { code: 'MessageNotFound' });
});

test('queues: Export-Message: written by the host that serves, or by the one that is named; one that is gone is said', async () => {
  const cluster = new FakeCluster();
  cluster.copyAnswers['outgoing-messages'] = [
    { id: ID, sender: 'anna@example.test', acceptedMs: 0, sizeBytes: 10, recipients: [] },
  ];
  cluster.answers['export-message'] = { sizeBytes: 12 };
  const parameters = { Identity: ID, Path: '/tmp/x.eml' };
  const [row] = await run(cluster, 'Export-Message', parameters);
  assert.deepEqual([row?.['SizeBytes'], row?.['Server']], [12, cluster.group.active]);
  const order = { storageGroup: 'First Storage Group', messageId: ID, path: '/tmp/x.eml' };
  assert.deepEqual(cluster.asked.at(-1)?.body, order);
  const [named] = await run(cluster, 'Export-Message', { ...parameters, Server: 'mbx01-node2' });
  assert.equal(named?.['Server'], 'mbx01-node2');
  await assert.rejects(run(cluster, 'Export-Message', { ...parameters, Path: 'x.eml' }), { code: 'ParameterInvalid' });
  cluster.copyAnswers['outgoing-messages'] = [];
  await assert.rejects(run(cluster, 'Export-Message', parameters), { code: 'MessageNotFound' });
});

test('queues: Get-Queue: mail for people here that no copy takes: by hub, also while no copy can be asked', async () => {
  const cluster = new FakeCluster();
  const queues = [
    { ...emptyQueue, storageGroup: 'First Storage Group', messages: 5, bytes: 9_000, exposedMessages: 2 },
  ];
  const traffic = { ...noTraffic, queues };
  cluster.conditions['hub1'] = { doors: [{ role: 'hub', faults: [], lost: [], traffic }] };
  cluster.copyAnswers['outgoing-queues'] = [
    { domain: 'a.test', messages: 2, isHeld: false, nextAttemptMs: null, lastReply: '' },
  ];
  const shown = async () => (await run(cluster, 'Get-Queue')).map((row) => [row['Identity'], row['MessageCount']]);
  const waiting = ['hub1\\First Storage Group', 5];
  assert.deepEqual(await shown(), [['a.test', 2], waiting]);
  cluster.answerCopy = () => Promise.reject(new Problem('NotActive', 'Cannot ask: no copy is active.'));
  assert.deepEqual(await shown(), [waiting]);
  assert.match(cluster.progress.join(), /^Mail for other domains is not shown/);
  const [row] = await run(cluster, 'Get-Queue', { Identity: 'HUB1\\first storage group' });
  assert.match(String(row?.['LastError']), /messages on this disk only: 2$/);
  cluster.conditions['hub1'] = { doors: [] };
  await assert.rejects(shown(), { code: 'NotActive' });
});

test('queues: tried now, held, resumed, taken away: the active copy is told; what is not there is said', async () => {
  const cluster = new FakeCluster();
  cluster.copyAnswers['change-outgoing'] = { changed: 1 };
  const told = async (command: string, parameters: Record<string, unknown>) => {
    await run(cluster, command, parameters);
    return cluster.lastCopyRequest();
  };
  assert.deepEqual(await told('Retry-Queue', {}), { domain: null, messageId: null, action: 'retry' });
  assert.deepEqual(await told('Suspend-Queue', { Identity: 'a.test' }), { domain: 'a.test', isHeld: true });
  const ofPeopleHere = { Identity: 'hub1\\First Storage Group' };
  await assert.rejects(run(cluster, 'Suspend-Queue', ofPeopleHere), /a domain is expected/);
  assert.deepEqual(await told('Resume-Queue', { Identity: 'a.test' }), { domain: 'a.test', isHeld: false });
  assert.deepEqual(await told('Remove-Message', { Identity: ID }), { domain: null, messageId: ID, action: 'return' });
  cluster.copyAnswers['change-outgoing'] = { changed: 0 };
  await run(cluster, 'Retry-Queue');
  await assert.rejects(run(cluster, 'Retry-Queue', { Identity: 'a.test' }), { code: 'QueueNotFound' });
  await assert.rejects(run(cluster, 'Remove-Message', { Identity: ID, WithNDR: false }), { code: 'MessageNotFound' });
});
