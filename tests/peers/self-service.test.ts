/**
 * The self-service page in Chromium, in front of a real cluster: what a user sets there acts on mail and on logins.
 * The tests follow each other. The browser's own virtual authenticator is the passkey.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { after, before, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { barriers, openBrowser, withPageText } from '../support/console-page.ts';
import { Demo, HUB } from '../support/demo.ts';
import { ImapClient } from '../support/imap-client.ts';
import { runHoldfast } from '../support/program.ts';
import { skipWithout } from '../support/skip-without.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';
import { logOutWith, withWebmail } from '../support/webmail/walk.ts';
import { sendThroughFailover } from '../support/webmail/writing.ts';

const [ANNA, BO, CARA] = ['user1@example.test', 'user2@example.test', 'user3@example.test'];
const EVIL = '<img src=x onerror=alert(1)> "Q"';
const NEW_PASSWORD = 'a longer password';
const [DESKTOP, TELEPHONE] = [
  { width: 1_100, height: 720 },
  { width: 360, height: 720 },
];
const skip = skipWithout(['chromium']);

let demo: Demo;
let browser: Browser;
let page: Page;

before(async () => {
  if (skip) return;
  demo = await Demo.start({ users: 3, frontEnds: 'all' });
  await demo.cmdlet('Set-SelfServiceSettings', { RequirePasswordConfirmation: false });
  browser = await openBrowser();
  page = await browser.newPage({ ignoreHTTPSErrors: true, timezoneId: 'Asia/Kolkata', viewport: DESKTOP });
  page.setDefaultTimeout(HANG_LIMIT_MS);
});
after(async () => {
  await browser?.close();
  await demo?.stop();
});

const story = (name: string, tell: () => Promise<void>) =>
  void test(`self-service: in Chromium: ${name}`, { skip }, () => withPageText(page, tell));
const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
const logOut = () => logOutWith(page.getByRole('button', { name: 'Log out', exact: true }));
const field = (label: string) => page.getByLabel(label, { exact: true });
const textOf = async (selector: string) => (await page.locator(selector).textContent()) ?? '';
const sees = (text: string | RegExp) => page.getByText(text).filter({ visible: true }).first().waitFor();

async function open(view: string): Promise<void> {
  await page.getByRole('navigation').getByRole('link', { name: view, exact: true }).click();
}

/** Once it shows `text`: at both widths nothing is in anybody's way, and nothing is wider than the screen. */
async function look(text: string | RegExp): Promise<void> {
  await sees(text);
  for (const size of [TELEPHONE, DESKTOP]) {
    await page.setViewportSize(size);
    assert.deepEqual(await barriers(page), []);
    assert.ok((await page.evaluate<number>('document.documentElement.scrollWidth')) <= size.width, String(text));
  }
}

async function logIn(name: string, password: string): Promise<void> {
  await field('Email address').fill(name);
  await page.getByRole('textbox', { name: 'Password', exact: true }).fill(password);
  await press('Log in');
}

async function imapOf(user: string, password = 'demo', address = demo.description.address): Promise<ImapClient> {
  const client = await ImapClient.open(address, demo.description.ports.imap);
  await client.ok(`LOGIN ${user} "${password}"`).catch((error: unknown) => {
    client.close();
    throw error;
  });
  return client;
}

async function untilMailIn(user: string, folder: string, wanted: RegExp, password?: string): Promise<void> {
  const client = await imapOf(user, password);
  await waitFor(`${folder} of ${user} has ${wanted}`, async () => {
    await client.ok(`EXAMINE "${folder}"`);
    const { untagged } = await client.ok('FETCH 1:* (FLAGS ENVELOPE)');
    return untagged.some(({ text }) => wanted.test(text)) || undefined;
  });
  client.close();
}

async function sendFromBo(subject: string): Promise<void> {
  const { address, ports } = demo.description;
  const client = new SmtpClient({ address, port: ports.submission, protocol: 'smtp', login: btoa(`\0${BO}\0demo`) });
  const message = Buffer.from(`From: Bo <${BO}>\r\nTo: ${ANNA}\r\nSubject: ${subject}\r\n\r\nText\r\n`);
  assert.deepEqual(await client.send({ sender: BO, recipients: [ANNA] }, message), ['acknowledged']);
  client.close();
}

story('an absence note, a rule and forwarding act on delivered mail', async () => {
  const { ports } = demo.description;
  assert.match(demo.output, new RegExp(`https://127.0.0.1:${ports.selfService}`));
  await demo.cmdlet('Set-Mailbox', { Identity: ANNA, ProhibitSendReceiveQuota: '1MB' });
  await page.goto(`http://localhost:${ports.api}/account`);
  await logIn(ANNA, 'wrong');
  await look('the address or the password is wrong');
  await logIn(ANNA, 'demo');
  await sees('None active');

  await open('Automatic replies');
  await field('Send automatic replies').check();
  await field('Until').fill('2099-01-01T05:30');
  await field('Subject').fill('At the sea');
  await field('Message').fill('I am back in January.');
  await press('Save');
  await look('Saved. Automatic replies: On until');
  const [note] = await demo.cmdlet('Get-MailboxAutoReplyConfiguration', { Identity: ANNA });
  assert.match(String(note?.['EndTime']), /^2099-01-01T00:00/, 'India is five and a half hours ahead');

  await open('Rules');
  await press('New rule');
  await field('Name').fill(EVIL);
  await field('Look at').selectOption('Subject');
  await field('Text').fill('invoice');
  await field('Put the message in').selectOption('A new folder…');
  await field('Folder name').fill('<i>Bills');
  await field('Flag it').check();
  await look('Condition 1');
  await press('Save');
  await sees(EVIL);
  await open('Blocked senders');
  await field('Senders to block').fill('Pest <Pest@far.test>');
  await press('Block');
  await look('1 sender is now blocked.');
  await sees('pest@far.test');
  await open('Forwarding');
  await field('Forward my mail').check();
  await field('To').fill(CARA);
  await press('Save');
  await look(`New mail is forwarded to ${CARA}`);

  await sendFromBo(`Your invoice ${EVIL.replaceAll('"', '')}`);
  await untilMailIn(ANNA, '<i>Bills', /Flagged.*Your invoice/);
  await untilMailIn(BO, 'INBOX', /At the sea/);
  await untilMailIn(CARA, 'INBOX', /Your invoice/);
  await open('Overview');
  await look(/1 active/);
});

story('a script of another program is shown as text, and stays as it is', async () => {
  const Script = `# ${EVIL}\r\nkeep;\r\n`;
  await demo.cmdlet('Set-SieveScript', { Mailbox: ANNA, Identity: 'roundcube', Script, Active: true });
  await open('Rules');
  await press(`Edit ${EVIL}`);
  await field('This rule is on').check();
  await press('Save');
  await look('Script from another program');
  assert.match(await textOf('pre'), /<img src=x/);
  assert.equal(await page.locator('main img').count(), 0);
});

story('an app password opens IMAP until it is revoked, and shows among the logins of another front end', async () => {
  await open('App passwords');
  await field('Device').fill('Work phone');
  await press('Create');
  await look('It is shown only once');
  const password = await textOf('.secret code');
  const phone = await imapOf(ANNA, password, '127.0.0.2');
  await open('Recent logins');
  await look('App password “Work phone”');
  assert.match(await textOf('table'), /IMAPApp password.*WebPassword/);
  await open('App passwords');
  await press('Revoke Work phone');
  assert.equal(await page.getByText(password).count(), 0);
  await press('Yes, revoke Work phone');
  await sees('can no longer log in');
  await assert.rejects(imapOf(ANNA, password));
  await waitFor('its session ends', () =>
    phone.command('NOOP').then(
      () => undefined,
      () => true,
    ),
  );
  await demo.cmdlet('Set-InternetConfig', { Fqdn: 'mail.example.test', CheckDomains: false });
  await page.reload();
  await open('Set up a device');
  await look(`Port ${demo.description.ports.imaps} with TLS`);
  const download = page.waitForEvent('download');
  await page.getByRole('link', { name: 'Download profile' }).first().click();
  assert.equal((await download).suggestedFilename(), 'mail.mobileconfig');
});

story('a reset suspends a passkey until it is confirmed, and typing survives the end of a session', async () => {
  const tools = await page.context().newCDPSession(page);
  await tools.send('WebAuthn.enable');
  const abilities = { hasResidentKey: true, hasUserVerification: true, isUserVerified: true };
  await tools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', ...abilities },
  });
  await open('Password');
  await field('Passkey name').fill('Laptop');
  await press('Add a passkey');
  await sees('The passkey is added');
  await field('Current password').fill('demo');
  for (const label of ['New password', 'New password again']) await field(label).fill(NEW_PASSWORD);
  await press('Change password');
  await look('Your password is changed');
  await assert.rejects(imapOf(ANNA));
  (await imapOf(ANNA, NEW_PASSWORD)).close();
  assert.match(demo.hostLog(HUB), /self-service: the password was changed/);

  await open('Automatic replies');
  await field('Message').fill('Half a sentence');
  await demo.cmdlet('Set-Mailbox', { Identity: ANNA, Password: NEW_PASSWORD });
  await sees('Your session has ended. Log in again');
  await press('Log in with a passkey');
  await sees('this passkey is not accepted');
  await logIn(ANNA, NEW_PASSWORD);
  await page.getByRole('heading', { name: 'Automatic replies' }).waitFor();
  assert.equal(await field('Message').inputValue(), 'Half a sentence');

  await field('Passkey “Laptop”').check();
  await look('These have no effect until you confirm them');
  await press('Confirm selected');
  await sees('What you have confirmed works again');
  await logOut();
  await press('Log in with a passkey');
  await field('Email address').waitFor({ state: 'detached' });
  await page.goto(`https://localhost:${demo.description.ports.selfService}/#overview`);
  await sees('1 active');
});

story('with password confirmation, each form that gives access asks for the password', async () => {
  await demo.cmdlet('Set-SelfServiceSettings', { RequirePasswordConfirmation: true });
  await page.reload();
  for (const [view, label, value, button, done] of [
    ['App passwords', 'Device', 'Tablet', 'Create', 'It is shown only once'],
    ['Forwarding', 'To', BO, 'Save', `New mail is forwarded to ${BO}`],
    ['Password', 'Passkey name', 'Key', 'Add a passkey', undefined],
  ] as const) {
    await open(view);
    if (view === 'Forwarding') await field('Forward my mail').check();
    await field(label).fill(value);
    await field('Your password').fill('wrong');
    await press(button);
    await look('the password is wrong');
    if (done === undefined) continue; // The virtual authenticator has her passkey already.
    await field('Your password').fill(NEW_PASSWORD);
    await press(button);
    await sees(done);
  }
});

story('the active node and its front end die: webmail sends once, and deleted mail comes back', async () => {
  const client = await imapOf(ANNA, NEW_PASSWORD);
  for (const command of ['SELECT "<i>Bills"', 'STORE 1 +FLAGS (\\Deleted)', 'EXPUNGE']) await client.ok(command);
  client.close();
  const killed = Promise.withResolvers<void>();
  const sending = withWebmail(browser, (webmail) => sendThroughFailover(webmail, demo, killed.resolve));
  await Promise.all([sending, killed.promise.then(restoreDeletedMail)]);
});

async function restoreDeletedMail(): Promise<void> {
  await open('Deleted items');
  await page.getByRole('checkbox', { name: 'Your invoice <img' }).check();
  await look('Deleted from <i>Bills');
  await press('Restore 1');
  await sees('Restored 1 item. Look in “<i>Bills”.');
  await untilMailIn(ANNA, '<i>Bills', /Your invoice/, NEW_PASSWORD);
  await open('Recent logins');
  await sees('some logins may be missing');
  await logOut();
  await field('Email address').waitFor();
}

story('a command closes the port and opens it again, and warns while another program has it', async () => {
  const { address, ports } = demo.description;
  const set = (isOn: boolean) => runHoldfast(['Set-SelfServiceSettings', `-Enabled:${isOn}`, '--data', demo.folder]);
  await set(false);
  const other = createServer().listen(ports.selfService, address);
  await once(other, 'listening');
  assert.match((await set(true)).stderr, /cannot open self-service at .*another program has the port/);
  await once(other.close(), 'close');
  await set(true);
  await page.goto(`https://localhost:${ports.selfService}/#overview`);
  await logIn(BO, 'demo');
  await sees('None active');
});
