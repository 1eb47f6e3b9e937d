/** The console's page Alerts in a real browser, in front of a cluster of facts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeCluster } from '../../src/admin/testing/fake-cluster.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { barriers, openBrowser, serveConsole, TOKEN, withPageText } from '../support/console-page.ts';
import { skipWithout } from '../support/skip-without.ts';

test('console: alerts: a relay and a webhook are set without showing secrets, and a refusal is quoted as text', {
  skip: skipWithout(['chromium']),
}, async (t) => {
  const cluster = new FakeCluster();
  const alertFile = { mail: ['old@far.test'] };
  cluster.conditions['hub1'] = { doors: [{ role: 'access', faults: [], lost: [], sendsAlerts: true, alertFile }] };
  cluster.answers['test-alert'] = [{ destination: 'mail to new@far.test', error: '535 <b>no</b>' }];
  const { port, close } = await serveConsole(cluster);
  t.after(close);
  const browser = await openBrowser();
  t.after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(HANG_LIMIT_MS);
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  await page.goto(`http://127.0.0.1:${port}/#login/${TOKEN}`);
  await page.getByRole('link', { name: 'Alerts', exact: true }).click();
  await withPageText(page, async () => {
    await page.getByText('hub1: mail old@far.test (in effect)').waitFor();
    await press('Edit alert mail');
    const mail = {
      Recipients: 'new@far.test',
      Relay: 'smtp.far.test:587',
      'Relay login': 'me',
      'Relay password': 'hush',
    };
    for (const [label, text] of Object.entries(mail))
      await page.getByRole('dialog').getByLabel(label, { exact: true }).fill(text);
    await press('Save');
    await page.getByText('hub1: mail old@far.test (overridden)').waitFor();

    await press('Set alert webhook');
    await page.getByRole('dialog').getByLabel('URL').fill('https://chat.test/hush');
    await press('Save');
    await page.getByText('https://chat.test/…').waitFor();
    assert.doesNotMatch(await page.content(), /hush/);
    assert.deepEqual(await barriers(page), []);
    await press('Remove alert webhook');
    await press('Remove');
    await page.getByText('Webhook removed.').waitFor();
    assert.deepEqual(Object.keys((await cluster.register()).alerts ?? {}), [
      'mail',
      'relay',
      'relayUser',
      'sealedRelayPassword',
    ]);

    await press('Send test alert');
    await press('Send');
    await page.getByText('mail to new@far.test: 535 <b>no</b>').waitFor();
  });
});
