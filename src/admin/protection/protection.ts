/**
 * Determines whether a storage group's new mail is on two machines, and the state of its witness log. Status, health
 * checks, the console, metrics and the maintenance commands all use `protectionOf`, so they cannot disagree.
 */
import { GIB, MIB } from '../../base/units.ts';
import type { CopyView } from '../../cluster/copy-control.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { countingLog, isOnOneMachine, isVacant, keepersFor } from '../../cluster/register/failover/witness-log.ts';
import { type LogBase, type StorageGroupRecord, traitsOf } from '../../cluster/register/register-document.ts';
import { type ClusterFacts, isServing, reachableHosts, viewOf } from '../cluster-facts.ts';
import type { AdminContext, HostCondition } from '../context.ts';
import { adminLimits } from '../limits.ts';
import type { StorageGroup } from '../objects.ts';

/**
 * - `NotApplicable`: async, shared storage, or no second machine has a copy that commits could wait for.
 * - `Ready`: no log is needed now. `Unusable`: no copy on another machine could use one.
 * - `Stopped`: a log is needed, but it neither counts nor is being filled.
 */
export type WitnessLogState =
  'Off' | 'NotApplicable' | 'NoKeeper' | 'Ready' | 'Filling' | 'Counting' | 'Stopped' | 'Unusable';

export interface KeeperStatus {
  readonly host: string;
  /** How much its logs may still grow; null if unknown. */
  readonly roomBytes: number | null;
  /** Why it cannot be relied on. */
  readonly fault: string | undefined;
}

export interface Protection {
  /** Null on shared storage, whose redundancy the cluster cannot see. */
  readonly isOnTwoMachines: boolean | null;
  /** Where new mail is, as a clause without a full stop. */
  readonly summary: string;
  readonly witnessLog: WitnessLogState;
  /** The host that keeps the log, or would. */
  readonly keeper: KeeperStatus | undefined;
  /** Why a log that is needed is not being written. */
  readonly fault: string | undefined;
  /** The copies outside the in-sync set that have every acknowledged change together with the log. */
  readonly coveredCopies: readonly string[];
}

/** Pure. Without the keepers' `conditions`, their room is unknown and all else is the same. */
export function protectionOf(
  facts: ClusterFacts,
  group: StorageGroup,
  conditions: readonly HostCondition[] = [],
): Protection {
  const { record } = group;
  const host = keeperOf(facts, record);
  const keeper = host === undefined ? undefined : keeperStatus(facts, host, conditions);
  const { base } = record;
  const holders = base?.holders.filter((copy) => mayUseLog(viewOf(facts, group.name, copy), base)) ?? [];
  const hasHolder = holders.length > 0 || isVacant(record);
  const fault = host === undefined || !hasHolder ? undefined : writeFault(facts, group, host);
  const witnessLog = stateOf(facts, group, { hasKeeper: host !== undefined, hasHolder, fault });
  const isCounting = witnessLog === 'Counting';
  const spansMachines = record.mode !== 'async' && !isOnOneMachine(record.inSync);
  return {
    isOnTwoMachines: record.sharedStorage ? null : spansMachines || isCounting,
    summary: summaryOf(record, witnessLog, { keeper: host, isServed: isServing(facts, group) }),
    witnessLog,
    keeper,
    fault,
    coveredCopies: isCounting ? holders : [],
  };
}

/** Queries only the reachable witnesses, and none while witness logs are off. */
export async function keeperConditions(context: AdminContext, facts: ClusterFacts): Promise<readonly HostCondition[]> {
  const hosts = witnessesOf(facts).filter((host) => reachableHosts(facts).has(host));
  return facts.document.keepsWitnessLogs === true && hosts.length > 0 ? await context.hostConditions(hosts) : [];
}

export function witnessesOf({ hosts }: Pick<ClusterFacts, 'hosts'>): readonly string[] {
  return hosts.filter(({ roles }) => roles.includes('witness')).map(({ host }) => host);
}

/** The storage group's possible keepers, in the order in which its active copy tries them. */
export function possibleKeepers(facts: ClusterFacts, record: StorageGroupRecord): readonly string[] {
  if (facts.document.keepsWitnessLogs !== true || !hasSecondMachine(record)) return [];
  return keepersFor(record, witnessesOf(facts));
}

/** Whether machines other than the active one have a copy that can be in sync, or are to get one (J3). */
export function hasSecondMachine(record: StorageGroupRecord): boolean {
  const copies = record.copies.filter((copy) => traitsOf(record, copy).standby === undefined);
  return isVacant(record) || (!record.sharedStorage && copies.length > 1 && !isOnOneMachine(copies));
}

export function keeperStatus(facts: ClusterFacts, host: string, conditions: readonly HostCondition[]): KeeperStatus {
  if (!reachableHosts(facts).has(host)) return { host, roomBytes: null, fault: `${host} does not answer` };
  const condition = conditions.find((each) => each.host === host);
  return { host, roomBytes: condition?.keeper?.roomBytes ?? null, fault: condition && keeperFault(condition) };
}

/** Such as `9.5 GiB`. It is rounded down, so that the text rarely changes. */
export function printRoom(roomBytes: number): string {
  return roomBytes < GIB ? `${Math.floor(roomBytes / MIB)} MiB` : `${Math.floor((10 * roomBytes) / GIB) / 10} GiB`;
}

/** For the end of a sentence that names the keeper; empty if the room is unknown. */
export function roomNote(keeper: KeeperStatus | undefined): string {
  return typeof keeper?.roomBytes === 'number' ? ` (${printRoom(keeper.roomBytes)} of room left)` : '';
}

function keeperFault({ host, keeper }: HostCondition): string | undefined {
  if (keeper === undefined) return `${host} does not run as a witness, so it keeps no witness log`;
  if (keeper.fault !== undefined) return `the keeper's process on ${host} has exited: ${keeper.fault}`;
  if (keeper.roomBytes === null || keeper.roomBytes >= adminLimits.lowKeeperRoomBytes) return undefined;
  return `${host} has only ${printRoom(keeper.roomBytes)} of room left for witness logs`;
}

function keeperOf(facts: ClusterFacts, record: StorageGroupRecord): string | undefined {
  const counting = countingLog(record);
  if (counting !== undefined) return counting.keeper;
  const keepers = possibleKeepers(facts, record);
  const answering = keepers.filter((host) => reachableHosts(facts).has(host));
  return answering.find((host) => host === record.witnessLog?.keeper) ?? answering[0] ?? keepers[0];
}

/** A copy that is off or still starting is assumed to have what it had. */
function mayUseLog(view: CopyView | undefined, base: LogBase): boolean {
  if (view === undefined) return true;
  return !view.seeding && view.state !== 'failed' && (view.state !== 'passive' || view.durableLsn >= base.lsn);
}

function writeFault(facts: ClusterFacts, group: StorageGroup, keeper: string): string | undefined {
  if (!reachableHosts(facts).has(keeper)) return `${keeper} does not answer`;
  return viewOf(facts, group.name, group.record.active ?? '')?.witnessFault?.replace(/\.$/, '');
}

interface LogFacts {
  readonly hasKeeper: boolean;
  readonly hasHolder: boolean;
  readonly fault: string | undefined;
}

function stateOf(facts: ClusterFacts, group: StorageGroup, { hasKeeper, hasHolder, fault }: LogFacts): WitnessLogState {
  const { record } = group;
  if (facts.document.keepsWitnessLogs !== true) return 'Off';
  if (record.mode === 'async' || !hasSecondMachine(record)) return 'NotApplicable';
  if (!hasKeeper) return 'NoKeeper';
  if (!isOnOneMachine(record.inSync)) return 'Ready';
  if (!hasHolder) return 'Unusable';
  if (countingLog(record) !== undefined) return 'Counting';
  return fault === undefined && isServing(facts, group) ? 'Filling' : 'Stopped';
}

const whyNoLog: Partial<Record<WitnessLogState, string>> = {
  Off: 'the witness log is off',
  NoKeeper: 'no witness host can keep the log',
  Filling: 'the witness log is still being filled',
  Stopped: 'the witness log is not being written',
  Unusable: 'a copy on another machine must catch up first',
};

function summaryOf(
  record: StorageGroupRecord,
  state: WitnessLogState,
  { keeper, isServed }: { readonly keeper: string | undefined; readonly isServed: boolean },
): string {
  if (record.sharedStorage) return 'new mail is on shared storage';
  if (record.mode === 'async') return 'new mail is acknowledged on one machine, because the mode is async';
  const machines = [...new Set(record.inSync.map(hostOf))];
  const names = machines.join(', ');
  if (machines.length > 1)
    return `new mail is on ${machines.length === 2 ? 'two' : machines.length} machines: ${names}`;
  // Only an active copy notices that the keeper has lost the log.
  if (state === 'Counting' && !isServed)
    return `the latest mail was written to ${names} and the witness log on ${keeper}`;
  const older = isVacant(record) ? `; older mail is on ${names} only, until a new copy is seeded` : '';
  if (state === 'Counting') return `new mail is on two machines: ${names}, and the witness log on ${keeper}${older}`;
  const disks = record.inSync.length > 1 ? 'two disks of one machine' : 'one machine only';
  if (!hasSecondMachine(record)) return `new mail is on ${disks}: ${names}`;
  if (record.mode === 'sync-strict' && countingLog(record) === undefined && !isOnOneMachine(record.copies))
    return `sync-strict refuses new mail, because ${whyNoLog[state]}`;
  return `new mail is on ${disks}, because ${whyNoLog[state]}`;
}
