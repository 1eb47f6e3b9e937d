/**
 * The console in a real browser, in front of a cluster of facts: what it says when something fails, what becomes of
 * text that looks like a page, whether a keyboard is enough, and what axe finds in the way of people.
 */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import type { CopyReport } from '../../src/admin/context.ts';
import { FakeCluster, GROUP, IDENTITY } from '../../src/admin/testing/fake-cluster.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { createAuthority } from '../../src/platform/certificates/certificates.ts';
import { barriers, openBrowser, serveConsole, TOKEN, withPageText } from '../support/console-page.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';

const MAILBOXES = 10_000;
const EVIL = '<img src=x onerror="document.title=1"><script>document.title=1</script>';

/** An empty page, and the port of a console whose cluster is well. */
async function pageAtQuietCluster() {
  const { port, close } = await serveConsole(new FakeCluster());
  after(close);
  const browser = await openBrowser();
  after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(HANG_LIMIT_MS);
  return { page, port };
}

test('console: in Chromium: from the login to a command, with a failure in between', {
  skip: skipWithout(['chromium']),
}, async () => {
  const cluster = new FakeCluster();
  for (let index = 0; index < MAILBOXES; index++) {
    const [name = `user${index}`, displayName = name] = [['eve', EVIL], ['postmaster']][index] ?? [];
    cluster.mailboxes.push({
      guid: name.padStart(32, '0'),
      address: `${name}@example.test`,
      displayName,
      createdMs: 0,
    });
  }
  const { app, port, close } = await serveConsole(cluster);
  after(close);
  const base = `http://127.0.0.1:${port}/`;
  const browser = await openBrowser();
  after(() => browser.close());
  const page = await browser.newPage({ colorScheme: 'dark', viewport: { width: 390, height: 800 } });
  page.setDefaultTimeout(HANG_LIMIT_MS);
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(error.message));
  const open = async (name: string): Promise<void> => {
    await page.getByRole('button', { name: 'Menu' }).press('Enter');
    await page.getByRole('link', { name, exact: true }).press('Enter');
  };
  await page.goto(base);
  assert.deepEqual(await barriers(page), []);
  const token = page.getByLabel('cluster token');
  await token.fill('wrong');
  await page.keyboard.press('Enter');
  await page.getByText('This token is not').waitFor();
  await token.fill(TOKEN);
  await page.keyboard.press('Enter');
  await page.getByText('All is well.').waitFor();
  assert.deepEqual(await barriers(page), []);

  cluster.silentHosts.add('mbx01-node2');
  await page.getByRole('heading', { name: 'mbx01-node2 does not answer' }).waitFor();
  await page.getByText('mbx01-node2 stopped responding.').waitFor();
  assert.deepEqual(await barriers(page), []);

  const authority = await createAuthority('test', '0'.repeat(32), 0);
  cluster.authorityFiles = { certificate: authority.certificate, key: undefined };
  await page.getByRole('button', { name: 'Add a machine' }).press('Enter');
  await page.getByText('hub1 does not have the key').waitFor();
  assert.deepEqual(await barriers(page), []);
  const file = { name: 'key.pem', mimeType: 'text/plain', buffer: Buffer.from(authority.key) };
  await page.getByLabel('CA key (ca/key.pem)').setInputFiles(file);
  await page.getByText(/^holdfast join [0-9a-f]{80,}$/).waitFor();
  assert.equal(Object.keys(cluster.joining ?? {}).length, 1);
  assert.deepEqual(await barriers(page), []);

  await open('Users');
  await withPageText(page, () => page.getByRole('cell', { name: EVIL }).waitFor());
  assert.notEqual(await page.title(), '1', 'what people typed stays text');
  await page.getByRole('button', { name: 'Next' }).press('Enter');
  await page.getByText(`51–100 of ${MAILBOXES}`).waitFor();
  // The pager changes at once, but the old rows stay until the next page has arrived.
  await page.getByRole('cell', { name: EVIL }).waitFor({ state: 'detached' });
  await page.getByLabel('Search').fill('postm');
  await page.getByText('1 result').waitFor();
  assert.deepEqual(await barriers(page), []);

  await open('Copies');
  await page.getByRole('cell', { name: 'Service down' }).waitFor();
  assert.deepEqual(await barriers(page), []);

  await open('History');
  await page.getByText('No failovers yet.').waitFor();
  const story = {
    storageGroup: GROUP,
    epoch: 2,
    from: 'mbx01-node1',
    to: 'mbx01-node2',
    atMs: Date.now(),
    silentMs: 1_900,
  };
  cluster.takeOvers = [{ ...story, how: 'in-sync', unservedMs: 2_140, reason: EVIL }];
  await page.getByRole('heading', { name: `${GROUP} moved to mbx01-node2` }).waitFor();
  await page.getByText(`mbx01-node1 released it: ${EVIL}`).waitFor();
  await page.getByText('2.1 s').waitFor();
  await page.getByRole('img', { name: 'Messages per minute: Now 54, peak 54' }).waitFor();
  await page.getByLabel('Last month').check();
  await page.getByRole('img', { name: /Lowest free disk space: Now 50 GB/ }).waitFor();
  assert.deepEqual(await barriers(page), []);

  await page.goto(`${base}#commands/Suspend-StorageGroupCopy`);
  await page.getByLabel('Identity').fill(IDENTITY);
  await page.keyboard.press('Enter');
  await page.getByText(`passive copy of ${IDENTITY}`).waitFor();
  assert.deepEqual(await barriers(page), []);
  const orders = () => cluster.asked.filter(({ method }) => method === 'suspend-copy').length;
  assert.equal(orders(), 0, 'it was only asked what it would do');
  cluster.silentHosts.clear();
  await page.getByRole('button', { name: 'Apply' }).press('Enter');
  await page.getByRole('status').getByText('Done.').waitFor();
  assert.equal(orders(), 1);

  // The token ends while somebody types; then the host dies.
  const comment = page.getByLabel('SuspendComment');
  await comment.fill('half a sentence');
  await page.route('**/api/**', (route) => route.fulfill({ status: 401, json: { error: { message: 'no' } } }));
  await page.getByLabel('Identity').press('Enter');
  await token.waitFor();
  await page.unroute('**/api/**');
  await token.fill(TOKEN);
  await page.keyboard.press('Enter');
  assert.equal(await comment.inputValue(), 'half a sentence');
  await page.getByText('Connected to').waitFor();
  await app.close();
  await page.getByText('This host is not responding.').waitFor();
  assert.deepEqual(faults, []);
});

test('console: in Chromium: a page that nobody sees asks the host for nothing, and is live again when it is seen', {
  skip: skipWithout(['chromium']),
}, async () => {
  const { page, port } = await pageAtQuietCluster();
  await page.clock.install();
  const show = async (state: 'hidden' | 'visible'): Promise<void> => {
    const hide = `Object.defineProperty(document, 'visibilityState', { value: '${state}', configurable: true })`;
    await page.evaluate(`${hide}; document.dispatchEvent(new Event('visibilitychange')); undefined`);
  };
  const isLive = (request: { url(): string }): boolean => request.url().endsWith('/api/v1/events');
  await page.goto(`http://127.0.0.1:${port}/#login/${TOKEN}`);
  await page.getByText('All is well.').waitFor();
  await page.getByRole('link', { name: 'History' }).click();
  await page.getByRole('img', { name: /^Messages per minute/ }).waitFor();

  const ended = page.waitForEvent('requestfailed', isLive);
  await show('hidden');
  await ended;
  const asked: string[] = [];
  page.on('request', (request) => asked.push(request.url()));
  await page.clock.runFor('10:00');
  assert.deepEqual(asked, []);

  const again = page.waitForRequest(isLive);
  await show('visible');
  await again;
  await page.getByText('Connected to').waitFor();
});

/** Its passive copy has every kind of long work at once. */
class WorkingCluster extends FakeCluster {
  percent = 0;

  override async copyReports(): Promise<readonly CopyReport[]> {
    const { percent } = this;
    const left = 100 - percent;
    this.changeView('mbx01-node2', { replayQueueLength: 4 * left, seeding: left > 0 });
    const seed = { totalBytes: 100, doneBytes: percent, fetchedBytes: 0, bytesPerSecond: 1, secondsLeft: left };
    const upkeep = {
      backups: { latestFullMs: null, latestIncrementalMs: null },
      contentIndex: { state: 'Crawling', backlog: 200 * left, indexedLsn: 0, databaseLsn: 0, failure: null },
      seed: left === 0 ? null : { ...seed, reason: 'its database is damaged' },
    };
    const defragmentation = { progress: left === 0 ? null : `${percent} % of 100.0 MiB, ${left} s left`, lastMs: null };
    const maintenance = { damage: [], repairedBodies: 0, lastScrubMs: null, comparisons: [], defragmentation };
    const reports = await super.copyReports();
    return reports.map((report) => (report.host === 'mbx01-node2' ? { ...report, upkeep, maintenance } : report));
  }
}

test('console: in Chromium: repair, index and defragmentation: bars that move and go, with the time left; then a wrong clock', {
  skip: skipWithout(['chromium']),
}, async () => {
  const cluster = new WorkingCluster();
  const { port, close } = await serveConsole(cluster);
  after(close);
  const browser = await openBrowser();
  after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(HANG_LIMIT_MS);
  const shareOf = (name: RegExp): Promise<unknown> =>
    page.getByRole('progressbar', { name }).evaluate((bar) => Reflect.get(bar, 'position'));
  await page.goto(`http://127.0.0.1:${port}/#login/${TOKEN}`);
  await withPageText(page, async () => {
    assert.equal(await shareOf(/^400 log files to replay$/), 0);
    cluster.percent = 75;
    await page.getByText('Seeding: 75 %, 25 s left').waitFor();
    for (const name of [
      /^Seeding the copy on mbx01-node2$/,
      /^100 log files to replay, .+ left$/,
      /^5000 messages to index, .+ left$/,
      /^Defragmenting: 75 % of 100.0 MiB, 25 s left$/,
    ])
      assert.equal(await shareOf(name), 0.75, name.source);
    assert.deepEqual(await barriers(page), []);

    cluster.percent = 100;
    cluster.clocksAheadMs = { 'mbx01-node2': 3_600_000 };
    await page.getByRole('progressbar').first().waitFor({ state: 'detached' });
    await page.getByRole('heading', { name: 'A clock is wrong' }).waitFor();
    await page.getByText('Set the clock of that host').waitFor();
  });
});

test('console: in Chromium: a plot tells what is under the cursor, and follows the night and a narrow window', {
  skip: skipWithout(['chromium']),
}, async () => {
  const { port, close } = await serveConsole(new FakeCluster());
  after(close);
  const browser = await openBrowser();
  after(() => browser.close());
  const page = await browser.newPage({ hasTouch: true });
  page.setDefaultTimeout(HANG_LIMIT_MS);
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(error.message));
  // What the page's policy refuses is told only here.
  page.on('console', (message) => message.type() === 'error' && faults.push(message.text()));
  const until = (what: string, script: string) =>
    waitFor(what, async () => (await page.evaluate<boolean>(script)) || undefined);
  const pixels = "document.querySelector('canvas').getContext('2d').getImageData(0, 0, 300, 140).data.join()";
  await page.goto(`http://127.0.0.1:${port}/#login/${TOKEN}`);
  await page.getByRole('link', { name: 'History' }).tap();
  const area = page.getByRole('img', { name: /^Lowest free disk/ }).locator('.u-over');
  // Each minute the plots are drawn again, without a cursor.
  const pointUntil = (text: RegExp, point: () => Promise<void>) =>
    waitFor(text.source, async () => {
      await point();
      return (await page.getByText(text).isVisible()) || undefined;
    });
  await area.waitFor();
  await until('the line is dark blue', `${pixels}.includes('11,87,164,255')`);
  await page.emulateMedia({ colorScheme: 'dark' });
  await until('the line is light blue', `${pixels}.includes('140,194,255,255')`);
  await page.setViewportSize({ width: 320, height: 700 });
  await until('nothing is wider than the window', 'document.documentElement.scrollWidth <= 320');
  await pointUntil(/^No data on /, async () => {
    const { width } = (await area.boundingBox()) ?? { width: 0 };
    await area.tap({ position: { x: (width * 21) / 60, y: 20 } });
    await area.dispatchEvent('mouseleave');
  });
  await pointUntil(/^50 GB on .*\d:\d\d/, () => area.hover());
  await pointUntil(/^Now 50 GB, peak/, () => page.mouse.move(0, 0));
  assert.deepEqual(faults, []);
  assert.deepEqual(await barriers(page), []);
});

test('console: in Chromium: the question for the commands is lost once: the tables come all the same', {
  skip: skipWithout(['chromium']),
}, async () => {
  const { page, port } = await pageAtQuietCluster();
  await page.route('**/api/v1/commands', (route) => route.abort(), { times: 1 });
  await page.goto(`http://127.0.0.1:${port}/#copies`);
  await page.getByLabel('cluster token').fill(TOKEN);
  await page.keyboard.press('Enter');
  await withPageText(page, () => page.getByRole('cell', { name: 'Healthy' }).first().waitFor());
});
