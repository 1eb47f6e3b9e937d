/** Age limits, a litigation hold and an erasure. */
import assert from 'node:assert/strict';
import { mouseOn } from '../../support/console-page.ts';
import { consoleUrl, doJob, follow, leave, type Walk } from '../../support/console-walk.ts';
import { submitMail } from '../../support/submit-mail.ts';
import { waitFor } from '../../support/wait.ts';

const Identity = 'leaver@example.test';

export const walk: Walk = async (page, demo) => {
  const hands = mouseOn();
  const open = (place: string) => leave(page, () => page.goto(consoleUrl(demo, place)));
  const [created] = await demo.cmdlet('New-Mailbox', { Identity });
  const [guid, group] = [String(created?.['Guid']), String(created?.['StorageGroup'])];
  await submitMail(demo, [Identity], 'evidence');

  await open(`storage/${encodeURIComponent(group)}`);
  await doJob(page, hands, {
    button: /^Edit default retention/,
    typed: { 'Age limit for junk': '17' },
    line: `Set-MailboxDatabase -Identity '${group}' -AgeLimitForJunk 17`,
    done: 'Retention saved.',
  });
  await page.getByText('17d', { exact: true }).waitFor();
  await demo.cmdlet('Set-MailboxDatabase', { Identity: group, AgeLimitForJunk: 'default' });

  await open(`mailboxes/${Identity}`);
  const set = `Set-Mailbox -Identity ${Identity}`;
  await doJob(page, hands, {
    button: /^Edit retention/,
    typed: { 'Age limit for trash': '30' },
    line: `${set} -AgeLimitForTrash 30`,
    done: 'Retention saved.',
  });
  await page.getByText('30d', { exact: true }).waitFor();
  await doJob(page, hands, {
    button: /^Place on hold/,
    line: `${set} -LitigationHoldEnabled:true`,
    done: 'placed on hold',
  });
  await assert.rejects(demo.cmdlet('Remove-Mailbox', { Identity, Permanent: true }), /litigation hold/);
  await doJob(page, hands, { button: /^Lift hold/, line: `${set} -LitigationHoldEnabled:false`, done: 'Hold lifted.' });

  await demo.cmdlet('Remove-Mailbox', { Identity });
  await open('deleted');
  const erase = {
    button: `Erase user ${Identity}`,
    line: `Remove-Mailbox -Identity ${guid} -Permanent`,
    done: 'Erasure started.',
  };
  await leave(page, () => doJob(page, hands, erase));
  await page.getByText('Backups and exports').waitFor();
  await waitFor('the copies have wiped their files', async () => {
    return (await demo.cmdlet('Get-MailboxErasure')).every(({ Status }) => Status === 'Erased') || undefined;
  });
  await follow(page, hands, 'Erased users');
  assert.equal(await page.getByRole('row', { name: guid }).getByText('Erased', { exact: true }).count(), 2);
  assert.match(JSON.stringify(await demo.cmdlet('Search-AdminAuditLog', { Cmdlets: ['Remove-Mailbox'] })), /Permanent/);
};
