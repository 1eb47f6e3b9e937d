/** One of two storage groups is dismounted, on real processes: the people of the other one notice nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MailSink } from '../../src/transport/testing/mail-sink.ts';
import { STORAGE_GROUP } from '../support/demo.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { submitMail } from '../support/submit-mail.ts';
import { waitFor } from '../support/wait.ts';

const SECOND = 'Survivor';
const TEAM = 'team@example.test';
const ANNA = { address: 'anna@example.test', password: 'secret1' };

test('sick storage group: the home is dismounted: commands and mail go on, and it has the changes when it is back', async (t) => {
  const sink = new MailSink();
  const port = await sink.start();
  t.after(() => sink.stop());
  const demo = await sharedDemo(t);
  await demo.cmdlet('New-DkimKey', { Domain: 'example.test' });
  await demo.cmdlet('New-StorageGroup', { Identity: SECOND });
  await demo.cmdlet('Dismount-Database', { Identity: STORAGE_GROUP });

  assert.equal((await demo.cmdlet('Get-DkimKey')).length, 1);
  await demo.cmdlet('New-SendConnector', { Name: 'out', AddressSpaces: ['*'], SmartHosts: [`127.0.0.1:${port}`] });
  assert.equal((await demo.cmdlet('Get-SendConnector')).length, 1);
  const newMailbox = (Identity: string) =>
    demo.cmdlet('New-Mailbox', { Identity, Password: ANNA.password, StorageGroup: SECOND });
  await assert.rejects(newMailbox('USER1@example.test'), { code: 'AddressTaken' });
  await newMailbox(ANNA.address);
  assert.match(await submitMail(demo, ['bo@outside.test', 'anna+tag@example.test'], 'from the second', ANNA), /^250 /);
  await assert.rejects(submitMail(demo, ['nobody@example.test'], 'it may be in the first', ANNA), / 451 /);
  await demo.cmdlet('New-DistributionGroup', {
    Identity: TEAM,
    Members: [ANNA.address, 'bo@outside.test'],
    StorageGroup: SECOND,
  });
  await demo.cmdlet('Add-ADPermission', { Identity: TEAM, User: ANNA.address });
  assert.equal((await demo.cmdlet('Get-ADPermission', { Identity: TEAM }))[0]?.['User'], ANNA.address);
  assert.equal((await demo.cmdlet('Get-DistributionGroupMember', { Identity: TEAM })).length, 2);

  await demo.cmdlet('Mount-Database', { Identity: STORAGE_GROUP });
  const checks = await demo.cmdlet('Test-ReplicationHealth');
  assert.equal(checks.find((row) => row['Check'] === 'OrganizationSettings')?.['Result'], 'Passed');
  assert.match(await submitMail(demo, ['bo@outside.test'], 'from the first'), /^250 /);
  await waitFor('both messages have left', async () => sink.accepted.length === 2 || undefined);

  await demo.cmdlet('Remove-DistributionGroup', { Identity: TEAM });
  await demo.cmdlet('Remove-Mailbox', { Identity: ANNA.address });
  await demo.cmdlet('Remove-StorageGroup', { Identity: SECOND });
  await demo.cmdlet('Remove-SendConnector', { Identity: 'out' });
  assert.deepEqual(
    [(await demo.cmdlet('Get-SendConnector')).length, (await demo.cmdlet('Get-DkimKey')).length],
    [0, 1],
  );
});
