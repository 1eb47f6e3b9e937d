/** A help desk's day: deleted mail, a restore from a backup, held group mail, automatic replies and repeated input. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { mouseOn } from '../../support/console-page.ts';
import { consoleUrl, doJob, follow, leave, settled, type Walk } from '../../support/console-walk.ts';
import { type Demo, STORAGE_GROUP } from '../../support/demo.ts';
import { ImapClient } from '../../support/imap-client.ts';
import { readMailbox } from '../../support/read-mail.ts';
import { submitMail } from '../../support/submit-mail.ts';
import { waitFor } from '../../support/wait.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';

const [ANNA, BO, HELD, TEAM] = ['user1@example.test', 'user2@example.test', 'held@example.test', 'desk@example.test'];

export const walk: Walk = async (page, demo, t) => {
  const backups = mkdtempSync(join(tmpdir(), 'holdfast-desk-'));
  t.after(() => rmSync(backups, { recursive: true, force: true }));
  await fillMailbox(demo, [{ subject: 'Contract', folder: 'Clients' }, { subject: 'Invoice' }, { subject: 'Lunch' }]);
  await demo.cmdlet('Backup-StorageGroup', { Identity: STORAGE_GROUP, Path: backups, Source: 'Active' });
  await recoverMail(page, demo);
  await restoreFolder(page, demo, backups);
  for (const step of [findGroupMail, editTogether, serveLeaver, repeatInput]) await step(page, demo);
  await demo.cmdlet('Remove-DistributionGroup', { Identity: TEAM });
};

const open = (page: Page, demo: Demo, place: string) => leave(page, () => page.goto(consoleUrl(demo, place)));
const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
const field = (page: Page, label: string) => page.getByRole('dialog').getByLabel(label, { exact: true });

async function submit(page: Page, role: 'status' | 'alert', text: string | RegExp): Promise<void> {
  await page.getByRole('dialog').locator('[type=submit]').click();
  await page.getByRole(role).getByText(text).waitFor();
}

async function imap(demo: Demo, login: string, ...commands: string[]): Promise<void> {
  const client = await ImapClient.open(demo.description.address, demo.description.ports.imap);
  await client.login(login, 'demo');
  for (const command of commands) await client.ok(command);
  client.close();
}

async function foldersWithMail({ description: { address, ports } }: Demo): Promise<string[]> {
  const mail = await readMailbox({ address, port: ports.imap }, { address: ANNA, password: 'demo' });
  return mail.map(({ folder }) => folder).sort();
}

async function recoverMail(page: Page, demo: Demo): Promise<void> {
  await imap(demo, ANNA, 'SELECT INBOX', 'MOVE 1:* Trash', 'RENAME Clients Trash/Clients', 'DELETE Trash/Clients');
  await imap(demo, ANNA, 'SELECT Trash', 'STORE 1:* +FLAGS (\\Deleted)', 'CLOSE');
  await open(page, demo, `mailboxes/${ANNA}`);
  await follow(page, mouseOn(), 'Recover deleted mail');
  await press(page, 'Recover Invoice');
  await submit(page, 'status', 'Items recovered: 1.');
  await page.getByLabel('Folder', { exact: true }).fill('clients');
  await page.getByLabel('Deleted from').fill('2020-01-01T00:00');
  await press(page, 'Apply filter');
  await page.getByRole('cell', { name: 'Lunch', exact: true }).waitFor({ state: 'detached' });
  await settled(page);
  await press(page, 'Recover all that match');
  await submit(page, 'status', 'Items recovered: 1.');
  assert.deepEqual(await foldersWithMail(demo), ['Clients', 'INBOX']);
}

async function restoreFolder(page: Page, demo: Demo, backups: string): Promise<void> {
  await imap(demo, ANNA, 'DELETE Clients');
  await follow(page, mouseOn(), ANNA);
  await press(page, 'Restore to an earlier time');
  await field(page, 'Only this folder').fill('Clients');
  await field(page, 'Backup folder').fill(backups);
  await field(page, 'Time').fill('2999-01-01T08:00');
  await submit(page, 'alert', 'that is in the future');
  // The field takes whole minutes, and the backup must not be later.
  const nextMinute = 'new Date(Date.now() + (1 - new Date().getTimezoneOffset()) * 60000).toISOString().slice(0, 16)';
  await field(page, 'Time').fill(await page.evaluate<string>(nextMinute));
  await settled(page);
  await submit(page, 'status', /^Restored: 1\. .* as of .*\d:\d\d/);
  assert.deepEqual(await foldersWithMail(demo), ['Clients', 'INBOX']);
}

async function findGroupMail(page: Page, demo: Demo): Promise<void> {
  await demo.cmdlet('New-Mailbox', { Identity: HELD, Shared: true });
  await demo.cmdlet('New-DistributionGroup', { Identity: TEAM, Members: [BO] });
  await demo.cmdlet('Set-ContentFilterConfig', { QuarantineMailbox: HELD });
  await demo.cmdlet('New-TransportRule', { Name: 'Hold', SubjectContainsWords: ['Offer'], Quarantine: true });
  await submitMail(demo, [TEAM], 'Offer');
  const tracked = (EventId: string) =>
    waitFor(EventId, async () => {
      return (await demo.cmdlet('Get-MessageTrackingLog', { Recipients: [BO], MessageSubject: 'Offer' })).find(
        (event) => event['EventId'] === EventId,
      );
    });
  await tracked('QUARANTINE');
  await open(page, demo, `quarantine?RecipientAddress=${BO}`);
  await press(page, /^Release.* Offer/);
  await submit(page, 'status', 'Message released.');
  for (const kind of ['DELIVER', 'SEND']) await tracked(kind);
  await open(page, demo, `tracking?Recipients=${BO}&MessageSubject=Offer`);
  assert.equal(await page.locator('.message summary .actions').textContent(), 'Delivered');
  await seeRulesAsHelpDesk(page, demo);
  await demo.cmdlet('Remove-TransportRule', { Identity: 'Hold' });
  await demo.cmdlet('Set-ContentFilterConfig', { QuarantineMailbox: 'none' });
}

async function seeRulesAsHelpDesk(own: Page, demo: Demo): Promise<void> {
  const [Identity, Password] = ['desk', 'a long enough password'];
  await demo.cmdlet('Add-ExchangeAdministrator', { Identity, Password, Role: 'RecipientAdmin' });
  await demo.cmdlet('New-TransportRule', { Name: 'Tag', Domain: 'example.test', PrependSubject: '[x] ' });
  const page = await own.context().browser()!.newPage();
  await page.goto(consoleUrl(demo, 'policy'));
  await page.getByLabel('Name', { exact: true }).fill(Identity);
  await page.getByLabel('Password', { exact: true }).fill(Password);
  await page.keyboard.press('Enter');
  const buttonsOf = (rule: string) => page.getByRole('row').filter({ hasText: rule }).getByRole('button');
  await buttonsOf('Tag').first().waitFor();
  await page.getByRole('cell', { name: 'Hold', exact: true }).waitFor();
  assert.equal(await buttonsOf('Offer').count(), 0);
  await page.close();
  await demo.cmdlet('Remove-TransportRule', { Identity: 'Tag' });
  await demo.cmdlet('Remove-ExchangeAdministrator', { Identity });
}

async function editTogether(page: Page, demo: Demo): Promise<void> {
  await open(page, demo, `groups/${TEAM}`);
  await press(page, /^Edit who may send/);
  await field(page, 'Only these senders').fill(ANNA);
  await demo.cmdlet('Set-DistributionGroup', { Identity: TEAM, AcceptMessagesOnlyFrom: [BO] });
  await submit(page, 'alert', 'The field now has both changes');
  await submit(page, 'status', 'Accepted senders saved.');
  const [group] = await demo.cmdlet('Get-DistributionGroup', { Identity: TEAM });
  assert.deepEqual(new Set(group?.['AcceptMessagesOnlyFrom'] as string[]), new Set([ANNA, BO]));
}

async function serveLeaver(page: Page, demo: Demo): Promise<void> {
  const old = {
    AutoReplyState: 'Scheduled',
    EndTime: '2090-01-01',
    Subject: 'Holiday',
    ExternalMessage: 'At the beach',
  };
  await demo.cmdlet('Set-MailboxAutoReplyConfiguration', { Identity: BO, ...old });
  await demo.cmdlet('Add-MailboxPermission', { Identity: BO, User: ANNA });
  await imap(demo, `${ANNA}/${BO}`);
  await demo.cmdlet('Set-Mailbox', { Identity: BO, Type: 'Shared', AccountDisabled: true });
  await open(page, demo, `mailboxes/${BO}`);
  await page.getByText('Last login by a delegate').waitFor();
  await page.getByText(new RegExp(`\\d.* by ${ANNA}$`)).waitFor();
  await page.getByText('The account is locked, and sends no automatic replies').waitFor();
  await demo.cmdlet('Set-Mailbox', { Identity: BO, AccountDisabled: false });
  await press(page, /^Edit automatic replies/);
  assert.equal(await field(page, 'Reply to other senders').inputValue(), old.ExternalMessage);
  const typed = { From: '2027-01-11T08:00', Until: '', Subject: '', 'Reply to other senders': 'Bo has left.' };
  for (const [label, text] of Object.entries(typed)) await field(page, label).fill(text);
  await settled(page);
  await submit(page, 'status', 'Automatic replies saved.');
  const [reply] = await demo.cmdlet('Get-MailboxAutoReplyConfiguration', { Identity: BO });
  assert.partialDeepStrictEqual(reply, { EndTime: null, Subject: '', ExternalMessage: 'Bo has left.' });
  assert.equal(Date.parse(String(reply?.['StartTime'])), await page.evaluate(`Date.parse('${typed.From}')`));
}

async function repeatInput(page: Page, demo: Demo): Promise<void> {
  await open(page, demo, 'mailboxes');
  const file = {
    name: 'a.csv',
    mimeType: 'text/csv',
    buffer: Buffer.from(`EmailAddress\nnew@example.test\n${ANNA}\n`),
  };
  for (const done of ['Created: 1. Changed: 0. Already there: 1.', 'Nothing was imported.']) {
    await press(page, 'Import');
    await submit(page, 'alert', 'Choose one file');
    await page.getByRole('dialog').locator('[type=file]').first().setInputFiles(file);
    await page.getByRole('dialog').getByText('-FromCsv a.csv').waitFor();
    await submit(page, 'status', done);
  }
  await open(page, demo, 'domains');
  const line = 'Add-AcceptedDomain -DomainName example.test';
  await doJob(page, mouseOn(), {
    button: 'New domain',
    typed: { Domain: 'example.test' },
    line,
    done: 'No domain was',
  });
}
