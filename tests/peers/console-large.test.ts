/**
 * The overview of 16 nodes and 100 storage groups in a real browser, from a made-up picture: it stays short, and what
 * is wrong can be found. With HOLDFAST_SCREENSHOTS set to a folder, it leaves pictures there.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { CheckOverview, ClusterOverview, CopyOverview } from '../../src/admin/monitoring/cluster-overview.ts';
import { headlineOf } from '../../src/admin/monitoring/headline.ts';
import { healthIssuesOf } from '../../src/admin/monitoring/health-issues.ts';
import { FakeCluster } from '../../src/admin/testing/fake-cluster.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { barriers, openBrowser, serveConsole, TOKEN } from '../support/console-page.ts';
import { skipWithout } from '../support/skip-without.ts';

const NODES = Array.from({ length: 16 }, (_, index) => `mbx01-node${index + 1}`);
const [DEAD, RESTING, SICK] = ['mbx01-node3', 'mbx01-node7', 'mbx01-node12'];
const SCREEN = { width: 1440, height: 900 };

function groupsLike({ groups: [model] }: ClusterOverview, isTroubled: boolean): ClusterOverview['groups'] {
  return Array.from({ length: 100 }, (_, index) => {
    const name = `Storage Group ${index + 1}`;
    const hosts = [0, 1 + (index % 5), 7 + (index % 7)].map((step) => NODES[(index + step) % NODES.length]!);
    const faults: Record<string, CopyOverview['status']> = isTroubled
      ? { [DEAD]: 'ServiceDown', ...(index % 2 === 0 && !hosts.includes(DEAD) && { [SICK]: 'Suspended' }) }
      : {};
    const active = hosts.find((host) => !faults[host] && !(isTroubled && host === RESTING));
    const copies = hosts.map((host): CopyOverview => {
      const status = faults[host] ?? (host === active ? 'Active' : 'Healthy');
      return { ...model!.copies[1]!, name: host, host, status, isInSync: !faults[host] };
    });
    return { ...model!, name, shownName: name, identity: `mbx01\\${name}`, copies };
  });
}

function enlarged(small: ClusterOverview, isTroubled: boolean): ClusterOverview {
  const groups = groupsLike(small, isTroubled);
  const hosts = NODES.map((name) => {
    const isReachable = !isTroubled || name !== DEAD;
    const { doors, freeBytes, ...model } = small.hosts.at(-1)!;
    const seen = isReachable ? { doors, freeBytes } : { doors: [], freeBytes: null };
    const mark = isTroubled && name === RESTING && { maintenance: { sinceMs: 0, comment: 'new kernel' } };
    return { ...model, ...seen, ...mark, name, roles: ['mailbox', 'hub', 'access'], isReachable };
  });
  const suspended = groups.filter(({ copies }) => copies.some(({ status }) => status === 'Suspended'));
  const failed: CheckOverview[] = [
    { server: RESTING, check: 'NodeMaintenance', error: 'in maintenance', storageGroups: [] },
    {
      server: SICK,
      check: 'SGCopySuspended',
      error: 'suspended',
      storageGroups: suspended.map(({ identity }) => identity),
    },
  ];
  const checks = isTroubled ? failed : [];
  const troubles = healthIssuesOf(
    hosts.map(({ name: host, roles, isReachable: reachable }) => ({ host, roles, reachable })),
    checks,
  );
  const votes = [{ name: 'etcd', kind: 'etcd' as const, failure: null }];
  const picture = { ...small, groups, hosts, checks, troubles, votes };
  return { ...picture, headline: headlineOf(picture) };
}

test('console: 16 nodes and 100 storage groups: the machines take about one screen, and name only what is wrong', {
  skip: skipWithout(['chromium']),
}, async () => {
  let isTroubled = false;
  const { port, close } = await serveConsole(new FakeCluster(), { redraw: (small) => enlarged(small, isTroubled) });
  after(close);
  const browser = await openBrowser();
  after(() => browser.close());
  const page = await browser.newPage({ viewport: SCREEN });
  page.setDefaultTimeout(HANG_LIMIT_MS);
  await page.goto(`http://127.0.0.1:${port}/`);
  await page.getByLabel('cluster token').fill(TOKEN);
  await page.keyboard.press('Enter');
  await page.getByText('Has quorum').waitFor();
  isTroubled = true;
  await page.getByText(`${DEAD} stopped responding.`).waitFor();
  const folder = process.env['HOLDFAST_SCREENSHOTS'];
  if (folder !== undefined) await page.screenshot({ path: join(folder, 'console-large.png'), fullPage: true });

  const card = (name: string) =>
    page.locator('.machines > li', { has: page.getByRole('heading', { name, exact: true }) });
  assert.ok(((await page.locator('.machines').boundingBox())?.height ?? Infinity) < 1.3 * SCREEN.height);
  assert.match(await card(DEAD).ariaSnapshot(), /Not responding: Storage Group \d+, .* and \d+ more/);
  assert.match(
    await card(RESTING).ariaSnapshot(),
    /In maintenance: new kernel.*0 active, \d+ passive.*End maintenance/s,
  );
  assert.doesNotMatch(await card(NODES[0]!).ariaSnapshot(), /Storage Group/);
  assert.ok((await page.locator('ol.items > li').count()) < 25);
  await card(NODES[0]!).getByText('All copies').click();
  await card(NODES[0]!).getByRole('button', { name: 'Start maintenance' }).waitFor();
  assert.deepEqual(await barriers(page), []);
});
