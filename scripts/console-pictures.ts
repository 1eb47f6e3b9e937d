/**
 * `node scripts/console-pictures.ts`: makes the pictures of the console in docs/images again. A cluster of facts stands
 * behind the page, so that they show the same story each time; the browser is the system's own.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { FakeCluster, GROUP, IDENTITY } from '../src/admin/testing/fake-cluster.ts';
import { noHistory, withReading } from '../src/admin/watching/history.ts';
import { HANG_LIMIT_MS } from '../src/base/testing/hang-limit.ts';
import { openBrowser, serveConsole, TOKEN } from '../tests/support/console-page.ts';
import { projectRoot } from './source-tree.ts';

const [A, B] = ['mbx01-node1', 'mbx01-node2'];
const MINUTE_MS = 60_000;
const SIZE = { width: 1_000, height: 640 };
/** Readers wait for them, and so does every clone. */
const MOST_BYTES = 100_000;

/** An hour with a takeover in it: for a moment messages wait, and mail programs come back. */
const history = Array.from({ length: 60 }, (_, minute) => minute).reduce((known, minute) => {
  const [isTaken, wave] = [minute === 41, Math.sin(minute / 7) + Math.sin(minute / 2.3) / 3];
  const reading = {
    messages: 42 + 14 * wave,
    replyMs: isTaken ? 190 : 11 + wave,
    commitMs: isTaken ? 21 : 4 + wave / 2,
    waiting: isTaken ? 23 : 0,
    outgoing: isTaken ? 4 : 1,
    sessions: isTaken ? 171 : 212 + Math.round(5 * wave),
    behind: minute > 41 && minute < 50 ? 50 - minute : 0,
    freeBytes: 84e9 - minute * 2e7,
    freeMemoryBytes: 4e9,
  };
  return withReading(known, Date.now() - (60 - minute) * MINUTE_MS, reading);
}, noHistory);

/** The active node dies, and the other one has taken over. */
function takeOver(cluster: FakeCluster): void {
  const story = { storageGroup: GROUP, epoch: 2, from: A, to: B, how: 'in-sync', silentMs: 1_930 } as const;
  cluster.silentHosts.add(A);
  cluster.acceptorFailures.set(A, 'it does not answer');
  cluster.group = { ...cluster.group, epoch: 2, active: B, inSync: [B] };
  cluster.changeView(B, { state: 'active' });
  cluster.takeOvers = [
    {
      ...story,
      epoch: 1,
      from: B,
      to: A,
      how: 'move',
      atMs: Date.now() - 3_000 * MINUTE_MS,
      silentMs: 40,
      unservedMs: 310,
    },
    { ...story, atMs: Date.now(), unservedMs: 2_140 },
  ];
}

async function keep(page: Page, name: string): Promise<void> {
  const path = join(projectRoot, 'docs/images', `${name}.png`);
  await page.screenshot({ path });
  const { size } = statSync(path);
  console.log(`${name}: ${size} bytes`);
  if (size > MOST_BYTES)
    throw new Error(`${path} is too large for a page of the manual. Show less, or a smaller part.`);
}

async function makePictures(page: Page, base: string, cluster: FakeCluster): Promise<void> {
  await page.goto(base);
  await page.getByLabel('Name', { exact: true }).fill('anna');
  await keep(page, 'console-login');
  await page.goto(`${base}#login/${TOKEN}`);
  await page.reload();
  await page.getByText('All is well.').waitFor();
  takeOver(cluster);
  await page.getByText(`${B} serves ${GROUP}.`).waitFor();
  await page.getByRole('heading', { name: `${A} does not answer` }).waitFor();
  await page.getByText('its vote is lost').waitFor();
  await keep(page, 'console-takeover');
  await page.goto(`${base}#history`);
  await page.getByRole('heading', { name: `${GROUP} went to ${B}` }).waitFor();
  await page.getByRole('img').first().waitFor();
  await keep(page, 'console-history');
  await page.getByRole('heading', { name: 'History' }).evaluate((heading) => heading.scrollIntoView());
  await page.getByRole('img').first().hover();
  await page.getByText(/^\d+ on /).waitFor();
  await keep(page, 'console-plots');
  await page.goto(`${base}#commands/Suspend-StorageGroupCopy`);
  await page.getByLabel('Identity').fill(IDENTITY);
  await page.getByLabel('SuspendComment').fill('new disk');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Do it' }).scrollIntoViewIfNeeded();
  await keep(page, 'console-command');
}

const cluster = new FakeCluster();
const served = await serveConsole(cluster, { history });
const browser = await openBrowser();
try {
  const page = await browser.newPage({ viewport: SIZE, locale: 'en-GB', timezoneId: 'UTC' });
  page.setDefaultTimeout(HANG_LIMIT_MS);
  await makePictures(page, `http://127.0.0.1:${served.port}/`, cluster);
} finally {
  await browser.close();
  await served.close();
}
