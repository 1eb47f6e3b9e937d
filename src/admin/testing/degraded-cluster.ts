/** Fake clusters with witness logs turned on. hub1 is the keeper. */
import { FakeCluster } from './fake-cluster.ts';

export const [FIRST, SECOND, KEEPER] = ['mbx01-node1', 'mbx01-node2', 'hub1'] as const;
export const BASE_LSN = 0x1_0000_0001;
export const LOG = { id: 'ab'.repeat(16), keeper: KEEPER };

export function pairWithKeeper(): FakeCluster {
  const cluster = new FakeCluster();
  cluster.nodes = { [FIRST]: { incarnation: 1, lease: 1 }, [SECOND]: { incarnation: 1, lease: 1 } };
  cluster.described = { keepsWitnessLogs: true };
  return cluster;
}

export function turnLogsOff(cluster: FakeCluster): void {
  const { keepsWitnessLogs: _on, ...others } = cluster.described;
  cluster.described = others;
}

/** The second node is off. */
export function degraded({ counts } = { counts: true }): FakeCluster {
  const cluster = pairWithKeeper();
  const witnessLog = counts ? { ...LOG, claim: 'cd'.repeat(8) } : LOG;
  cluster.group = { ...cluster.group, inSync: [FIRST], base: { lsn: BASE_LSN, holders: [SECOND] }, witnessLog };
  cluster.silentHosts.add(SECOND);
  return cluster;
}

/** The first node has then died, and the second is back but has not taken over yet. */
export function ownerDead(log = { counts: true }): FakeCluster {
  const cluster = degraded(log);
  cluster.silentHosts.delete(SECOND);
  cluster.silentHosts.add(FIRST);
  cluster.group = { ...cluster.group, hint: { lsn: 0x1_0000_0100, generation: 9 } };
  return cluster;
}
