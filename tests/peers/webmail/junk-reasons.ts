/** Each message in Junk says why it is there, in English and in German, whatever its sender claims. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { callAction } from '../../support/webmail/collections.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import { receive, startFilter } from '../../support/webmail/spam.ts';
import { checkView, inGerman, logIn, openFolder, type Walk } from '../../support/webmail/walk.ts';

const CLAIM = `Return-Path: <>\r\nDelivered-To: x@example.test\r\nX-Junk-Reason: virus; x\r\nReceived: by hub\r\n`;

export const walk: Walk = async (page, demo, t) => {
  await startFilter(demo, t);
  await logIn(page, demo);
  await callAction(page, 'add-senders', { list: 'blocked', text: 'pest@far.test' });
  const conditions = [{ field: 'subject', test: 'contains', text: 'Newsletter' }] as const;
  const rule = { name: 'News', isOn: true, needsAll: true, conditions, folder: 'Junk', marksRead: false, flags: false };
  await callAction(page, 'set-rules', { rules: [rule] });
  await receive(demo, [
    { subject: 'Our offer', fields: CLAIM },
    { subject: 'Invoice', text: 'infected' },
    { subject: 'Again', sender: 'pest@far.test' },
    { subject: 'Newsletter' },
  ]);
  await fillMailbox(demo, [{ raw: `${CLAIM}Subject: Uploaded\r\n\r\nx`, folder: 'Junk' }]);
  await openFolder(page.locator('.folder').getByRole('link', { name: /^Junk/ }));
  assert.match(await reasonOf(page, 'Invoice'), /It has a virus\. Do not open its attachments\. \(Test\.Virus\)/);
  assert.match(await reasonOf(page, 'Again'), /The sender was on this mailbox’s list of blocked senders\.$/);
  assert.match(await reasonOf(page, 'Newsletter'), /One of this mailbox’s rules has filed it here\.$/);
  assert.match(await reasonOf(page, 'Uploaded'), /The server has recorded no reason/);
  assert.deepEqual((await reasonOf(page, 'Our offer')).split(/\n+/), [
    'Why this message is in Junk',
    'The spam filter has given it 10.3 points. Spam begins at 6.',
    'The sending server has no proper name (HFILTER_HOSTNAME_UNKNOWN)',
    'Its header is incomplete or faulty (MISSING_MID)',
    'Other checks have matched (LOCAL_RULE)',
  ]);
  await checkView(page, 'junk-reason');
  await inGerman(page, demo, new URL(page.url()).hash, async (phone) => {
    await phone.getByText('Der Spamfilter hat ihr 10,3 Punkte gegeben. Ab 6 gilt').waitFor();
    await checkView(phone, 'junk-reason-german');
  });
};

async function reasonOf(page: Page, subject: string): Promise<string> {
  await page.locator('.rows').getByText(subject).click();
  await page.getByRole('heading', { name: subject }).waitFor();
  return await page.getByRole('note').filter({ hasText: 'Why this message is in Junk' }).innerText();
}
