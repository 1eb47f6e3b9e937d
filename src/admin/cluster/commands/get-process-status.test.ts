import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../../registry.ts';
import { FakeCluster, GROUP } from '../../testing/fake-cluster.ts';

async function turnsOf(cluster: FakeCluster, parameters: Record<string, unknown> = {}): Promise<readonly string[]> {
  const { rows } = await execute(cluster, { command: 'Get-ProcessStatus', parameters }, 'View-Only Administrator');
  return rows.map((row) => Object.values(row).join(' '));
}

test('process status: each process that tells of its turns, by host; one that is silent or says nothing has no row', async () => {
  const cluster = new FakeCluster();
  const frontEnds = [
    { role: 'hub', faults: [], lost: [], turns: { longestMs: 40, most999Ms: 7, mostProcessorMs: 9 } },
    { role: 'access', faults: [], lost: [] },
  ] as const;
  cluster.conditions['hub1'] = {
    turns: { longestMs: 3, most999Ms: 1 },
    jobTurns: { longestMs: 5, most999Ms: 2 },
    doors: frontEnds,
  };
  const ofNode = (node: string) => [`${node} copy ${GROUP} 12 4 `, `${node} service  9 3 `];
  const [one, two] = [ofNode('mbx01-node1'), ofNode('mbx01-node2')];
  assert.deepEqual((await turnsOf(cluster)).toSorted(), [
    'hub1 hub  40 7 9',
    'hub1 jobs  5 2 ',
    'hub1 service  3 1 ',
    ...one,
    ...two,
  ]);
  assert.deepEqual((await turnsOf(cluster, { Server: 'MBX01-node2' })).toSorted(), two);
  cluster.silentHosts.add('mbx01-node2');
  assert.deepEqual(await turnsOf(cluster, { Server: 'mbx01-node2' }), []);
});
