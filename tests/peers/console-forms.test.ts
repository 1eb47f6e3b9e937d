/**
 * Forms of the console in a real browser: filled in already where the page knows what is wrong, from a file, and when
 * somebody else, or the death of the host, comes in between.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { execute } from '../../src/admin/registry.ts';
import { FakeCluster, GROUP, IDENTITY } from '../../src/admin/testing/fake-cluster.ts';
import { hostingWorld } from '../../src/admin/testing/hosting-world.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { barriers, openBrowser, serveConsole, TOKEN, withPageText } from '../support/console-page.ts';
import { skipWithout } from '../support/skip-without.ts';

const [ACTIVE, PASSIVE] = ['mbx01-node1', 'mbx01-node2'];
const skip = skipWithout(['chromium']);

/** A PNG file that no format compresses well, in Base64. */
const NOISE = `{
  const canvas = Object.assign(document.createElement('canvas'), { width: 900, height: 320 });
  const image = new ImageData(900, 320);
  let state = 1;
  image.data.forEach((_, at) => (image.data[at] = at % 4 === 3 ? 255 : (state = (state * 48271) % 2147483647) & 255));
  canvas.getContext('2d').putImageData(image, 0, 0);
  canvas.toDataURL().split(',')[1];
}`;

let browser: Browser | undefined;
before(async () => {
  if (skip === false) browser = await openBrowser();
});
after(() => browser?.close());

async function open(cluster: FakeCluster) {
  const { app, port, close } = await serveConsole(cluster);
  after(close);
  const newPage = async (prepare?: (page: Page) => Promise<unknown>): Promise<Page> => {
    const page = await (browser ?? assert.fail()).newPage();
    page.setDefaultTimeout(HANG_LIMIT_MS);
    await prepare?.(page);
    await page.goto(`http://127.0.0.1:${port}/#login/${TOKEN}`);
    await page.getByText('Connected to').waitFor();
    return page;
  };
  const goTo = (page: Page, place: string) => page.goto(`http://127.0.0.1:${port}/#${place}`);
  return { app, newPage, goTo };
}

/** What a keyboard would go on from. */
function focused(page: Page): Promise<string> {
  return page.evaluate<string>('document.activeElement.textContent');
}

test('console: a form: the page says what is wrong, and its button leads there; the focus stays where the work is', {
  skip,
}, async () => {
  const cluster = new FakeCluster();
  cluster.group = { ...cluster.group, suspended: { [PASSIVE]: 'a new <disk>' } };
  const { newPage } = await open(cluster);
  const page = await newPage();
  await withPageText(page, async () => {
    await page.getByRole('link', { name: 'Resume-StorageGroupCopy' }).press('Enter');
    assert.equal(await page.getByLabel('Identity').inputValue(), IDENTITY);
    assert.equal(await page.getByLabel('StandbyMachine').inputValue(), PASSIVE);
    assert.equal(await focused(page), 'Resume-StorageGroupCopy');
    await page.getByRole('button', { name: 'Preview' }).press('Enter');
    await page.getByRole('button', { name: 'Apply' }).waitFor();
    assert.equal(await focused(page), 'Preview');
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.getByRole('status').getByText('Done.').waitFor();
    assert.match(await focused(page), /Done\.$/);
    assert.deepEqual(await barriers(page), []);
  });
  assert.ok(cluster.asked.some(({ method }) => method === 'resume-copy'));
});

test('console: a form: a list of people comes from a file, and a shell would be given its name', { skip }, async () => {
  const cluster = new FakeCluster();
  const { newPage, goTo } = await open(cluster);
  const page = await newPage();
  await goTo(page, 'commands/New-Mailbox');
  const list = 'EmailAddress,DisplayName,Password\r\nanna@example.test,"O\'Neil ""<b>""",secret1\r\n';
  const file = { name: "Anna's list.csv", mimeType: 'text/csv', buffer: Buffer.from(list) };
  await withPageText(page, async () => {
    await page.getByLabel('FromCsv').setInputFiles(file);
    await page.getByText("holdfast New-Mailbox -FromCsv 'Anna'\\''s list.csv'").waitFor();
    await page.getByRole('button', { name: 'Preview' }).press('Enter');
    await page.getByRole('button', { name: 'Apply' }).press('Enter');
    await page.getByRole('status').getByText('Done.').waitFor();
  });
  assert.deepEqual(
    cluster.mailboxes.map(({ displayName }) => displayName),
    [`O'Neil "<b>"`],
  );
});

test("console: a user's profile: fields are set and cleared, and a large picture becomes a photo", {
  skip,
}, async () => {
  const { cluster, hoster } = hostingWorld();
  const Identity = 'anna@own.test';
  await hoster('New-Mailbox', { Identity, StorageGroup: GROUP });
  await hoster('Set-User', { Identity, Fax: '2', Office: 'Tower 2' });
  const { newPage, goTo } = await open(cluster);
  const page = await newPage();
  await goTo(page, `mailboxes/${Identity}`);
  const press = (name: string | RegExp) => page.getByRole('button', { name }).last().click();
  const stored = async (...names: string[]) => {
    const [row] = await hoster('Get-User', { Identity });
    return names.map((name) => row?.[name]);
  };
  await withPageText(page, async () => {
    await press('Edit profile');
    await page.getByLabel('Job title').fill('<b>Buyer</b>');
    await page.getByLabel('Fax').fill('');
    await press('Save');
    await page.getByRole('definition').getByText('<b>Buyer</b>').waitFor();
    await press('Choose photo');
    const choose = (buffer: Buffer) =>
      page
        .getByRole('dialog')
        .locator('[type=file]')
        .setInputFiles({ name: 'anna.png', mimeType: 'image/png', buffer });
    await choose(Buffer.from('text'));
    await page.getByText('it is not a picture').waitFor();
    await choose(Buffer.from(await page.evaluate<string>(NOISE), 'base64'));
    await page.getByText('-PictureData anna.png').waitFor();
    await press('Save');
    await page.locator('img.user-photo').waitFor();
    assert.deepEqual(await stored('Title', 'Fax', 'Office', 'HasPicture'), ['<b>Buyer</b>', '', 'Tower 2', true]);
    assert.deepEqual(await barriers(page), []);
    await press('Remove photo');
    await press(/^Remove$/);
    await page.getByText('No photo.').waitFor();
  });
});

test('console: a list that is cut: the page says so above it', { skip }, async () => {
  const cluster = new FakeCluster();
  for (const guid of ['1', '2'])
    cluster.mailboxes.push({ guid, address: `user${guid}@example.test`, displayName: guid, createdMs: 0 });
  const { newPage, goTo } = await open(cluster);
  const page = await newPage();
  await goTo(page, 'commands/Get-Mailbox');
  await withPageText(page, async () => {
    await page.getByLabel('ResultSize').fill('1');
    await page.getByLabel('ResultSize').press('Enter');
    await page.getByRole('alert').getByText('Not shown: 1 of 2 mailboxes').waitFor();
    await page.getByText('1 result').waitFor();
    assert.deepEqual(await barriers(page), []);
  });
});

test('console: two administrators: who comes second is told what has changed, before anything is done', {
  skip,
}, async () => {
  const cluster = new FakeCluster();
  const behind = (generation: number) => ({ hint: { lsn: 0x1_0000_0100, generation } });
  cluster.group = { ...cluster.group, inSync: [ACTIVE], ...behind(10) };
  cluster.silentHosts.add(ACTIVE);
  const { newPage, goTo } = await open(cluster);
  const [anna, bert] = [await newPage(), await newPage()];
  const orders = () => cluster.asked.filter(({ method }) => method === 'restore-copy').length;
  for (const page of [anna, bert]) {
    await goTo(page, 'commands/Restore-StorageGroupCopy');
    await page.getByLabel('Identity').fill(GROUP);
    await page.keyboard.press('Enter');
    await page.getByText(`on ${PASSIVE},`).waitFor();
  }
  // More would be lost than when both looked.
  cluster.group = { ...cluster.group, ...behind(12) };
  await anna.getByRole('button', { name: 'Apply' }).press('Enter');
  await anna.getByText('Something has changed since the preview. Nothing has been applied yet.').waitFor();
  assert.equal(orders(), 0);
  assert.deepEqual(await barriers(anna), []);
  await anna.getByRole('button', { name: 'Apply' }).press('Enter');
  await anna.getByRole('status').getByText('Done.').waitFor();
  assert.equal(orders(), 1);

  cluster.silentHosts.clear();
  cluster.group = { ...cluster.group, active: PASSIVE, inSync: [PASSIVE] };
  cluster.changeView(PASSIVE, { state: 'active' });
  await bert.getByRole('button', { name: 'Apply' }).press('Enter');
  await bert.getByText('Move-ClusteredMailboxServer').waitFor();
  assert.equal(orders(), 1);
});

test('console: two administrators set the same thing: the second is told what holds, and may then overrule it', {
  skip,
}, async () => {
  const cluster = new FakeCluster();
  const { newPage, goTo } = await open(cluster);
  const previewed = async (dial: string): Promise<Page> => {
    const page = await newPage();
    await goTo(page, `commands/Set-MailboxServer?Identity=mbx01&AutoDatabaseMountDial=${dial}`);
    await page.getByRole('button', { name: 'Preview' }).press('Enter');
    await page.getByRole('button', { name: 'Apply' }).waitFor();
    return page;
  };
  const dial = async (): Promise<unknown> => {
    const { rows } = await execute(cluster, { command: 'Get-MailboxServer', parameters: {} }, 'Server Administrator');
    return rows[0]?.['AutoDatabaseMountDial'];
  };
  const [anna, bert] = [await previewed('GoodAvailability'), await previewed('Lossless')];
  await anna.getByRole('button', { name: 'Apply' }).press('Enter');
  await anna.getByRole('status').getByText('Done.').waitFor();
  await bert.getByRole('button', { name: 'Apply' }).press('Enter');
  await bert.getByRole('alert').getByText('changed from "BestAvailability" to "GoodAvailability"').waitFor();
  assert.equal(await dial(), 'GoodAvailability');
  assert.deepEqual(await barriers(bert), []);
  await bert.getByRole('button', { name: 'Apply' }).press('Enter');
  await bert.getByRole('status').getByText('Done.').waitFor();
  assert.equal(await dial(), 'Lossless');
});

test('console: a mailbox is removed after the preview of a change: the page says so', { skip }, async () => {
  const cluster = new FakeCluster();
  cluster.mailboxes.push({ guid: '1'.repeat(32), address: 'eve@example.test', displayName: 'Eve', createdMs: 0 });
  const { newPage, goTo } = await open(cluster);
  const page = await newPage();
  await goTo(page, 'commands/Set-Mailbox?Identity=eve&DisplayName=Eva');
  await page.getByRole('button', { name: 'Preview' }).press('Enter');
  await page.getByRole('button', { name: 'Apply' }).waitFor();
  cluster.mailboxes.pop();
  await page.getByRole('button', { name: 'Apply' }).press('Enter');
  await withPageText(page, async () => {
    await page.getByText('Something has changed since the preview.').waitFor();
    await page.getByText(/^The current settings could not be read\. .*eve/).waitFor();
  });
});

test('console: a page appears late: its heading takes the focus, unless the user has moved on', { skip }, async () => {
  const { newPage } = await open(new FakeCluster());
  for (const hasMovedOn of [false, true]) {
    const commands = Promise.withResolvers<void>();
    const page = await newPage((blank) =>
      blank.route('**/api/v1/commands', (route) => commands.promise.then(() => route.continue())),
    );
    if (hasMovedOn) await page.getByRole('link', { name: 'Queues' }).focus();
    commands.resolve();
    await page.getByRole('heading', { name: 'Overview' }).waitFor();
    assert.equal((await focused(page)).trim(), hasMovedOn ? 'Queues' : 'Overview');
    await page.getByRole('link', { name: 'Queues' }).press('Enter');
    await page.locator('h1:focus', { hasText: 'Queues' }).waitFor();
  }
});

test('console: mail waits: Queues says where and why, and the command for it is copied as it stands', {
  skip,
}, async () => {
  const cluster = new FakeCluster();
  const queue = { messages: 2, isHeld: false, nextAttemptMs: 60_000, lastReply: '451 <b>later</b>' };
  cluster.copyAnswers['outgoing-queues'] = ['a.test', 'b.test'].map((domain) => ({ ...queue, domain }));
  const { newPage, goTo } = await open(cluster);
  const page = await newPage();
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await withPageText(page, async () => {
    await page.getByRole('link', { name: 'Queues' }).press('Enter');
    await page.getByLabel('Search').fill('b.test');
    await page.getByText('1 result').waitFor();
    await page.getByRole('row', { name: /^b\.test Retry 2 .* 451 <b>later<.b> / }).waitFor();
    assert.deepEqual(await barriers(page), []);
    cluster.copyAnswers['outgoing-queues'] = [];
    await page.getByRole('button', { name: 'Refresh' }).press('Enter');
    await page.getByText('No mail is queued.').waitFor();

    await goTo(page, 'commands/Get-Queue');
    for (const domain of ['a.test', 'b.test']) {
      await page.getByLabel('Identity').fill(domain);
      await page.getByRole('button', { name: 'Copy', exact: true }).press('Enter');
      await page.getByRole('button', { name: 'Copied' }).waitFor();
      assert.equal(await page.evaluate('navigator.clipboard.readText()'), `holdfast Get-Queue -Identity ${domain}`);
    }
  });
});

test('console: the host dies under a command: the page says that it may be done all the same', { skip }, async () => {
  const cluster = new FakeCluster();
  cluster.answers['update-copy'] = new Promise(() => undefined);
  cluster.onAskHost = (_asked, onProgress) => onProgress('40 % of 800 MiB');
  const { app, newPage, goTo } = await open(cluster);
  const page = await newPage();
  await goTo(page, `commands/Update-StorageGroupCopy?Identity=${GROUP}`);
  await page.getByRole('button', { name: 'Preview' }).press('Enter');
  await page.getByRole('button', { name: 'Apply' }).press('Enter');
  await page.getByRole('progressbar', { name: 'Progress' }).waitFor();
  await app.close();
  await page.getByText('The command may still be running or may have completed.').waitFor();
  await page.getByText('This host is not responding.').waitFor();
});

test('console: a form: what is on unless one says otherwise: is shown so, and can be turned off', {
  skip,
}, async () => {
  const { newPage, goTo } = await open(new FakeCluster());
  const page = await newPage();
  await goTo(page, 'commands/Remove-Message?Identity=abc');
  assert.equal(await page.getByLabel('WithNDR').isChecked(), true);
  await page.getByLabel('WithNDR').uncheck();
  await page.getByText('holdfast Remove-Message -Identity abc -WithNDR:false').waitFor();
  await page.getByLabel('WithNDR').check();
  await page.getByText('holdfast Remove-Message -Identity abc', { exact: true }).waitFor();
});

test('console: a new DKIM key: its DNS record is shown to be copied, and ticked once it is published', {
  skip,
}, async () => {
  const cluster = new FakeCluster();
  cluster.copyAnswers['dkim-keys'] = [];
  const { newPage, goTo } = await open(cluster);
  const page = await newPage();
  await withPageText(page, async () => {
    await goTo(page, 'commands/New-DkimKey?Domain=example.test&Selector=s1&Algorithm=ed25519');
    await page.getByRole('button', { name: 'Preview' }).press('Enter');
    await page.getByRole('button', { name: 'Apply' }).press('Enter');
    const record = (await page.getByText(/^v=DKIM1;/).textContent()) ?? '';
    const publicKey = record.slice(record.indexOf('p=') + 2);
    const key = { domain: 'example.test', selector: 's1', algorithm: 'ed25519', signing: 'Auto', createdMs: 0 };
    cluster.copyAnswers['dkim-keys'] = [{ ...key, publicKey }];
    await goTo(page, 'domains/example.test');
    const row = page.getByRole('row').filter({ hasText: record });
    await row.getByText('Not in DNS').waitFor();
    assert.deepEqual(await barriers(page), []);
    cluster.internet.records['TXT s1._domainkey.example.test'] = [record];
    await page.getByRole('button', { name: 'Refresh' }).press('Enter');
    await row.getByText(/Signing$/).waitFor();
  });
});

test('console: a dialog when the session ends: the login can be used, and the input is still there', {
  skip,
}, async () => {
  const { newPage } = await open(new FakeCluster());
  const page = await newPage();
  await page.getByRole('button', { name: 'New user', exact: true }).click();
  await page.getByLabel('Email address').fill('anna@example.test');
  await page.getByRole('button', { name: 'Generate' }).click();
  const password = await page.getByRole('dialog').getByLabel('Password').inputValue();
  assert.match(password, /^[a-z2-9]{16}$/);
  await page.route('**/New-Mailbox', (route) => route.fulfill({ status: 401, json: {} }), { times: 1 });
  await page.getByRole('button', { name: 'Create' }).click();
  await page.getByLabel('cluster token').fill(TOKEN);
  await page.getByRole('button', { name: 'Use token' }).click();
  assert.equal(await page.getByRole('dialog').getByLabel('Password').inputValue(), password);
  await page.getByRole('button', { name: 'Create' }).click();
  await page.getByText('User created.').waitFor();
});
