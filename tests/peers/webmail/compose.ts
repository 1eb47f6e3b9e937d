/** Writing: what the composer shows is what arrives, and no failure loses text or sends twice. */
import assert from 'node:assert/strict';
import type { Page, Request } from 'playwright-core';
import type { Demo } from '../../support/demo.ts';
import { waitFor } from '../../support/wait.ts';
import { fillMailbox, PICTURE } from '../../support/webmail/sample-mail.ts';
import { checkView, logIn, logOutWith, openFolder, USER, type Walk, webmailUrl } from '../../support/webmail/walk.ts';
import {
  chooseFile,
  composerOf,
  FILE,
  paste,
  press,
  pressBelowConversation,
  sendAndLoseResponse,
  startMessage,
  submissionCount,
  untilStored,
} from '../../support/webmail/writing.ts';

const [ALIAS, BO, CARA] = ['office@example.test', 'user2@example.test', 'user3@example.test'];
const ORIGINAL = {
  from: `Bo Berg <${BO}>`,
  to: [ALIAS, `Cara Öztürk <${CARA}>`],
  subject: 'Budget',
  messageId: '<budget@example.test>',
  html: `<style>button { display: none }</style>
    <p class="composers" style="position: fixed; inset: 0; color: navy; background: url(https://remote.test/a)">Is this right?</p>
    <table border="1"><tr><td>Rent</td><td>900</td></tr></table>
    <img src="cid:plot@x" width="200"><img src="https://remote.test/b" onerror="alert(1)">`,
  attachments: [
    { filename: 'plot.png', cid: 'plot@x', content: PICTURE },
    { filename: FILE.name, content: FILE.buffer },
  ],
};

const bodyOf = (page: Page) => composerOf(page).getByRole('textbox', { name: 'Message' });
const sees = (page: Page, text: string) => composerOf(page).getByText(text).first().waitFor();
const storageOf = (page: Page) => page.evaluate<string>('JSON.stringify([localStorage, sessionStorage])');
const untilClosed = (page: Page) => composerOf(page).waitFor({ state: 'detached' });

export const walk: Walk = async (page, demo) => {
  const remote: Request[] = [];
  page.on('request', (request) => request.url().includes('remote.test') && remote.push(request));
  page.on('dialog', (dialog) => void dialog.accept());
  await demo.cmdlet('Set-Mailbox', { Identity: USER, EmailAddresses: [USER, ALIAS] });
  await fillMailbox(demo, [ORIGINAL]);
  await logIn(page, demo, USER, '#identities');
  await setSignature(page);
  await page.getByRole('link', { name: 'Back to mail' }).click();
  await page.getByRole('link', { name: /Budget/ }).click();
  await forwardAndUndo(page, demo);
  await writeReply(page);
  await sendReply(page, demo);
  await writeToOneself(page, demo);
  await surviveFailures(page, demo);
  // Chromium also reports the requests that the reader's frame blocks. The editor must not even try.
  for (const request of remote)
    assert.ok(request.frame() !== page.mainFrame() && request.failure()?.errorText === 'csp', request.url());
};

async function setSignature(page: Page): Promise<void> {
  const panel = page.getByRole('region', { name: ALIAS });
  await panel.getByLabel('Sender name').fill('The Office');
  await panel.getByRole('textbox', { name: 'Signature' }).click();
  await page.keyboard.insertText('Harbour Street 1');
  await press(panel, 'Save');
  await panel.getByText('Saved.').waitFor();
  await page.getByLabel('Time to undo sending').selectOption('60');
  await checkView(page, 'identities');
}

/** Neither deadline can pass on a slow machine: the hold is extended, and the page itself presses the button. */
async function sendAndUndo(page: Page): Promise<void> {
  await page.route('**/jmap/api', (route) =>
    route.continue({ postData: route.request().postData()!.replace('"HOLDFOR":"60"', '"HOLDFOR":"3600"') }),
  );
  await page.evaluate(`new MutationObserver((_, observer) => {
    const undo = [...document.querySelectorAll('.snackbar button')].find((each) => each.textContent === 'Undo');
    if (undo) { observer.disconnect(); undo.click(); }
  }).observe(document.querySelector('.snackbars'), { childList: true, subtree: true })`);
  const cancelled = page.waitForResponse((response) => /"canceled"/.test(response.request().postData() ?? ''));
  await Promise.all([cancelled, page.keyboard.press('Control+Enter')]);
  await page.unroute('**/jmap/api');
}

async function forwardAndUndo(page: Page, demo: Demo): Promise<void> {
  await pressBelowConversation(page, 'Forward');
  await sees(page, 'Harbour Street 1');
  await composerOf(page).getByLabel('From').selectOption(USER);
  await bodyOf(page).getByText('Harbour Street 1').waitFor({ state: 'detached' });
  await composerOf(page).getByLabel('To', { exact: true }).fill('ber');
  await page.getByRole('option', { name: 'Bo Berg' }).waitFor();
  await checkView(page, 'compose-forward');
  await page.keyboard.press('Enter');
  await sendAndUndo(page);
  await press(composerOf(page), 'Save and close');
  await untilClosed(page);
  const [draft] = await untilStored(demo, USER, 'Fwd: Budget', ['Drafts']);
  assert.deepEqual(
    draft?.attachments.map(({ filename }) => filename),
    ['plot.png', FILE.name],
  );
  assert.deepEqual(draft?.to, [{ name: 'Bo Berg', address: BO }]);
  await page.evaluate("localStorage.setItem('holdfast-undo-send-seconds', '0')");
}

async function writeReply(page: Page): Promise<void> {
  await press(page, 'Message actions');
  await page.getByRole('menuitem', { name: 'Reply all' }).click();
  await bodyOf(page).locator('img[src^="blob:"]').waitFor();
  await page.keyboard.type('Yes, ');
  await press(page, 'Bold');
  await page.keyboard.insertText('approved');
  await press(page, 'Bulleted list');
  await page.keyboard.press('Control+z');
  await page.keyboard.press('Enter');
  await page.keyboard.press('Control+k');
  await page.getByLabel('Web or email address').fill('example.test/plan');
  await page.keyboard.press('Enter');
  await bodyOf(page).locator('a[href="https://example.test/plan"]').waitFor();
  await paste(bodyOf(page), `data.items.add(new File(['GIF89a'], 'pasted.gif', { type: 'image/gif' }))`);
  await bodyOf(page).getByAltText('pasted.gif').waitFor();
  await page.getByRole('progressbar').waitFor({ state: 'detached' });
  await page.route('**/jmap/upload/*', (route) => route.fulfill({ status: 400 }), { times: 1 });
  await chooseFile(page);
  await press(composerOf(page), 'Try again');
  await sees(page, '146 KB');
  await press(page, 'Bcc');
  const cells = 'Name\tEmail\r\nDi\tuser4@example.test\r\nEd\tnobody@example.test\r\n';
  await paste(page.getByRole('combobox', { name: 'Bcc' }), `data.setData('text/plain', ${JSON.stringify(cells)})`);
}

async function sendReply(page: Page, demo: Demo): Promise<void> {
  await press(page, 'Send');
  await sees(page, 'Correct or remove nobody@example.test');
  await checkView(page, 'compose-reply');
  await press(page, 'Remove nobody@example.test');
  await sendAndLoseResponse(page, async () => {
    assert.match(await storageOf(page), /Re: Budget/);
    await page.reload();
  });
  await waitFor('the reloaded page has finished sending', async () =>
    (await storageOf(page)).includes('Re: Budget') ? undefined : true,
  );
  await untilStored(demo, USER, 'Re: Budget', ['Sent']);
  const [email] = await untilStored(demo, 'user4@example.test', 'Re: Budget', ['INBOX']);
  const { from, to, cc, bcc, inReplyTo, text = '', html = '', attachments } = email!;
  assert.deepEqual(from, { name: 'The Office', address: ALIAS });
  assert.deepEqual(
    [to, cc, bcc].map((list) => list?.map(({ address }) => address)),
    [[BO], [CARA], undefined],
  );
  assert.equal(inReplyTo, ORIGINAL.messageId);
  assert.match(text, /^Yes, approved\n.*Harbour Street 1\n\nOn .* wrote:\n> Is this right\?.*> Rent\t900/s);
  assert.match(html, /<b>approved<\/b>.*navy.*<img src="cid:plot@x"/s);
  assert.doesNotMatch(html, /<ul|<style|fixed|composers|onerror|blob:|data-source|squire/);
  assert.deepEqual(
    attachments.map(({ filename }) => filename),
    ['plot.png', 'pasted.gif', FILE.name],
  );
  assert.equal(await submissionCount(page, USER), 2, 'The cancelled forward, and this reply');
}

/** The README's first step. */
async function writeToOneself(page: Page, demo: Demo): Promise<void> {
  await startMessage(page, USER, 'Only once');
  await press(composerOf(page), 'Send');
  const [{ messageId } = {}] = await untilStored(demo, USER, 'Only once', ['INBOX', 'Sent']);
  for (const [folder, names] of [
    [/^Sent/, 'To: me'],
    [/^Inbox/, 'me'],
  ] as const) {
    await openFolder(page.getByRole('link', { name: folder }));
    const row = page.getByRole('link', { name: /Only once/ }).filter({ has: page.getByText(names, { exact: true }) });
    await row.click();
    await page.locator('.letter').last().frameLocator('.mail-frame').getByText('About Only once').waitFor();
    assert.deepEqual([await page.locator('.letter').count(), await row.locator('.row-tag').count()], [1, 0]);
  }
  await checkView(page, 'sent-to-oneself');
  // A correspondent's imitation neither hides the sent message nor is hidden by it.
  await fillMailbox(demo, [{ from: USER, subject: 'Only once', text: 'Forged', messageId }]);
  await openFolder(page.getByRole('link', { name: /^Sent/ }));
  await page.getByRole('link', { name: /Only once/ }).click();
  await waitFor('both are shown', async () => (await page.locator('.letter').count()) === 2 || undefined);
}

async function surviveFailures(page: Page, demo: Demo): Promise<void> {
  await startMessage(page, BO, 'Holidays');
  await sees(page, 'Draft saved');
  await page.keyboard.press('Escape');
  await untilClosed(page);
  await openFolder(page.getByRole('link', { name: /^Drafts/ }));
  await page.getByRole('link', { name: /Holidays/ }).click();
  await press(page, 'Edit draft');
  await sees(page, 'About Holidays');
  await press(page, 'Message options');
  await page.getByRole('menuitem', { name: 'Plain text' }).click();
  await demo.cmdlet('Set-Mailbox', { Identity: USER, ProhibitSendReceiveQuota: '100KB' });
  await bodyOf(page).fill('Only in this browser');
  await demo.cmdlet('Revoke-MailboxAccess', { Identity: USER });
  await page.goto('about:blank');
  await logIn(page, demo, USER, `#mail?mailto=${encodeURIComponent(`mailto:${CARA}?subject=Linked`)}`);
  await sees(page, 'Linked');
  await press(composerOf(page), 'Discard');
  await press(page, 'Holidays');
  await press(page, 'Save and close');
  await sees(page, 'The mailbox is full');
  assert.equal(await bodyOf(page).inputValue(), 'Only in this browser');
  await press(page, 'Account');
  await page.getByRole('menuitem', { name: 'Log out' }).click();
  await logOutWith(page.getByRole('button', { name: 'Log out anyway' }));
  assert.equal(page.url(), webmailUrl(demo));
  assert.doesNotMatch(await storageOf(page), /Holidays/);
}
