/** What a real host shows to browsers and to Prometheus, asked at its own address. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterOverview } from '../../src/admin/monitoring/cluster-overview.ts';
import { demoNodeCalled } from '../../src/tools/demo/specification.ts';
import { type Demo, HUB, NODES } from './demo.ts';
import { waitFor } from './wait.ts';

/** The page, a picture of its own and metrics; both say that all hosts answer but the `dead` one. */
export async function untilHostShows(demo: Demo, host: string, dead?: string): Promise<void> {
  const { address, ports } = demo.description;
  const authorization = `Bearer ${readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim()}`;
  const get = async (path: string, headers: Record<string, string>): Promise<string> => {
    const answer = await fetch(`http://${demoNodeCalled(host)?.address ?? address}:${ports.api}${path}`, { headers });
    const text = await answer.text();
    assert.equal(answer.status, 200, `${path}: ${text}`);
    return text;
  };
  await waitFor(`${host} shows the cluster`, async () => {
    assert.match(await get('/', { accept: 'text/html' }), /src="\/console\.js"/);
    for (const path of ['/console.js', '/console.css']) assert.notEqual(await get(path, {}), '');
    const picture = JSON.parse(await get('/api/v1/picture', { authorization })) as ClusterOverview;
    const metrics = await get('/metrics', { authorization });
    assert.equal(picture.seenBy, host);
    for (const each of [HUB, ...NODES]) {
      assert.equal(picture.hosts.find(({ name }) => name === each)?.isReachable, each !== dead, each);
      assert.ok(metrics.includes(`holdfast_host_reachable{host="${each}"} ${each === dead ? 0 : 1}\n`), metrics);
    }
    return true;
  });
}
