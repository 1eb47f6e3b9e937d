/** Steps through the console of a real cluster in Chromium. Each step runs axe on the page or dialog that it opens. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { csvRows } from '../../src/base/text/csv-rows.ts';
import { barriers, type Hands, withPageText } from './console-page.ts';
import type { Demo } from './demo.ts';

/** Starts on the overview, logged in. It must undo its changes to the settings, because the cluster is shared. */
export type Walk = (page: Page, demo: Demo, t: TestContext) => Promise<void>;

export function consoleUrl(demo: Demo, place: string): string {
  return `http://127.0.0.1:${demo.description.ports.api}/#${place}`;
}

/** Logs in with the token. Fails on a script error and on anything that the content security policy refuses. */
export async function withConsole(
  t: TestContext,
  { demo, browser }: { readonly demo: Demo; readonly browser: Browser },
  story: (page: Page) => Promise<void>,
  options?: BrowserContextOptions,
): Promise<void> {
  const page = await browser.newPage({ permissions: ['clipboard-read', 'clipboard-write'], ...options });
  t.after(() => page.close());
  page.setDefaultTimeout(HANG_LIMIT_MS);
  const faults: string[] = [];
  page.on('pageerror', (error) => faults.push(error.message));
  page.on('console', (message) => /Security Policy|Trusted/.test(message.text()) && faults.push(message.text()));
  await page.goto(consoleUrl(demo, `login/${readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim()}`));
  await page.getByRole('heading', { name: 'Machines' }).waitFor();
  await withPageText(page, () => story(page));
  assert.deepEqual(faults, []);
  assert.doesNotMatch(await page.title(), /^1$/);
}

export async function settled(page: Page): Promise<void> {
  await page.getByRole('heading', { level: 1 }).waitFor();
  await page
    .getByText(/^(Loading|Checking)…$/)
    .first()
    .waitFor({ state: 'detached' });
  assert.deepEqual(await barriers(page), []);
}

export interface Job {
  readonly button: string | RegExp;
  readonly typed?: Readonly<Record<string, string>>;
  /** As the dialog must show it. */
  readonly line: string;
  readonly done: string;
}

export async function doJob(page: Page, hands: Hands, { button, typed = {}, line, done }: Job): Promise<void> {
  await hands.press(page.getByRole('button', { name: button, exact: true }));
  const dialog = page.getByRole('dialog');
  for (const [label, text] of Object.entries(typed)) await hands.type(dialog.getByLabel(label, { exact: true }), text);
  await dialog.getByText(`holdfast ${line}`, { exact: true }).waitFor();
  assert.deepEqual(await barriers(page), []);
  await hands.press(dialog.locator('[type=submit]'));
  await page.getByRole('status').getByText(done).waitFor();
}

export async function follow(page: Page, hands: Hands, ...links: readonly string[]): Promise<void> {
  for (const name of links) await leave(page, () => hands.press(page.getByRole('link', { name, exact: true }).first()));
}

/** Resolves when the next page has replaced this one and has loaded. */
export async function leave(page: Page, go: () => Promise<unknown>): Promise<void> {
  const heading = await page.getByRole('heading', { level: 1 }).elementHandle();
  await go();
  await heading?.waitForElementState('hidden');
  await settled(page);
}

export async function exported(page: Page): Promise<string> {
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Export' }).click();
  return readFileSync(await (await download).path(), 'utf8');
}

export function columnIn(csv: string, name: string): readonly (string | undefined)[] {
  const [head, ...rows] = csvRows(csv.replace(/^\ufeff/, ''), ',');
  return rows.map(({ cells }) => cells[head?.cells.indexOf(name) ?? -1]);
}
