/** Follows the console's links to every kind of page, and counts what its first load and its Refresh cost. */
import type { Page, Request } from 'playwright-core';
import type { ClusterCosts } from './cluster-costs.ts';
import { waitFor } from './wait.ts';

interface PageCosts {
  readonly what: string;
  readonly queries: number;
  /** The periodic repetitions that happened to fall into the measurement. */
  readonly repetitions: number;
  readonly reads: number;
  readonly handshakes: number;
}

export async function costsOfPages(page: Page, costs: ClusterCosts): Promise<readonly PageCosts[]> {
  const measure = measurerOf(page, costs);
  const loads: PageCosts[] = [];
  /** One address for each list, and one for an object of each list. */
  const found = new Map([['#account', '#account']]);
  for (const address of found.values()) {
    const heading = await page.getByRole('heading', { level: 1 }).elementHandle();
    const visit = async (): Promise<void> => {
      await page.evaluate(`location.hash = ${JSON.stringify(address)}`);
      await heading?.waitForElementState('hidden');
    };
    loads.push(await measure(address, visit));
    const refresh = page.getByRole('button', { name: 'Refresh', exact: true }).first();
    if (await refresh.isVisible()) loads.push(await measure(`${address} refreshed`, () => refresh.click()));
    for (const link of await page.evaluate<string[]>(`[...document.links].map((a) => a.getAttribute('href'))`)) {
      const kind = /^#[\w-]+\/?/.exec(link)?.[0];
      if (kind !== undefined && !found.has(kind)) found.set(kind, link);
    }
  }
  return loads;
}

function measurerOf(page: Page, costs: ClusterCosts) {
  const open = new Set<Request>();
  let ids: string[] = [];
  page.on('request', (request) => {
    if (!request.url().includes('/api/v1/commands/')) return;
    open.add(request);
    ids.push(request.headers()['holdfast-page-load'] ?? '');
  });
  page.on('requestfinished', (request) => open.delete(request));
  page.on('requestfailed', (request) => open.delete(request));
  // A response may cause further queries, which start within two frames.
  const isLoaded = async (): Promise<true | undefined> => {
    const [wasIdle, count] = [open.size === 0, ids.length];
    for (let frame = 0; frame < 4; frame++) await page.evaluate('new Promise(requestAnimationFrame)');
    return (wasIdle && ids.length === count) || undefined;
  };
  return async (what: string, act: () => Promise<void>): Promise<PageCosts> => {
    await waitFor('the page is idle', isLoaded);
    ids = [];
    const counted = await costs.of(async () => {
      await act();
      await page.getByRole('heading', { level: 1 }).waitFor();
      await waitFor(`${what} has loaded`, isLoaded);
    });
    return { what, queries: ids.length, repetitions: new Set(ids.filter((id) => id.includes('.'))).size, ...counted };
  };
}
