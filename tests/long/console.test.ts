/**
 * A day at the console of real hosts, in a real browser: the active machine dies and is missed, a mailbox is made, a
 * new machine joins and gets a copy, the dead one comes back, and the server moves. Whoever is not at the page is told
 * too.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import type { Page } from 'playwright-core';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { hostFiles } from '../../src/platform/config/cluster-files.ts';
import { denseText, inLines } from '../../src/store/testing/filler-text.ts';
import { barriers, openBrowser, withPageText } from '../support/console-page.ts';
import { Demo, HUB, otherNode, STORAGE_GROUP } from '../support/demo.ts';
import { Joining } from '../support/joining.ts';
import { skipWithout } from '../support/skip-without.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const NEW = 'mbx01-node3';
const [GROUP] = STORAGE_GROUP.split('\\').slice(1);
/** A seed of this takes some seconds at this rate. */
const MAIL_BYTES = 6_000_000;
const SLOW_BYTES_PER_SECOND = '1000000';

/** The hub tells here from now on. Returns what waits for an alert with a subject. */
async function hearAlerts(t: TestContext, demo: Demo): Promise<(subject: string) => Promise<unknown>> {
  const subjects: string[] = [];
  const hear = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    subjects.push(((await json(request)) as { subject: string }).subject);
    response.end();
  };
  const server = createServer((request, response) => void hear(request, response));
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  t.after(() => server.close());
  const path = hostFiles.config(demo.hostFolder(HUB));
  const { port } = server.address() as AddressInfo;
  await demo.stopHost(HUB);
  writeFileSync(path, `${readFileSync(path, 'utf8')}alerts:\n  webhook: http://127.0.0.1:${port}/\n`);
  await demo.startHost(HUB);
  return (subject) =>
    waitFor(`an alert says "${subject}"`, async () => {
      if (subjects.includes(subject)) return true;
      throw new Error(`only these came: ${subjects.join(', ')}`);
    });
}

async function sendLargeMail({ description }: Demo): Promise<void> {
  const { address, ports, users } = description;
  const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
  const body = inLines(denseText(1, MAIL_BYTES));
  const envelope = { sender: 'bob@outside.test', recipients: [users[0]?.address ?? ''] };
  assert.deepEqual(await client.send(envelope, Buffer.from(`Subject: plans\r\n\r\n${body}`)), ['acknowledged']);
  client.close();
}

async function isOpenToAll(page: Page): Promise<void> {
  assert.deepEqual(await barriers(page), []);
}

/** Shows what it would do, and does it. */
async function order(page: Page, command: string, typed: Readonly<Record<string, string>>): Promise<void> {
  await page.getByRole('navigation').getByRole('link', { name: 'Commands' }).press('Enter');
  await page.getByLabel('Search').fill(command);
  await page.getByRole('link', { name: command, exact: true }).press('Enter');
  for (const [name, text] of Object.entries(typed))
    await page.getByLabel(name).and(page.locator(':not([type=checkbox])')).fill(text);
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Apply' }).waitFor();
  await isOpenToAll(page);
  await page.getByRole('button', { name: 'Apply' }).press('Enter');
}

interface Place {
  readonly t: TestContext;
  readonly demo: Demo;
  readonly page: Page;
}

/** With the line that the page shows. */
async function joinMachine({ t, demo, page }: Place): Promise<void> {
  await page.getByRole('link', { name: 'Overview' }).press('Enter');
  await page.getByRole('button', { name: 'Add a machine' }).press('Enter');
  const line = (await page.getByText(/^holdfast join /).textContent()) ?? '';
  const place = ['--address', '127.0.0.5', '--network', 'private=127.0.1.5', '--name', NEW];
  const machine = new Joining(t, line.replace('holdfast join ', ''), '--data', demo.hostFolder(NEW), ...place);
  await machine.untilItSays('It has no copy of the mail yet');
  await page.getByRole('heading', { name: NEW, exact: true }).waitFor();
  await isOpenToAll(page);
}

async function seedCopy(page: Page): Promise<void> {
  await order(page, 'Enable-StorageGroupCopy', {
    Identity: STORAGE_GROUP,
    StandbyMachine: NEW,
    MaxBytesPerSecond: SLOW_BYTES_PER_SECOND,
  });
  await page.getByRole('progressbar', { name: 'Progress' }).waitFor();
  await page.getByRole('link', { name: 'Overview' }).press('Enter');
  await page.getByRole('progressbar', { name: `Seeding the copy on ${NEW}` }).waitFor();
  await isOpenToAll(page);
  await page.getByText(`The copy of ${GROUP} on ${NEW} is in sync.`).waitFor();
}

async function makeMailbox(page: Page): Promise<void> {
  await order(page, 'New-Mailbox', { Identity: 'anna@example.test', Password: 'a secret' });
  await page.getByRole('status').getByText('Done.').waitFor();
  await page.getByRole('link', { name: 'Users', exact: true }).press('Enter');
  await page.getByRole('cell', { name: 'anna@example.test' }).first().waitFor();
  await isOpenToAll(page);
}

test('console: of real hosts, in Chromium: a death, a mailbox, a new machine, a seed, a return and a move; the alert and its end', {
  skip: skipWithout(['chromium']),
}, async (t) => {
  const demo = await Demo.start({ users: 1 });
  t.after(() => demo.stop());
  const isTold = await hearAlerts(t, demo);
  const dead = await demo.waitUntilHealthy();
  const next = otherNode(dead);
  await isTold(`Holdfast ${HUB}: alerts come here`);
  await sendLargeMail(demo);

  const browser = await openBrowser();
  t.after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(HANG_LIMIT_MS);
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(error.message));
  const token = readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim();
  await page.goto(`http://127.0.0.1:${demo.description.ports.api}/#login/${token}`);
  await withPageText(page, async () => {
    await page.getByText('All is well.').waitFor();
    await isOpenToAll(page);

    await demo.kill(dead);
    await page.getByRole('heading', { name: `${dead} does not answer` }).waitFor();
    await page.getByText(`${GROUP} is now active on ${next}.`).waitFor();
    await isOpenToAll(page);

    await makeMailbox(page);
    await joinMachine({ t, demo, page });
    await seedCopy(page);

    await isTold(`Holdfast mbx01: ${dead} does not answer`);
    await demo.startHost(dead);
    await page.getByText('All is well.').waitFor();
    const comment = '<b>"a try"</b>';
    await order(page, 'Move-ClusteredMailboxServer', { Identity: 'mbx01', TargetMachine: NEW, MoveComment: comment });
    await page.getByRole('status').getByText('Done.').waitFor();
    await page.getByRole('link', { name: 'History' }).press('Enter');
    for (const host of [NEW, next]) await page.getByRole('heading', { name: `${GROUP} moved to ${host}` }).waitFor();
    await isOpenToAll(page);
  });
  await isTold(`Holdfast mbx01: over: ${dead} does not answer`);
  assert.deepEqual(faults, []);
});
