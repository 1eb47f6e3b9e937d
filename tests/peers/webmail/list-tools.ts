/** Sorting, single messages, the context menu, labels, notifications, banners and Back, on a laptop and a phone. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import type { Demo } from '../../support/demo.ts';
import { ImapClient } from '../../support/imap-client.ts';
import { waitForEqual } from '../../support/wait.ts';
import { callAction } from '../../support/webmail/collections.ts';
import { type Device, onBothDevices, showSidebar } from '../../support/webmail/devices.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import { logIn, type Walk, webmailUrl } from '../../support/webmail/walk.ts';
import { composerOf, press, startMessage, untilStored } from '../../support/webmail/writing.ts';

const LABEL = 'Büro <b>';

const row = (page: Page, hasText: string) => page.locator('.mail-row a', { hasText });
const shows = (page: Page, text: string) => page.getByText(text, { exact: true }).first().waitFor();
const firstRowIs = (page: Page, hasText: string) => page.locator('[aria-posinset="1"]', { hasText }).waitFor();
const choose = (page: Page, hasText: string) => page.locator('[role^=menuitem]', { hasText }).first().click();

/** Headless Chromium shows no notifications. */
const RECORD_NOTIFICATIONS = `window.notices = [];
  window.Notification = class extends EventTarget {
    static permission = 'default';
    static requestPermission = async () => (Notification.permission = 'granted');
    constructor(title, { body }) { super(); notices.push(Object.assign(this, { text: title + ': ' + body })); }
    close() {}
  };`;

export const walk: Walk = (blank, demo) =>
  onBothDevices(blank, async (device) => {
    const { page, user, isPhone } = device;
    await fillMailbox(demo, undefined, user);
    await page.addInitScript(RECORD_NOTIFICATIONS);
    await logIn(page, demo, user);
    await shows(page, '8 conversations');
    for (const step of [sort, useLabels, listMessages, notify, forwardByRule, showBanners]) await step(device, demo);
    if (isPhone) await goBack(device, demo);
  });

async function overImap(demo: Demo, user: string, ...commands: string[]): Promise<string> {
  const client = await ImapClient.open(demo.description.address, demo.description.ports.imap);
  await client.login(user, 'demo');
  const responses = [];
  for (const command of commands) responses.push(await client.ok(command));
  client.close();
  return JSON.stringify(responses.at(-1));
}

async function setView(page: Page, item: string): Promise<void> {
  await press(page, 'Sort and view');
  await choose(page, item);
}

async function sort({ page, check }: Device): Promise<void> {
  const orders = { Subject: 'Contract', 'Z to A': 'Your week', Sender: 'Coast Rail', Flag: 'Contract', Size: ' KB' };
  for (const [item, first] of Object.entries(orders)) {
    await setView(page, item);
    await firstRowIs(page, first);
  }
  await press(page, 'Sort and view');
  await page.getByRole('menuitemradio', { name: 'Size', checked: true }).waitFor();
  await check('view-menu');
  await choose(page, 'Date');
  await setView(page, 'Oldest first');
  await page.reload();
  await firstRowIs(page, 'Your ticket');
  await setView(page, 'Newest first');
  await firstRowIs(page, 'Office move');
}

async function useLabels({ page, user, check }: Device, demo: Demo): Promise<void> {
  await row(page, 'Lunch').click({ button: 'right' });
  await choose(page, 'All labels…');
  await press(page.locator('dialog'), 'New label');
  await page.getByLabel('Name', { exact: true }).fill(LABEL);
  await check('label-form');
  await press(page, 'Save');
  await row(page, 'Lunch').and(page.locator('[data-unread=true]')).getByText(LABEL).waitFor();
  await row(page, 'Office move').click();
  await press(page, 'Labels');
  await page.getByRole('checkbox', { name: LABEL }).check();
  await check('label-picker');
  await press(page, 'Done');
  await page.locator('.reader-labels').getByText(LABEL).waitFor();
  await press(page, 'Back to the list');
  const search = () => overImap(demo, user, 'SELECT INBOX', 'SEARCH RETURN (COUNT) KEYWORD buro_b');
  const labelled = async () => /COUNT (\d+)/.exec(await search())?.[1];
  await waitForEqual('IMAP shows the label', labelled, '4');
  await row(page, 'Office move').press('ContextMenu');
  await page.getByRole('menuitemcheckbox', { name: LABEL, checked: true }).waitFor();
  await check('context-menu');
  await page.keyboard.press('Escape');
  await showSidebar(page);
  await page.locator('.label-entry a').click();
  await shows(page, '2 conversations');
  await row(page, 'Lunch').click({ button: 'right' });
  await choose(page, LABEL);
  await shows(page, '1 conversation');
  await page.reload();
  await showSidebar(page);
  await page.getByRole('button', { name: `Options for ${LABEL}` }).press('Enter');
  await choose(page, 'Delete label');
  await press(page.locator('dialog'), 'Delete');
  await shows(page, '8 conversations');
  assert.equal(await labelled(), '0');
  await page.reload();
}

async function listMessages({ page, check }: Device): Promise<void> {
  await setView(page, 'Group into conversations');
  await setView(page, 'Compact list');
  await shows(page, '10 messages');
  assert.equal((await page.locator('.mail-row').first().boundingBox())?.height, 48);
  const parts = row(page, 'Office move');
  for (const at of [0, 1]) await page.getByLabel('Select: Re: Office move').nth(at).click();
  await parts.first().click({ button: 'right' });
  await page.getByRole('menuitem', { name: 'Flag', exact: true }).click();
  await parts.getByLabel('Flagged').nth(1).waitFor();
  assert.equal(await parts.getByLabel('Flagged').count(), 2);
  await page.getByRole('checkbox', { name: 'Select all' }).click();
  await check('compact');
  await parts.last().click();
  await page.locator('.reader-pane').getByText('We have signed the lease').waitFor();
  assert.equal(await page.locator('[data-email]').count(), 1);
  await press(page.locator('.reader-pane'), 'Archive');
  await shows(page, '1 message moved to Archive');
  await shows(page, '9 messages');
  await setView(page, 'Group into conversations');
  await shows(page, '8 conversations');
}

async function notify({ page, user }: Device, demo: Demo): Promise<void> {
  await setView(page, 'Notify me');
  await page.getByRole('link', { name: 'Contacts', exact: true }).click();
  const silent = [{ flags: '\\Seen' }, { folder: 'Junk' }, { hoursAgo: 48 }].map((mail) => ({
    ...mail,
    text: 'Quiet',
  }));
  await fillMailbox(demo, [...silent, { subject: 'Parcel', text: 'Here' }], user);
  const shown = () => page.evaluate('notices.map(({ text }) => text)');
  await waitForEqual('one notification is shown', shown, ['Mara Lindqvist: Parcel']);
  await page.evaluate("notices[0].dispatchEvent(new Event('click'))");
  await page.getByRole('heading', { name: 'Parcel' }).waitFor();
}

async function forwardByRule({ page, user, other, check }: Device, demo: Demo): Promise<void> {
  await page.goto(webmailUrl(demo, '#rules'));
  await press(page, 'New rule');
  await page.getByLabel('Name', { exact: true }).fill('Orders');
  await page.getByLabel('Look at').selectOption('Subject');
  await page.getByLabel('Text', { exact: true }).fill('Order');
  await page.getByLabel('Put the message in').selectOption('A new folder…');
  await page.getByLabel('Folder name').fill('Orders');
  await page.getByLabel('Forward a copy to').fill(other);
  await page.getByLabel('Your password').fill('demo');
  await check('rule');
  await page.keyboard.press('Enter');
  await page.getByText(`move to Orders, forward to ${other}`).waitFor();
  await overImap(demo, user, 'CREATE Orders', 'RENAME Orders Projects/Sales');
  await page.reload();
  await page.getByText('move to Projects/Sales').waitFor();
  await page.goto(webmailUrl(demo, '#mail'));
  await startMessage(page, user, 'Order 7');
  await press(composerOf(page), 'Send');
  await untilStored(demo, other, 'Order 7', ['INBOX']);
  await page.locator('.folder a[aria-label="Sales, 1 unread"]').waitFor({ state: 'attached' });
}

async function showBanners({ page, other, check }: Device): Promise<void> {
  const texts = { subject: '', internal: 'Away.', external: '', answersOthers: true };
  await callAction(page, 'set-absence', { ...texts, isOn: true, fromMs: null, untilMs: Date.now() + 86_400_000 });
  await callAction(page, 'set-forwarding', { isOn: true, to: [other], keepsCopy: true, password: 'demo' });
  await page.reload();
  const banners = page.locator('.banners > div');
  await banners.getByText(`forwarded to ${other}`).waitFor();
  await row(page, 'Invoice').waitFor();
  await check('banners');
  for (const hasText of ['Automatic replies are on until', 'forwarded']) {
    await press(banners.filter({ hasText }), 'Turn off');
    await banners.filter({ hasText }).waitFor({ state: 'detached' });
  }
  const { absence, forwarding } = (await callAction(page, 'rules', {})).rules;
  assert.deepEqual([absence.isOn, absence.internal, forwarding.isOn], [false, 'Away.', false]);
}

async function goBack({ page, user, open }: Device, demo: Demo): Promise<void> {
  await open('Invoice 2041');
  const heading = page.getByRole('heading', { name: 'Invoice 2041' });
  await press(page, 'Reply');
  await composerOf(page).locator('.rich-text').fill('Paid today.');
  await page.goBack();
  await composerOf(page).waitFor({ state: 'detached' });
  await untilStored(demo, user, 'Re: Invoice 2041', ['Drafts']);
  await press(page, 'Move to');
  await page.locator('dialog').waitFor();
  await page.goBack();
  await page.locator('dialog').waitFor({ state: 'detached' });
  // A dialog that is closed by its button must not cost a second Back.
  await press(page, 'Move to');
  await press(page.locator('dialog'), 'Close');
  await page.locator('dialog').waitFor({ state: 'detached' });
  assert.ok(await heading.isVisible());
  await page.goBack();
  await heading.waitFor({ state: 'hidden' });
  await showSidebar(page);
  await page.goBack();
  await page.locator('[data-drawer=false]').waitFor();
  await page.goto(webmailUrl(demo, '#rules'));
  await press(page, 'New rule');
  await page.goBack();
  await page.getByText('move to Projects/Sales').waitFor();
}
