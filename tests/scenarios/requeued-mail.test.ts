/** A hub queues a message again for some of its recipients. A user whom it also reaches another way gets it once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ANNA, BO, FIRST, HELLO, LOG, PASSWORD, startRules, TEAM } from '../life-cycle/start-rules.ts';
import { SECOND, STRANGER } from '../life-cycle/world/names.ts';

const [CLOSED, CY] = ['closed@a.test', 'cy@a.test'];

for (const hasVersions of [false, true])
  test(`requeued mail: a group cannot check its sender for now${hasVersions ? ', and a rule makes versions' : ''}: a member who is also named gets it once`, async (t) => {
    const { world, run, rule, send, mailOf, subjects } = await startRules(t);
    await run('New-DistributionGroup', { Identity: CLOSED, Members: [LOG], StorageGroup: SECOND });
    await run('Set-DistributionGroup', { Identity: CLOSED, AcceptMessagesOnlyFromDLMembers: [TEAM] });
    if (hasVersions) await rule('Field', { SentTo: [CLOSED], SetHeaderName: 'X-For', SetHeaderValue: 'closed' });
    await run('New-Mailbox', { Identity: CY, Password: PASSWORD, StorageGroup: SECOND });
    await run('Add-DistributionGroupMember', { Identity: TEAM, Member: [CY] });
    world.cluster.hosted(FIRST).stop();
    assert.equal(await send(CY, [LOG, CLOSED]), 250);
    await world.failOver(FIRST);
    await run('Retry-Queue');
    await subjects();
    assert.deepEqual([mailOf(LOG).length, await run('Get-Message')], [1, []]);
  });

test('requeued mail: a full mailbox is named, and gets it as a member: it is not delivered again when there is room', async (t) => {
  const { run, send, subjects } = await startRules(t);
  await send(STRANGER, [ANNA], `Subject: Large\n\n${'Text\n'.repeat(400)}`);
  await run('Set-Mailbox', { Identity: ANNA, ProhibitSendReceiveQuota: '3KB' });
  assert.equal(await send(STRANGER, [ANNA, TEAM], HELLO + 'Text\n'.repeat(200)), 250);
  await run('Set-Mailbox', { Identity: ANNA, ProhibitSendReceiveQuota: 'unlimited' });
  await run('Retry-Queue');
  assert.deepEqual(await subjects(ANNA, BO), ['Large | Hello', 'Hello']);
});
