/** The checks of Test-ReplicationHealth. Each is a pure function from facts to an error; undefined passes. */

import { MIB } from '../../base/units.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { HEALTHY_COPY_QUEUE } from '../../cluster/copy-status.ts';
import { checkNetworks } from '../../cluster/networks/check-networks.ts';
import { unplacedCopies } from '../../cluster/placement/wanted-copies.ts';
import { openForks, uncomparedCopies } from '../../cluster/register/failover/rollback-findings.ts';
import { traitsOf } from '../../cluster/register/register-document.ts';
import { adviceFromReports } from '../../cluster/votes/quorum-advice.ts';
import type { CheckResult } from '../check-result.ts';
import { WITNESS_MISSING } from '../cluster/quorum.ts';
import { type ServiceFacts, serverStatusOf, serviceStateOf } from '../cluster/service-state.ts';
import { type ClusterFacts, copyFactsAt, passiveHosts, reachableHosts, reportOf, viewOf } from '../cluster-facts.ts';
import type { AcceptorReport, ClusterNetworks, HostCondition, HostReport } from '../context.ts';
import { adminLimits } from '../limits.ts';
import { lostNetworks } from '../network-facts.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';
import { protectionOf, roomNote } from '../protection/protection.ts';
import { describeFork } from '../storage/loss.ts';
import { clockFault } from './clock-check.ts';

/**
 * With more log files than this inspected but not replayed, a failover would be slow. The figure is from Exchange
 * 2010's best copy selection.
 */
export const HEALTHY_REPLAY_QUEUE = 50;

/** The checks that do not need the register: the network and the votes. */
export function quorumChecks(
  asked: string,
  hosts: readonly HostReport[],
  acceptors: readonly AcceptorReport[],
  registerFault: string | undefined,
  networks: ClusterNetworks,
): readonly CheckResult[] {
  const silent = hosts.filter((host) => !host.reachable).map((host) => host.host);
  const votes = acceptors.filter((acceptor) => acceptor.failure === null).length;
  const majority = Math.floor(acceptors.length / 2) + 1;
  const quorum =
    votes < majority
      ? `${votes} of ${acceptors.length} votes answer, ${majority} are needed: ${faults(acceptors)}. ${adviceFromReports(acceptors)}`
      : (registerFault ?? lostVotes(acceptors, silent) ?? (acceptors.length % 2 === 0 ? WITNESS_MISSING : undefined));
  return [
    {
      server: asked,
      check: 'ClusterNetwork',
      error: joined([...silent.map((host) => `${host} not reachable`), ...lostNetworks(networks, hosts)]),
    },
    { server: asked, check: 'ClusterNetworkRedundancy', error: joined(weaknesses(networks)) },
    { server: asked, check: 'ClockDifference', error: clockFault(hosts) },
    { server: asked, check: 'QuorumGroup', error: quorum },
    ...witnessChecks(asked, acceptors),
  ];
}

function witnessChecks(asked: string, acceptors: readonly AcceptorReport[]): readonly CheckResult[] {
  return (
    [
      ['share', 'FileShareQuorum'],
      ['process', 'WitnessQuorum'],
      ['etcd', 'EtcdQuorum'],
    ] as const
  ).flatMap(([kind, check]) => {
    const witnesses = acceptors.filter((acceptor) => acceptor.kind === kind);
    const error = witnesses.some((witness) => witness.failure !== null) ? faults(witnesses) : undefined;
    return witnesses.length === 0 ? [] : [{ server: asked, check, error }];
  });
}

/** The faults of the networks that forming a cluster would refuse or warn about. */
function weaknesses({ networks, hosts }: ClusterNetworks): readonly string[] {
  const { refused, warnings } = checkNetworks(networks, hosts);
  return [...refused, ...warnings];
}

export function joined(faults: readonly string[]): string | undefined {
  return faults.length === 0 ? undefined : faults.join('; ');
}

/**
 * A host that responds but has lost its vote, as after a disk replacement, passes all other checks until another vote
 * fails.
 */
function lostVotes(acceptors: readonly AcceptorReport[], silentHosts: readonly string[]): string | undefined {
  const lost = acceptors.filter(({ kind, name }) => kind === 'host' && !silentHosts.includes(name));
  return lost.some((acceptor) => acceptor.failure !== null)
    ? `the quorum holds, but not every vote counts: ${faults(lost)}`
    : undefined;
}

function faults(acceptors: readonly AcceptorReport[]): string {
  return acceptors.flatMap(({ name, failure }) => (failure === null ? [] : [`${name}: ${failure}`])).join('; ');
}

export function serverChecks(facts: ServiceFacts, conditions: readonly HostCondition[]): readonly CheckResult[] {
  return Object.keys(facts.document.clusteredMailboxServers).flatMap((server) => {
    const groups = storageGroupsOf(facts.document).filter((group) => group.server === server);
    const jobs = each(groups, ({ name, record }) =>
      joined(viewOf(facts, name, record.active ?? '')?.jobFailures ?? []),
    );
    return [
      { server, check: 'CmsGroup', error: serverFault(facts, server) },
      { server, check: 'DBMountedFailover', ...each(groups, (group) => mountFault(facts, group)) },
      { server, check: 'DatabaseRedundancy', ...each(groups, (group) => redundancyFault(facts, group, conditions)) },
      { server, check: 'HistoryVerified', ...each(groups, unverifiedFault) },
      { server, check: 'HistoryFork', ...each(groups, ({ record }) => joined(openForks(record).map(describeFork))) },
      ...(jobs.error === undefined ? [] : [{ server, check: 'BackgroundJobs', ...jobs }]),
    ];
  });
}

function serverFault(facts: ServiceFacts, server: string): string | undefined {
  const status = serverStatusOf(facts, server);
  return status === undefined || status.state === 'Online' ? undefined : `${server} is ${status.state}`;
}

function mountFault(facts: ServiceFacts, group: StorageGroup): string | undefined {
  const state = serviceStateOf(facts, group);
  if (!group.record.mounted || state.kind === 'online') return undefined;
  return `not served now (${state.cause ?? 'it is being mounted'})`;
}

function unverifiedFault({ record }: StorageGroup): string | undefined {
  const absent = uncomparedCopies(record);
  return absent.length === 0 ? undefined : `it was mounted without comparing its log with ${absent.join(', ')}`;
}

function redundancyFault(
  facts: ClusterFacts,
  group: StorageGroup,
  conditions: readonly HostCondition[],
): string | undefined {
  const { mode, inSync, copies, sharedStorage, active } = group.record;
  if (sharedStorage) {
    const reachable = reachableHosts(facts);
    const able = copies.filter((copy) => reachable.has(hostOf(copy)));
    return able.length > 1 ? undefined : `no host but ${able.join(', ') || 'none'} could serve it`;
  }
  if (unplacedCopies(group.record) > 0)
    return `it should have ${group.record.wantedCopies} copies, and waits for a node that is up, has space and is not in maintenance`;
  if (copies.length < 2) return 'it has one copy only';
  if (mode === 'async') {
    const healthy = passiveHosts(group).some((host) => viewOf(facts, group.name, host)?.mayTakeOver ?? false);
    return healthy ? undefined : 'no passive copy could take over';
  }
  if (inSync.length > 1) return undefined;
  const others = copies.filter((copy) => !inSync.includes(copy));
  if (others.every((copy) => traitsOf(group.record, copy).standby !== undefined)) {
    return `only ${inSync.join(', ')} is in sync, and commits do not wait for a standby copy. Enable-StorageGroupCopy adds one on another host or disk`;
  }
  const { summary, isOnTwoMachines, keeper } = protectionOf(facts, group, conditions);
  if (isOnTwoMachines) return `only ${inSync.join(', ')} is in sync, but ${summary}${roomNote(keeper)}`;
  const exposed = active === null ? null : (reportOf(facts, group.name, active)?.upkeep?.exposedChanges ?? null);
  const count = exposed === null ? '' : `, ${exposed} changes on its disk alone`;
  return `only ${inSync.join(', ')} is in sync${count}: ${summary}`;
}

/** One row for each machine and check, over all its passive copies. */
export function machineChecks(facts: ClusterFacts): readonly CheckResult[] {
  const machines = new Set(Object.values(facts.document.storageGroups).flatMap((group) => group.copies));
  const reachable = reachableHosts(facts);
  return [...machines].flatMap((machine) => {
    const passive = storageGroupsOf(facts.document).filter((group) => passiveHosts(group).includes(machine));
    const down = reachable.has(hostOf(machine)) ? undefined : `${machine} does not answer`;
    const node = passive.length === 0 ? [] : [{ server: machine, check: 'PassiveNodeUp', error: down }];
    const copies = copyChecks.map(({ check, fault }) => ({
      server: machine,
      check,
      ...each(passive, (group) => fault(facts, group, machine)),
    }));
    const here = storageGroupsOf(facts.document).filter((group) => group.record.copies.includes(machine));
    const files = fileChecks.map(({ check, fault }) => ({
      server: machine,
      check,
      ...each(here, (group) => fault(facts, group, machine)),
    }));
    return [
      ...node,
      { server: machine, check: 'ReplayService', error: down },
      ...(passive.length === 0 ? [] : copies),
      ...(here.length === 0 ? [] : files),
    ];
  });
}

type CopyFault = (facts: ClusterFacts, group: StorageGroup, host: string) => string | undefined;

const copyChecks: readonly { readonly check: string; readonly fault: CopyFault }[] = [
  { check: 'SGCopySuspended', fault: suspendedFault },
  { check: 'SGCopyFailed', fault: failedFault },
  { check: 'SGInitializing', fault: initializingFault },
  { check: 'SGCopyQueueLength', fault: copyQueueFault },
  { check: 'SGReplayQueueLength', fault: replayQueueFault },
];

/** Checks every copy, including the active one. */
const fileChecks: readonly { readonly check: string; readonly fault: CopyFault }[] = [
  { check: 'SGCopyDamage', fault: damageFault },
  { check: 'SGCopyQuarantine', fault: quarantineFault },
  { check: 'SGCopyDiskSpace', fault: roomFault },
];

function suspendedFault(facts: ClusterFacts, group: StorageGroup, host: string): string | undefined {
  if (!copyFactsAt(facts, group.name, host).isSuspended) return undefined;
  const reason = group.record.suspended[host] ?? '';
  return reason === '' ? 'suspended' : `suspended: ${reason}`;
}

function failedFault(facts: ClusterFacts, group: StorageGroup, host: string): string | undefined {
  const copy = copyFactsAt(facts, group.name, host);
  if (!copy.isReachable) return 'the copy does not answer';
  return copy.isFailed ? (viewOf(facts, group.name, host)?.failedMessage ?? 'no reason is known') : undefined;
}

function initializingFault(facts: ClusterFacts, group: StorageGroup, host: string): string | undefined {
  return copyFactsAt(facts, group.name, host).isInitializing
    ? 'the copy is starting, or waits for the active one'
    : undefined;
}

function copyQueueFault(facts: ClusterFacts, group: StorageGroup, host: string): string | undefined {
  const length = viewOf(facts, group.name, host)?.copyQueueLength ?? 0;
  return length >= HEALTHY_COPY_QUEUE ? `${length} log files are not yet copied` : undefined;
}

function replayQueueFault(facts: ClusterFacts, group: StorageGroup, host: string): string | undefined {
  if (traitsOf(group.record, host).standby !== undefined) return undefined; // it is late on purpose
  const length = viewOf(facts, group.name, host)?.replayQueueLength ?? 0;
  return length >= HEALTHY_REPLAY_QUEUE ? `${length} log files are not yet replayed` : undefined;
}

/**
 * Reports unrepaired damage that the scrub or a read has found, and copies whose content differs at the same position.
 */
function damageFault(facts: ClusterFacts, group: StorageGroup, host: string): string | undefined {
  const { damage = [], comparisons = [] } = reportOf(facts, group.name, host)?.maintenance ?? {};
  const different = comparisons
    .filter(({ result }) => result === 'Different')
    .map((other) => `it differs from the copy on ${other.host} in folders ${other.differentFolders.join(', ')}`);
  return joined([...damage, ...different]);
}

/**
 * Reports quarantined mail that could not be restored. Mail that a seed has set aside is not a fault: it waits for a
 * command that may never be given.
 */
function quarantineFault(facts: ClusterFacts, group: StorageGroup, host: string): string | undefined {
  const waiting = reportOf(facts, group.name, host)?.upkeep?.quarantine?.waiting ?? 0;
  return waiting === 0 ? undefined : `${waiting} quarantined messages are not restored: Get-QuarantinedChange says why`;
}

function roomFault(facts: ClusterFacts, group: StorageGroup, host: string): string | undefined {
  const room = reportOf(facts, group.name, host)?.upkeep?.room;
  if (room === undefined) return undefined;
  const { freeBytes, isLogFull, isShort } = room;
  const free = freeBytes === null ? '' : `, ${Math.floor(freeBytes / MIB)} MiB free`;
  if (isLogFull) return `the disk is full: there is no space for another log file${free}`;
  if (isShort) return `the disk is nearly full${free}: this copy accepts no new data`;
  return lowDiskSpace(freeBytes);
}

/** `freeBytes` is null if it is unknown. */
export function lowDiskSpace(freeBytes: number | null): string | undefined {
  if (freeBytes === null || freeBytes >= adminLimits.lowRoomBytes) return undefined;
  return `the disk is nearly full, ${Math.floor(freeBytes / MIB)} MiB free`;
}

export function each(
  groups: readonly StorageGroup[],
  fault: (group: StorageGroup) => string | undefined,
): Pick<CheckResult, 'error' | 'storageGroups'> {
  const found = groups.flatMap((group) => {
    const error = fault(group);
    return error === undefined ? [] : [{ identity: group.identity, text: `${group.identity}: ${error}` }];
  });
  return { error: joined(found.map(({ text }) => text)), storageGroups: found.map(({ identity }) => identity) };
}
