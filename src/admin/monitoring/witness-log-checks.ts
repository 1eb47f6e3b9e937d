/**
 * The health checks of witness logs. `WitnessLog` fails while a log is needed and does not protect new mail, and while
 * none could be kept although no administrator has turned it off. `WitnessKeeper` warns of a keeper that would fail.
 */

import { hostOf } from '../../cluster/copy-name.ts';
import { type StorageGroupRecord, traitsOf } from '../../cluster/register/register-document.ts';
import type { CheckResult } from '../check-result.ts';
import { type ClusterFacts, isServing } from '../cluster-facts.ts';
import type { HostCondition } from '../context.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';
import { hasSecondMachine, keeperStatus, possibleKeepers, protectionOf } from '../protection/protection.ts';
import { ADD_KEEPER } from '../protection/witness-log-guards.ts';
import { each } from './replication-checks.ts';

const RISK = 'so a node that is off leaves new mail on one machine';

export function witnessLogChecks(facts: ClusterFacts, conditions: readonly HostCondition[]): readonly CheckResult[] {
  const groups = storageGroupsOf(facts.document).filter(
    ({ record }) => possibleKeepers(facts, record).length > 0 || dependsOnLog(facts, record),
  );
  const keepers = new Set(groups.flatMap(({ record }) => possibleKeepers(facts, record)));
  const ofServers = [...Map.groupBy(groups, ({ server }) => server)].map(([server, served]) => ({
    server,
    check: 'WitnessLog',
    ...each(served, (group) => logFault(facts, group)),
  }));
  const ofKeepers = [...keepers].map((server) => ({
    server,
    check: 'WitnessKeeper',
    error: keeperStatus(facts, server, conditions).fault,
  }));
  return [...ofServers, ...ofKeepers];
}

/** With copies on more than two machines, new mail stays on two of them while one is off. */
function dependsOnLog({ document }: ClusterFacts, record: StorageGroupRecord): boolean {
  if (document.keepsWitnessLogs === false || record.mode === 'async' || !hasSecondMachine(record)) return false;
  const copies = record.copies.filter((copy) => traitsOf(record, copy).standby === undefined);
  return new Set(copies.map(hostOf)).size === 2;
}

/** The state `Filling` fails too. Otherwise a slow keeper that keeps starting over would raise no alert. */
function logFault(facts: ClusterFacts, group: StorageGroup): string | undefined {
  const { witnessLog, summary, fault } = protectionOf(facts, group);
  if (witnessLog === 'Off')
    return `the witness log was never turned on, ${RISK}. Finish the upgrade with Set-ClusterVersion, or run Set-Cluster -WitnessLog:true`;
  if (witnessLog === 'NoKeeper')
    return `no host can keep the witness log, ${RISK}. ${ADD_KEEPER}, or accept that with Set-Cluster -WitnessLog:false`;
  if (!isServing(facts, group)) return undefined;
  if (witnessLog === 'Counting') return fault && `the witness log cannot take the next change: ${fault}`;
  if (witnessLog === 'Stopped') return `${summary}: ${fault}`;
  return witnessLog === 'Filling' ? summary : undefined;
}
