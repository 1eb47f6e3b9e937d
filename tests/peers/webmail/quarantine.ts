/** A user goes from Junk to her quarantine, reads a held message and releases it. Then that is turned off. */
import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import type { Demo } from '../../support/demo.ts';
import { receive, startFilter } from '../../support/webmail/spam.ts';
import { checkView, inGerman, logIn, openFolder, USER, type Walk, webmailUrl } from '../../support/webmail/walk.ts';
import { press } from '../../support/webmail/writing.ts';

const [OTHER, HELD] = ['user2@example.test', 'held@example.test'];
const MARKUP = '<img src=x onerror="document.title=1">';

export const walk: Walk = async (page, demo, t) => {
  await startFilter(demo, t);
  await demo.cmdlet('New-Mailbox', { Identity: HELD, Shared: true });
  await demo.cmdlet('Set-ContentFilterConfig', { QuarantineMailbox: HELD, SCLQuarantineEnabled: true });
  t.after(() => giveUpQuarantine(demo));
  await receive(demo, [
    { subject: 'Our offer', recipients: [USER, OTHER], text: `Twelve chairs\r\n${MARKUP}` },
    { subject: `A last offer ${MARKUP}` },
    { subject: 'Invoice', text: 'infected' },
    { subject: 'A private offer', recipients: [OTHER] },
  ]);
  await logIn(page, demo);
  await openFolder(page.locator('.folder').getByRole('link', { name: /^Junk/ }));
  const link = page.getByRole('link', { name: 'More spam may be held in your quarantine' });
  await link.waitFor();
  await checkView(page, 'quarantine-link');
  await link.click();
  await read(page);
  await inGerman(page, demo, '#quarantine', async (phone) => {
    await phone.getByText('Grund und Text').last().click();
    await phone.getByText('Twelve chairs').waitFor();
    await checkView(phone, 'quarantine-german');
  });
  await release(page, demo);
  await loseStorageGroup(page, demo);
  await demo.cmdlet('Set-SelfServiceSettings', { SpamQuarantineEnabled: false });
  await press(page, `Release A last offer ${MARKUP}`);
  await page.getByRole('alert').filter({ hasText: 'only administrators may' }).first().waitFor();
  await page.reload();
  await page.getByRole('link', { name: 'Deleted items' }).waitFor();
  assert.equal(await page.getByRole('link', { name: 'Quarantine' }).count(), 0);
};

async function read(page: Page): Promise<void> {
  await page.getByText('Reason and text').last().click();
  await page.getByText(`Twelve chairs ${MARKUP}`).waitFor();
  await page.getByText('The spam filter has given it 10.3 points. Spam begins at 6.').waitFor();
  assert.deepEqual(await page.locator('.held strong').allInnerTexts(), [`A last offer ${MARKUP}`, 'Our offer']);
  assert.doesNotMatch(await page.locator('main').innerText(), /user2/);
  await checkView(page, 'quarantine');
}

async function release(page: Page, demo: Demo): Promise<void> {
  const other = await page.context().newPage();
  await other.goto(webmailUrl(demo, '#quarantine'));
  await other.getByRole('searchbox').fill('our');
  await press(other, 'Search');
  await other.getByText('A last offer').waitFor({ state: 'detached' });
  await other.getByText('Our offer').waitFor();
  await press(page, 'Release Our offer');
  await page.getByText('“Our offer” was released').waitFor();
  await checkView(page, 'quarantine-released');
  await press(other, 'Release Our offer');
  await other.getByRole('alert').filter({ hasText: 'no longer in your quarantine' }).waitFor();
  await other.getByText('No held message matches.').waitFor();
  await other.getByRole('link', { name: 'Back to mail' }).click();
  await other.locator('.rows').getByText('Our offer').waitFor();
  await other.close();
  const [held] = await demo.cmdlet('Get-QuarantineMessage', { Subject: 'Our offer' });
  assert.deepEqual(held?.['RecipientAddress'], [OTHER]);
}

/** tests/scenarios/own-quarantine.test.ts shows that the server responds like this. */
async function loseStorageGroup(page: Page, demo: Demo): Promise<void> {
  const json = { messages: [], isCut: false, isComplete: false, isInUse: true };
  await page.route(webmailUrl(demo, 'my/quarantine'), (route) => route.fulfill({ json }), { times: 1 });
  await press(page, 'Search');
  await page.getByText('messages may be missing from this list').waitFor();
  assert.equal(await page.getByText('No spam is held for you').count(), 0);
  await checkView(page, 'quarantine-incomplete');
  await press(page, 'Try again');
  await page.getByText('A last offer').waitFor();
}

async function giveUpQuarantine(demo: Demo): Promise<void> {
  await demo.cmdlet('Set-SelfServiceSettings', { SpamQuarantineEnabled: true });
  await demo.cmdlet('Set-ContentFilterConfig', { QuarantineMailbox: 'none', SCLQuarantineEnabled: false });
  for (const { Identity } of await demo.cmdlet('Get-QuarantineMessage'))
    await demo.cmdlet('Delete-QuarantineMessage', { Identity });
}
