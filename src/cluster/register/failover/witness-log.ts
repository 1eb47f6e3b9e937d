/**
 * What the register records about a storage group's witness log (K1 to K7 in docs/internals/failover-protocol.md).
 * While all in-sync copies are on one machine, a witness host keeps the log that the other machines miss.
 */
import { hostOf } from '../../copy-name.ts';
import type { StorageGroupRecord, WitnessLog } from '../register-document.ts';

export type CountingLog = Required<WitnessLog>;

export function countingLog({ witnessLog }: Pick<StorageGroupRecord, 'witnessLog'>): CountingLog | undefined {
  return witnessLog?.claim === undefined ? undefined : { ...witnessLog, claim: witnessLog.claim };
}

/** The absent copies that hold everything acknowledged together with the witness log. */
export function holdersThroughLog(group: StorageGroupRecord): readonly string[] {
  return countingLog(group) === undefined ? [] : (group.base?.holders ?? []);
}

export function isSameLog(one: WitnessLog | undefined, other: WitnessLog | undefined): boolean {
  return one?.id === other?.id && one?.claim === other?.claim;
}

export function isOnOneMachine(copies: readonly string[]): boolean {
  return new Set(copies.map(hostOf)).size === 1;
}

/** The register keeps naming the log, so that the keeper does not delete it. */
export function withoutClaim(group: StorageGroupRecord): StorageGroupRecord {
  const log = countingLog(group);
  return log === undefined ? group : { ...group, witnessLog: { id: log.id, keeper: log.keeper } };
}

/** J3: the last holder was evicted, and the log continues for the copy that will replace it. */
export function isVacant({ base }: Pick<StorageGroupRecord, 'base'>): boolean {
  return base?.holders.length === 0;
}

/** J3: `group` with the base and the log that an eviction has taken from `before`. Undefined if it has taken none. */
export function vacated(before: StorageGroupRecord, group: StorageGroupRecord): StorageGroupRecord | undefined {
  const wasProtected = before.base !== undefined || !isOnOneMachine(before.inSync);
  if (!wasProtected || group.base !== undefined || !mayHaveBase(before, group)) return undefined;
  const { witnessLog } = before;
  return {
    ...group,
    base: { lsn: before.base?.lsn ?? before.hint.lsn, holders: [] },
    ...(witnessLog && { witnessLog }),
  };
}

/**
 * K1 and K6, for every change of a storage group from `before` to `group`. It stores the base when the in-sync set
 * loses its second machine. It removes base and log when the set has one again, or no copy could use the log.
 */
export function withLogBase(before: StorageGroupRecord | undefined, group: StorageGroupRecord): StorageGroupRecord {
  if (before !== undefined && mayHaveBase(before, group)) {
    const held = [...before.inSync, ...(before.base?.holders ?? [])];
    const holders = group.copies.filter((copy) => held.includes(copy) && !isOnOneMachine([copy, ...group.inSync]));
    if (holders.length > 0) return { ...group, base: { lsn: before.base?.lsn ?? before.hint.lsn, holders } };
    if (isVacant(group)) return group;
  }
  return withoutBase(group);
}

export function withoutBase(group: StorageGroupRecord): StorageGroupRecord {
  if (group.base === undefined && group.witnessLog === undefined) return group;
  const { base: _base, witnessLog: _log, ...released } = group;
  return released;
}

function mayHaveBase(before: StorageGroupRecord, group: StorageGroupRecord): boolean {
  const isSynchronous = before.mode !== 'async' && group.mode !== 'async' && !group.sharedStorage;
  // After a loss the other copies may have any history.
  return isSynchronous && before.lossy?.epoch === group.lossy?.epoch && isOnOneMachine(group.inSync);
}

/** The witness hosts that may keep the storage group's log. A host with a copy would fail together with that copy. */
export function keepersFor({ copies, sharedStorage, mode }: StorageGroupRecord, witnesses: readonly string[]) {
  if (sharedStorage || mode === 'async') return [];
  return witnesses.filter((host) => !copies.some((copy) => hostOf(copy) === host));
}
