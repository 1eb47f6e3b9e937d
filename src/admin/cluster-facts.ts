/** Gathers a snapshot of the cluster, and derives the states that several commands need from it. */
import type { CopyView } from '../cluster/copy-control.ts';
import { type CopyFacts, copyFacts, type SummaryCopyStatus, summaryCopyStatus } from '../cluster/copy-status.ts';
import type { AdminContext, ClusterFacts, CopyReport } from './context.ts';
import { type StorageGroup, storageGroupsOf } from './objects.ts';

export type { ClusterFacts };

export async function gatherFacts(context: AdminContext): Promise<ClusterFacts> {
  const [document, copies, hosts] = await Promise.all([
    context.register(),
    context.copyReports(),
    context.hostReports(),
  ]);
  return { document, copies, hosts, networks: context.networks };
}

export function reportOf(facts: ClusterFacts, storageGroup: string, host: string): CopyReport | undefined {
  return facts.copies.find((report) => report.storageGroup === storageGroup && report.host === host);
}

export function viewOf(facts: ClusterFacts, storageGroup: string, host: string): CopyView | undefined {
  return reportOf(facts, storageGroup, host)?.view ?? undefined;
}

export function copyFactsAt(facts: ClusterFacts, storageGroup: string, host: string): CopyFacts {
  return copyFacts(facts.document, storageGroup, host, viewOf(facts, storageGroup, host));
}

export function copyStatusAt(facts: ClusterFacts, storageGroup: string, host: string): SummaryCopyStatus {
  return summaryCopyStatus(copyFactsAt(facts, storageGroup, host));
}

/** The hosts with a passive copy. While no copy is active, these are all hosts with a copy. */
export function passiveHosts(group: StorageGroup): readonly string[] {
  return group.record.copies.filter((host) => host !== group.record.active);
}

/** Whether the active copy is mounted and not hung. cluster/service-state.ts decides whether users can reach it. */
export function isServing(facts: ClusterFacts, group: StorageGroup): boolean {
  const { active } = group.record;
  return active !== null && viewOf(facts, group.name, active)?.state === 'active';
}

/** Register names of the served storage groups. Stalled ones are left out, so that no front end is blamed for them. */
export function servedGroups(facts: ClusterFacts): ReadonlySet<string> {
  const served = storageGroupsOf(facts.document).filter(
    (group) => isServing(facts, group) && viewOf(facts, group.name, group.record.active ?? '')?.stall === undefined,
  );
  return new Set(served.map((group) => group.name));
}

export function reachableHosts(facts: Pick<ClusterFacts, 'hosts'>): ReadonlySet<string> {
  return new Set(facts.hosts.filter((report) => report.reachable).map((report) => report.host));
}
