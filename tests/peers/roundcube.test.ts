/** Real Roundcube in a real browser, set up as docs/guide/roundcube.md says. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { openBrowser } from '../support/console-page.ts';
import type { Demo } from '../support/demo.ts';
import { startRoundcube } from '../support/roundcube.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { skipWithout } from '../support/skip-without.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const skip = skipWithout(['php8.2', 'chromium']);
const [ANNA, BO] = ['user1@example.test', 'user2@example.test'];

async function send({ description: { address, ports } }: Demo, subject: string, fields = ''): Promise<void> {
  const client = new SmtpClient({ address, port: ports.lmtp, protocol: 'lmtp' });
  const message = `${fields}From: ${BO}\r\nTo: ${ANNA}\r\nSubject: ${subject}\r\n\r\nHello.\r\n`;
  assert.deepEqual(await client.send({ sender: BO, recipients: [ANNA] }, Buffer.from(message)), ['acknowledged']);
  client.close();
}

async function shows(page: Page, subjects: readonly string[]): Promise<void> {
  await waitFor(`the list shows ${subjects.join()}`, async () => {
    const shown = await page.locator('#messagelist span.subject a span').allTextContents();
    return String(shown) === String(subjects) || undefined;
  });
}

async function listBy(page: Page, options: Readonly<Record<string, string>>): Promise<void> {
  await page.locator('#messagelist-header a.options').click();
  for (const [name, value] of Object.entries(options))
    await page.selectOption(`.ui-dialog select[name=${name}]`, value);
  await page.locator('.ui-dialog button.mainaction').click();
}

test('Roundcube: sorts, shows threads, and sets a filter and an absence note that work', { skip }, async (t) => {
  const demo = await sharedDemo(t);
  await send(demo, 'Pears', 'Message-ID: <1@x>\r\n');
  await send(demo, 'Apples');
  await send(demo, 'Zucchini');
  await send(demo, 'Re: Pears', 'In-Reply-To: <1@x>\r\n');
  const roundcube = await startRoundcube(demo);
  t.after(() => roundcube.stop());
  const browser = await openBrowser();
  t.after(() => browser.close());
  const page = await browser.newPage({ viewport: { width: 1400, height: 900 }, locale: 'en-US' });
  page.setDefaultTimeout(HANG_LIMIT_MS);
  await page.goto(roundcube.url);
  await page.fill('#rcmloginuser', ANNA);
  await page.fill('#rcmloginpwd', 'demo');
  await page.click('#rcmloginsubmit');
  await shows(page, ['Re: Pears', 'Zucchini', 'Apples', 'Pears']);
  await listBy(page, { sort_col: 'subject', sort_ord: 'ASC' });
  await shows(page, ['Apples', 'Pears', 'Re: Pears', 'Zucchini']);
  await listBy(page, { mode: 'threads' });
  await page.locator('#messagelist tr.thread').first().waitFor();
  assert.equal(await page.locator('#messagelist tr.message:visible').count(), 3, 'the reply is folded into its thread');

  await page.goto(`${roundcube.url}?_task=settings&_action=plugin.managesieve`);
  await page.locator('#layout-content a.create, #toolbar-menu a.create').first().click();
  const form = page.frameLocator('#filter-box');
  await form.locator('#_name').fill('Invoices');
  await form.locator('#rule_target0_list input').fill('Rechnung für');
  await form.locator('#action_mailbox0').selectOption('Archive');
  await form.locator('button.submit').click();
  await page.locator('#filterslist').getByText('Invoices').waitFor();

  await page.goto(`${roundcube.url}?_task=settings&_action=plugin.managesieve-vacation`);
  await page.fill('#vacation_subject', 'Away');
  await page.fill('#vacation_reason', 'Zurück am Montag.');
  await page.selectOption('#vacation_status', 'on');
  await page.locator('button.submit').click();
  await page.locator('#messagestack .confirmation').waitFor();
  await send(demo, '=?utf-8?q?Rechnung_f=C3=BCr_Mai?=');
  await page.goto(`${roundcube.url}?_task=mail&_mbox=Archive`);
  await shows(page, ['Rechnung für Mai']);
  await waitFor('Bo has the absence note', async () => {
    const [bo] = await demo.cmdlet('Get-Mailbox', { Identity: BO });
    return bo?.['ItemCount'] === 1 || undefined;
  });
  assert.doesNotMatch(roundcube.errors(), /IMAP Error|sieve/i);
});
