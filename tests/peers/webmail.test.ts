/**
 * The webmail in Chromium, with one browser and the shared cluster. Each file in webmail/ exports a `walk`. To run one
 * alone, pass --test-name-pattern='webmail: NAME'.
 */
import { globSync } from 'node:fs';
import { basename } from 'node:path';
import { after, test } from 'node:test';
import type { Browser } from 'playwright-core';
import { openBrowser } from '../support/console-page.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { skipWithout } from '../support/skip-without.ts';
import { type Walk, withWebmail } from '../support/webmail/walk.ts';

const skip = skipWithout(['chromium']);

let browser: Browser | undefined;
after(() => browser?.close());

for (const file of globSync('webmail/*.ts', { cwd: import.meta.dirname }).sort()) {
  test(`webmail: ${basename(file, '.ts')}: works in Chromium`, { skip }, async (t) => {
    const { walk } = (await import(`./${file}`)) as { readonly walk: Walk };
    const demo = await sharedDemo(t);
    browser ??= await openBrowser();
    await withWebmail(browser, (page) => walk(page, demo, t));
  });
}
