/** A real cluster lives through the end of a month, with real mail, a spam filter and a failover. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import PostalMime from 'postal-mime';
import { monthBefore, monthOf, spanOf } from '../../src/admin/report/months.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { DAY_MS, HOUR_MS } from '../../src/base/units.ts';
import { hostFiles } from '../../src/platform/config/cluster-files.ts';
import { MailSink } from '../../src/transport/testing/mail-sink.ts';
import { openBrowser, withPageText } from '../support/console-page.ts';
import { Demo, HUB, otherNode } from '../support/demo.ts';
import { ImapClient } from '../support/imap-client.ts';
import { beginningAt } from '../support/other-date.ts';
import { Rspamd } from '../support/rspamd.ts';
import { skipWithout } from '../support/skip-without.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { submitMail } from '../support/submit-mail.ts';
import { waitFor } from '../support/wait.ts';
import { checkView, DESKTOP } from '../support/webmail/walk.ts';

const skip = skipWithout(['chromium', 'rspamd', 'clamd', 'redis-server']);
/** In the past, so that the cluster's certificates are valid by the true date. */
const MONTH = monthBefore(Date.now() - 2 * DAY_MS);
const [POSTMASTER, USER] = ['user1@example.test', 'user2@example.test'];

async function startAt(t: TestContext, atMs: number, folder?: string): Promise<Demo> {
  const env = beginningAt(new Date(atMs).toISOString());
  const demo = await Demo.start({ users: 2, frontEnds: 'all', accessProcesses: 1, env }, folder);
  t.after(() => demo.stop());
  return demo;
}

async function sendFromOutside(demo: Demo, recipients: readonly string[], points: number): Promise<void> {
  const { address, ports } = demo.description;
  const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
  await client.send({ sender: 'bo@outside.test', recipients }, Buffer.from(`X-Points: ${points}\r\n\r\nhello\r\n`));
  client.close();
}

async function reportsOfPostmaster({ description: { address, ports } }: Demo) {
  const imap = await ImapClient.open(address, ports.imap);
  try {
    await imap.login(POSTMASTER, 'demo');
    await imap.ok('EXAMINE INBOX');
    const { untagged } = await imap.ok('UID FETCH 1:* BODY.PEEK[]');
    const messages = await Promise.all(
      untagged.flatMap(({ literals }) => literals.map((bytes) => PostalMime.parse(bytes))),
    );
    return messages.filter(({ subject }) => subject?.includes('report'));
  } finally {
    imap.close();
  }
}

const untilSent = (demo: Demo) =>
  waitFor('the report is sent', async () => {
    const [settings] = await demo.cmdlet('Get-AlertSettings');
    return settings?.['LastReportSent'] === MONTH || undefined;
  });

test('monthly report: mail and a failover of the last month: are in the mail and in the console', {
  skip,
}, async (t) => {
  const rspamd = await Rspamd.start();
  t.after(() => rspamd.stop());
  const { startMs, endMs } = spanOf(MONTH);
  let demo = await startAt(t, startMs + 3 * DAY_MS);
  await demo.cmdlet('Set-TransportConfig', { SpamFilter: rspamd.url, MessageTrackingLogMaxAge: '0' });
  await sendFromOutside(demo, [POSTMASTER, USER], 0);
  for (const points of [7, 16]) await sendFromOutside(demo, [USER], points);
  await submitMail(demo, [USER], 'from a user');
  const active = await demo.waitUntilHealthy();
  const recordsOf = (host: string): string => readFileSync(hostFiles.reportRecords(demo.hostFolder(host)), 'utf8');
  await waitFor('the month is measured, and the other node knows the hub of the active one', async () => {
    const isKnown = recordsOf(otherNode(active)).includes(`"host":"${active}"`);
    return (isKnown && /"size".*"free"/.test(recordsOf(HUB))) || undefined;
  });
  await demo.kill(active);
  await waitFor('the failover is complete', async () => {
    const rows = await demo.cmdlet('Get-MonthlyReport');
    return rows.some(({ Value }) => /^failover .* down for [\d.]+ s$/.test(String(Value))) || undefined;
  });
  await demo.interrupt();

  demo = await startAt(t, endMs + 2 * HOUR_MS, demo.folder);
  await untilSent(demo);
  const [mail, ...again] = await reportsOfPostmaster(demo);
  t.diagnostic(`${mail?.subject}\n${mail?.text}`);
  assert.deepEqual([mail?.subject, again], [`Holdfast mbx01: report for ${MONTH} (incomplete)`, []]);
  for (const line of [
    `Period: Recording began at ${MONTH}-04`,
    `Mail: The hub of ${active} ended abruptly between ${MONTH}-04`,
    'Messages received: at least 2\n',
    'Messages from users: at least 1\n',
    'Rejections: at least 1\n',
    'Marked as junk: at least 1\n',
    'Rejected or discarded: at least 1\n',
    `from ${active} to ${otherNode(active)}, down for `,
    `All mailboxes: 2\n  ${USER}: `,
  ])
    assert.ok(mail?.text?.includes(line), `${line} is not in:\n${mail?.text}`);
  assert.doesNotMatch(mail?.text ?? '', new RegExp(`hub of ${HUB}`), 'a hub that stops in order loses no count');

  const browser = await openBrowser();
  t.after(() => browser.close());
  const page = await browser.newPage({ viewport: DESKTOP });
  page.setDefaultTimeout(HANG_LIMIT_MS);
  const token = readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim();
  await page.goto(`http://127.0.0.1:${demo.description.ports.api}/#login/${token}`);
  await withPageText(page, async () => {
    await page.getByRole('link', { name: 'Monthly report' }).click();
    await page
      .getByText(`from ${active} to ${otherNode(active)}, down for`)
      .first()
      .waitFor();
    await page.getByRole('region', { name: 'By mail' }).getByText(MONTH).waitFor();
    await checkView(page, 'monthly-report');
    await page.getByRole('region', { name: 'By mail' }).scrollIntoViewIfNeeded();
    await checkView(page, 'monthly-report-end');
    await page.getByRole('link', { name: 'Later' }).click();
    await page.getByText(`the report for ${monthOf(endMs)} is incomplete`).waitFor();
    await page.getByRole('button', { name: 'Edit report mail' }).click();
    await page.getByRole('dialog').getByLabel('Recipients').fill('boss@far.test');
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await page.getByRole('region', { name: 'By mail' }).getByText('boss@far.test').waitFor();
  });

  const relay = new MailSink();
  t.after(() => relay.stop());
  await demo.cmdlet('Set-AlertSettings', { Relay: `127.0.0.1:${await relay.start()}` });
  await demo.interrupt();
  demo = await startAt(t, spanOf(monthOf(endMs)).endMs + 2 * HOUR_MS, demo.folder);
  const sunk = await waitFor('the next report goes through the relay', async () => relay.accepted[0]);
  assert.deepEqual(sunk.recipients, ['boss@far.test']);
  assert.match(sunk.text, new RegExp(`^Subject: Holdfast mbx01: report for ${monthOf(endMs)}`, 'm'));
  assert.equal((await reportsOfPostmaster(demo)).length, 1);
});
