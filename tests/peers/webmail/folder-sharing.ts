/** A boss shares his inbox with an assistant in another storage group, who files mail in both directions. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { type Demo, STORAGE_GROUP } from '../../support/demo.ts';
import { chooseCommand } from '../../support/webmail/collections.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import { checkView, logIn, openFolder, USER, type Walk, withWebmail } from '../../support/webmail/walk.ts';
import { press, untilStored } from '../../support/webmail/writing.ts';

const ASSISTANT = 'assistant@example.test';

const folderOf = (page: Page, list: string, name: string) =>
  page.getByRole('list', { name: list, exact: true }).getByRole('link', { name });
const row = (page: Page, hasText: string) => page.locator('.mail-row a', { hasText });

export const walk: Walk = async (boss, demo) => {
  await demo.cmdlet('New-StorageGroup', { Identity: 'Assistants' });
  await demo.cmdlet('New-Mailbox', { Identity: ASSISTANT, Password: 'demo', StorageGroup: 'Assistants' });
  await fillMailbox(demo, [{ subject: 'Agenda', flags: '\\Flagged' }, { subject: 'Budget' }]);
  await fillMailbox(demo, [{ subject: 'Minutes' }], ASSISTANT);
  await logIn(boss, demo);
  await share(boss, demo);
  await withWebmail(boss.context().browser()!, async (assistant) => {
    await logIn(assistant, demo, ASSISTANT);
    await copyAsReader(assistant, demo);
    await boss.getByLabel('Access of assistant').selectOption('Editor');
    await moveAsEditor(assistant, demo);
  });
};

async function share(page: Page, demo: Demo): Promise<void> {
  const dialog = page.locator('dialog');
  await chooseCommand(page, 'Inbox', 'Share');
  await dialog.getByLabel('User or group').fill(ASSISTANT);
  await press(dialog, 'Share');
  await dialog.getByLabel('Access of assistant').waitFor();
  await dialog.getByLabel('Everyone in the organisation', { exact: true }).check();
  await press(dialog, 'Share');
  const everyone = dialog.getByLabel('Access of Everyone');
  await everyone.waitFor();
  await demo.cmdlet('Set-MailboxFolderPermission', {
    Identity: `${USER}:/Inbox`,
    User: 'Default',
    AccessRights: 'Author',
  });
  await everyone.selectOption('Editor');
  await dialog.getByText('changed elsewhere').waitFor();
  await everyone.getByRole('option', { name: 'Other (Author)' }).waitFor({ state: 'attached' });
  await checkView(page, 'share-folder');
  await press(dialog, 'Stop sharing with Everyone in the organisation');
  await everyone.waitFor({ state: 'detached' });
}

async function choose(page: Page, subject: string, command: string, folder: string): Promise<void> {
  await row(page, subject).click({ button: 'right' });
  await page.getByRole('menuitem', { name: command }).click();
  await page.locator('dialog').getByRole('button', { name: folder }).waitFor();
  await page.locator('dialog').getByRole('button', { name: folder }).click();
}

async function copyAsReader(page: Page, demo: Demo): Promise<void> {
  await openFolder(folderOf(page, USER, 'Inbox'));
  assert.equal(await page.getByRole('list', { name: USER, exact: true }).getByRole('link').count(), 1);
  await choose(page, 'Agenda', 'Copy to', `${ASSISTANT}: Archive`);
  await page.getByText(`1 message copied to ${ASSISTANT}: Archive`).waitFor();
  await untilStored(demo, ASSISTANT, 'Agenda', ['Archive', `Other Users/${USER}/INBOX`]);
}

/** She has Agenda already, in another folder. */
async function moveAsEditor(page: Page, demo: Demo): Promise<void> {
  await page.getByText('Read-only', { exact: true }).waitFor({ state: 'detached' });
  await choose(page, 'Agenda', 'Move to', `${ASSISTANT}: Inbox`);
  await row(page, 'Agenda').waitFor({ state: 'detached' });
  await page.getByText(`1 message moved to ${ASSISTANT}: Inbox`).waitFor();
  await untilStored(demo, USER, 'Agenda', []);
  await demo.cmdlet('Move-Mailbox', { Identity: [ASSISTANT], TargetDatabase: STORAGE_GROUP });
  await demo.cmdlet('Move-Mailbox', { Identity: [USER], TargetDatabase: 'Assistants' });
  await openFolder(folderOf(page, 'Folders', 'Inbox'));
  await row(page, 'Agenda').waitFor();
  await row(page, 'Minutes').dragTo(folderOf(page, USER, 'Inbox'));
  await page.getByText(`1 message moved to ${USER}: Inbox`).waitFor();
  await row(page, 'Minutes').waitFor({ state: 'detached' });
  await untilStored(demo, USER, 'Minutes', ['INBOX']);
}
