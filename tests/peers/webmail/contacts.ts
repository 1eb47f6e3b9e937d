/** Contacts: editing beside another device, import and export, the global address list, and the composer. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';
import { callAction, chooseCommand } from '../../support/webmail/collections.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import { checkView, logIn, openFolder, USER, type Walk } from '../../support/webmail/walk.ts';
import { composerOf, press } from '../../support/webmail/writing.ts';

const MARKUP = '<img src=x onerror=alert(1)>';
const PHOTO = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==';
const CSV = [
  'First Name,Last Name,Company,E-mail Address,Mobile Phone',
  'Zoë,Müller,Harbour Ltd,zoe@harbour.test,+44 20 7946 0001',
  ',,,,,an,unnamed,row',
  `${MARKUP},,=1+1,markup@harbour.test,`,
  ...Array.from({ length: 60 }, (_, at) => `Guest,${at + 1},,guest${at + 1}@harbour.test,`),
].join('\r\n');

const dialogOf = (page: Page) => page.locator('dialog');
const detailsOf = (page: Page) => page.getByRole('region', { name: 'Contact', exact: true });

export const walk: Walk = async (page, demo) => {
  await fillMailbox(demo, [{ from: 'Mara Lund <mara@lund.test>', subject: 'Hello', text: 'Hello' }]);
  const Identity = 'user3@example.test';
  const work = { Title: '<b>Buyer</b>', Department: 'Purchasing', Company: 'Example Ltd', Office: 'Tower 2' };
  await demo.cmdlet('Set-User', { Identity, ...work, Phone: '+49 30 1234567' });
  await demo.cmdlet('Set-UserPhoto', { Identity, PictureData: PHOTO });
  await logIn(page, demo, USER, '#contacts');
  await createAndEdit(page);
  await importAndExport(page);
  await searchAndDelete(page);
  await findColleague(page);
  await addSender(page);
};

async function createAndEdit(page: Page): Promise<void> {
  const form = dialogOf(page);
  await page.getByText('No contacts').waitFor();
  await press(page, 'New contact');
  await form.getByLabel('First name').fill('Ida');
  await form.getByLabel('Last name').fill('Berg');
  await form.getByLabel('Email 1', { exact: true }).fill('ida@berg.test');
  await press(form, 'Add postal address');
  await page.keyboard.insertText('Harbour Street 1');
  await form.getByText('More fields').click();
  await form.getByLabel('Birthday').fill('1980-04-12');
  await form.getByLabel('Year unknown').check();
  await press(form, 'Save');
  await detailsOf(page).getByText('12 April', { exact: true }).waitFor();
  await press(page, 'Edit');
  await form.getByLabel('Last name').fill('Holm');
  await editOnAnotherDevice(page);
  await press(form, 'Save');
  await form.getByText('changed on another device').waitFor();
  await checkView(page, 'contact-form');
  await press(form, 'Save');
  await detailsOf(page).getByRole('heading', { name: 'Ida Holm' }).waitFor();
  await detailsOf(page).getByRole('link', { name: '555 0100' }).waitFor();
}

async function editOnAnotherDevice(page: Page): Promise<void> {
  const route = new URLSearchParams(page.url().split('?')[1]);
  const [owner = '', name = ''] = route.get('book')!.split('/');
  const place = { collection: { owner, kind: 'addressBook', name }, name: route.get('contact')! } as const;
  const { etag, contact } = await callAction(page, 'contact', place);
  const changed = { ...contact, title: 'Pilot', phones: [{ type: 'mobile', value: '555 0100' } as const] };
  await callAction(page, 'save-contact', { ...place, etag, key: crypto.randomUUID(), contact: changed });
}

async function importAndExport(page: Page): Promise<void> {
  const dialog = dialogOf(page);
  await chooseCommand(page, 'Contacts', 'Import');
  await dialog
    .getByLabel('Contact file')
    .setInputFiles({ name: 'a.csv', mimeType: 'text/csv', buffer: Buffer.from(CSV) });
  await checkView(page, 'import');
  await press(dialog, 'Import');
  await dialog.getByText('62 added, 0 updated, 0 already there, 1 skipped.').waitFor();
  await dialog.getByRole('region', { name: 'Skipped' }).getByText('Line 3').waitFor();
  await checkView(page, 'import-report');
  await press(dialog, 'Close');
  await page.getByText('63 contacts').waitFor();
  await chooseCommand(page, 'Contacts', 'Export');
  await dialog.getByLabel('Format').selectOption('csv');
  const [download] = await Promise.all([page.waitForEvent('download'), press(dialog, 'Export')]);
  assert.equal(download.suggestedFilename(), 'Contacts.csv');
  const exported = await readFile(await download.path(), 'utf8');
  for (const text of ['Müller', 'Holm', 'guest60@harbour.test']) assert.ok(exported.includes(text), text);
}

async function searchAndDelete(page: Page): Promise<void> {
  const rows = page.locator('.contact-row');
  await checkView(page, 'contact');
  assert.ok((await rows.count()) < 40, 'Only the visible rows are rendered');
  await page.getByRole('link', { name: /guest1@/ }).press('End');
  await detailsOf(page).getByRole('heading', { name: 'Zoë Müller' }).waitFor();
  await page.getByLabel('Search contacts').fill('onerror');
  await rows.getByText(MARKUP).click();
  await press(page, 'Delete');
  await press(dialogOf(page), 'Delete');
  await page.getByText('No contact matches').waitFor();
  await page.getByLabel('Search contacts').fill('muller 79460001');
  await page.getByText('1 contact', { exact: true }).waitFor();
}

async function findColleague(page: Page): Promise<void> {
  await openFolder(page.getByRole('link', { name: 'Global address list' }));
  await page.getByLabel('Search contacts').fill('purchasing');
  await page.getByRole('link', { name: /User 3/ }).click();
  await detailsOf(page).getByText('<b>Buyer</b> · Purchasing · Example Ltd').waitFor();
  await detailsOf(page).getByRole('link', { name: '+49 30 1234567' }).waitFor();
  await detailsOf(page).getByText('Tower 2').waitFor();
  await detailsOf(page).locator('img[src^="data:image/png"]').waitFor();
  await checkView(page, 'colleague');
  await press(page, 'Write a message');
  await composerOf(page).locator('.recipient').getByText('user3@example.test').waitFor();
  const to = composerOf(page).getByLabel('To', { exact: true });
  for (const [typed, name] of [
    ['user4', /User 4/],
    ['zoe', /Zoë Müller/],
  ] as const) {
    await to.fill(typed);
    await page.getByRole('option', { name }).click();
  }
  await composerOf(page).getByText('3 recipients').waitFor({ state: 'attached' });
  await press(composerOf(page), 'Save and close');
}

async function addSender(page: Page): Promise<void> {
  const add = async (): Promise<void> => {
    await press(page, 'Message actions');
    await page.getByRole('menuitem', { name: 'Add to contacts' }).click();
  };
  await page.getByRole('link', { name: 'Mail', exact: true }).click();
  await page.getByRole('link', { name: /Hello/ }).click();
  await add();
  await press(dialogOf(page), 'Save');
  await page.getByText('The contact was saved.').waitFor();
  await add();
  await page.getByText('mara@lund.test is already in your contacts, as “Mara Lund”.').waitFor();
}
