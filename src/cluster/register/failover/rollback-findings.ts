/**
 * What the register records about copies that may have been rolled back to a snapshot (C15 to C17): an epoch that began
 * without a comparison of logs, and forks that another copy or the archive has proved.
 */
import { MAX_FORKS } from '../../limits.ts';
import type { Fork, UnverifiedStart } from '../document-records.ts';
import { member, type RegisterDocument, type StorageGroupRecord } from '../register-document.ts';
import { growInSync, type OwnerClaim, withGroup } from './changes.ts';

/** The copies whose comparison is still outstanding. A copy that was removed is no longer expected. */
export function uncomparedCopies({ unverified, copies }: StorageGroupRecord): readonly string[] {
  return (unverified?.absent ?? []).filter((copy) => copies.includes(copy));
}

/** Part of the failover that produced `taken`: the version is not raised again. */
export function withUnverifiedStart(
  taken: RegisterDocument,
  storageGroup: string,
  unverified: UnverifiedStart,
): RegisterDocument {
  const group = member(taken.storageGroups, storageGroup);
  return group === undefined
    ? taken
    : { ...withGroup(taken, storageGroup, { ...group, unverified }), version: taken.version };
}

/** `copy` has caught up with an active copy of `epoch`, so it holds nothing that the served history lacks. */
export function noteCompared(
  document: RegisterDocument,
  { storageGroup, copy, epoch }: { readonly storageGroup: string; readonly copy: string; readonly epoch: number },
): RegisterDocument | undefined {
  const group = member(document.storageGroups, storageGroup);
  if (group?.unverified === undefined || epoch < group.unverified.epoch) return undefined;
  const { unverified, ...verified } = group;
  if (!unverified.absent.includes(copy)) return undefined;
  const absent = uncomparedCopies(group).filter((other) => other !== copy);
  return withGroup(
    document,
    storageGroup,
    absent.length === 0 ? verified : { ...group, unverified: { ...unverified, absent } },
  );
}

/** `growInSync`, and in the same change the joiner stops being absent: its next absence needs a skip of its own. */
export function growCompared(
  document: RegisterDocument,
  claim: OwnerClaim & { readonly joiner: string },
): RegisterDocument | undefined {
  const grown = growInSync(document, claim);
  return grown && { ...(noteCompared(grown, { ...claim, copy: claim.joiner }) ?? grown), version: grown.version };
}

export function recordFork(document: RegisterDocument, storageGroup: string, fork: Fork): RegisterDocument | undefined {
  const group = member(document.storageGroups, storageGroup);
  const isSame = (known: Fork): boolean => known.holder === fork.holder && known.commonLsn === fork.commonLsn;
  if (group === undefined || group.forks?.some(isSame) === true) return undefined;
  return withGroup(document, storageGroup, { ...group, forks: [...(group.forks ?? []), fork].slice(-MAX_FORKS) });
}

export function openForks(group: StorageGroupRecord): readonly Fork[] {
  return (group.forks ?? []).filter(({ isAcknowledged }) => isAcknowledged !== true);
}

export function acknowledgeForks(document: RegisterDocument, storageGroup: string): RegisterDocument | undefined {
  const group = member(document.storageGroups, storageGroup);
  if (group?.forks === undefined || openForks(group).length === 0) return undefined;
  const forks = group.forks.map((fork) => ({ ...fork, isAcknowledged: true }));
  return withGroup(document, storageGroup, { ...group, forks });
}
