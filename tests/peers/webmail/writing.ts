/** Replying beside the open mail, formatting, signatures, groups and sending later, on a laptop and a phone. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import type { Demo } from '../../support/demo.ts';
import { waitForEqual } from '../../support/wait.ts';
import { post } from '../../support/webmail/collections.ts';
import { type Device, onBothDevices } from '../../support/webmail/devices.ts';
import { fillMailbox, PICTURE } from '../../support/webmail/sample-mail.ts';
import { logIn, openFolder, type Walk, webmailUrl } from '../../support/webmail/walk.ts';
import {
  composerOf,
  paste,
  press,
  pressBelowConversation,
  startMessage,
  untilStored,
} from '../../support/webmail/writing.ts';

const QUESTIONS = `<style><!-- p.MsoNormal {margin:0cm; font-family:"Calibri",sans-serif} .warn {color:#c00000}
  p {color:navy; position:relative} --></style><div class=WordSection1>
  <p class=MsoNormal>Can you sign by Friday?</p><p class="MsoNormal warn">Who pays the movers?</p>
  <ol><li>Desks</li><li>Chairs</li></ol><table><tr><td>Rent</td><td>900</td></tr><tr><td>Power</td><td>80</td></tr></table></div>`;
const CELLS = `<style><!-- td {font-weight:400} .xl65 {font-weight:700; background:yellow; border:.5pt solid windowtext} --></style>
  <table style="border-collapse:collapse"><tr><td class=xl65>Item</td><td class=xl65 style="background:lime">Euro</td></tr></table>`;

const bodyOf = (page: Page) => composerOf(page).getByRole('textbox', { name: 'Message' });
const untilClosed = (page: Page) => composerOf(page).waitFor({ state: 'detached' });

async function choose(page: Page, menu: string, entry: string): Promise<void> {
  await press(page, menu);
  await page
    .getByRole('menu')
    .getByText(entry, { exact: true })
    .or(page.getByLabel(entry, { exact: true }))
    .click();
}

async function sendAndReceive({ page, other }: Device, demo: Demo, subject: string) {
  await press(composerOf(page), 'Send');
  await untilClosed(page);
  return (await untilStored(demo, other, subject, ['INBOX']))[0]!;
}

export const walk: Walk = (blank, demo) =>
  onBothDevices(blank, async (device) => {
    const { page, user, other } = device;
    const mails = [
      { from: other, replyTo: [other, user], subject: 'Questions', html: QUESTIONS },
      { from: other, subject: 'The number', text: 'The order has the number 4711.\n' },
    ];
    await fillMailbox(demo, mails, user);
    await logIn(page, demo, user);
    await answerBetweenTheLines(device, demo);
    await forwardAsAttachment(device, demo);
    await signatureWithLogo(device, demo);
    await contactGroup(device, demo);
    await formatAndPaste(device, demo);
    await sendLater(device, demo);
  });

async function answerBetweenTheLines(device: Device, demo: Demo): Promise<void> {
  const { page, other, isPhone, open, check } = device;
  await open('Questions');
  await pressBelowConversation(page, 'Reply all');
  for (const [question, answer] of [
    ['Can you sign by Friday?', 'Not before March.'],
    ['Desks', 'Twelve.'],
    ['Rent', 'Too much.'],
  ] as const) {
    await bodyOf(page).getByText(question).click();
    await page.keyboard.press('End');
    await page.keyboard.press('Enter');
    await page.keyboard.insertText(answer);
  }
  await page.keyboard.press('Enter');
  await page.keyboard.press('Control+z');
  await check('reply');
  if (!isPhone) {
    await page.locator('.list-pane').getByText('Draft', { exact: true }).waitFor();
    assert.equal(await page.getByRole('article').count(), 1, 'the draft is not shown twice');
    // A click fails on an element that something covers.
    await page.frameLocator('.mail-frame').getByText('Can you sign').click();
    await open('The number');
    await page.locator('.letter-text').getByText('4711').click();
  }
  const { to, cc, text = '', html = '' } = await sendAndReceive(device, demo, 'Re: Questions');
  assert.deepEqual([to?.map(({ address }) => address), cc], [[other], undefined]);
  assert.match(
    text,
    /^> Can you sign by Friday\?\nNot before March\.\n> Who pays.*\n> 1\. Desks\nTwelve\.\n> 2\. Chairs\n> Rent\t900\nToo much\.\n> Power\t80$/m,
  );
  assert.match(
    html,
    /<p style="[^"]*Calibri[^"]*navy[^>]*>Can you.*<p style="[^"]*rgb\(192, 0, 0\)[^>]*>Who pays.*<ol start="2">/s,
  );
  assert.doesNotMatch(html, /position/);
}

async function forwardAsAttachment(device: Device, demo: Demo): Promise<void> {
  const { page, other, open, check } = device;
  await open('The number');
  await choose(page, 'Message actions', 'Forward as attachment');
  await composerOf(page).getByLabel('To', { exact: true }).fill(other);
  await choose(page, 'Message options', 'High importance');
  await choose(page, 'Message options', 'Request a read receipt');
  await check('forward-attached');
  // The draft must still know its options and its original when it is opened again.
  await press(composerOf(page), 'Save and close');
  await untilClosed(page);
  await pressBelowConversation(page, 'Edit draft');
  const { attachments, headers } = await sendAndReceive(device, demo, 'Fwd: The number');
  assert.partialDeepStrictEqual(attachments, [{ filename: 'The number.eml', mimeType: 'message/rfc822' }]);
  assert.match(Buffer.from(attachments[0]!.content as ArrayBuffer).toString(), /Subject: The number.*4711/s);
  const fields = Object.fromEntries(headers.map(({ key, value }) => [key, value]));
  assert.deepEqual(
    [fields['importance'], fields['disposition-notification-to']?.includes(device.user)],
    ['high', true],
  );
  await page.locator('.letters').getByRole('img', { name: 'Forwarded' }).waitFor();
}

async function signatureWithLogo({ page, check }: Device, demo: Demo): Promise<void> {
  await page.goto(webmailUrl(demo, '#identities'));
  await page.getByRole('textbox', { name: 'Signature' }).click();
  await page.keyboard.insertText('Harbour Street 1');
  await page.keyboard.press('Enter');
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), press(page, 'Insert picture')]);
  // The padding makes it too large for a signature.
  await chooser.setFiles({
    name: 'logo.png',
    mimeType: 'image/png',
    buffer: Buffer.concat([PICTURE, Buffer.alloc(64_000)]),
  });
  await page.locator('.rich-text img').waitFor();
  await press(page, 'Save');
  await page.getByText('Saved.').waitFor();
  await check('signature');
}

async function contactGroup({ page, other, check }: Device, demo: Demo): Promise<void> {
  const card = (name: string, line: string) =>
    `BEGIN:VCARD\r\nVERSION:3.0\r\nUID:${name}\r\nFN:${name}\r\n${line}\r\nEND:VCARD\r\n`;
  await post(
    page,
    '/transfer/import?kind=addressBook&name=default',
    card('Ida', `EMAIL:${other}`) + card('Ole', 'TEL:1'),
  );
  await page.goto(webmailUrl(demo, '#contacts'));
  await page.locator('.contact-row', { hasText: 'Ole' }).waitFor();
  await press(page, 'New group');
  const form = page.getByRole('dialog');
  await form.getByLabel('Name').fill('Board');
  for (const name of ['Ida', 'Ole']) await form.getByLabel(name).check();
  await check('group-form');
  await press(form, 'Save');
  await page.getByRole('list', { name: 'Members' }).getByText(other).waitFor();
  await check('group');
  await page.goto(webmailUrl(demo, '#mail'));
}

async function formatAndPaste(device: Device, demo: Demo): Promise<void> {
  const { page, check } = device;
  await press(page, 'New message');
  await composerOf(page).getByLabel('To', { exact: true }).fill('boa');
  await page.getByRole('option', { name: 'Board' }).waitFor();
  await check('group-suggestion');
  await page.getByRole('option', { name: 'Board' }).click();
  await press(page.getByRole('alert').filter({ hasText: 'no email address: Ole' }), 'Close');
  await composerOf(page).getByLabel('Subject').fill('Figures');
  await page.keyboard.press('Tab');
  await page.keyboard.insertText('Costs');
  await page.keyboard.press('Shift+Home');
  await choose(page, 'Font', 'Georgia');
  await choose(page, 'Font size', '18 pt');
  await choose(page, 'Colours', 'Text colour: Blue');
  await press(page, 'Colours');
  await page.getByLabel('Highlight: Yellow').waitFor();
  await check('colours');
  await page.getByLabel('Text colour: Green').click();
  await page.keyboard.press('End');
  await page.keyboard.press('Enter');
  await paste(bodyOf(page), `data.setData('text/html', ${JSON.stringify(CELLS)})`);
  await bodyOf(page).getByText('Euro').waitFor();
  const { html = '', attachments } = await sendAndReceive(device, demo, 'Figures');
  const [heading = '', item = '', euro = ''] = html.split('<td');
  for (const style of ['Georgia', '18pt', '#15803d']) assert.ok(heading.includes(style), `${style} in ${heading}`);
  for (const style of ['yellow', 'border-color: black', 'font-weight: 700'])
    assert.ok(item.includes(style), `${style} in ${item}`);
  assert.match(euro, /^[^>]*lime/);
  assert.doesNotMatch(html, /data:|#0b57d0/);
  assert.ok(html.includes(`cid:${attachments[0]?.contentId?.slice(1, -1)}`), 'the logo is a part');
}

/** tests/scenarios/jmap-sending.test.ts follows held messages through a failover and a lock. */
async function sendLater(device: Device, demo: Demo): Promise<void> {
  const { page, user, other, isPhone, open, check } = device;
  const inNextWeek = `${new Date(Date.now() + 7 * 86_400_000).toISOString().slice(0, 10)}T09:30`;
  const schedule = async (): Promise<void> => {
    await press(composerOf(page), 'Send later');
    await page.getByLabel('Another time').fill(inNextWeek);
    await check('send-later');
    await press(page, 'Schedule');
    await untilClosed(page);
  };
  await startMessage(page, other, 'Next week');
  await schedule();
  const [{ date = '' } = {}] = await untilStored(demo, user, 'Next week', ['Sent']);
  assert.equal(Date.parse(date), await page.evaluate(`Date.parse('${inNextWeek}')`));
  await page.reload();
  if (isPhone) await press(page, 'Folders');
  await page.getByRole('button', { name: 'Scheduled 1' }).click();
  await check('scheduled-list');
  await press(page, 'Cancel sending');
  await bodyOf(page).getByText('About Next week').waitFor();
  await untilStored(demo, user, 'Next week', ['Drafts']);
  await check('scheduled-changed');
  await composerOf(page)
    .getByRole('button', { name: /^Schedule for .* 09:30/ })
    .click();
  await untilClosed(page);
  if (isPhone) await press(page, 'Folders');
  await openFolder(page.getByRole('link', { name: /^Sent/ }));
  await open('Next week');
  await page.getByRole('article').getByText('Will be sent on').waitFor();
  await check('scheduled');
  await press(page.locator('.reader-pane .pane-bar'), 'Delete');
  await press(page.locator('.snackbar', { hasText: 'will not be sent' }), 'Undo');
  await page.getByRole('button', { name: 'Scheduled 1', includeHidden: true }).waitFor({ state: 'attached' });
  const { primaryAccounts } = await page.evaluate<{ primaryAccounts: object }>(
    "fetch('/.well-known/jmap', { headers: { authorization: 'Bearer ' + localStorage['holdfast-own-session'] } }).then((r) => r.json())",
  );
  const accountId = Object.values(primaryAccounts)[0];
  const using = ['core', 'mail', 'submission'].map((name) => `urn:ietf:params:jmap:${name}`);
  const call = async (method: string, args: object) =>
    (await post(page, '/jmap/api', { using, methodCalls: [[method, { accountId, ...args }, '0']] }))
      .methodResponses[0][1];
  type Held = { emailId: string; sendAt: string; undoStatus: string };
  const held = async (): Promise<Held[]> =>
    (await call('EmailSubmission/get', {})).list.filter(({ sendAt }: Held) => Date.parse(sendAt) === Date.parse(date));
  const untilHeld = (...wanted: string[]) =>
    waitForEqual('the submissions', async () => (await held()).map(({ undoStatus }) => undoStatus).sort(), wanted);
  await untilHeld('canceled', 'canceled', 'pending');
  await untilStored(demo, user, 'Next week', ['Sent']);
  if (isPhone) return;

  const { emailId = '' } = (await held()).find(({ undoStatus }) => undoStatus === 'pending') ?? {};
  const { created } = await call('Mailbox/set', { create: { it: { name: 'Later', isSubscribed: true } } });
  await call('Email/set', { update: { [emailId]: { mailboxIds: { [created.it.id]: true } } } });
  await page.reload();
  await page.getByRole('button', { name: 'Scheduled 1' }).waitFor();
  await page.getByRole('button', { name: 'Options for Later' }).press('Enter');
  await page.getByRole('menuitem', { name: 'Delete folder' }).click();
  await press(page.locator('dialog'), 'Delete');
  await page.getByText('The scheduled message will not be sent.').waitFor();
  await untilHeld('canceled', 'canceled', 'canceled');
}
