/** The installed app on a phone: it opens without a network, keeps a draft, and leaves nothing behind a session. */
import assert from 'node:assert/strict';
import { type BrowserContext, chromium, type Page } from 'playwright-core';
import { programPath } from '../../../scripts/peers.ts';
import { HANG_LIMIT_MS } from '../../../src/base/testing/hang-limit.ts';
import type { Demo } from '../../support/demo.ts';
import { waitForEqual } from '../../support/wait.ts';
import { type Gateway, startGateway, temporaryFolder } from '../../support/webmail/gateway.ts';
import { fillWeek, ZONE } from '../../support/webmail/sample-events.ts';
import { fillMailbox } from '../../support/webmail/sample-mail.ts';
import {
  checkView,
  fillInLogin,
  inContext,
  logOutWith,
  PHONE,
  USER,
  type Walk,
  withWebmail,
} from '../../support/webmail/walk.ts';
import { composerOf, press, pressBelowConversation, startMessage, untilStored } from '../../support/webmail/writing.ts';

const COLLEAGUE = 'user2@example.test';
const MAIL = [
  { subject: 'Ferry times', html: '<p>The <b>first ferry</b> leaves at six.</p>', hoursAgo: 1 },
  { subject: 'Never opened', text: 'Preview\n\nof a message that stays on the server', hoursAgo: 2 },
];

const row = (page: Page, hasText: string) => page.locator('.mail-row a', { hasText });
const sees = (page: Page, text: string) => page.getByText(text).first().waitFor();
const ferryText = (page: Page) => page.frameLocator('.letter-html iframe').getByText('first ferry');
const show = (page: Page, hash: string) => page.evaluate(`location.hash = '${hash}'`);

/** The kind and the bytes of each entry of the offline store. */
const storedOf = (page: Page) =>
  page.evaluate<[kind: string, text: string][]>(`(async () => {
    const keys = (await caches.has('holdfast-offline')) ? await (await caches.open('holdfast-offline')).keys() : [];
    const read = async (key) => [key.headers.get('x-kind'), key.url + (await (await caches.match(key))?.text())];
    return Promise.all(keys.map(read));
  })()`);

async function untilKept(page: Page, ...kinds: string[]): Promise<void> {
  const missing = async () => [...new Set(kinds).difference(new Map(await storedOf(page)))];
  await waitForEqual('the device has what was viewed', missing, []);
  await page.evaluate('navigator.serviceWorker.ready.then(() => {})');
}

/** The page's policy forbids the `eval` with which `waitForFunction` repeats an expression. */
const untilTrue = (page: Page, expression: string) => waitForEqual(expression, () => page.evaluate(expression), true);

const untilEmpty = (page: Page) => waitForEqual('the device has no mail', () => storedOf(page), []);

export const walk: Walk = async (blank, demo, t) => {
  const [gateway, profile] = [await startGateway(t, demo), temporaryFolder(t)];
  await fillMailbox(demo, MAIL);
  await onPhone(profile, async (page) => {
    await install(page, gateway);
    await useOnline(await launch(page, gateway));
  });
  gateway.setCut(true);
  await onPhone(profile, async (page) => {
    const app = await launch(page, gateway);
    await readOffline(app);
    await writeOffline(app);
  });
  await onPhone(profile, async (page) => await returnOnline(await launch(page, gateway), gateway, demo));
  for (const story of [logOutOffline, closeBrowser, stayLoggedIn, expireOffline, revoke])
    await withWebmail(blank.context().browser()!, async (page) => {
      gateway.setCut(false);
      await page.goto(gateway.url);
      await fillInLogin(page);
      await untilKept(page, 'list', 'folders', 'identities');
      await story(page, gateway, demo);
    });
};

/** The headless shell cannot install an app. Each call starts the browser anew, as a phone does. */
async function onPhone(profile: string, steps: (page: Page) => Promise<void>): Promise<void> {
  const context = await chromium.launchPersistentContext(profile, {
    executablePath: programPath('chromium') ?? 'chromium',
    args: ['--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost'],
    chromiumSandbox: process.getuid?.() !== 0,
    timeout: HANG_LIMIT_MS,
    viewport: PHONE,
    hasTouch: true,
    locale: 'en-GB',
    timezoneId: ZONE,
  });
  await inContext(context, steps);
}

async function install(page: Page, { url }: Gateway): Promise<void> {
  await page.goto(url);
  const tools = await page.context().newCDPSession(page);
  assert.deepEqual((await tools.send('Page.getAppManifest')).errors, []);
  assert.deepEqual(await tools.send('Page.getInstallabilityErrors'), { installabilityErrors: [] });
  await tools.send('PWA.install', { manifestId: url });
  await tools.send('PWA.changeAppUserSettings', { manifestId: url, displayMode: 'standalone' });
}

async function launch(page: Page, { url }: Gateway): Promise<Page> {
  const tools = await page.context().newCDPSession(page);
  const [app] = await Promise.all([page.context().waitForEvent('page'), tools.send('PWA.launch', { manifestId: url })]);
  await app.waitForURL(url);
  await untilTrue(app, "matchMedia('(display-mode: standalone) and (pointer: coarse)').matches");
  // The window may have loaded before its touch screen was emulated.
  await app.reload();
  return app;
}

async function setOffline(context: BrowserContext, gateway: Gateway, isOffline: boolean): Promise<void> {
  gateway.setCut(isOffline);
  await context.setOffline(isOffline);
}

async function useOnline(app: Page): Promise<void> {
  await fillInLogin(app);
  await fillWeek(app, '2027-03-01');
  await show(app, '#calendar?view=week&date=2027-03-01');
  await sees(app, 'Budget review');
  // Entries are written in order, so the days are there once the message is.
  await show(app, '#mail');
  await row(app, 'Ferry times').click();
  await ferryText(app).waitFor();
  await app.locator('.folder a[aria-label="Inbox, 1 unread"]').waitFor({ state: 'attached' });
  await untilKept(app, 'list', 'message', 'days', 'identities');
  const token = await app.evaluate<string>("localStorage.getItem('holdfast-own-session')");
  assert.match(token, /\.l\./, 'the installed app stays logged in');
  assert.doesNotMatch(
    (await storedOf(app)).join(),
    new RegExp(`ferry|Budget|example\\.test|${RegExp.escape(token)}`, 'i'),
  );
}

/** The browser believes that it has a network, so the page has to find out by itself. */
async function readOffline(app: Page): Promise<void> {
  await sees(app, 'You are offline.');
  await row(app, 'Never opened').waitFor();
  await checkView(app, 'offline-inbox');
  await row(app, 'Never opened').click();
  await sees(app, 'This is not available offline.');
  await press(app, 'Archive');
  await app
    .getByRole('alert')
    .filter({ has: app.getByRole('button', { name: 'Close' }) })
    .waitFor();
  await checkView(app, 'offline-refusal');
  await press(app.locator('.snackbar'), 'Close');
  await show(app, '#calendar?view=day&date=2027-03-04');
  await sees(app, 'Interviews');
  assert.equal(await app.getByText('look empty').count(), 0);
  await show(app, '#calendar?view=agenda&date=2027-03-04');
  await sees(app, 'look empty');
  await checkView(app, 'offline-calendar');
  await show(app, '#mail');
  await row(app, 'Ferry times').click();
  await ferryText(app).waitFor();
}

async function writeOffline(app: Page): Promise<void> {
  await pressBelowConversation(app, 'Reply');
  await composerOf(app).getByRole('textbox', { name: 'Message' }).focus();
  await app.keyboard.insertText('I take the second.');
  await sees(app, 'Offline draft');
  await press(composerOf(app), 'Send');
  await sees(app, 'Not sent');
  await checkView(app, 'offline-draft');
  await press(composerOf(app), 'Save and close');
  await sees(app, 'The draft stays on this device');
}

async function returnOnline(app: Page, gateway: Gateway, demo: Demo): Promise<void> {
  await app.context().setOffline(true);
  await composerOf(app).getByText('I take the second.').waitFor();
  await fillMailbox(demo, [{ subject: 'Meanwhile', text: 'New' }]);
  await setOffline(app.context(), gateway, false);
  const [draft] = await untilStored(demo, USER, 'Re: Ferry times', ['Drafts']);
  assert.match(String(draft?.text), /I take the second\.[\s\S]*first ferry/);
  assert.ok(draft?.inReplyTo);
  await press(composerOf(app), 'Save and close');
  await row(app, 'Meanwhile').waitFor();
  assert.equal(await row(app, 'Never opened').getAttribute('data-unread'), 'true');
  assert.equal(await app.locator('.app-notice').count(), 0);
}

async function logOutOffline(page: Page, gateway: Gateway): Promise<void> {
  const tab = await page.context().newPage();
  await tab.goto(gateway.url);
  await row(tab, 'Ferry times').waitFor();
  await setOffline(page.context(), gateway, true);
  await sees(page, 'You are offline.');
  await startMessage(page, COLLEAGUE, 'Secret plan');
  await sees(page, 'Offline draft');
  await press(tab, 'Account');
  await tab.getByRole('menuitem', { name: 'Log out' }).click();
  await press(tab, 'Log out anyway');
  await sees(tab, 'A login needs a connection.');
  await sees(page, 'Your session has ended');
  await untilEmpty(page);
  assert.doesNotMatch(await page.evaluate<string>('JSON.stringify([localStorage, sessionStorage])'), /Secret|session/);
}

/** Closing the browser removes its session cookies. The next user finds not even the unsaved draft. */
async function closeBrowser(page: Page, gateway: Gateway): Promise<void> {
  await setOffline(page.context(), gateway, true);
  await sees(page, 'You are offline.');
  await startMessage(page, COLLEAGUE, 'Secret plan');
  await page.context().clearCookies();
  await page.reload();
  await sees(page, 'A login needs a connection.');
  await untilEmpty(page);
  await setOffline(page.context(), gateway, false);
  await fillInLogin(page, COLLEAGUE);
  await untilTrue(page, "!JSON.stringify(localStorage).includes('Secret')");
}

/** Only cookies with an expiry outlast the browser. */
async function stayLoggedIn(page: Page): Promise<void> {
  const daysLeft = async () =>
    (await page.context().cookies()).map(({ expires }) =>
      Math.max(0, Math.round((expires - Date.now() / 1_000) / 86_400)),
    );
  assert.deepEqual(await daysLeft(), [0, 0]);
  await press(page, 'Account');
  await logOutWith(page.getByRole('menuitem', { name: 'Log out' }));
  await page.getByLabel('Stay logged in').check();
  await checkView(page, 'stay-logged-in');
  await fillInLogin(page);
  await waitForEqual('the cookies last as long as the session', daysLeft, [30, 30]);
}

async function expireOffline(page: Page, gateway: Gateway): Promise<void> {
  await setOffline(page.context(), gateway, true);
  await page.clock.setFixedTime(Date.now() + 12.1 * 3_600_000);
  await page.reload();
  await sees(page, 'A login needs a connection.');
  await untilEmpty(page);
  await page.getByLabel('Email address').waitFor();
}

async function revoke(page: Page, gateway: Gateway, demo: Demo): Promise<void> {
  await setOffline(page.context(), gateway, true);
  await page.reload();
  await row(page, 'Ferry times').waitFor();
  await setOffline(page.context(), gateway, false);
  await page.locator('.app-notice').waitFor({ state: 'detached' });
  await fillMailbox(demo, [{ subject: 'Back online', text: 'New' }]);
  await row(page, 'Back online').waitFor();
  await demo.cmdlet('Revoke-MailboxAccess', { Identity: USER });
  await sees(page, 'Your session has ended');
  await untilEmpty(page);
  // The views have stayed, and load nothing again.
  await fillInLogin(page);
  await untilKept(page, 'mailbox', 'session', 'folders', 'identities', 'list');
  await setOffline(page.context(), gateway, true);
  await page.reload();
  await row(page, 'Ferry times').waitFor();
}
