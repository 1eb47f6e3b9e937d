/**
 * Determines whether users are served, and if not, why. `Online` rests on a fresh probe: a front end has just read from
 * the storage group, and its active copy's disk has just synced. Any other state is pending for a limited time, while
 * it may recover automatically. After that it is failed, with the cause and the next step.
 */
import { holdersOf } from '../../cluster/addresses/address-shares.ts';
import { isFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { mountObstacle } from '../../cluster/decisions/mount.ts';
import { reachOf } from '../../cluster/ownership/reachability.ts';
import { countingLog } from '../../cluster/register/failover/witness-log.ts';
import { activatesItself, isWanted, serverOf } from '../../cluster/register/register-document.ts';
import { type ServerStatus, serverStatus } from '../../cluster/server-status.ts';
import { usualTimes } from '../../cluster/timing.ts';
import { type ClusterFacts, gatherFacts, isServing, reachableHosts, reportOf, viewOf } from '../cluster-facts.ts';
import type { AdminContext, FrontEndProbe, HostProbe } from '../context.ts';
import { adminLimits } from '../limits.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';
import { protectionOf } from '../protection/protection.ts';

export interface ServiceFacts extends ClusterFacts {
  readonly probes: readonly HostProbe[];
}

export type ServiceState =
  | { readonly kind: 'online' }
  /** `cause` is absent while the storage group is being mounted or failing over. */
  | { readonly kind: 'pending'; readonly cause?: string }
  | { readonly kind: 'failed'; readonly cause: string };

const RESTORE = 'Restore-StorageGroupCopy';

export async function gatherServiceFacts(context: AdminContext): Promise<ServiceFacts> {
  const facts = await gatherFacts(context);
  const served = storageGroupsOf(facts.document).filter((group) => isServing(facts, group));
  const owners = served.map(({ record }) => hostOf(record.active ?? ''));
  const asked = facts.hosts.filter(
    (report) => report.reachable && (isFrontEnd(report) || owners.includes(report.host)),
  );
  const probes = await context.probe(
    asked.map(({ host }) => host),
    served.map(({ name }) => name),
  );
  return { ...facts, probes };
}

export function serverStatusOf(facts: ServiceFacts, server: string): ServerStatus | undefined {
  const groups = storageGroupsOf(facts.document).filter((group) => group.server === server);
  const states = groups.map((group) => [group.name, serviceStateOf(facts, group)] as const);
  const status = serverStatus({
    document: facts.document,
    server,
    reachableHosts: reachableHosts(facts),
    serving: new Set(states.flatMap(([name, { kind }]) => (kind === 'online' ? [name] : []))),
    blocked: new Map(states.flatMap(([name, state]) => (state.kind === 'failed' ? [[name, state.cause]] : []))),
  });
  const pending = states.flatMap(([name, state]) =>
    state.kind === 'pending' && state.cause !== undefined ? [`${name}: ${state.cause}`] : [],
  );
  return status && { ...status, failedResources: [...status.failedResources, ...pending] };
}

export function serviceStateOf(facts: ServiceFacts, group: StorageGroup): ServiceState {
  const unreached = withoutFrontEnds(facts);
  const hasFailed = isWanted(facts.document, group.name) && (unreached !== undefined || isOverdue(facts, group));
  if (isServing(facts, group)) {
    const cause = diskFault(facts, group) ?? unreached ?? frontEndFault(facts, group);
    return cause === undefined ? { kind: 'online' } : { kind: hasFailed ? 'failed' : 'pending', cause };
  }
  const reason = blockedReason(facts, group) ?? (isOverdue(facts, group) ? waitReasons(facts, group) : undefined);
  if (reason !== undefined) return { kind: 'failed', cause: withNextStep(facts, group, reason) };
  return hasFailed && unreached !== undefined ? { kind: 'failed', cause: unreached } : { kind: 'pending' };
}

// ── the way to the copy that serves ──────────────────────────────────────────────────────────────────────────────────

function diskFault({ probes }: ServiceFacts, { name, record }: StorageGroup): string | undefined {
  const found = probes.flatMap(({ disks }) => disks).find(({ storageGroup }) => storageGroup === name);
  return found && `${record.active}: ${found.fault}. See Get-StorageGroupCopyStatus`;
}

function withoutFrontEnds({ hosts }: ClusterFacts): string | undefined {
  const frontEnds = hosts.filter(isFrontEnd);
  if (frontEnds.length === 0 || frontEnds.some(({ reachable }) => reachable)) return undefined;
  return `no host with a front end answers: start ${frontEnds.map(({ host }) => host).join(' or ')}`;
}

function addressHolders({ document }: ClusterFacts, { name }: StorageGroup): readonly string[] {
  return holdersOf(serverOf(document, name)?.record ?? {});
}

/** Clients connect to every host with a floating address of the server or, without one, to any front end. */
function frontEndFault(facts: ServiceFacts, group: StorageGroup): string | undefined {
  const { document, hosts } = facts;
  const holders = addressHolders(facts, group);
  const silent = holders.find((holder) => !reachableHosts(facts).has(holder));
  if (silent !== undefined) return `${silent} has the address of the server and does not answer: start it`;
  const faults = (holders.length === 0 ? [undefined] : holders).flatMap((holder) => readFaults(facts, group, holder));
  const frontEnds = hosts.filter(isFrontEnd).map(({ host }) => host);
  if (reachOf(document, viewOf(facts, group.name, group.record.active ?? ''), frontEnds) === 'closed')
    return ['it is active, but no front end that users reach can connect to it', ...faults].join('; ');
  return faults.length === 0 ? undefined : faults.join('; ');
}

/** Covers each role of which no front end could read. */
function readFaults(facts: ServiceFacts, group: StorageGroup, holder: string | undefined): readonly string[] {
  const used = facts.hosts.filter(({ host, reachable }) => reachable && (holder ?? host) === host);
  const probes = frontEndProbes(facts, group);
  const faults = (['access', 'hub'] as const).flatMap((role) => {
    const found = used
      .filter(({ roles }) => roles.includes(role))
      .map(({ host }) => probes.find((probe) => probe.host === host && probe.role === role));
    const failed = found.flatMap((probe) =>
      probe?.fault ? [`the role ${role} on ${probe.host}: ${probe.fault}`] : [],
    );
    return failed.length === found.length ? failed : [];
  });
  return faults.length === 0 ? [] : [`${faults.join('; ')}. See Test-ReplicationHealth`];
}

function frontEndProbes(
  { probes }: ServiceFacts,
  { name }: StorageGroup,
): readonly (FrontEndProbe & { host: string })[] {
  return probes.flatMap(({ host, doors: frontEnds }) =>
    frontEnds.filter(({ storageGroup }) => storageGroup === name).map((frontEnd) => ({ ...frontEnd, host })),
  );
}

/** Whether, for some role, no front end has read successfully for longer than any failover takes. */
function isOverdue(facts: ServiceFacts, group: StorageGroup): boolean {
  const graceMs = facts.document.takeoverMs ?? usualTimes.graceMs;
  const limitMs = Math.max(adminLimits.pendingMs, adminLimits.pendingGraces * graceMs);
  const holders = addressHolders(facts, group);
  const all = frontEndProbes(facts, group);
  const ofHolders = all.filter(({ host }) => holders.includes(host));
  // Each holder has clients that can use no other front end.
  const byRole = (
    ofHolders.length > 0
      ? Map.groupBy(ofHolders, ({ host, role }) => `${host} ${role}`)
      : Map.groupBy(all, ({ role }) => role)
  ).values();
  return (
    isWanted(facts.document, group.name) &&
    byRole.some((frontEnds) => frontEnds.every(({ unreadMs }) => unreadMs > limitMs))
  );
}

// ── no copy serves ───────────────────────────────────────────────────────────────────────────────────────────────────

/** Why no copy can be activated without intervention; undefined if one still may be. */
export function blockedReason(facts: ClusterFacts, group: StorageGroup): string | undefined {
  const { mode, inSync, copies, openedBy = [], fenceCommand } = group.record;
  const silent = openedBy.map(hostOf).find((host) => !reachableHosts(facts).has(host));
  if (silent !== undefined && fenceCommand === undefined)
    return `${silent} does not answer and may still write to the files, and there is no fence command. Start it, or power it off and run ${RESTORE}`;
  const server = serverOf(facts.document, group.name)?.record;
  const keeper = countingLog(group.record)?.keeper;
  const witnessLog = keeper !== undefined && reachableHosts(facts).has(keeper) ? 'unread' : undefined;
  const reasons: string[] = [];
  for (const host of mode === 'async' ? copies : inSync) {
    const view = viewOf(facts, group.name, host);
    const obstacle = mountObstacle({ copy: host, group: group.record, server, view, witnessLog });
    const waitsForWord = host !== group.record.active && !activatesItself(group.record, host);
    if (view === undefined) reasons.push(`${host} has every acknowledged change and does not answer`);
    else if (obstacle?.isLasting) reasons.push(`${host}: ${obstacle.reason}`);
    else if (waitsForWord) reasons.push(`${host} can be activated manually: ${RESTORE} -ReplaceLocations`);
    else return undefined;
  }
  const ofCovered = protectionOf(facts, group).coveredCopies.map((copy) => whyNotFromLog(facts, group, copy));
  return ofCovered.includes(undefined) ? undefined : [...reasons, ...ofCovered].join('; ');
}

/** Why a copy outside the in-sync set cannot take over with the witness log; undefined if it may. */
function whyNotFromLog(facts: ClusterFacts, { name, record }: StorageGroup, copy: string): string | undefined {
  const keeper = record.witnessLog?.keeper ?? '';
  const view = viewOf(facts, name, copy);
  if (view === undefined) return `${copy} could take over with the witness log and does not answer`;
  if (!reachableHosts(facts).has(keeper)) return `${copy} needs the witness log on ${keeper}, which does not answer`;
  const server = serverOf(facts.document, name)?.record;
  const obstacle = mountObstacle({ copy, group: record, server, view, witnessLog: 'unread' });
  if (obstacle?.isLasting || obstacle?.obstacle === 'suspended') return `${copy}: ${obstacle.reason}`;
  if (activatesItself(record, copy)) return undefined;
  return `${copy} can be activated manually with the witness log: ${RESTORE} -StandbyMachine ${copy}`;
}

function waitReasons(facts: ClusterFacts, { name, record }: StorageGroup): string {
  const reasons = record.copies.map((copy) => {
    const { view = null, waitReason } = reportOf(facts, name, copy) ?? {};
    if (view === null) return `${copy} does not answer`;
    return `${copy}: ${view.failedMessage ?? waitReason ?? `the copy is ${view.state}`}`;
  });
  return reasons.join('; ');
}

function withNextStep(facts: ClusterFacts, group: StorageGroup, reason: string): string {
  if (reason.includes(RESTORE)) return reason;
  const { copies, active } = group.record;
  const spare = copies.find((copy) => copy !== active && viewOf(facts, group.name, copy)?.mayTakeOver === true);
  if (spare === undefined) return `${reason}. Fix that, and it recovers automatically: see Get-StorageGroupCopyStatus`;
  return `${reason}. Fix that, or activate ${spare} with the data it has: ${RESTORE} -StandbyMachine ${spare}`;
}
