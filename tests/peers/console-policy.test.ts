/**
 * The mail administrator's jobs in Chromium, with one browser and the shared cluster. Each file in console-policy/
 * exports a `walk`. To run one alone, pass --test-name-pattern='policy: NAME'.
 */
import { globSync } from 'node:fs';
import { basename } from 'node:path';
import { after, test } from 'node:test';
import type { Browser } from 'playwright-core';
import { openBrowser } from '../support/console-page.ts';
import { type Walk, withConsole } from '../support/console-walk.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { skipWithout } from '../support/skip-without.ts';

const skip = skipWithout(['chromium']);

let browser: Browser | undefined;
after(() => browser?.close());

for (const file of globSync('console-policy/*.ts', { cwd: import.meta.dirname }).sort()) {
  test(`console policy: ${basename(file, '.ts')}: the jobs take effect`, { skip }, async (t) => {
    const { walk } = (await import(`./${file}`)) as { readonly walk: Walk };
    const demo = await sharedDemo(t);
    browser ??= await openBrowser();
    await withConsole(t, { demo, browser }, (page) => walk(page, demo, t));
  });
}
