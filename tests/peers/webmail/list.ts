/** The frame of the webmail: folders, the list, search, actions with undo, live updates and lost connections. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import type { Demo } from '../../support/demo.ts';
import { ImapClient } from '../../support/imap-client.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import {
  checkView,
  DESKTOP,
  logIn,
  openFolder,
  PHONE,
  USER,
  type Walk,
  webmailUrl,
} from '../../support/webmail/walk.ts';

const FIRST_LOAD_BYTES = 200_000;
const COLLEAGUE = 'user2@example.test';

const row = (page: Page, hasText: string) => page.locator('.mail-row a', { hasText });
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const shows = (page: Page, text: string) => page.getByText(text, { exact: true }).first().waitFor();
/** The unread count in a folder's label comes from the server, so it also proves that a change was saved. */
const folder = (page: Page, label: string) => page.locator(`.folder a[aria-label="${label}"]`).first();

export const walk: Walk = async (page, demo) => {
  await fillMailbox(demo);
  await shareFolder(demo);
  await logIn(page, demo);
  await shows(page, '8 conversations');
  const sizes = await page.evaluate<number[]>('performance.getEntries().map((entry) => entry.encodedBodySize ?? 0)');
  const loadedBytes = sizes.reduce((sum, size) => sum + size);
  assert.ok(loadedBytes > 20_000 && loadedBytes < FIRST_LOAD_BYTES, `the first load has ${loadedBytes} bytes`);
  assert.equal(await page.title(), `(3) Inbox – ${USER}`);
  await checkView(page, 'inbox');
  const steps = [useKeys, search, manageFolders, surviveErrors, scroll, markAllRead, shareStream, stayInBackground];
  for (const step of [...steps, readShared, usePhone]) await step(page, demo);
  await page.route('**/.well-known/jmap', (route) => route.fulfill({ status: 404 }));
  await page.goto(webmailUrl(demo));
  await page.locator('.shell nav > button').click();
  await page.locator('nav a[href="#senders"]').click();
  await shows(page, 'priya@example.test');
  assert.equal(await page.locator('a[href="#mail"]').count(), 0, 'without JMAP there are only the settings');
};

async function shareFolder(demo: Demo): Promise<void> {
  await fillMailbox(demo, [{ folder: 'Team', subject: 'Holiday plan', text: 'July' }], COLLEAGUE);
  await overImap(demo, COLLEAGUE, `SETACL Team ${USER} lr`);
}

async function overImap(demo: Demo, user: string, ...commands: string[]): Promise<void> {
  const client = await ImapClient.open(demo.description.address, demo.description.ports.imap);
  await client.login(user, 'demo');
  for (const command of commands) await client.ok(command);
  client.close();
}

async function folderMenu(page: Page, name: string, item: string): Promise<void> {
  await button(page, `Options for ${name}`).press('Enter');
  await page.getByRole('menuitem', { name: item }).click();
}

async function useKeys(page: Page): Promise<void> {
  // A toast stays while the pointer is on it.
  await page.mouse.move(40, DESKTOP.height - 40);
  await page.keyboard.type('j');
  // A held key acts once.
  for (const action of ['down', 'down', 'up'] as const) await page.keyboard[action]('e');
  await shows(page, '3 messages moved to Archive');
  await folder(page, 'Archive, 1 unread').waitFor();
  await page.keyboard.type('z');
  await row(page, 'Office move').click();
  await folder(page, 'Archive').waitFor();
  await folder(page, 'Inbox, 2 unread').waitFor();
  await page.keyboard.type('s');
  await row(page, 'Office move').getByLabel('Flagged').waitFor();
  await page.keyboard.type('!');
  await page.getByRole('heading', { name: 'Lunch on Friday?' }).waitFor();
  await folder(page, 'Inbox, 1 unread').waitFor();
  await button(page, 'Message actions').click();
  await page.getByRole('menuitem', { name: 'Block sender' }).click();
  await page.goBack();
  await shows(page, 'Select a conversation to read it');
  await page.keyboard.type('gjunk\n');
  await row(page, 'Office move').click();
  await button(page, 'Not junk').click();
  await shows(page, 'No messages here');
  await page.keyboard.type('?');
  await checkView(page, 'shortcuts');
  await page.keyboard.press('Escape');
}

async function search(page: Page): Promise<void> {
  const find = async (text: string): Promise<void> => {
    await page.getByRole('searchbox').fill(text);
    await page.keyboard.press('Enter');
  };
  await find('from:mara has:attachment movers');
  await page.locator('.mail-row mark', { hasText: 'movers' }).waitFor();
  await shows(page, '1 conversation');
  await page.keyboard.type('jx');
  await checkView(page, 'search');
  await find('movers before:2001-01-01');
  await shows(page, 'Nothing found');
  await openFolder(folder(page, 'Inbox, 1 unread'));
}

async function manageFolders(page: Page): Promise<void> {
  await button(page, 'New folder').click();
  await page.keyboard.type('Projects\n');
  await page.getByRole('alert').getByText('already in use').waitFor();
  await page.getByLabel('Name', { exact: true }).fill('News');
  await button(page, 'Save').click();
  await row(page, 'Your week').dragTo(folder(page, 'News'));
  await folder(page, 'News, 1 unread').dragTo(folder(page, 'Projects, 1 unread'));
  await page.getByTitle('Projects/News').waitFor();
  await folderMenu(page, 'News', 'Rename');
  await page.getByLabel('Name', { exact: true }).fill('<b>Old');
  await button(page, 'Save').click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await folderMenu(page, '<b>Old', 'Delete folder');
  await shows(page, 'Permanently delete “<b>Old” with 1 message?');
  await button(page, 'Delete').click();
  await page.getByTitle('Projects/<b>Old').waitFor({ state: 'detached' });
}

/** A write fails until the test lets it through, and is then refused. */
async function surviveErrors(page: Page): Promise<void> {
  const keys: unknown[] = [];
  let isDown = true;
  await page.route('**/jmap/api', (route) => {
    if (!route.request().postData()?.includes('Email/set')) return route.continue();
    keys.push(route.request().headers()['idempotency-key']);
    return isDown
      ? route.abort()
      : route.fulfill({ json: { methodResponses: [['error', { type: 'forbidden' }, 'call']] } });
  });
  await row(page, 'Invoice').click({ modifiers: ['ControlOrMeta'] });
  await page.keyboard.type('vproj\n');
  await shows(page, 'Reconnecting…');
  await row(page, 'Invoice').waitFor({ state: 'detached' });
  isDown = false;
  await page.getByRole('alert').getByRole('button', { name: 'Close' }).click();
  await row(page, 'Invoice').waitFor();
  assert.ok(keys.length > 1 && keys.every((key) => key !== undefined && key === keys[0]));
  await page.unrouteAll();
}

async function scroll(page: Page, demo: Demo): Promise<void> {
  const report = (n: number) => ({ folder: 'Reports', subject: `Report ${n}.`, text: 'All is well.', hoursAgo: n });
  await fillMailbox(
    demo,
    Array.from({ length: 70 }, (_, n) => report(n + 1)),
  );
  await openFolder(folder(page, 'Reports, 70 unread'));
  await page.getByLabel('Select: Report 2.').click();
  await page.locator('.rows').evaluate((list) => list.scrollTo(0, list.scrollHeight * 0.8));
  await page.getByLabel('Select: Report 60.').click({ modifiers: ['Shift'] });
  await shows(page, '59 selected');
  assert.ok((await page.locator('.mail-row').count()) < 30);
  const place = await row(page, 'Report 60.').boundingBox();
  await fillMailbox(demo, [report(0)]);
  await page.locator('[aria-posinset="61"]', { hasText: 'Report 60.' }).waitFor();
  assert.deepEqual(await row(page, 'Report 60.').boundingBox(), place);
  await button(page, 'Delete').click();
  await shows(page, '12 conversations');
  await page.getByRole('checkbox', { name: 'Select all' }).click();
  await page.getByLabel('Select: Report 65.').click();
  await page.keyboard.type('#');
  await folder(page, 'Trash, 70 unread').waitFor();
  await folderMenu(page, 'Trash', 'Empty folder');
  await shows(page, 'Permanently delete 70 messages?');
  await overImap(demo, USER, 'SELECT Trash', 'MOVE 1 Reports');
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await folder(page, 'Trash').waitFor();
  await folderMenu(page, 'Reports', 'Empty folder');
  await shows(page, 'Move 2 messages from “Reports” to Trash?');
  await button(page, 'Cancel').click();
}

/** The second time, the server responds like a copy of the last release. */
async function markAllRead(page: Page): Promise<void> {
  const unknown = { json: { methodResponses: [['error', { type: 'unknownMethod' }, 'call']] } };
  for (const isOld of [false, true]) {
    await page.route('**/jmap/api', (route) =>
      isOld && route.request().postData()?.includes('Mailbox/markRead') ? route.fulfill(unknown) : route.continue(),
    );
    await folderMenu(page, 'Reports', 'Mark all as read');
    await folder(page, 'Reports').waitFor();
    await button(page, 'Undo').click();
    await folder(page, 'Reports, 2 unread').waitFor();
    await page.unrouteAll();
  }
}

/** The newer tab takes over the event stream, and hands it back when it closes. */
async function shareStream(page: Page, demo: Demo): Promise<void> {
  const other = await page.context().newPage();
  await Promise.all([
    page.waitForEvent('requestfailed', (request) => request.url().includes('/jmap/events')),
    other.goto(webmailUrl(demo)),
  ]);
  await fillMailbox(demo, [{ folder: 'Reports', text: 'To both tabs' }]);
  for (const tab of [page, other]) await folder(tab, 'Reports, 3 unread').waitFor();
  await other.close();
  await fillMailbox(demo, [{ folder: 'Reports', text: 'To the remaining tab' }]);
  await folder(page, 'Reports, 4 unread').waitFor();
}

/** In the background, only the counts follow new mail. */
async function stayInBackground(page: Page, demo: Demo): Promise<void> {
  const setHidden = (value: boolean) =>
    page.evaluate(`Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'))`);
  await openFolder(folder(page, 'Reports, 4 unread'));
  await row(page, 'To the remaining tab').waitFor();
  await setHidden(true);
  const queries: string[] = [];
  page.on('request', (request) => request.postData()?.includes('Email/query') && queries.push(request.url()));
  for (const unread of [5, 6]) {
    await fillMailbox(demo, [{ folder: 'Reports', text: `Unseen ${unread}` }]);
    await folder(page, `Reports, ${unread} unread`).waitFor();
  }
  assert.deepEqual(queries, []);
  await setHidden(false);
  await row(page, 'Unseen 6').waitFor();
}

async function readShared(page: Page): Promise<void> {
  await openFolder(folder(page, 'Team, 1 unread'));
  await row(page, 'Holiday plan').click();
  await page.getByRole('heading', { name: 'Holiday plan' }).waitFor();
  await shows(page, 'Read-only');
  await shows(page, `Team · ${COLLEAGUE}`);
  const buttons = page.locator('.action-bar button');
  assert.equal(await buttons.count(), await buttons.and(button(page, 'Copy to')).count(), 'she can only copy');
}

async function usePhone(page: Page): Promise<void> {
  await page.setViewportSize(PHONE);
  await page.evaluate("localStorage.setItem('holdfast-language', 'de')");
  await page.reload();
  await page.getByRole('heading', { name: 'Holiday plan' }).waitFor();
  await page.emulateMedia({ colorScheme: 'dark' });
  await button(page, 'Ordner').click();
  await checkView(page, 'german-folders');
  await openFolder(folder(page, 'Posteingang'));
  await row(page, 'Invoice').click();
  await row(page, 'Contract').waitFor({ state: 'hidden' });
  await button(page, 'Archivieren').click();
  await row(page, 'Contract').waitFor();
  await checkView(page, 'german-list');
}
