/** Reading attachments, Outlook's history, signed mail, bounces and senders' requests, on a laptop and a phone. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Locator, Page } from 'playwright-core';
import type { Demo } from '../../support/demo.ts';
import { waitFor } from '../../support/wait.ts';
import { callAction } from '../../support/webmail/collections.ts';
import { type Device, onBothDevices } from '../../support/webmail/devices.ts';
import { fillMailbox, PICTURE, type SampleMail } from '../../support/webmail/sample-mail.ts';
import { unusualForms } from '../../support/webmail/unusual-mail.ts';
import { logIn, type Walk, webmailUrl } from '../../support/webmail/walk.ts';
import { composerOf, press, pressBelowConversation, untilStored } from '../../support/webmail/writing.ts';

const SHOP = { from: 'news@shop.test', html: '<p>New this week</p><img src="https://shop.test/a.png" width="300">' };

const letterOf = (page: Page) => page.getByRole('article').last();
const frameOf = (page: Page) => page.frameLocator('.mail-frame');

function mailsFor({ other }: Device, pdf: Buffer): SampleMail[] {
  const attachments = [
    { filename: 'bill.pdf', content: pdf },
    { filename: 'damaged.pdf', content: 'Not a PDF' },
    { filename: 'Bill.pdf', content: 'The second bill' },
  ];
  const unsubscribe = `<mailto:${other}?subject=leave%20now>, <https://shop.test/leave>`;
  return [
    ...unusualForms,
    { subject: 'Our order', text: 'One more line of the terms.\n'.repeat(60), attachments },
    { ...SHOP, subject: 'Spring offers', headers: { 'List-Unsubscribe': unsubscribe } },
    { ...SHOP, subject: 'Summer offers', headers: { 'List-Unsubscribe': '<https://shop.test/leave>' } },
    ...['Please confirm', 'Confirm again'].map((subject) => ({
      subject,
      messageId: `<${subject.replace(' ', '.')}@far.test>`,
      text: 'Did you get this?',
      headers: { 'Disposition-Notification-To': other },
    })),
  ];
}

export const walk: Walk = async (blank, demo) => {
  await blank.setContent(`<h1>Invoice 2041</h1><p>Due in 30 days</p><img width="500" src="data:image/png;base64,${PICTURE.toString('base64')}">
    <h1 style="break-before: page">Terms</h1>`);
  const pdf = await blank.pdf({ margin: { top: '2cm', left: '2cm' } });
  await onBothDevices(blank, async (device) => {
    const { page, user } = device;
    const mails = mailsFor(device, pdf).map((mail, index, all) => ({ ...mail, hoursAgo: all.length - index }));
    await fillMailbox(demo, mails, user);
    await logIn(page, demo, user);
    await receipts(device, demo);
    await newsletters(device, demo);
    await attachments(device);
    await hiddenTexts(device);
    await printWideTable(device);
    await history(device);
  });
};

async function attachments({ page, open, check }: Device): Promise<void> {
  await open('Our order');
  const [files, text] = await Promise.all(
    ['.letter-files', '.letter-text'].map((each) => page.locator(each).boundingBox()),
  );
  assert.ok(files!.y < text!.y);
  await check('attachments');
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Download all')]);
  assert.equal(download.suggestedFilename(), 'Our order.zip');
  assert.match(readFileSync(await download.path(), 'latin1'), /^PK.*bill\.pdf%PDF.*Bill \(2\)\.pdfThe second bill/s);
  await page.getByRole('button', { name: /^bill\.pdf/ }).click();
  const viewer = page.frameLocator('dialog iframe');
  await viewer.getByText('Invoice 2041').waitFor();
  await viewer.getByText('Page 1 / 2').waitFor();
  assert.equal(await viewer.locator('body').evaluate(() => Reflect.get(globalThis, 'origin')), 'null');
  await check('pdf');
  await viewer.getByLabel('Zoom in').click();
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: /^damaged\.pdf/ }).click();
  await page.getByRole('dialog').getByText('no preview').waitFor();
  await page.keyboard.press('Escape');
}

async function assertFolded(message: Locator, reply: string): Promise<void> {
  assert.equal((await message.innerText()).replace(/\s+/g, ' ').trim(), `${reply} Quoted text`);
}

async function history({ page, open, check }: Device): Promise<void> {
  await open('FW: Parking');
  await letterOf(page).getByText('The forwarded words.').waitFor();
  await open('RE: Keys');
  await letterOf(page).getByText('Quoted text').waitFor();
  await assertFolded(page.locator('.letter-text'), 'At the desk.');
  await open('RE: Lease');
  await frameOf(page).getByText('Quoted text').waitFor();
  await assertFolded(frameOf(page).locator('body'), 'Agreed.');
  for (const place of [letterOf(page), page.locator('.list-pane')])
    for (const mark of ['High importance', 'Answered'])
      assert.equal(await place.locator(`[aria-label="${mark}"]`).count(), 1);
  await check('history');
  await frameOf(page).getByText('Quoted text').click();
  await frameOf(page).getByText('The oldest words.').waitFor();
}

async function hiddenTexts({ page, open, check }: Device): Promise<void> {
  for (const [subject, text] of [
    ['Undeliverable', 'Not delivered to jo@far.test. The address does not exist.550 <b>No such user</b>'],
    ['Secret', 'encrypted with S/MIME'],
    ['Empty HTML', 'Only in the plain text.'],
    ['Signed offer', 'We accept your offer.'],
  ] as const) {
    await open(subject);
    await letterOf(page).getByText(text).waitFor();
    await check(subject.replace(' ', '-'));
  }
  await letterOf(page).getByText('does not check it').waitFor();
  await page.getByRole('button', { name: /^terms\.txt/ }).click();
  await page.getByRole('dialog').getByText('The signed terms').waitFor();
  await page.keyboard.press('Escape');
  await pressBelowConversation(page, 'Forward');
  for (const text of ['We accept your offer.', 'terms.txt']) await composerOf(page).getByText(text).waitFor();
  await press(composerOf(page), 'Discard');
}

async function printWideTable({ page, open }: Device): Promise<void> {
  await open('Wide table');
  await press(page, 'Print conversation');
  const last = page.frameLocator('.print-frame').getByText('Column 24');
  // The width of Letter on its side, within the default margins.
  const fits = () => last.evaluate((cell) => cell.getBoundingClientRect().right <= 980 || undefined);
  await waitFor('the last column is on the paper', fits);
}

async function newsletters({ page, other, open, check }: Device, demo: Demo): Promise<void> {
  const requested: string[] = [];
  await page.context().route('https://shop.test/**', (route) => {
    requested.push(new URL(route.request().url()).pathname);
    return route.fulfill({ body: PICTURE, contentType: 'image/png' });
  });
  await open('Summer offers');
  await page.getByRole('button', { name: 'Always from this sender' }).waitFor();
  await check('newsletter');
  assert.equal(requested.length, 0);
  await press(page, 'Unsubscribe');
  await check('unsubscribe-page');
  const [tab] = await Promise.all([page.context().waitForEvent('page'), page.getByText('Open the page').click()]);
  await tab.waitForURL('https://shop.test/leave');
  await tab.close();
  await press(page, 'Always from this sender');
  await frameOf(page).locator('img[src^="https:"]').waitFor();
  assert.deepEqual((await callAction(page, 'senders', {})).allowed, []);
  await page.reload();
  await letterOf(page).waitFor();
  await open('Spring offers');
  await frameOf(page).locator('img[src^="https:"]').waitFor();
  await press(page, 'Unsubscribe');
  await check('unsubscribe-mail');
  await press(page.getByRole('dialog'), 'Unsubscribe');
  await letterOf(page).getByText('You have asked to be removed').waitFor();
  await untilStored(demo, other, 'leave now', ['INBOX']);
  const before = page.url();
  await page.goto(webmailUrl(demo, '#senders'));
  await page.getByRole('button', { name: /^Remove .*@shop\.test/ }).waitFor();
  await check('picture-senders');
  await page.goto(before);
}

async function receipts({ page, user, other, open, check }: Device, demo: Demo): Promise<void> {
  const question = page.getByText(`${other} asks for a read receipt`);
  await open('Confirm again');
  await press(page, 'Ignore');
  await question.waitFor({ state: 'detached' });
  await open('Please confirm');
  await question.waitFor();
  await check('receipt');
  await press(page, 'Send receipt');
  await question.waitFor({ state: 'detached' });
  const { headers, attachments } = (await untilStored(demo, other, 'Read: Please confirm', ['INBOX']))[0]!;
  const fields = Object.fromEntries(headers.map(({ key, value }) => [key, value]));
  assert.match(fields['content-type'] ?? '', /^multipart\/report;\s+report-type="?disposition-notification/);
  assert.equal(fields['return-path'], '<>');
  const report = Buffer.from(attachments[0]!.content as ArrayBuffer).toString();
  assert.match(
    report,
    new RegExp(`${user}\\s+Original-Message-ID: <Please.confirm@far.test>\\s+Disposition: .*displayed`),
  );
  await untilStored(demo, other, 'Read: Confirm again', []);
  await untilStored(demo, user, 'Read: Please confirm', []);
}
