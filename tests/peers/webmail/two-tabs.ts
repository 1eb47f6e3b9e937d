/** Two tabs open each form. The first saves, and the second must neither undo that nor lose its own input. */
import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import { eventText } from '../../../src/dav/testing/dav-world.ts';
import type { Demo } from '../../support/demo.ts';
import { callAction, chooseCommand, post } from '../../support/webmail/collections.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import { checkView, logIn, USER, type Walk, webmailUrl } from '../../support/webmail/walk.ts';
import { press } from '../../support/webmail/writing.ts';

interface Tabs {
  readonly one: Page;
  readonly other: Page;
  /** Opens the view in both, and takes these steps in each. */
  readonly open: (fragment: string, steps?: (page: Page) => Promise<unknown>) => Promise<void>;
}

export const walk: Walk = async (one, demo) => {
  await fillMailbox(demo, [{ subject: 'Filed', folder: 'Projects' }]);
  await logIn(one, demo, USER, '#rules');
  const tabs = tabsOf(one, await one.context().newPage(), demo);
  for (const step of [rules, forwarding, replies, signature, names, contacts, event, task, publishing])
    await step(tabs);
};

function tabsOf(one: Page, other: Page, demo: Demo): Tabs {
  const open: Tabs['open'] = async (fragment, steps) => {
    for (const page of [one, other]) {
      await page.goto(webmailUrl(demo, fragment));
      await steps?.(page);
    }
  };
  return { one, other, open };
}

const field = (page: Page, label: string): Locator => page.getByLabel(label, { exact: true });
const alertOf = (page: Page, hasText: string | RegExp) => page.getByRole('alert').filter({ hasText }).waitFor();

async function fill(page: Page, texts: Readonly<Record<string, string>>): Promise<void> {
  for (const [label, text] of Object.entries(texts)) await field(page, label).fill(text);
}

/** A dialog closes, and a page confirms. */
async function save(page: Page, texts: Readonly<Record<string, string>> = {}): Promise<void> {
  await fill(page, texts);
  const isDialog = (await page.locator('dialog').count()) > 0;
  await press(page, 'Save');
  await (isDialog ? page.locator('dialog').waitFor({ state: 'detached' }) : page.locator('.notice.good').waitFor());
}

/** Both tabs write into `shared`, and only the first into `theirs`. The second then has all that it did not replace. */
async function collide({ one, other }: Tabs, shared: string, theirs: Readonly<Record<string, string>> = {}) {
  await save(one, { [shared]: 'First', ...theirs });
  await fill(other, { [shared]: 'Second' });
  await press(other, 'Save');
  await alertOf(other, /Not saved.*That will replace “First”/);
  for (const [label, text] of Object.entries({ ...theirs, [shared]: 'Second' }))
    assert.equal(await field(other, label).inputValue(), text);
}

async function rules(tabs: Tabs): Promise<void> {
  const { one, other } = tabs;
  const stored = async () => (await callAction(one, 'rules', {})).rules.rules.map(({ name }) => name);
  const remove = async (page: Page, name: string): Promise<void> => {
    await press(page, `Delete ${name}`);
    await press(page, `Yes, delete ${name}`);
  };
  await tabs.open('#rules', (page) => press(page, 'New rule'));
  await fill(one, { Name: 'Away', Text: 'a', 'Forward a copy to': 'user2@example.test' });
  await save(one, { 'Your password': 'demo' });
  await save(other, { Name: 'Bills', Text: 'b' });
  assert.deepEqual(await stored(), ['Away', 'Bills']);
  await press(other, 'Edit Bills');
  await remove(one, 'Away');
  await alertOf(one, 'Nothing was changed');
  await one.getByRole('button', { name: 'Edit Bills' }).waitFor();
  await remove(one, 'Away');
  await one.getByText('The rule is deleted').waitFor();
  await press(one, 'Edit Bills');
  await field(one, 'Flag it').check();
  await collide(tabs, 'Name');
  assert.ok(await field(other, 'Flag it').isChecked());
  await checkView(other, 'rule-conflict');
  await save(other);
  assert.deepEqual(await stored(), ['Second']);
}

async function forwarding(tabs: Tabs): Promise<void> {
  const { one, other } = tabs;
  await tabs.open('#forwarding', (page) => field(page, 'To').waitFor());
  for (const To of ['user3@example.test', 'user2@example.test']) await save(one, { To });
  await field(other, 'Keep a copy in my mailbox').uncheck();
  await press(other, 'Save');
  await alertOf(other, 'Not saved');
  await save(other);
  const { rules: now } = await callAction(one, 'rules', {});
  assert.deepEqual(now.forwarding, { isOn: false, to: ['user2@example.test'], keepsCopy: false });
}

async function replies(tabs: Tabs): Promise<void> {
  await tabs.open('#replies', (page) => field(page, 'Message').waitFor());
  await collide(tabs, 'Message', { Subject: 'Away' });
  await save(tabs.other);
  const { subject, internal } = (await callAction(tabs.one, 'rules', {})).rules.absence;
  assert.deepEqual([subject, internal], ['Away', 'Second']);
}

async function signature(tabs: Tabs): Promise<void> {
  const { one, other } = tabs;
  await tabs.open('#identities', (page) => field(page, 'Signature').waitFor());
  await fill(one, { Signature: 'Regards' });
  await collide(tabs, 'Sender name');
  await save(other);
  await save(other, { 'Sender name': 'Third' });
  await one.reload();
  await field(one, 'Signature').getByText('Regards').waitFor();
  assert.equal(await field(one, 'Sender name').inputValue(), 'Third');
}

/** Of a folder, a label and a calendar. */
async function names(tabs: Tabs): Promise<void> {
  const { one, other } = tabs;
  await callAction(one, 'save-label', { keyword: 'work', name: 'Work', colour: '#2374d0' });
  const menus = [
    ['Projects', 'Rename'],
    ['Work', 'Edit label'],
  ];
  for (const [name = '', command = ''] of menus) {
    await tabs.open('#mail', async (page) => {
      await page.getByRole('button', { name: `Options for ${name}` }).press('Enter');
      await page.getByRole('menuitem', { name: command }).click();
    });
    await collide(tabs, 'Name');
    await save(other);
  }
  await one.getByRole('button', { name: 'Options for Second' }).nth(1).waitFor({ state: 'attached' });
  await tabs.open('#calendar', (page) => chooseCommand(page, 'Calendar', 'Name and colour'));
  await one.getByRole('radio').last().check();
  await collide(tabs, 'Name');
  await save(other);
  const { collections } = await callAction(one, 'collections', {});
  assert.equal(collections.find(({ displayName }) => displayName === 'Second')?.colour, '#64748b');
}

async function contacts(tabs: Tabs): Promise<void> {
  const { one, other } = tabs;
  const card = (name: string, line: string) =>
    `BEGIN:VCARD\r\nVERSION:3.0\r\nUID:${name}\r\nFN:${name}\r\n${line}\r\nEND:VCARD\r\n`;
  const file = card('Ida', 'TEL:1') + card('Ole', 'TEL:2') + card('Board', 'X-ADDRESSBOOKSERVER-KIND:group');
  await post(one, '/transfer/import?kind=addressBook&name=default', file);
  const edit = (name: string) =>
    tabs.open('#contacts', async (page) => {
      await page.locator('.contact-row', { hasText: name }).click();
      await page.getByRole('heading', { name }).waitFor();
      await press(page, 'Edit');
    });
  await edit('Board');
  await one.getByRole('checkbox', { name: 'Ida' }).check();
  await other.getByRole('checkbox', { name: 'Ole' }).check();
  await collide(tabs, 'Name');
  await save(other);
  await other.locator('.group-members li').nth(1).waitFor();
  await edit('Ida');
  await collide(tabs, 'Last name', { 'Phone 1': '555' });
  await save(other);
  await other.getByRole('link', { name: '555', exact: true }).waitFor();
}

async function event(tabs: Tabs): Promise<void> {
  const { one, other } = tabs;
  const show = (page: Page, hasText: string) => page.locator('.event', { hasText }).click();
  await post(one, '/transfer/import?kind=calendar&name=default', eventText('review', 'SUMMARY:Review'));
  await tabs.open('#calendar?view=week&date=2027-01-04', async (page) => {
    await show(page, 'Review');
    await press(page.locator('dialog'), 'Edit');
  });
  await collide(tabs, 'Notes', { Title: 'Audit' });
  await checkView(other, 'event-conflict');
  await show(one, 'Audit');
  await press(one.locator('dialog'), 'Delete');
  await press(one.getByRole('dialog', { name: 'Delete event' }), 'Delete');
  await one.locator('.event').waitFor({ state: 'detached' });
  await press(other, 'Save');
  await alertOf(other, 'was deleted');
  await save(other);
  await show(other, 'Audit');
  await other.locator('dialog').getByText('Second', { exact: true }).first().waitFor();
  await press(other.locator('dialog'), 'Close');
}

async function task(tabs: Tabs): Promise<void> {
  const file = eventText('task', 'SUMMARY:Order')
    .replaceAll('VEVENT', 'VTODO')
    .replace(/DTSTART.*PT1H\r\n/s, '');
  await post(tabs.one, '/transfer/import?kind=calendar&name=default', file);
  await tabs.open('#calendar?view=tasks', async (page) => {
    await page.reload();
    await press(page, 'Order');
  });
  await collide(tabs, 'Notes', { Title: 'Order paper' });
  await checkView(tabs.other, 'task-conflict');
  await save(tabs.other);
  await tabs.other.getByRole('button', { name: /Order paper.*Second/ }).waitFor();
}

async function publishing(tabs: Tabs): Promise<void> {
  const { one, other } = tabs;
  const { owner, kind, name } = (await callAction(one, 'collections', {})).collections.find(({ colour }) => colour)!;
  const collection = { owner, kind, name };
  await callAction(one, 'publish', { collection, detail: 'full', renews: false, password: 'demo' });
  await chooseCommand(other, 'Second', 'Share');
  await fill(other, { 'Your password': 'demo' });
  await callAction(one, 'unpublish', { collection });
  await press(other, 'Show link');
  await alertOf(other, 'publishing was ended');
  assert.equal((await callAction(one, 'publication', { collection })).published, null);
}
