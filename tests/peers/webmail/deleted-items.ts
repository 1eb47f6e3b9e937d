/** A user finds one deleted message behind more than a thousand newer ones, and then restores all of these. */
import assert from 'node:assert/strict';
import { ImapClient } from '../../support/imap-client.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import { checkView, logIn, PHONE, USER, type Walk, webmailUrl } from '../../support/webmail/walk.ts';
import { press } from '../../support/webmail/writing.ts';

const FILLER = 1_010;

export const walk: Walk = async (page, demo) => {
  await fillMailbox(demo, [
    { subject: 'Contract', folder: 'Clients' },
    { subject: 'News', folder: 'Lists' },
  ]);
  const client = await ImapClient.open(demo.description.address, demo.description.ports.imap);
  await client.login(USER, 'demo');
  const filler = Array.from({ length: FILLER }, (_, number) => `Subject: News ${number}\r\n\r\nx`);
  await client.pipelined(filler.map((text) => `APPEND Lists {${text.length}+}\r\n${text}`));
  for (const name of ['Clients', 'Lists'])
    for (const command of [`RENAME ${name} Trash/${name}`, `DELETE Trash/${name}`]) await client.ok(command);
  await logIn(page, demo);
  await page.goto(webmailUrl(demo, '#deleted'));
  await page.getByRole('button', { name: 'Load older items' }).waitFor();
  await page.getByPlaceholder('Subject, sender or folder').fill('contract');
  await page.getByRole('checkbox', { name: /Contract.*Deleted from Clients/ }).check();
  await page.getByLabel('Deleted on or before').fill('2020-01-01');
  await page.getByText('No deleted item matches.').waitFor();
  await page.getByLabel('Deleted on or before').fill('');
  await checkView(page, 'deleted-items');
  await page.setViewportSize(PHONE);
  await checkView(page, 'deleted-items-phone');
  await press(page, 'Restore 1');
  await page.getByText('Restored 1 item. Look in “Clients”.').waitFor();
  await page.getByRole('combobox', { name: 'Folder' }).selectOption('Lists');
  await page.getByPlaceholder('Subject, sender or folder').fill('');
  await page.getByText('11 more match.').waitFor();
  await press(page, 'Select all');
  await press(page, `Restore ${FILLER + 1}`);
  await page.getByText('There are no deleted items to restore.').waitFor();
  assert.match(JSON.stringify(await client.ok('STATUS Lists (MESSAGES)')), new RegExp(`MESSAGES ${FILLER + 1}`));
  client.close();
};
