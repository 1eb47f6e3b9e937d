/** The steps that the webmail's walks in Chromium share. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Browser, BrowserContext, BrowserContextOptions, Locator, Page } from 'playwright-core';
import { HANG_LIMIT_MS } from '../../../src/base/testing/hang-limit.ts';
import { barriers } from '../console-page.ts';
import type { Demo } from '../demo.ts';

/** Starts on a blank page, with empty mailboxes. It must undo its changes to the shared cluster's settings. */
export type Walk = (page: Page, demo: Demo, t: TestContext) => Promise<void>;

export const USER = 'user1@example.test';
export const DESKTOP = { width: 1_360, height: 850 };
export const LAPTOP = { width: 1_366, height: 768 };
export const PHONE = { width: 375, height: 740 };

const screenshotFolder = process.env['HOLDFAST_SCREENSHOTS'];

/** Fails on a script error. Any failure reports what the page showed. */
export async function withWebmail(
  browser: Browser,
  steps: (page: Page) => Promise<void>,
  options: BrowserContextOptions = {},
): Promise<void> {
  const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: DESKTOP, locale: 'en-GB', ...options });
  await inContext(context, steps);
}

/** Closes the context afterwards. */
export async function inContext(context: BrowserContext, steps: (page: Page) => Promise<void>): Promise<void> {
  context.setDefaultTimeout(Number(process.env['HOLDFAST_PAGE_TIMEOUT_MS'] ?? HANG_LIMIT_MS));
  const errors: string[] = [];
  context.on('weberror', (error) => errors.push(String(error.error().stack)));
  const page = await context.newPage();
  try {
    await steps(page);
    assert.deepEqual(errors, []);
  } catch (cause) {
    const last = context.pages().at(-1) ?? page;
    await screenshot(last, 'failure');
    const shown = await last.locator('body').ariaSnapshot();
    throw new Error([String(cause), ...errors, 'The page showed:', shown].join('\n'), { cause });
  } finally {
    await context.close();
  }
}

export function webmailUrl(demo: Demo, fragment = ''): string {
  return `https://localhost:${demo.description.ports.selfService}/${fragment}`;
}

export async function logIn(page: Page, demo: Demo, user = USER, fragment = ''): Promise<void> {
  await page.goto(webmailUrl(demo, fragment));
  await fillInLogin(page, user);
}

export async function fillInLogin(page: Page, user = USER): Promise<void> {
  await page.getByLabel('Email address').fill(user);
  await page.getByLabel('Password', { exact: true }).fill('demo');
  await page.getByRole('button', { name: 'Log in', exact: true }).click();
  await page.locator('main.login').waitFor({ state: 'detached' });
}

/**
 * Clicks the control that logs out, and waits for the new page. The old page shows the login form until the server has
 * answered, and its replacement would abort whatever a test had started there.
 */
export async function logOutWith(control: Locator): Promise<void> {
  await Promise.all([control.page().waitForEvent('load'), control.click()]);
}

/** Runs `steps` on a German user's phone, in a session of its own. */
export function inGerman(beside: Page, demo: Demo, fragment: string, steps: (page: Page) => Promise<void>) {
  const logInAndRun = async (page: Page): Promise<void> => {
    await page.goto(webmailUrl(demo, fragment));
    await page.getByLabel('E-Mail-Adresse').fill(USER);
    await page.getByLabel('Passwort', { exact: true }).fill('demo');
    await page.keyboard.press('Enter');
    await steps(page);
  };
  return withWebmail(beside.context().browser()!, logInAndRun, { locale: 'de-DE', viewport: PHONE, hasTouch: true });
}

/**
 * Opens a folder or an address book. The browser reports the new address only after the click has returned, and until
 * then the page shows the rows of the previous one.
 */
export async function openFolder(link: Locator): Promise<void> {
  const href = await link.getAttribute('href');
  await link.click();
  // A phone has closed the sidebar by then.
  await link.page().locator(`.folder a[href="${href}"][aria-current=page]`).first().waitFor({ state: 'attached' });
}

async function screenshot(page: Page, name: string): Promise<void> {
  if (screenshotFolder) await page.screenshot({ path: join(screenshotFolder, `${name}.png`), caret: 'initial' });
}

/** Checks that the view passes axe and fits a phone. */
export async function checkView(page: Page, name: string): Promise<void> {
  const size = page.viewportSize() ?? DESKTOP;
  if (screenshotFolder) {
    await screenshot(page, name);
    await page.emulateMedia({ colorScheme: 'dark' });
    await screenshot(page, `${name}-dark`);
    await page.emulateMedia({ colorScheme: 'light' });
  }
  const found = await barriers(page);
  await page.setViewportSize(PHONE);
  await page.evaluate('new Promise(requestAnimationFrame)');
  await screenshot(page, `${name}-phone`);
  const fitsPhone = (await page.evaluate<number>('document.documentElement.scrollWidth')) <= PHONE.width;
  await page.setViewportSize(size);
  assert.deepEqual({ name, found, fitsPhone }, { name, found: [], fitsPhone: true });
}
