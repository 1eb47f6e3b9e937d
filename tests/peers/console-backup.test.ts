/** The console's page Backup in a real browser, in front of a cluster of facts. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import type { Page } from 'playwright-core';
import { BackedUpCluster } from '../../src/admin/testing/backed-up-cluster.ts';
import { IDENTITY, NOW_MS } from '../../src/admin/testing/fake-cluster.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { parseKeyFile } from '../../src/replication/archive/archive-key.ts';
import { barriers, keyboardOn, openBrowser, serveConsole, TOKEN, withPageText } from '../support/console-page.ts';
import { skipWithout } from '../support/skip-without.ts';

const EVIL = '<img src=x onerror="document.title=1">';
const inChromium = { skip: skipWithout(['chromium']) };

async function backupPage(cluster: BackedUpCluster): Promise<Page> {
  const { port, close } = await serveConsole(cluster);
  after(close);
  const browser = await openBrowser();
  after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(HANG_LIMIT_MS);
  await page.goto(`http://127.0.0.1:${port}/#login/${TOKEN}`);
  await keyboardOn(page).press(page.getByRole('link', { name: 'Backup', exact: true }));
  return page;
}

test(
  'console: backup: no archive: enabled by keyboard, with a key that the browser has saved',
  inChromium,
  async () => {
    const cluster = new BackedUpCluster();
    const begun = { history: 'ours', sinceMs: NOW_MS, ownHistories: 0, otherClusters: [], unreadableHistories: 0 };
    cluster.answers['begin-history'] = { ...begun, to: 's3://backups/mail' };
    cluster.answers['seal-archive-key'] = { sealedKey: 'sealed', isSame: false };
    const page = await backupPage(cluster);
    const { press, type } = keyboardOn(page);
    await withPageText(page, async () => {
      await page.getByText('No archive is enabled').waitFor();
      await page.getByText('No working archive, and no backup').waitFor();
      assert.deepEqual(await barriers(page), []);

      await press(page.getByRole('button', { name: 'Archive to an S3 bucket' }));
      await type(page.getByLabel('Bucket and path'), 's3://backups/mail');
      await type(page.getByLabel('Access key ID'), 'AKIAEXAMPLE');
      await type(page.getByLabel('Secret access key'), 'hush-hush');
      const saved = page.waitForEvent('download');
      await press(page.getByRole('button', { name: 'Generate' }));
      const file = readFileSync(await (await saved).path());
      const key = parseKeyFile(file, 'archive.key').toString('hex');
      await page.getByText('-KeyFile archive.key').waitFor();
      assert.doesNotMatch((await page.getByRole('dialog').textContent()) ?? '', new RegExp(`hush-hush|${key}`));
      assert.deepEqual(await barriers(page), []);

      await press(page.getByRole('button', { name: 'Enable', exact: true }));
      await page.getByText('Archive enabled.').waitFor();
      await page.getByRole('region', { name: 'Archive', exact: true }).getByText('s3://backups/mail').waitFor();
      const sealed = cluster.asked.find(({ method }) => method === 'seal-archive-key');
      assert.deepEqual(sealed?.body, { fileText: file.toString(), sealedKey: null });

      await press(page.getByRole('button', { name: 'Edit archive settings' }));
      await type(page.getByLabel('Retention'), '90d');
      await page.keyboard.press('Enter');
      await page.getByText('90 days').waitFor();
      await press(page.getByRole('button', { name: 'Disable archive' }));
      await press(page.getByRole('button', { name: 'Disable', exact: true }));
      await page.getByText('No archive is enabled').waitFor();
    });
  },
);

test(
  'console: backup: bars that move and go; a drill that fails is no success; errors stay text',
  inChromium,
  async () => {
    const cluster = new BackedUpCluster().withArchive({ work: { what: 'base', progress: '40 % of 900.0 MiB' } });
    const page = await backupPage(cluster);
    const { press } = keyboardOn(page);
    const group = page.getByRole('region', { name: IDENTITY });
    const shareOf = (name: RegExp): Promise<unknown> =>
      page.getByRole('progressbar', { name }).evaluate((bar) => Reflect.get(bar, 'position'));
    await withPageText(page, async () => {
      assert.equal(await shareOf(/Sending a base/), 0.4);
      cluster.withArchive({ work: { what: 'drill', progress: '70 % of 900.0 MiB' } });
      assert.equal(await shareOf(/Running a drill/), 0.7);
      assert.deepEqual(await barriers(page), []);

      const drill = { atMs: NOW_MS, seconds: 4, lsn: 0, failure: EVIL };
      cluster.answers['drill-archive'] = drill;
      await press(group.getByRole('button', { name: 'Run drill' }));
      await press(page.getByRole('dialog').getByRole('button', { name: 'Run drill' }));
      await page.getByRole('alert').getByText(`The drill did not pass. ${EVIL}`).waitFor();
      await page.keyboard.press('Escape');

      cluster.withArchive({ drill, behindSeconds: 600, failure: `Cannot write ${EVIL}` }, { to: `/${EVIL}` });
      cluster.lastBackupMs = { 'mbx01-node2': NOW_MS };
      await page.setViewportSize({ width: 320, height: 700 });
      for (const text of [`The last drill failed. ${EVIL}`, `Cannot write ${EVIL}`, '10 min'])
        await group.getByText(text).waitFor();
      await group.getByText('Never').waitFor({ state: 'detached' });
      assert.equal(await page.getByRole('progressbar').count(), 0);
      assert.notEqual(await page.title(), '1');
      assert.ok(await page.evaluate('document.documentElement.scrollWidth <= 320'), 'nothing is wider than the window');
      assert.deepEqual(await barriers(page), []);
    });
  },
);
