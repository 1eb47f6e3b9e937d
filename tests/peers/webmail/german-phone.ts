/** A German user on a phone: texts fit, and the page says what it has done or left out. */
import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import type { Demo } from '../../support/demo.ts';
import { ImapClient } from '../../support/imap-client.ts';
import { callAction, post } from '../../support/webmail/collections.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import { checkView, inGerman, PHONE, USER, type Walk, webmailUrl } from '../../support/webmail/walk.ts';
import { composerOf, press } from '../../support/webmail/writing.ts';

export const walk: Walk = async (blank, demo) => {
  const deleted = { subject: 'Alt', folder: 'Archive', flags: '\\Deleted' };
  await fillMailbox(demo, [{ subject: 'Rechnung', flags: 'to_do' }, { subject: 'Gruss' }, deleted]);
  await inGerman(blank, demo, '', async (page) => {
    await page.locator('.rows').waitFor();
    for (const step of [search, contacts, restore, rules]) await step(page, demo);
  });
};

async function assertWide(field: Locator): Promise<void> {
  assert.ok((await field.boundingBox())!.width > PHONE.width / 2);
}

async function search(page: Page): Promise<void> {
  await callAction(page, 'save-label', { keyword: 'to_do', name: 'Zu tun', colour: '#000000' });
  await page.getByRole('searchbox').fill('label:"zu tun"');
  await page.keyboard.press('Enter');
  await page.locator('.list-pane .pane-bar').getByText(/^1 /).waitFor();
  await page.locator('.rows').getByText('Rechnung').waitFor();
  await assertWide(page.getByRole('searchbox'));
  await page.getByLabel('Alle auswählen').check();
  await page.locator('.list-pane').getByText('1 ausgewählt').waitFor();
  const count = "document.querySelector('.pane-bar > strong')";
  await page.evaluate(`${count}.firstChild.data = '20.000 ausgewählt'`);
  await checkView(page, 'german-search');
  // The list is narrowest beside the reading pane.
  for (const width of [800, PHONE.width]) {
    await page.setViewportSize({ ...PHONE, width });
    assert.equal(await page.evaluate(`${count}.scrollWidth - ${count}.clientWidth`), 0);
  }
}

async function contacts(page: Page, demo: Demo): Promise<void> {
  const card = (uid: string, ...lines: string[]) =>
    ['BEGIN:VCARD', 'VERSION:4.0', `UID:${uid}`, `FN:${uid}`, ...lines, 'END:VCARD', ''].join('\r\n');
  const group = card('Chor', 'KIND:group', 'MEMBER:urn:uuid:Ida', 'MEMBER:urn:uuid:Bo');
  await post(
    page,
    '/transfer/import?kind=addressBook&name=default',
    card('Ida', 'EMAIL:ida@a.test') + card('Bo') + group,
  );
  await page.goto(webmailUrl(demo, '#contacts'));
  await press(page, 'Neuer Kontakt');
  const form = page.locator('dialog');
  await form.getByLabel('E-Mail 1', { exact: true }).fill('not an address');
  await press(form, 'Speichern');
  await form.getByText('„not an address“ ist keine E-Mail-Adresse').waitFor();
  await press(form, 'Abbrechen');
  await assertWide(page.getByRole('searchbox'));
  await page.locator('.contact-row').getByText('Chor').click();
  await press(page, 'Nachricht schreiben');
  await page.getByText('weil die E-Mail-Adresse fehlt: Bo').waitFor();
  await checkView(page, 'german-group');
  await press(composerOf(page), 'Speichern und schließen');
  await composerOf(page).waitFor({ state: 'detached' });
}

async function rules(page: Page, demo: Demo): Promise<void> {
  const conditions = [{ field: 'subject', test: 'contains', text: 'Werbung' }] as const;
  const rule = { name: 'Weg', conditions, folder: 'Trash', isOn: true, needsAll: true, marksRead: false, flags: false };
  await callAction(page, 'set-rules', { rules: [rule] });
  await page.goto(webmailUrl(demo, '#rules'));
  await page
    .locator('.items')
    .getByText(/Werbung.*Papierkorb/)
    .waitFor();
  await press(page, 'Bearbeiten Weg');
  await page.locator('option:checked', { hasText: 'Papierkorb' }).waitFor({ state: 'attached' });
}

async function restore(page: Page, demo: Demo): Promise<void> {
  const client = await ImapClient.open(demo.description.address, demo.description.ports.imap);
  await client.login(USER, 'demo');
  for (const command of ['SELECT Archive', 'MOVE 1 Trash', 'SELECT Trash', 'EXPUNGE']) await client.ok(command);
  client.close();
  await page.goto(webmailUrl(demo, '#deleted'));
  await page.getByRole('checkbox', { name: /aus Archiv gelöscht/ }).check();
  await press(page, '1 wiederherstellen');
  await page.getByText('1 Element wiederhergestellt. Sehen Sie in „Archiv“ nach.').waitFor();
  await checkView(page, 'german-restored');
}
