/** The last steps of a join with copies: the node gets the mail, and a failover is tested. Each may be repeated. */
import type { Row } from '../../admin/command.ts';
import { isProblem, Problem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { type OwnCluster, type Print, repeatDuringOutage } from './own-cluster.ts';

const SEED_WAIT = { limitMs: 7 * DAY_MS, pauseMs: 2_000 };

function has(row: Row | undefined, column: string, host: string): boolean {
  return [row?.[column]].flat().includes(host);
}

/** For -WithCopies. `storageGroups` are given as `server\name`. */
export async function takeCopies(cluster: OwnCluster, host: string, storageGroups: readonly string[], print: Print) {
  for (const Identity of storageGroups) {
    const enable = () => cluster.run('Enable-StorageGroupCopy', { Identity, StandbyMachine: host }, print);
    try {
      await repeatDuringOutage(machineClock, enable, print);
    } catch (error) {
      if (!isProblem(error, 'CopyRefused')) throw error;
      if (!has((await cluster.run('Get-StorageGroup', { Identity }))[0], 'Copies', host)) throw error;
    }
  }
}

/** For -Replace. The cluster does the work. */
export async function awaitReplacement(cluster: OwnCluster, host: string, old: string, print: Print): Promise<void> {
  print('Waiting for the copies. Get-StorageGroupCopyStatus shows their progress');
  const isOver = (rows: readonly Row[]): boolean => rows.every((row) => row['ReplacedBy'] !== host);
  await cluster.until('Get-ClusterNode', isOver, `${host} has not replaced ${old} yet`, {}, SEED_WAIT);
}

/** Tests each server that can move to this node. Problem('FailoverTestFailed'), or a command's Problem. */
export async function testFailovers(cluster: OwnCluster, host: string, print: Print): Promise<void> {
  let groups: readonly Row[] = [];
  const isInSync = (row: Row): boolean => row['Mode'] === 'async' || has(row, 'InSyncCopies', host);
  const areInSync = (rows: readonly Row[]): boolean => {
    groups = rows;
    return rows.every((row) => isInSync(row) || !has(row, 'Copies', host));
  };
  const isHealthy = (row: Row): boolean => row['CCRTargetNode'] !== host || row['SummaryCopyStatus'] === 'Healthy';
  const untilReady = async (): Promise<void> => {
    await cluster.until('Get-StorageGroup', areInSync, `the copies on ${host} are not in sync`);
    await cluster.until('Get-StorageGroupCopyStatus', (rows) => rows.every(isHealthy), 'a copy is not Healthy');
  };
  await untilReady();
  print(`${host} has all mail. Testing a failover, which takes some seconds`);
  for (const [server, rows] of Map.groupBy(groups, (row) => String(row['Server']))) {
    if (!rows.every((row) => has(row, 'Copies', host) && row['Replicated'] !== 'None')) continue;
    const test = async (): Promise<readonly Row[]> => {
      await untilReady();
      const isHere = groups.find((row) => row['Server'] === server)?.['ActiveCopy'] === host;
      return await cluster.run('Test-Failover', { Identity: server, ...(!isHere && { TargetMachine: host }) });
    };
    const moves = await repeatDuringOutage(machineClock, test, print);
    if (moves.some((move) => move['Lost'] !== 0 || move['Doubled'] !== 0)) {
      const state = 'messages were lost or duplicated in Test-Failover. Get-FailoverTest has the result';
      throw new Problem('FailoverTestFailed', `Cannot confirm that ${server} fails over: ${state}.`);
    }
    print(`Test-Failover has passed: ${server} moved to ${String(moves[0]?.['To'])} and back without loss`);
  }
}
