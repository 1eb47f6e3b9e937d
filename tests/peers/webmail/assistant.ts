/** A boss, his assistant and a colleague, side by side. She has full access to his mailbox, and Send on Behalf. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import type { Demo } from '../../support/demo.ts';
import { checkView, logIn, openFolder, type Walk, withWebmail } from '../../support/webmail/walk.ts';
import { composerOf, press, pressBelowConversation, startMessage, untilStored } from '../../support/webmail/writing.ts';

const [BOSS, ASSISTANT, COLLEAGUE] = ['user1@example.test', 'user2@example.test', 'user3@example.test'];

interface Office {
  readonly demo: Demo;
  readonly boss: Page;
  readonly assistant: Page;
  readonly colleague: Page;
}

export const walk: Walk = async (assistant, demo) => {
  await demo.cmdlet('Add-MailboxPermission', { Identity: BOSS, User: ASSISTANT });
  await demo.cmdlet('Set-Mailbox', { Identity: BOSS, GrantSendOnBehalfTo: [ASSISTANT] });
  const browser = assistant.context().browser()!;
  await withWebmail(browser, (boss) =>
    withWebmail(browser, async (colleague) => {
      for (const [user, page] of Object.entries({ [BOSS]: boss, [ASSISTANT]: assistant, [COLLEAGUE]: colleague })) {
        await page.addInitScript("localStorage.setItem('holdfast-undo-send-seconds', '0')");
        await logIn(page, demo, user);
      }
      for (const step of [replyAsHerself, replyForBoss, schedule]) await step({ demo, boss, assistant, colleague });
    }),
  );
};

const folderOf = (page: Page, mailbox: string, name: string) =>
  page.getByRole('list', { name: mailbox, exact: true }).getByRole('link', { name });

async function openMessage(page: Page, mailbox: string, folder: string, subject: string): Promise<void> {
  await openFolder(folderOf(page, mailbox, folder));
  await page.locator('.rows').getByRole('link', { name: subject }).click();
}

async function send(page: Page): Promise<void> {
  await press(composerOf(page), 'Send');
  await composerOf(page).waitFor({ state: 'detached' });
}

async function partiesOf(demo: Demo, user: string, subject: string, folder: string) {
  const { from, sender, to, cc } = (await untilStored(demo, user, subject, [folder]))[0]!;
  return [[from], [sender], to, cc].map((list) => list?.map((each) => each?.address).join() ?? '');
}

async function replyAsHerself({ demo, boss, assistant }: Office): Promise<void> {
  await startMessage(boss, COLLEAGUE, 'Budget');
  await press(composerOf(boss), 'Cc');
  await composerOf(boss).getByLabel('Cc', { exact: true }).fill(ASSISTANT);
  await send(boss);
  await openMessage(assistant, 'Folders', 'Inbox', 'Budget');
  await pressBelowConversation(assistant, 'Forward');
  assert.equal(await composerOf(assistant).getByLabel('From').inputValue(), ASSISTANT);
  await composerOf(assistant).getByLabel('From').selectOption(BOSS);
  await composerOf(assistant).getByText('on behalf of User 1. The copy goes to your own Sent folder.').waitFor();
  await press(composerOf(assistant), 'Save and close');
  await composerOf(assistant).waitFor({ state: 'detached' });
  await openMessage(assistant, 'Folders', 'Drafts', 'Fwd: Budget');
  await press(assistant, 'Edit draft');
  assert.equal(await composerOf(assistant).getByLabel('From').inputValue(), BOSS);
  await press(composerOf(assistant), 'Discard');
  await press(assistant.locator('dialog'), 'Discard');
  await composerOf(assistant).waitFor({ state: 'detached' });
  await openMessage(assistant, 'Folders', 'Inbox', 'Budget');
  await pressBelowConversation(assistant, 'Reply all');
  await send(assistant);
  assert.deepEqual(await partiesOf(demo, BOSS, 'Re: Budget', 'INBOX'), [ASSISTANT, '', BOSS, COLLEAGUE]);
}

async function replyForBoss({ demo, boss, assistant, colleague }: Office): Promise<void> {
  await startMessage(colleague, BOSS, 'Holiday');
  await send(colleague);
  await openMessage(assistant, BOSS, 'Inbox', 'Holiday');
  await pressBelowConversation(assistant, 'Reply');
  await composerOf(assistant).getByText(`The copy goes to the Sent folder of ${BOSS}.`).waitFor();
  await checkView(assistant, 'compose-on-behalf');
  await send(assistant);
  const parties = [BOSS, ASSISTANT, COLLEAGUE, ''];
  assert.deepEqual(await partiesOf(demo, COLLEAGUE, 'Re: Holiday', 'INBOX'), parties);
  assert.deepEqual(await partiesOf(demo, BOSS, 'Re: Holiday', 'Sent'), parties);
  await openMessage(boss, 'Folders', 'Sent', 'Holiday');
  await boss.getByRole('note').getByText(ASSISTANT).waitFor();
}

async function schedule({ boss, assistant }: Office): Promise<void> {
  for (const [subject, page] of Object.entries({ His: boss, Hers: assistant })) {
    await startMessage(page, COLLEAGUE, subject);
    await press(composerOf(page), 'Send later');
    await page.getByRole('button', { name: 'Tomorrow afternoon' }).click();
    await composerOf(page).waitFor({ state: 'detached' });
  }
  await assistant.getByRole('button', { name: 'Scheduled 2' }).waitFor();
  await openFolder(folderOf(assistant, 'Folders', 'Inbox'));
  await assistant.reload();
  await press(assistant, 'Scheduled 1');
  await assistant.locator('dialog li', { hasText: 'Hers' }).getByText(`In the mailbox ${BOSS}`).waitFor();
  await checkView(assistant, 'scheduled-elsewhere');
  await press(assistant.locator('dialog'), 'Cancel sending');
  assert.equal(await composerOf(assistant).getByLabel('From').inputValue(), BOSS);
  await press(composerOf(assistant), 'Save and close');
  await boss.getByRole('button', { name: 'Scheduled 1' }).waitFor();
}
