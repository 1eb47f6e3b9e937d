/** A compromised account sends phishing. It is found, saved and deleted, in the mailboxes and in the queue. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import type { ClusterOverview } from '../../../src/admin/monitoring/cluster-overview.ts';
import { sample } from '../../../src/integrations/documents/testing/documents.ts';
import { MailSink } from '../../../src/transport/testing/mail-sink.ts';
import { mouseOn } from '../../support/console-page.ts';
import { consoleUrl, doJob, follow, settled, type Walk } from '../../support/console-walk.ts';
import type { Demo } from '../../support/demo.ts';
import { readMailbox } from '../../support/read-mail.ts';
import { submitMail } from '../../support/submit-mail.ts';
import { waitFor } from '../../support/wait.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';

const [SENDER, VICTIM] = ['user1@example.test', 'user2@example.test'];
const SUBJECT = 'Invoice <img src=x onerror="document.title=1">';
/** Large enough for the content index and the reader thread. */
const BODY = `${'Dear customer\r\n'.repeat(6_000)}wire the money`;

export const walk: Walk = async (page, demo, t) => {
  await page.getByRole('heading', { name: 'Mail per minute' }).waitFor();
  await deleteFromMailboxes(page, demo);
  await exportByAttachment(page, demo);
  const sink = new MailSink();
  t.after(() => sink.stop());
  await demo.cmdlet('New-SendConnector', {
    Name: 'out',
    AddressSpaces: ['*'],
    SmartHosts: [`127.0.0.1:${await sink.start()}`],
  });
  const before = await counters(demo);
  await assert.rejects(submitMail(demo, ['nobody@example.test'], 'unknown'), { responseCode: 550 });
  await deleteFromQueue(page, demo);
  await waitFor('the hub has counted the mail for the plots', async () => {
    const { sent, rejected } = await counters(demo);
    return (sent > before.sent && rejected > before.rejected) || undefined;
  });
};

async function deleteFromMailboxes(page: Page, demo: Demo): Promise<void> {
  await submitMail(demo, [VICTIM, 'user3@example.test'], SUBJECT, 0, BODY);
  await submitMail(demo, [VICTIM], 'Lunch');
  await follow(page, mouseOn(), 'Find and delete');
  await page.getByLabel('Sender address or domain').fill(SENDER);
  await page.getByLabel('Text contains').fill('wire the money');
  await page.getByRole('button', { name: 'Find messages' }).click();
  await page.getByText('2 messages found').waitFor();
  await settled(page);
  const line = `Search-Mailbox -From ${SENDER} -Text 'wire the money'`;
  const Folder = join(demo.folder, 'matches');
  await doJob(page, mouseOn(), {
    button: 'Save messages',
    typed: { Folder },
    line: `${line} -ExportPath ${Folder}`,
    done: 'were saved on',
  });
  const files = globSync(join(Folder, '*/INBOX/*.eml'));
  assert.deepEqual(
    files.map((file) => readFileSync(file, 'utf8').endsWith(`${BODY}\r\n`)),
    [true, true],
  );
  await doJob(page, mouseOn(), {
    button: 'Delete messages',
    line: `${line} -DeleteContent`,
    done: '2 messages deleted.',
  });
  await page.getByRole('row', { name: `${VICTIM} ${SENDER} ${SUBJECT} INBOX 1 1` }).waitFor();
  const { address, ports } = demo.description;
  assert.equal((await readMailbox({ address, port: ports.imap }, { address: VICTIM, password: 'demo' })).length, 1);
  assert.match(
    JSON.stringify(await demo.cmdlet('Search-AdminAuditLog', { Cmdlets: ['Search-Mailbox'] })),
    /DeleteContent/,
  );
}

async function exportByAttachment(page: Page, demo: Demo): Promise<void> {
  const files = ['letter.docx', 'locked.pdf'].map((filename) => ({ filename, content: sample(filename) }));
  await fillMailbox(
    demo,
    files.map((file) => ({ subject: 'Audit', text: 'Enclosed', attachments: [file] })),
    VICTIM,
  );
  await page.getByLabel('Sender address or domain').fill('');
  await page.getByLabel('Recipients or their domains').fill(VICTIM);
  await page.getByLabel('Text contains').fill('falcon OR eagle');
  await page.getByRole('button', { name: 'Find messages' }).click();
  await page.getByText('1 message found, and 1 with attachments that could not be searched').waitFor();
  const folder = join(demo.folder, 'audit');
  await page.getByRole('button', { name: 'Save messages' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Folder').fill(folder);
  await dialog.getByLabel('Include messages that could not be searched').check();
  await dialog.getByLabel('Folder').press('Enter');
  await page.getByText('were saved on').last().waitFor();
  const list = await waitFor('the export is finished', async () => readFileSync(join(folder, 'SHA256SUMS'), 'utf8'));
  assert.match(list, /^\w{64} {2}user2@example.test\/INBOX\/1\.eml\n\w{64} {2}\S+\/2-unsearchable\.eml\n$/);
}

async function deleteFromQueue(page: Page, demo: Demo): Promise<void> {
  const senders = async (filter = {}) =>
    (await demo.cmdlet('Get-Message', { Queue: 'spammed.test', ...filter })).map((row) => row['FromAddress']);
  await demo.cmdlet('Suspend-Queue', { Identity: 'spammed.test' });
  for (const user of [0, 0, 1])
    await waitFor('the hub relays', () => submitMail(demo, ['x@spammed.test'], 'queued', user));
  assert.deepEqual(await senders({ Sender: SENDER }), [SENDER, SENDER]);
  await assert.rejects(demo.cmdlet('Remove-Message'), /none is selected/);
  await follow(page, mouseOn(), 'Queues');
  await doJob(page, mouseOn(), {
    button: 'Delete by sender',
    typed: { Sender: SENDER },
    line: `Remove-Message -Sender ${SENDER}`,
    done: 'Messages deleted: 2.',
  });
  assert.deepEqual(await senders(), [VICTIM]);
  await demo.cmdlet('Resume-Queue', { Identity: 'spammed.test' });
  await waitFor('the queue is empty', async () => (await demo.cmdlet('Get-Message')).length === 0 || undefined);
}

async function counters(demo: Demo): Promise<{ readonly sent: number; readonly rejected: number }> {
  const headers = { authorization: `Bearer ${readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim()}` };
  const response = await fetch(new URL('/api/v1/picture', consoleUrl(demo, '')), { headers });
  const traffic = ((await response.json()) as ClusterOverview).hosts.flatMap((host) =>
    host.doors.map((each) => each.traffic),
  );
  const sum = (name: 'sent' | 'rejected'): number => traffic.reduce((total, each) => total + (each?.[name] ?? 0), 0);
  return { sent: sum('sent'), rejected: sum('rejected') };
}
