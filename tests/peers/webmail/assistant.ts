/** A boss, his assistant and a colleague, side by side. She has full access to his mailbox, and Send on Behalf. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/base/units.ts';
import type { Demo } from '../../support/demo.ts';
import { callAction } from '../../support/webmail/collections.ts';
import { checkView, logIn, openFolder, type Walk, webmailUrl, withWebmail } from '../../support/webmail/walk.ts';
import { composerOf, press, pressBelowConversation, startMessage, untilStored } from '../../support/webmail/writing.ts';

const [BOSS, ASSISTANT, COLLEAGUE] = ['user1@example.test', 'user2@example.test', 'user3@example.test'];
const INFO = 'enquiries@example.test';
const DAY = `${new Date().getFullYear() + 1}-03-04`;

interface Office {
  readonly demo: Demo;
  readonly boss: Page;
  readonly assistant: Page;
  readonly colleague: Page;
}

export const walk: Walk = async (assistant, demo) => {
  await demo.cmdlet('Add-MailboxPermission', { Identity: BOSS, User: ASSISTANT });
  await demo.cmdlet('Set-Mailbox', { Identity: BOSS, GrantSendOnBehalfTo: [ASSISTANT] });
  await demo.cmdlet('New-Mailbox', { Identity: INFO, Shared: true });
  await demo.cmdlet('Add-MailboxPermission', { Identity: INFO, User: ASSISTANT, SendAs: true });
  const browser = assistant.context().browser()!;
  await withWebmail(browser, (boss) =>
    withWebmail(browser, async (colleague) => {
      for (const [user, page] of Object.entries({ [BOSS]: boss, [ASSISTANT]: assistant, [COLLEAGUE]: colleague })) {
        await page.addInitScript("localStorage.setItem('holdfast-undo-send-seconds', '0')");
        await logIn(page, demo, user);
      }
      for (const step of [
        replyAsHerself,
        replyBesideTeam,
        replyForBoss,
        schedule,
        remind,
        createPrivate,
        hideInvitation,
      ])
        await step({ demo, boss, assistant, colleague });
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

/** She may also send as a shared mailbox. The mailbox in which she reads a message decides who replies. */
async function replyBesideTeam({ demo, boss, assistant }: Office): Promise<void> {
  for (const [subject, mailbox, cc, expected] of [
    ['Prices', 'Folders', ASSISTANT, [ASSISTANT, '', BOSS, INFO]],
    ['Opening hours', INFO, COLLEAGUE, [INFO, '', BOSS, COLLEAGUE]],
  ] as const) {
    await startMessage(boss, INFO, subject);
    await press(composerOf(boss), 'Cc');
    await composerOf(boss).getByLabel('Cc', { exact: true }).fill(cc);
    await send(boss);
    await openMessage(assistant, mailbox, 'Inbox', subject);
    await pressBelowConversation(assistant, 'Reply all');
    await send(assistant);
    assert.deepEqual(await partiesOf(demo, BOSS, `Re: ${subject}`, 'INBOX'), expected);
  }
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

async function startEvent(page: Page, demo: Demo, day: string, title: string) {
  await page.goto(webmailUrl(demo, `#calendar?view=day&date=${day}`));
  await page.locator('.calendar-entry').first().waitFor();
  await press(page, 'New event');
  await page.locator('dialog').getByLabel('Title').fill(title);
  return page.locator('dialog');
}

async function saveEvent(page: Page): Promise<void> {
  await page.locator('dialog [type=submit]').click();
  await page.locator('dialog').waitFor({ state: 'detached' });
}

async function remind({ demo, boss, assistant }: Office): Promise<void> {
  const form = await startEvent(assistant, demo, new Date(Date.now() + 3 * DAY_MS).toISOString().slice(0, 10), 'Train');
  await form.getByLabel('Calendar', { exact: true }).selectOption({ label: 'User 1' });
  await form.getByLabel('Reminder').selectOption(String((7 * DAY_MS) / MINUTE_MS));
  await saveEvent(assistant);
  for (const page of [boss, assistant]) await page.locator('.reminder', { hasText: 'Train' }).waitFor();
  await assistant.locator('.reminder').getByText('User 1').waitFor();
  for (const page of [boss, assistant]) await press(page, 'Dismiss');
}

async function createPrivate({ demo, boss, assistant, colleague }: Office): Promise<void> {
  await demo.cmdlet('Add-MailboxFolderPermission', {
    Identity: `${BOSS}:/Calendar`,
    User: COLLEAGUE,
    AccessRights: 'Editor',
  });
  await colleague.reload();
  const refused = await startEvent(colleague, demo, DAY, 'Doctor');
  await refused.getByLabel('Private').check();
  await refused.getByLabel('Calendar', { exact: true }).selectOption({ label: 'User 1' });
  await press(refused, 'Save');
  await refused.getByRole('alert').getByText('You cannot save a private event').waitFor();
  const form = await startEvent(assistant, demo, DAY, 'Doctor');
  await form.getByLabel('Private').check();
  await form.getByLabel('Calendar', { exact: true }).selectOption({ label: 'User 1' });
  await form.getByText('you will see only its time').waitFor();
  await checkView(assistant, 'event-for-boss');
  await saveEvent(assistant);
  await assistant.locator('.event', { hasText: 'Private' }).waitFor();
  await boss.goto(webmailUrl(demo, `#calendar?view=day&date=${DAY}`));
  await boss.locator('.event', { hasText: 'Doctor' }).waitFor();
}

async function hideInvitation({ boss, assistant, colleague }: Office): Promise<void> {
  const { owner } = (await callAction(colleague, 'collections', {})).collections[0]!;
  const event = { collection: { owner, kind: 'calendar', name: 'default' }, name: 'm.ics', zone: 'UTC' } as const;
  const save = (version: string | null, changes: object) =>
    callAction(colleague, 'save-event', { ...event, scope: 'series', key: crypto.randomUUID(), version, changes });
  const time = { startMs: Date.parse(DAY) + 12 * HOUR_MS, endMs: Date.parse(DAY) + 13 * HOUR_MS, isAllDay: false };
  const invite = [{ address: BOSS, name: '', isRoom: false, isOptional: false }];
  const { version } = await save(null, { title: 'Interview', time, invite });
  await boss.locator('.event', { hasText: 'Interview' }).click();
  for (const option of ['Show as free', 'Private']) await boss.locator('dialog').getByLabel(option).check();
  await boss.locator('dialog').getByText('Private · Free').waitFor();
  await checkView(boss, 'private-invitation');
  await press(boss.locator('dialog'), 'Close');
  await save(version, { title: 'Second interview', time: { ...time, endMs: time.endMs + HOUR_MS } });
  await boss.locator('.event', { hasText: 'Second interview' }).waitFor();
  await assistant.reload();
  await assistant.locator('.event', { hasText: 'Private' }).nth(1).waitFor();
  assert.doesNotMatch(await assistant.content(), /Doctor|interview/i);
}
