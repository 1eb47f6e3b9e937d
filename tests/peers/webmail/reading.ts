/** Reading conversations, HTML mail and attachments, and the choice of language and theme. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import type { Demo } from '../../support/demo.ts';
import { waitFor } from '../../support/wait.ts';
import { fillMailbox, newsletter, officeMove, PICTURE, type SampleMail } from '../../support/webmail/sample-mail.ts';
import { checkView, logIn, USER, type Walk, webmailUrl } from '../../support/webmail/walk.ts';

const SVG = '<svg xmlns="http://www.w3.org/2000/svg"><script>localStorage.clear()</script></svg>';
const COVERING = 'One more thing<div style="position: fixed; inset: -9000px 0 100%; background: white"></div>';

const unusualMail: readonly SampleMail[] = [
  {
    subject: 'Files',
    text: '<b>Not bold</b>, write to help@example.test.',
    attachments: [
      { filename: 'chart.png', content: PICTURE },
      { filename: 'disguised.png', content: SVG },
      { filename: 'drawing.svg', content: SVG },
      { filename: 'earlier.eml', content: 'From: tom@okafor.test\r\nSubject: Earlier\r\n\r\nThe inner text\r\n' },
    ],
  },
  {
    raw: `Return-Path: <x@far.test>\nDelivered-To: ${USER}\nAuthentication-Results: example.test; dmarc=fail (p=NONE)
Received: from far.test\nFrom: Your Bank <service@bank.test>\nSender: x@far.test\nTo: ${USER}\nSubject: Urgent
Content-Type: text/plain; format=flowed; delsp=yes\n\nConfirm your acc \nount today.\n`,
  },
  { subject: 'Long log', text: `${`line${' '.repeat(900)}.\n`.repeat(300)}The last line` },
];

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });
const frameOf = (page: Page) => page.locator('.mail-frame').first().contentFrame();

async function open(page: Page, subject: string): Promise<void> {
  await page.getByRole('link', { name: subject }).first().click();
  await page.getByRole('heading', { name: subject, level: 2 }).waitFor();
}

async function saved(page: Page, name: string): Promise<readonly [name: string, text: string]> {
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, name).click()]);
  return [download.suggestedFilename(), readFileSync(await download.path(), 'utf8')];
}

export const walk: Walk = async (page, demo) => {
  await fillMailbox(demo, [...officeMove, newsletter, ...unusualMail]);
  await logIn(page, demo, USER, 'account');
  await page.getByRole('link', { name: 'Back to mail' }).click();
  await conversation(page, demo);
  await remotePictures(page);
  await attachments(page);
  await warningsAndLimits(page);
  await page.goto(webmailUrl(demo, '#mail?search=movers'));
  await open(page, 'Office move');
  await frameOf(page).locator('mark', { hasText: 'movers' }).waitFor();
  await languageAndTheme(page, demo);
};

async function conversation(page: Page, demo: Demo): Promise<void> {
  await open(page, 'Office move');
  await frameOf(page).getByText('13 and 14 March').waitFor();
  const messages = page.getByRole('article');
  assert.equal(await page.locator('.letter-head[aria-expanded=false]').count(), 2);
  await messages.nth(1).getByRole('button').click();
  await messages.getByRole('link', { name: 'https://wiki.example.test/move', exact: true }).waitFor();
  assert.equal(await messages.locator('blockquote').isVisible(), false);
  await checkView(page, 'conversation');
  await frameOf(page).getByText('Quoted text').click();
  await frameOf(page).getByText('The second weekend').waitFor();
  const fits = () =>
    frameOf(page)
      .locator('html')
      .evaluate((root) => root.scrollHeight <= root.clientHeight || undefined);
  await waitFor('the frame has grown', fits);

  await fillMailbox(demo, [
    { subject: 'Re: Office move in March', references: '<move-1@nordlicht.test>', html: COVERING },
  ]);
  await messages.nth(3).frameLocator('.mail-frame').getByText('One more thing').waitFor();
  // The focus is still in the frame.
  await page.keyboard.press('Control+p');
  for (const text of ['13 and 14 March', 'Budget.csv', 'One more thing'])
    await page.frameLocator('.print-frame').getByText(text).waitFor({ state: 'attached' });
  const isOnTop = await page
    .frameLocator('.print-frame')
    .locator('h1')
    .evaluate((title) => {
      Object.assign(title.ownerDocument.defaultView.frameElement, { inert: false });
      const { x, y } = title.getBoundingClientRect();
      return title.ownerDocument.elementFromPoint(x + 2, y + 2) === title;
    });
  assert.ok(isOnTop, 'a message cannot cover what is printed above it');
}

async function remotePictures(page: Page): Promise<void> {
  let requests = 0;
  await page.route('https://harbour.test/**', (route) => {
    requests++;
    return route.fulfill({ body: PICTURE });
  });
  await open(page, 'Your week at the harbour');
  await frameOf(page).locator('img[src^="blob:"]').waitFor();
  await button(page, 'Load pictures').waitFor();
  assert.deepEqual([requests, await button(page, 'Download chart.png').count()], [0, 0]);
  await button(page, 'Load pictures').click();
  await waitFor('the picture is requested', async () => requests > 0 || undefined);
}

async function attachments(page: Page): Promise<void> {
  await page.evaluate(`{
    const create = URL.createObjectURL;
    globalThis.urlTypes = new Set();
    URL.createObjectURL = (blob) => urlTypes.add(blob.type) && create(blob);
  }`);
  await open(page, 'Files');
  await page.getByRole('article').getByText('<b>Not bold</b>').waitFor();
  assert.deepEqual(await saved(page, 'Download drawing.svg'), ['drawing.svg', SVG]);
  const dialog = page.getByRole('dialog');
  for (const [file, shown] of [
    ['chart', dialog.getByAltText('chart.png')],
    ['disguised', dialog.getByText('no preview')],
    ['earlier', dialog.getByText('The inner text')],
  ] as const) {
    await button(page, new RegExp(`^${file}`)).click();
    await shown.waitFor();
    if (file === 'earlier') await checkView(page, 'attached-message');
    await page.keyboard.press('Escape');
  }
  assert.deepEqual(await page.evaluate('[...urlTypes].sort()'), ['application/octet-stream', 'image/png']);
}

async function warningsAndLimits(page: Page): Promise<void> {
  const message = page.getByRole('article');
  await open(page, 'Urgent');
  for (const text of ['failed the DMARC check', 'x@far.test on behalf of Your Bank', 'Confirm your account today.'])
    await message.getByText(text).waitFor();
  await message.getByText(`to ${USER}`).click();
  await checkView(page, 'warnings');
  await button(page, 'Message actions').click();
  await page.getByRole('menuitem', { name: 'Show source' }).click();
  await page.getByRole('dialog').getByText('Return-Path: <x@far.test>').waitFor();
  assert.match((await saved(page, 'Download')).join(' '), /^Urgent\.eml Return-Path: .*today\.\s+$/s);
  await page.keyboard.press('Escape');

  await open(page, 'Long log');
  await button(page, 'Show more').click();
  await message.getByText('The last line').waitFor();
}

async function languageAndTheme(page: Page, demo: Demo): Promise<void> {
  await page.goto(webmailUrl(demo, '#appearance'));
  await page.getByLabel('Theme', { exact: true }).selectOption('Dark');
  await page.getByLabel('Language', { exact: true }).selectOption('Deutsch');
  await page.getByRole('link', { name: 'Blockierte Absender' }).click();
  await page.getByLabel('Zu blockierende Absender').fill('not an address');
  await button(page, 'Blockieren').click();
  await page.getByRole('alert').getByText('Ein Eintrag ist ungültig').waitFor();
  assert.equal(await page.evaluate('getComputedStyle(document.body).colorScheme'), 'dark');
  await checkView(page, 'settings-german');
}
