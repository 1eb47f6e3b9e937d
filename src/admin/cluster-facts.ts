/** What is known about the cluster at one moment, and the first conclusions that several commands draw from it. */
import { isDoor } from '../cluster/addresses/door-state.ts';
import type { CopyView } from '../cluster/copy-control.ts';
import { type CopyFacts, copyFacts, type SummaryCopyStatus, summaryCopyStatus } from '../cluster/copy-status.ts';
import { mountObstacle } from '../cluster/decisions/mount.ts';
import { reachOf } from '../cluster/ownership/reach.ts';
import { activatesItself, serverOf } from '../cluster/register/register-document.ts';
import { type ServerStatus, serverStatus } from '../cluster/server-status.ts';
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

/** Hosts with a passive copy; all that have one while nobody owns the storage group. */
export function passiveHosts(group: StorageGroup): readonly string[] {
  return group.record.copies.filter((host) => host !== group.record.active);
}

/** Whether clients of the storage group are served at this moment. */
export function isServing(facts: ClusterFacts, group: StorageGroup): boolean {
  const { active } = group.record;
  return active !== null && viewOf(facts, group.name, active)?.state === 'active';
}

/** By the names that the register has for them. */
export function servedGroups(facts: ClusterFacts): ReadonlySet<string> {
  const served = storageGroupsOf(facts.document).filter((group) => isServing(facts, group));
  return new Set(served.map((group) => group.name));
}

/** Why nobody can lead the storage group without help; undefined when it is served, or will be by itself. */
export function blockedReason(facts: ClusterFacts, group: StorageGroup): string | undefined {
  if (isServing(facts, group)) return undefined;
  const { mode, inSync, copies } = group.record;
  const server = serverOf(facts.document, group.name)?.record;
  const reasons: string[] = [];
  for (const host of mode === 'async' ? copies : inSync) {
    const view = viewOf(facts, group.name, host);
    const obstacle = mountObstacle({ copy: host, group: group.record, server, view });
    const waitsForWord = host !== group.record.active && !activatesItself(group.record, host);
    if (view === undefined) reasons.push(`${host} holds everything acknowledged and does not answer`);
    else if (obstacle?.isLasting) reasons.push(`${host}: ${obstacle.reason}`);
    else if (waitsForWord)
      reasons.push(`${host} can serve when you say so: Restore-StorageGroupCopy -ReplaceLocations`);
    else return undefined;
  }
  return reasons.join('; ');
}

export function serverStatusOf(facts: ClusterFacts, server: string): ServerStatus | undefined {
  const groups = storageGroupsOf(facts.document);
  const blocked = groups.flatMap((group) => {
    const reason = blockedReason(facts, group);
    return reason === undefined ? [] : [[group.name, reason] as const];
  });
  const served = groups.filter((group) => isServing(facts, group));
  const unreached = served.filter((group) => !isReached(facts, group));
  const status = serverStatus({
    document: facts.document,
    server,
    reachableHosts: reachableHosts(facts),
    serving: new Set(served.filter((group) => !unreached.includes(group)).map(({ name }) => name)),
    blocked: new Map(blocked),
  });
  if (status === undefined) return undefined;
  const reasons = unreached
    .filter((group) => group.server === server)
    .map(({ name }) => `${name}: it is served, and no door that people reach leads to it`);
  return { ...status, failedResources: [...status.failedResources, ...reasons] };
}

/** Whether a door leads people to the copy that serves. */
function isReached({ document, copies, hosts }: ClusterFacts, { name, record }: StorageGroup): boolean {
  const view = copies.find((report) => report.storageGroup === name && report.host === record.active)?.view;
  const doors = hosts.filter(isDoor).map(({ host }) => host);
  return reachOf(document, view ?? undefined, doors) !== 'closed';
}

export function reachableHosts(facts: Pick<ClusterFacts, 'hosts'>): ReadonlySet<string> {
  return new Set(facts.hosts.filter((report) => report.reachable).map((report) => report.host));
}
