/** A node dies, is evicted and comes back empty: its mail and logins are still found, in the shell and in Chromium. */
import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { Page } from 'playwright-core';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { hostFiles } from '../../src/platform/config/cluster-files.ts';
import { readLogState } from '../../src/service/tracking/held-log.ts';
import { openBrowser } from '../support/console-page.ts';
import { consoleUrl, leave, withConsole } from '../support/console-walk.ts';
import { Demo, HUB, NODES } from '../support/demo.ts';
import { ImapClient } from '../support/imap-client.ts';
import { LineSocket } from '../support/line-socket.ts';
import { runHoldfast } from '../support/program.ts';
import { skipWithout } from '../support/skip-without.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const [ANNA, BO, LEAVER] = ['user1@example.test', 'user2@example.test', 'user3@example.test'];
const [LOST, SURVIVOR] = NODES;
/** Where the front ends of the lost node listen. */
const LOST_ADDRESS = '127.0.0.2';

let demo: Demo;
let loginTime: unknown;

before(async () => {
  demo = await Demo.start({ users: 3, frontEnds: 'all', takeover: 'long', witness: 'process' });
  if ((await demo.waitUntilHealthy()) !== LOST) await demo.switchOver();
});
after(() => demo?.stop());

const textOf = (host: string, pattern: string): string =>
  globSync(join(demo.hostFolder(host), pattern))
    .map((path) => readFileSync(path, 'utf8'))
    .join('');
const statisticsOf = async (Identity: string) => (await demo.cmdlet('Get-MailboxStatistics', { Identity }))[0] ?? {};
const shellSearch = () => runHoldfast(['Get-MessageTrackingLog', '-Recipients', ANNA, '--data', demo.folder]);

async function events(): Promise<readonly string[]> {
  const rows = await demo.cmdlet('Get-MessageTrackingLog', { MessageSubject: 'contract' });
  // A hub that has not found the active copy yet queues the message first.
  return rows
    .filter((row) => row['EventId'] !== 'QUEUE')
    .map((row) => `${String(row['EventId'])} ${String(row['Server'])}`);
}

async function assertKept(warning: RegExp): Promise<void> {
  assert.deepEqual(await events(), [`RECEIVE ${LOST}`, `DELIVER ${LOST}`]);
  const { stdout, stderr } = await shellSearch();
  assert.match(stdout.toString(), /DELIVER.*Contract/);
  assert.match(stderr, warning);
  assert.equal((await statisticsOf(ANNA))['LastLogonTime'], loginTime);
  assert.partialDeepStrictEqual(await statisticsOf(BO), { LastLogonTime: null, LastDelegate: ANNA });
}

test('tracking: all hosts run: each event is shown once, without a warning, and the witness has none', async () => {
  const { ports } = demo.description;
  await demo.cmdlet('Add-MailboxPermission', { Identity: BO, User: ANNA });
  await waitFor('the front ends are open', async () => {
    for (const port of [ports.smtp, ports.imap]) (await LineSocket.open(LOST_ADDRESS, port, HANG_LIMIT_MS)).destroy();
    return true;
  });
  const smtp = new SmtpClient({ address: LOST_ADDRESS, port: ports.smtp, protocol: 'smtp' });
  await smtp.send(
    { sender: 'b@far.test', recipients: [ANNA] },
    Buffer.from('From: b@far.test\r\nSubject: Contract\r\n\r\nhi\r\n'),
  );
  smtp.close();
  for (const login of [LEAVER, `${ANNA}/${BO}`]) {
    const imap = await ImapClient.open(LOST_ADDRESS, ports.imap);
    await imap.login(login, 'demo');
    imap.close();
  }
  loginTime = (await statisticsOf(ANNA))['LastLogonTime'];
  assert.equal(typeof loginTime, 'string');
  await waitFor('the partner has the events and the logins', async () => {
    const [copy = ''] = globSync(join(hostFiles.trackingCopies(demo.hostFolder(SURVIVOR)), `*-${LOST}`));
    assert.ok((await readLogState(copy))?.untilMs);
    for (const kind of [/RECEIVE/, /DELIVER/])
      assert.match(textOf(SURVIVOR, `tracking-copies/*-${LOST}/*.jsonl`), kind);
    for (const part of [/"delegate"/, /user3/]) assert.match(textOf(SURVIVOR, 'last-logins.jsonl'), part);
    return true;
  });
  await assertKept(/^$/);
  assert.ok(existsSync(demo.hostFolder('witness1')));
  assert.deepEqual(globSync(join(demo.hostFolder('witness1'), '{tracking,last-logins}*')), []);
});

test('tracking: the node is restarted in good order: no gap is reported', async () => {
  await demo.stopHost(LOST);
  await demo.startHost(LOST);
  await demo.waitUntilHealthy();
  await waitFor('its front ends answer', async () => (await assertKept(/^$/)) ?? true);
});

test('tracking: the node is killed: the copy answers, and the time since then is named', async () => {
  await demo.kill(LOST);
  rmSync(demo.hostFolder(LOST), { recursive: true });
  await waitFor('the other node is active', async () => (await demo.activeNode()) === SURVIVOR || undefined);
  await assertKept(new RegExp(`any events of ${LOST} since 20\\S+Z\\. That host does not answer`));
});

test('tracking: the node is evicted: its records are on two machines again', async () => {
  await demo.cmdlet('Remove-ClusterNode', { Identity: LOST });
  await assertKept(new RegExp(`any events of ${LOST} from 20\\S+Z to 20\\S+Z\\. It left the cluster`));
  await waitFor('the hub has them', async () => {
    assert.match(textOf(HUB, `tracking-copies/*-${LOST}/*.jsonl`), /Contract/);
    assert.match(textOf(HUB, 'last-logins.jsonl'), /user3/);
    return true;
  });
});

async function photograph(page: Page, name: string): Promise<void> {
  const folder = process.env['HOLDFAST_SCREENSHOTS'];
  if (folder === undefined) return;
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 900 });
    await page.screenshot({ path: join(folder, `${name}-${width}.png`), fullPage: true });
  }
}

test('tracking: the console: it shows the events, the gap and the logins', {
  skip: skipWithout(['chromium']),
}, async (t) => {
  const browser = await openBrowser();
  t.after(() => browser.close());
  await withConsole(t, { demo, browser }, async (page) => {
    const open = (place: string) => leave(page, () => page.goto(consoleUrl(demo, place)));
    await open('tracking');
    const gap = page.getByRole('alert').getByText(`any events of ${LOST} from`);
    assert.doesNotMatch(await gap.innerText(), /\dZ/, "times are in the browser's zone");
    await page.getByRole('row').filter({ hasText: 'Delivered' }).getByRole('cell', { name: LOST }).waitFor();
    await photograph(page, 'tracking');
    await page.getByLabel('Subject').fill('never sent');
    await page.getByRole('button', { name: 'Apply filter' }).click();
    await page.getByText('No messages match in the part of the log that could be read.').waitFor();
    await gap.waitFor();
    await open(`mailboxes/${ANNA}`);
    await page
      .getByText(/\d.* from 127\.0\.0\.\d$/)
      .first()
      .waitFor();
    await open(`mailboxes/${BO}`);
    await page.getByText('None recorded', { exact: true }).waitFor();
    await page.getByText(new RegExp(`\\d.* by ${ANNA}$`)).waitFor();
    await photograph(page, 'delegate');
  });
});

test('tracking: a new machine takes the name: the old events stay, and an erasure reaches every copy', async () => {
  await demo.cmdlet('Add-ClusterNode', await demo.addHost(LOST));
  await waitFor('it has the logins', async () => /user3/.test(textOf(LOST, 'last-logins.jsonl')) || undefined);
  await assertKept(new RegExp(`any events of ${LOST} from 20\\S+Z to`));
  await demo.cmdlet('Remove-Mailbox', { Identity: LEAVER, Permanent: true });
  await waitFor('no host has her logins', async () =>
    [HUB, ...NODES].some((host) => /user3/.test(textOf(host, 'last-logins.jsonl'))) ? undefined : true,
  );
});
