/** Creates, tests, edits and deletes transport rules in the console, and checks their effect on submitted mail. */
import assert from 'node:assert/strict';
import { mouseOn } from '../../support/console-page.ts';
import { doJob, follow, type Walk } from '../../support/console-walk.ts';
import { readMailbox } from '../../support/read-mail.ts';
import { submitMail } from '../../support/submit-mail.ts';
import { waitFor } from '../../support/wait.ts';

const [SENDER, READER] = ['user1@example.test', 'user2@example.test'];

export const walk: Walk = async (page, demo) => {
  const [hands, dialog] = [mouseOn(), page.getByRole('dialog')];
  const submit = async (done: string): Promise<void> => {
    await dialog.locator('[type=submit]').click();
    await page.getByRole('status').getByText(done).waitFor();
  };
  const row = page.getByRole('row').filter({ hasText: 'Secrets' });
  await follow(page, hands, 'Mail policy');

  await page.getByRole('button', { name: 'New rule' }).click();
  await dialog.getByLabel('Name', { exact: true }).fill('Secrets');
  for (const section of ['Conditions', 'Actions']) await dialog.getByText(section, { exact: true }).click();
  await dialog.getByLabel('Subject has words', { exact: true }).fill('secret, <b>internal</b>');
  await dialog.getByLabel('Reject with the explanation').fill('Not by mail');
  await submit('Rule created.');
  await row.getByText('Subject has words: secret, <b>internal</b>').waitFor();
  await assert.rejects(submitMail(demo, [READER], 'A secret'), /550 5\.7\.1 Not by mail/);
  await doJob(page, hands, {
    button: 'Test rules',
    typed: { Sender: SENDER, Recipient: READER, Subject: 'Secret' },
    line: `Test-TransportRule -Sender ${SENDER} -Recipients ${READER} -Subject Secret`,
    done: 'would be rejected. Rules: Secrets',
  });

  await row.getByRole('button', { name: 'Edit' }).click();
  await dialog.getByLabel('Reject with the explanation').fill('');
  await dialog.getByLabel('Disclaimer', { exact: true }).fill('For your eyes only');
  await submit('Rule saved.');
  // Large enough to stay in the hub's spool file.
  await submitMail(demo, [READER], 'A secret', 0, `${'x'.repeat(900)}\r\n`.repeat(5_000));
  const { address, ports } = demo.description;
  const texts: string[] = [];
  await readMailbox({ address, port: ports.imap }, { address: READER, password: 'demo' }, (bytes) =>
    texts.push(String(bytes)),
  );
  assert.equal(texts.filter((text) => text.includes('For your eyes only')).length, 1);
  await waitFor('tracking names the rule', async () => {
    const events = await demo.cmdlet('Get-MessageTrackingLog', { EventId: 'RULE' });
    return events.find((event) => Object.values(event).includes('transport rule "Secrets": disclaimer'));
  });

  await page.getByRole('button', { name: 'Add disclaimer' }).click();
  await dialog.getByLabel('Disclaimer', { exact: true }).fill('Example Ltd');
  await submit('Rule created.');
  await page.getByText('Recipient is located: outside the organisation').waitFor();
  await row.getByRole('button', { name: 'Disable' }).click();
  await submit('Rule disabled.');
  await row.getByRole('button', { name: 'Enable' }).waitFor();
  await row.getByRole('button', { name: 'Delete' }).click();
  await submit('Rule deleted.');
  await row.waitFor({ state: 'detached' });
  for (const verb of ['New', 'Set', 'Disable', 'Remove']) {
    const entries = await demo.cmdlet('Search-AdminAuditLog', { Cmdlets: [`${verb}-TransportRule`] });
    assert.match(JSON.stringify(entries), /Secrets/, verb);
  }
  for (const { Identity } of await demo.cmdlet('Get-TransportRule'))
    await demo.cmdlet('Remove-TransportRule', { Identity });
};
