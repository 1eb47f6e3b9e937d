/** The last steps of a node that joins with -WithCopies: it is seeded, and a failover to it is tried. */
import type { Row } from '../../admin/command.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import type { OwnCluster, Print } from './own-cluster.ts';

/** `storageGroups`: as `server\name`. Each step may be repeated. Problem('FailoverTestFailed'), or a command's */
export async function takeCopies(cluster: OwnCluster, host: string, storageGroups: readonly string[], print: Print) {
  const has = (row: Row | undefined, column: string): boolean => [row?.[column]].flat().includes(host);
  for (const Identity of storageGroups) {
    try {
      await cluster.run('Enable-StorageGroupCopy', { Identity, StandbyMachine: host }, print);
    } catch (error) {
      if (!isProblem(error, 'CopyRefused')) throw error;
      if (!has((await cluster.run('Get-StorageGroup', { Identity }))[0], 'Copies')) throw error;
    }
  }
  const isHealthy = (row: Row): boolean => row['CCRTargetNode'] !== host || row['SummaryCopyStatus'] === 'Healthy';
  const isInSync = (row: Row): boolean => row['Mode'] === 'async' || has(row, 'InSyncCopies');
  await cluster.until('Get-StorageGroup', (rows) => rows.every(isInSync), `the copies on ${host} are not in sync`);
  await cluster.until('Get-StorageGroupCopyStatus', (rows) => rows.every(isHealthy), 'a copy is not Healthy');
  print(`${host} has all mail. Testing a failover, which takes some seconds`);
  for (const server of new Set(storageGroups.map((group) => group.slice(0, group.indexOf('\\'))))) {
    const moves = await cluster.run('Test-Failover', { Identity: server });
    if (moves.some((move) => move['Lost'] !== 0 || move['Doubled'] !== 0)) {
      const state = 'messages were lost or came twice in Test-Failover. Get-FailoverTest has the result';
      throw new Problem('FailoverTestFailed', `Cannot say that ${server} fails over: ${state}.`);
    }
    print(`Test-Failover has passed: ${server} moved to ${String(moves[0]?.['To'])} and back without loss`);
  }
}
