/**
 * The changes of the register that ownership depends on. Each is a function of the document: it checks its condition
 * (the compare of the compare-and-set) and returns the next document, or undefined if the condition fails.
 * Administrators' changes are in configuration-changes.ts.
 */
import { isOn } from '../../copy-name.ts';
import { isSameMark, type LeaseMark, leaseMarkOf } from '../../lease.ts';
import { MAX_COMMENT_LENGTH } from '../../limits.ts';
import type { SoftwareFormats } from '../document-records.ts';
import { formatLevelOf, formatRange, reads } from '../format-level.ts';
import {
  isEvicted,
  knownCopies,
  type LogPosition,
  type LossyFailover,
  member,
  openElsewhere,
  type RegisterDocument,
  type StorageGroupRecord,
  secondCopies,
  traitsOf,
} from '../register-document.ts';
import { timesToJoinWith } from './takeover-times.ts';
import { gapsUpTo } from './uid-gaps.ts';
import { type CountingLog, countingLog, withLogBase, withoutClaim } from './witness-log.ts';

/** An owner may change one group under one epoch. An epoch belongs to one copy, so the claim need not name it. */
export interface OwnerClaim {
  readonly storageGroup: string;
  readonly host: string;
  readonly epoch: number;
}

/** A host under the incarnation of its present run, with a lease number that it has never used before. */
export interface NodeClaim {
  readonly host: string;
  readonly incarnation: number;
  readonly lease: number;
}

export interface FailoverClaim extends NodeClaim {
  readonly storageGroup: string;
  /** The successor, a copy on this host. */
  readonly copy: string;
  /** The mark that the successor saw unchanged. A different mark means that another change came in between. */
  readonly expected: LeaseMark;
  /** Above the group's epoch, and by more than one if the copy promised a higher one in a failed attempt. */
  readonly epoch: number;
  readonly inSync: readonly string[];
  readonly lossy: Omit<LossyFailover, 'epoch'> | null;
  /** An administrator confirms that no other host writes to the shared storage any more. */
  readonly isAlone?: boolean;
  /** The witness log that the successor has created or claimed (K1, K5). Without one, the log stops counting. */
  readonly witnessLog?: CountingLog | undefined;
}

export function formCluster(
  clusterId: string,
  formatLevel: number = formatRange.highest,
): (document: RegisterDocument | undefined) => RegisterDocument | undefined {
  return (document) =>
    document === undefined
      ? { clusterId, version: 1, formatLevel, nodes: {}, storageGroups: {}, clusteredMailboxServers: {} }
      : undefined;
}

/**
 * Records a start of a host's cluster service, which supersedes any earlier run that is still alive. Undefined if the
 * host was evicted, or its software cannot read the cluster's format level (C11).
 */
export function startNode(
  document: RegisterDocument,
  host: string,
  formats: SoftwareFormats,
): RegisterDocument | undefined {
  if (!reads(formats, formatLevelOf(document)) || isEvicted(document, host)) return undefined;
  const incarnation = (member(document.nodes, host)?.incarnation ?? 0) + 1;
  const joined = { incarnation, lease: 0, formats, ...timesToJoinWith(document, host) };
  return { ...next(document), nodes: { ...document.nodes, [host]: joined } };
}

export function renewLease(document: RegisterDocument, claim: NodeClaim): RegisterDocument | undefined {
  return isCurrentRun(document, claim) ? { ...next(document), nodes: withLease(document, claim) } : undefined;
}

/** C4, and C5 when `expected.active` is the host itself. Counts as a renewal of the successor's lease. */
export function failOver(document: RegisterDocument, claim: FailoverClaim): RegisterDocument | undefined {
  const group = member(document.storageGroups, claim.storageGroup);
  if (group === undefined || !group.copies.includes(claim.copy) || !isCurrentRun(document, claim)) return undefined;
  const isUnserved = claim.lossy?.isSetBack === true && !group.mounted;
  const mark = leaseMarkOf(document, claim.storageGroup);
  if (!isAsExpected(mark, claim, isUnserved) || claim.epoch <= group.epoch) return undefined;
  if (claim.isAlone !== true && openElsewhere(group, claim.copy).length > 0) return undefined;
  const { lossy: _before, givenUpBy: _nobody, givenUpFor: _why, ...kept } = withoutClaim(group);
  const taken: StorageGroupRecord = {
    ...kept,
    epoch: claim.epoch,
    active: claim.copy,
    inSync: claim.inSync,
    mounted: group.mounted || isUnserved,
    ...(group.sharedStorage ? { openedBy: [claim.copy] } : {}),
    ...witnessLogIn(document, claim.witnessLog),
    ...(claim.lossy === null ? keptLoss(group) : newLoss(group, { ...claim.lossy, epoch: claim.epoch })),
  };
  return { ...withGroup(document, claim.storageGroup, taken), nodes: withLease(document, claim) };
}

/**
 * Renewals are ignored in two cases: an owner that takes its own group again renews for its other groups, and the owner
 * of a dismounted group does not serve it.
 */
function isAsExpected(mark: LeaseMark | undefined, claim: FailoverClaim, isUnserved: boolean): boolean {
  const { expected, host } = claim;
  if (!isOn(expected.active, host) && !isUnserved) return isSameMark(mark, expected);
  return mark?.active === expected.active && mark.epoch === expected.epoch;
}

function newLoss({ lossy: last }: StorageGroupRecord, loss: LossyFailover): Pick<StorageGroupRecord, 'lossy' | 'hint'> {
  return { lossy: { ...loss, ...(last && { earlierGaps: gapsUpTo(last) }) }, hint: loss.lastKept };
}

/** A loss stays on record until the next one: an owner that restarts right after it must still report it. */
function keptLoss(group: StorageGroupRecord): { lossy?: LossyFailover } {
  return group.lossy === undefined ? {} : { lossy: group.lossy };
}

/** An administrator may have switched witness logs off since the proposer has prepared one. */
function witnessLogIn(document: RegisterDocument, witnessLog: CountingLog | undefined) {
  return witnessLog !== undefined && document.keepsWitnessLogs === true ? { witnessLog } : {};
}

export interface ShrinkClaim extends OwnerClaim {
  readonly inSync: readonly string[];
  /** It starts to count in the same change (K1). */
  readonly witnessLog?: CountingLog | undefined;
}

/** C3. sync-strict continues only with a second copy in the set, or with a witness log that counts. */
export function shrinkInSync(document: RegisterDocument, claim: ShrinkClaim): RegisterDocument | undefined {
  const group = ownedGroup(document, claim);
  const { inSync } = claim;
  if (group === undefined || !inSync.includes(group.active)) return undefined;
  if (inSync.length >= group.inSync.length || !inSync.every((host) => group.inSync.includes(host))) return undefined;
  const smaller = { ...group, inSync, ...witnessLogIn(document, claim.witnessLog) };
  const hasSecond = secondCopies(knownCopies(group), group.active).some((copy) => inSync.includes(copy));
  if (group.mode === 'sync-strict' && !hasSecond && countingLog(smaller) === undefined) return undefined;
  return withGroup(document, claim.storageGroup, smaller);
}

/** C3. In async only the active copy holds everything acknowledged, however small the lag. */
export function growInSync(
  document: RegisterDocument,
  claim: OwnerClaim & { readonly joiner: string },
): RegisterDocument | undefined {
  const group = ownedGroup(document, claim);
  if (group === undefined || group.mode === 'async' || group.inSync.includes(claim.joiner)) return undefined;
  if (!group.copies.includes(claim.joiner) || Object.hasOwn(group.suspended, claim.joiner)) return undefined;
  if (traitsOf(group, claim.joiner).standby !== undefined) return undefined;
  return withGroup(document, claim.storageGroup, { ...group, inSync: [...group.inSync, claim.joiner] });
}

export function publishHint(
  document: RegisterDocument,
  claim: OwnerClaim & { readonly hint: LogPosition },
): RegisterDocument | undefined {
  const group = ownedGroup(document, claim);
  if (group === undefined || claim.hint.lsn <= group.hint.lsn) return undefined;
  return withGroup(document, claim.storageGroup, { ...group, hint: claim.hint });
}

export interface GivenUp extends OwnerClaim {
  /** On shared storage: no process of the owner has the files open. */
  readonly isClosed: boolean;
  /** For display only. */
  readonly reason?: string;
}

/** Leaves the group without an owner, so a successor need not wait for the grace. The owner must have stopped. */
export function giveUp(document: RegisterDocument, claim: GivenUp): RegisterDocument | undefined {
  const group = ownedGroup(document, claim);
  if (group === undefined) return undefined;
  const kept =
    group.sharedStorage && claim.isClosed ? { ...group, openedBy: openElsewhere(group, group.active) } : group;
  const { epoch, reason } = claim;
  const why = reason === undefined ? {} : { givenUpFor: { epoch, reason: reason.slice(0, MAX_COMMENT_LENGTH) } };
  return withGroup(document, claim.storageGroup, { ...kept, active: null, givenUpBy: group.active, ...why });
}

/**
 * On shared storage: the process of `copy` has ended, or its machine was fenced. This holds only for the epoch in which
 * it was observed: under another one the files may be open again.
 */
export function closeFiles(
  document: RegisterDocument,
  { storageGroup, copy, epoch }: { readonly storageGroup: string; readonly copy: string; readonly epoch: number },
): RegisterDocument | undefined {
  const group = member(document.storageGroups, storageGroup);
  if (group?.epoch !== epoch || group.openedBy?.includes(copy) !== true) return undefined;
  return withGroup(document, storageGroup, { ...group, openedBy: openElsewhere(group, copy) });
}

/**
 * Case 16: the drained owner hands over. The in-sync set stays: the old owner holds everything so far, and every later
 * commit waits for it until the new owner shrinks the set, so the move risks nothing. In async the target becomes the
 * only member. On shared storage all copies stay members, and the drained owner has closed the files.
 */
export function moveTo(
  document: RegisterDocument,
  claim: OwnerClaim & { readonly target: string; readonly hint: LogPosition },
): RegisterDocument | undefined {
  const group = ownedGroup(document, claim);
  if (group === undefined || claim.target === group.active || !group.copies.includes(claim.target)) return undefined;
  if (group.mode !== 'async' && !group.inSync.includes(claim.target)) return undefined;
  return withGroup(document, claim.storageGroup, {
    ...group,
    epoch: group.epoch + 1,
    active: claim.target,
    inSync: group.mode === 'async' && !group.sharedStorage ? [claim.target] : group.inSync,
    ...(group.sharedStorage ? { openedBy: [] } : {}),
    hint: claim.hint.lsn > group.hint.lsn ? claim.hint : group.hint,
  });
}

export function isOwner(document: RegisterDocument, claim: OwnerClaim): boolean {
  return ownedGroup(document, claim) !== undefined;
}

type OwnedGroup = StorageGroupRecord & { readonly active: string };

function ownedGroup(document: RegisterDocument, claim: OwnerClaim): OwnedGroup | undefined {
  const group = member(document.storageGroups, claim.storageGroup);
  if (group === undefined || group.active === null || group.epoch !== claim.epoch) return undefined;
  return isOn(group.active, claim.host) ? { ...group, active: group.active } : undefined;
}

function isCurrentRun(document: RegisterDocument, claim: NodeClaim): boolean {
  const node = member(document.nodes, claim.host);
  return node?.incarnation === claim.incarnation && claim.lease > node.lease;
}

function withLease(document: RegisterDocument, claim: NodeClaim): RegisterDocument['nodes'] {
  const { incarnation, lease } = claim;
  return { ...document.nodes, [claim.host]: { ...document.nodes[claim.host], incarnation, lease } };
}

/** Every change of a storage group passes through here, so none can leave a witness log that no longer applies. */
export function withGroup(document: RegisterDocument, name: string, group: StorageGroupRecord): RegisterDocument {
  const stored = withLogBase(member(document.storageGroups, name), group);
  return { ...next(document), storageGroups: { ...document.storageGroups, [name]: stored } };
}

export function next(document: RegisterDocument): RegisterDocument {
  return { ...document, version: document.version + 1 };
}

/** Combines changes into one. Those whose condition fails are skipped; the result is undefined if all are. */
export function compose(
  document: RegisterDocument,
  changes: readonly ((document: RegisterDocument) => RegisterDocument | undefined)[],
): RegisterDocument | undefined {
  let result = document;
  for (const change of changes) result = change(result) ?? result;
  return result === document ? undefined : { ...result, version: document.version + 1 };
}
