/**
 * The console in front of a cluster of facts, and a real browser to look at it: for the tests of the console, and for
 * the pictures of it in docs/images.
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type Browser, chromium, type Locator, type Page } from 'playwright-core';
import { programPath } from '../../scripts/peers.ts';
import type { ClusterOverview } from '../../src/admin/monitoring/cluster-overview.ts';
import { ClusterWatch } from '../../src/admin/monitoring/cluster-watch.ts';
import { type History, noHistory, withReading } from '../../src/admin/monitoring/history.ts';
import { LiveOverviews } from '../../src/admin/monitoring/live-overviews.ts';
import { execute } from '../../src/admin/registry.ts';
import type { FakeCluster } from '../../src/admin/testing/fake-cluster.ts';
import { withWarnings } from '../../src/admin/warnings.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { machineClock } from '../../src/platform/process/machine.ts';
import { describeCatalog } from '../../src/web/server/command-catalog.ts';
import { type AdminApiOptions, createAdminApi } from '../../src/web/server/http.ts';
import { readPage } from '../../src/web/server/page-files.ts';
import { freePort } from './free-ports.ts';
import { HOLDFAST } from './program.ts';

export const TOKEN = 'a-token';
const axe = readFileSync(new URL('../../node_modules/axe-core/axe.min.js', import.meta.url), 'utf8');

/** Ten minutes, a gap in which nobody looked, and more. */
const knownHistory: History = Array.from({ length: 55 }, (_, minute) => minute)
  .filter((minute) => minute < 10 || minute > 20)
  .reduce((known, minute) => {
    const reading = {
      messages: minute,
      sent: minute / 2,
      rejected: minute % 5,
      replyMs: 12.5,
      commitMs: 4.5,
      waiting: 0,
      outgoing: 0,
      sessions: 40,
      behind: null,
      freeBytes: 5e10,
      freeMemoryBytes: 4e9,
    };
    return withReading(known, Date.now() - (55 - minute) * 60_000, reading);
  }, noHistory);

export interface ServedConsole {
  readonly app: ReturnType<typeof createAdminApi>;
  readonly port: number;
  readonly close: () => Promise<void>;
}

interface ConsoleParts {
  readonly administrators?: NonNullable<AdminApiOptions['administrators']>;
  readonly history?: History;
  /** Makes another picture of the true one. */
  readonly redraw?: (picture: ClusterOverview) => ClusterOverview;
}

let built: ReturnType<typeof readPage>;

/** From dist/, which bin/holdfast rebuilds only when it is out of date. */
function consoleFiles(): typeof built {
  if (built !== undefined) return built;
  assert.equal(spawnSync(HOLDFAST, ['--version']).status, 0);
  built = readPage('console', new URL('../../dist/', import.meta.url));
  return built;
}

/** On loopback, by its address and as localhost. */
export async function serveConsole(
  cluster: FakeCluster,
  { administrators, history = knownHistory, redraw = (same) => same }: ConsoleParts = {},
): Promise<ServedConsole> {
  const watch = new ClusterWatch({ context: () => cluster, clock: machineClock, logger: silentLogger });
  const picture = async () => redraw(await watch.picture());
  const live = new LiveOverviews({ picture, clock: machineClock });
  const port = await freePort();
  const app = createAdminApi({
    catalog: describeCatalog,
    execute: (command, parameters, caller, onProgress = () => undefined) => {
      cluster.caller = caller;
      return withWarnings(onProgress, (report) => {
        cluster.onProgress = report;
        return execute(cluster, { command, parameters }, caller.permission);
      });
    },
    ...(administrators && { administrators }),
    picture,
    live,
    history: () => history,
    console: consoleFiles(),
    tokenSha256: () => createHash('sha256').update(TOKEN).digest('hex'),
    port,
    isOurs: (name) => name === '127.0.0.1' || name === 'localhost',
    logger: silentLogger,
  });
  await app.listen({ host: '127.0.0.1', port });
  return { app, port, close: () => app.close() };
}

/** The headless shell is the same engine without the browser's own interface, and needs much less CPU time. */
export function openBrowser(args: string[] = []): Promise<Browser> {
  const executablePath = programPath('chromium-headless-shell') ?? programPath('chromium') ?? 'chromium';
  return chromium.launch({ executablePath, args, chromiumSandbox: process.getuid?.() !== 0, timeout: HANG_LIMIT_MS });
}

/** What axe finds on the page as it is. */
export async function barriers(page: Page): Promise<readonly string[]> {
  // The page allows no script but its own; this comes through the browser's tools.
  if (await page.evaluate<boolean>("typeof axe === 'undefined'")) await page.evaluate(`${axe}; undefined`);
  const named = "violations.map(({ id, nodes }) => id + ': ' + nodes[0].html)";
  return await page.evaluate<string[]>(`axe.run({ resultTypes: ['violations'] }).then(({ violations }) => ${named})`);
}

/** In vain: the error tells what the page said. */
export async function withPageText(page: Page, story: () => Promise<void>): Promise<void> {
  try {
    await story();
  } catch (error) {
    throw new Error(`${String(error)}\nThe page said:\n${await page.locator('main').last().ariaSnapshot()}`, {
      cause: error,
    });
  }
}

export interface Hands {
  readonly press: (target: Locator) => Promise<void>;
  /** Replaces what the field holds. */
  readonly type: (field: Locator, text: string) => Promise<void>;
}

/** Counts the clicks on links and buttons. */
export function mouseOn(): Hands & { readonly clicks: () => number } {
  let clicks = 0;
  const press = (target: Locator): Promise<void> => {
    clicks += 1;
    return target.click();
  };
  return { press, type: (field, text) => field.fill(text), clicks: () => clicks };
}

/** More than any page has stops. */
const MOST_TABS = 150;

/** Reaches everything by the Tab key alone. */
export function keyboardOn(page: Page): Hands {
  const reach = async (target: Locator): Promise<void> => {
    // A locator searches the whole page at each use, so the element is kept until the page replaces it.
    let handle = await target.elementHandle();
    for (let tabs = 0; tabs < MOST_TABS; tabs++) {
      const step = await handle?.evaluate((element) => {
        if (!element.isConnected) return undefined;
        if (element.matches(':focus')) return 'done';
        return element.compareDocumentPosition(element.ownerDocument.activeElement) === 4 ? 'Shift+Tab' : 'Tab';
      });
      if (step === 'done') return;
      if (step === undefined) handle = await target.elementHandle();
      else await page.keyboard.press(step);
    }
    assert.fail(`The Tab key does not reach ${target.toString()}`);
  };
  return {
    press: async (target) => {
      await reach(target);
      await page.keyboard.press('Enter');
    },
    type: async (field, text) => {
      await reach(field);
      await page.keyboard.press('ControlOrMeta+A');
      await page.keyboard.press('Backspace');
      await page.keyboard.type(text);
    },
  };
}
