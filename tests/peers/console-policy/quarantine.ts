/** Phishing is held, read, released and deleted. Then a group is closed to others, and gets a shared mailbox. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Page } from 'playwright-core';
import { mouseOn } from '../../support/console-page.ts';
import { consoleUrl, doJob, follow, leave, type Walk } from '../../support/console-walk.ts';
import type { Demo } from '../../support/demo.ts';
import { readMailbox } from '../../support/read-mail.ts';
import { SmtpClient } from '../../support/smtp-client.ts';
import { submitMail } from '../../support/submit-mail.ts';
import { waitFor } from '../../support/wait.ts';

const [USER, HELD, TEAM] = ['user1@example.test', 'held@example.test', 'team@example.test'];
const MARKUP = '<img src=x onerror="document.title=1">';

export const walk: Walk = async (page, demo, t) => {
  const filter = createServer((request, response) => {
    request.resume().on('end', () => response.end('{"action":"quarantine","score":12}'));
  });
  t.after(() => filter.close());
  await once(filter.listen(0, '127.0.0.1'), 'listening');
  await demo.cmdlet('Set-TransportConfig', {
    SpamFilter: `http://127.0.0.1:${(filter.address() as AddressInfo).port}`,
  });
  await demo.cmdlet('New-Mailbox', { Identity: HELD, Shared: true });
  await reviewQuarantine(page, demo);
  await demo.cmdlet('Set-TransportConfig', { SpamFilter: 'none' });
  await demo.cmdlet('Set-ContentFilterConfig', { QuarantineMailbox: 'none' });
  await setUpGroup(page, demo);
  await demo.cmdlet('Remove-DistributionGroup', { Identity: TEAM });
};

function mailOf({ description: { address, ports } }: Demo, login: string) {
  return readMailbox({ address, port: ports.imap }, { address: login, password: 'demo' });
}

async function reviewQuarantine(page: Page, demo: Demo): Promise<void> {
  await follow(page, mouseOn(), 'Quarantine');
  await doJob(page, mouseOn(), {
    button: 'Edit spam quarantine',
    typed: { 'Quarantine mailbox': HELD },
    line: `Set-ContentFilterConfig -QuarantineMailbox ${HELD}`,
    done: 'Spam quarantine saved.',
  });
  const { address, ports } = demo.description;
  const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
  for (const subject of ['Lottery', 'Invoice']) {
    const bytes = Buffer.from(`From: Bank <a@far.test>\r\nSubject: ${subject}\r\n\r\nPlease pay.\r\n${MARKUP}\r\n`);
    await client.send({ sender: 'a@far.test', recipients: [USER] }, bytes);
  }
  client.close();
  const [invoice, lottery] = (await demo.cmdlet('Get-QuarantineMessage')).map((row) => String(row['Identity']));
  await page.getByRole('button', { name: 'Refresh' }).click();
  await doJob(page, mouseOn(), {
    button: 'Delete message Lottery',
    line: `Delete-QuarantineMessage -Identity ${lottery}`,
    done: 'Message deleted.',
  });
  await page.getByRole('link', { name: 'Lottery' }).waitFor({ state: 'detached' });
  await follow(page, mouseOn(), 'Invoice');
  await page.getByText(MARKUP).waitFor();
  assert.deepEqual(await mailOf(demo, USER), []);
  await doJob(page, mouseOn(), {
    button: 'Release',
    line: `Release-QuarantineMessage -Identity ${invoice}`,
    done: 'Message released.',
  });
  await page.getByText('No held message matches this filter.').waitFor();
  const arrived = await waitFor('the released message arrives', async () => (await mailOf(demo, USER))[0]);
  assert.equal(arrived.folder, 'INBOX');
  const audited = await demo.cmdlet('Search-AdminAuditLog', { ObjectIds: [USER] });
  assert.match(JSON.stringify(audited), /Preview-QuarantineMessage/);
}

async function setUpGroup(page: Page, demo: Demo): Promise<void> {
  await demo.cmdlet('New-DistributionGroup', { Identity: TEAM, Members: [USER, HELD] });
  await leave(page, () => page.goto(consoleUrl(demo, `groups/${TEAM}`)));
  await doJob(page, mouseOn(), {
    button: /^Edit who may send/,
    typed: { 'Only members of': TEAM },
    line: `Set-DistributionGroup -Identity ${TEAM} -AcceptMessagesOnlyFromDLMembers ${TEAM}`,
    done: 'Accepted senders saved.',
  });
  await submitMail(demo, [TEAM], 'from a member');
  await assert.rejects(submitMail(demo, [TEAM], 'from another user', 1), /550 5.7.1 The group does not accept/);
  await doJob(page, mouseOn(), {
    button: 'Grant a shared mailbox',
    typed: { 'Shared mailbox': HELD },
    line: `Add-MailboxPermission -User ${TEAM} -Identity ${HELD} -SendAs`,
    done: 'Access granted.',
  });
  assert.equal((await mailOf(demo, `${USER}/${HELD}`)).length, 1);
}
