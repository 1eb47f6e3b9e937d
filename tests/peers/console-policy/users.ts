/** The account policy, a user's protocols, and the user list with its filters, order and actions on a selection. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { barriers, type Hands, keyboardOn, mouseOn } from '../../support/console-page.ts';
import { consoleUrl, doJob, follow, leave, type Walk } from '../../support/console-walk.ts';
import type { Demo } from '../../support/demo.ts';
import { ImapClient } from '../../support/imap-client.ts';
import { readMailbox } from '../../support/read-mail.ts';
import { submitMail } from '../../support/submit-mail.ts';
import { waitFor } from '../../support/wait.ts';

const [USER1, USER2] = ['user1@example.test', 'user2@example.test'];
const mouse = mouseOn();
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

/** Waits for all panels. One that loads late can move a button between the press and the release of a click. */
const open = (page: Page, demo: Demo, place: string) => leave(page, () => page.goto(consoleUrl(demo, place)));

export const walk: Walk = async (page, demo) => {
  await submitMail(demo, [USER2], 'fills the mailbox');
  await waitFor('it has arrived', async () => (await itemCount(demo)) === 1 || undefined);
  await demo.cmdlet('Set-Mailbox', { Identity: USER2, MessageLimit: '1' });
  await setPolicy(page, demo);
  await setProtocols(page, demo);
  await actOnAllPages(page, demo);
  await waitFor('the quota warning has arrived', async () => (await itemCount(demo)) === 2 || undefined);
  await actByKeyboard(page, demo);
  const { address, ports } = demo.description;
  const mail: string[] = [];
  await readMailbox({ address, port: ports.imap }, { address: USER2, password: 'demo' }, (bytes) =>
    mail.push(String(bytes)),
  );
  assert.match(mail.join(), /Subject: Your mailbox is full.*Messages: 1 of 1/s);
  await demo.cmdlet('Set-OrganizationConfig', { MinPasswordLength: 1, QuotaNotificationSchedule: 'Never' });
};

async function itemCount(demo: Demo): Promise<unknown> {
  return (await demo.cmdlet('Get-Mailbox', { Identity: USER2 }))[0]?.['ItemCount'];
}

async function setPolicy(page: Page, demo: Demo): Promise<void> {
  await open(page, demo, 'account-policy');
  await button(page, 'Edit account policy').click();
  await page.getByLabel('Minimum password length').fill('20');
  await page.getByLabel('Quota warnings by mail').selectOption('Daily');
  await page.getByText('-MinPasswordLength 20 -QuotaNotificationSchedule Daily').waitFor();
  await button(page, 'Save').click();
  await page.getByText('Account policy saved.').waitFor();
  await open(page, demo, 'mailboxes/user3@example.test');
  await button(page, 'Reset password').click();
  await page.getByLabel('New password').fill('1');
  await button(page, 'Save').click();
  await page.getByText('fewer than 20 characters').waitFor();
  await button(page, 'Generate').click();
  await waitFor(
    'it is long enough',
    async () => (await page.getByLabel('New password').inputValue()).length === 20 || undefined,
  );
  await button(page, 'Save').click();
  await page.getByText('Password changed.').waitFor();
}

async function setProtocols(page: Page, demo: Demo): Promise<void> {
  const connect = () => ImapClient.open(demo.description.address, demo.description.ports.imap);
  const session = await connect();
  await session.login(USER1, 'demo');
  await open(page, demo, `mailboxes/${USER1}`);
  await button(page, `Edit protocols ${USER1}`).click();
  await page.getByLabel('Allow IMAP').uncheck();
  await page.getByLabel('Refuse SMTP submission').check();
  await button(page, 'Save').click();
  await page.getByText('Protocols saved.').waitFor();
  await waitFor('the session has ended', () =>
    session.ok('NOOP').then(
      () => undefined,
      () => true,
    ),
  );
  const client = await connect();
  assert.match(JSON.stringify(await client.command(`LOGIN ${USER1} demo`)), /CONTACTADMIN/);
  client.close();
  await assert.rejects(submitMail(demo, [USER2], 'refused'), /535 5.7.1 SMTP submission is disabled/);
}

/** Waits for any result, so that another one fails at once and shows its reasons. */
async function expectResult(page: Page, result: string): Promise<void> {
  const shown = page.getByRole('dialog').getByText(/^\d+ done, /);
  assert.equal(await shown.textContent(), result);
}

async function confirm(page: Page, hands: Hands, title: string): Promise<void> {
  await hands.press(button(page, title));
  await expectResult(page, '1 done, 0 failed.');
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

async function actByKeyboard(page: Page, demo: Demo): Promise<void> {
  const keys = keyboardOn(page);
  const tick = (name: string) => page.getByRole('checkbox', { name, disabled: false }).press('Space');
  const selectAll = async (): Promise<void> => {
    await page.locator('[aria-busy=false]').getByRole('button', { name: 'Select all 1' }).waitFor();
    await keys.press(button(page, 'Select all 1'));
    await page.getByText('1 selected').waitFor();
  };
  await demo.cmdlet('New-StorageGroup', { Identity: 'Selected' });
  await follow(page, mouse, 'Users');
  await keys.press(button(page, 'Size and quota'));
  await page.getByText('-SortBy TotalItemSize -Descending').waitFor();
  await page.locator('tbody tr').first().getByText(USER2).waitFor();
  await tick(`Select ${USER1}`);
  await page.getByText('1 selected').waitFor();
  await page.getByLabel('Filter').selectOption('full');
  await page.getByText('0 selected').waitFor();
  await selectAll();
  await keys.press(button(page, 'Lock: selected users'));
  await confirm(page, keys, 'Lock 1 user');
  await page
    .getByRole('row', { name: /user2.*Locked/ })
    .getByRole('link')
    .click();
  await button(page, 'Unlock account').waitFor();
  await page.goBack();
  await selectAll();
  await keys.press(button(page, 'Unlock: selected users'));
  await confirm(page, keys, 'Unlock 1 user');
  await page.getByRole('cell', { name: 'Mailbox full' }).waitFor();
  await tick('Select this page');
  await page.getByText('1 selected').waitFor();
  await keys.press(button(page, 'Move: selected users'));
  await page.getByLabel('Storage group').selectOption('mbx01\\Selected');
  await confirm(page, keys, 'Move 1 user');
  assert.equal((await demo.cmdlet('Get-Mailbox', { StorageGroup: 'Selected' }))[0]?.['Identity'], USER2);
}

async function actOnAllPages(page: Page, demo: Demo): Promise<void> {
  const guests = Array.from({ length: 52 }, (_, index) => `guest${10 + index}@example.test`);
  await demo.cmdlet('New-Mailbox', { FromCsv: ['EmailAddress', ...guests].join('\n') });
  await open(page, demo, 'mailboxes?search=guest&order=descending');
  await page.getByLabel('Select guest61@').check();
  await button(page, 'Next').click();
  await page.getByLabel('Select guest10@').check();
  const line = 'Set-Mailbox -Identity ADDRESS -ProhibitSendReceiveQuota 3GB';
  await doJob(page, mouse, { button: 'Set quota: selected users', typed: { Quota: '3GB' }, line, done: 'done,' });
  await expectResult(page, '2 done, 0 failed.');
  await button(page, 'Close').click();
  await page.getByRole('row', { name: /guest10.*of 3 GB/ }).waitFor();

  await button(page, 'Select all 52').click();
  await button(page, 'Delete: selected users').click();
  for (const command of ['Remove-Mailbox', 'New-Mailbox']) await demo.cmdlet(command, { Identity: guests[5] });
  const stopped = Promise.withResolvers<void>();
  await page.route('**/Remove-Mailbox', (route) => stopped.promise.then(() => route.continue()));
  await button(page, 'Delete 52 users').click();
  await page.getByText('0 of 52.').waitFor();
  await button(page, 'Stop').click();
  stopped.resolve();
  await expectResult(page, '3 done, 0 failed, 49 not tried.');
  // The second page is now empty, so the list reloads twice.
  await page.getByText('49 results').waitFor();
  for (const name of ['Close', 'Delete: selected users', 'Delete 49 users']) await button(page, name).click();
  await expectResult(page, '48 done, 1 failed.');
  await page.getByText(`${guests[5]} has a new owner`).waitFor();
  assert.deepEqual(await barriers(page), []);
  await button(page, 'Close').click();
  const left = await demo.cmdlet('Get-MailboxStatistics', { Anr: 'guest' });
  assert.deepEqual(
    left.map((row) => row['Identity']),
    [guests[5]],
  );
}
