/**
 * The copies that the cluster must still add to a storage group. The wanted number is written in the same change that
 * removes an evicted node's copy, so no interruption loses it. The task that adds copies keeps no state of its own, so
 * any host can continue. Nothing here removes a copy that has ever counted, only a new one that is not yet seeded.
 */
import { hostOf, placeOf } from '../copy-name.ts';
import { addCopy, removeCopy } from '../register/configuration/configuration-changes.ts';
import { compose, withGroup } from '../register/failover/changes.ts';
import { countingLog, isVacant, withoutBase } from '../register/failover/witness-log.ts';
import {
  member,
  type RegisterDocument,
  type StorageGroupRecord,
  serverOf,
  traitsOf,
} from '../register/register-document.ts';
import { chooseNodes, type NodeChoice } from './choose-nodes.ts';
import type { Measures } from './measures.ts';

type Changed = RegisterDocument | undefined;

/** The comment with which such a copy is suspended. A different comment means that an administrator has taken over. */
export const AWAITS_SEED = 'The cluster has added it, and seeds it automatically';

/** The copies that count towards `wantedCopies`: one for each node, without standby copies. */
export function countedCopies(group: StorageGroupRecord): readonly string[] {
  return group.copies.filter((copy) => {
    const { standby, isFilling = false } = traitsOf(group, copy);
    return placeOf(copy) === undefined && (standby === undefined || isFilling);
  });
}

export function fillingCopies(group: StorageGroupRecord): readonly string[] {
  return group.copies.filter((copy) => traitsOf(group, copy).isFilling === true);
}

/** The number of wanted copies for which no node has been chosen yet. */
export function unplacedCopies(group: StorageGroupRecord): number {
  return group.wantedCopies === undefined ? 0 : Math.max(0, group.wantedCopies - countedCopies(group).length);
}

/** The number of wanted copies that have no node yet, or have not caught up. */
export function missingCopies(group: StorageGroupRecord): number {
  return unplacedCopies(group) + fillingCopies(group).length;
}

export function awaitsSeed(group: StorageGroupRecord, copy: string): boolean {
  return traitsOf(group, copy).isFilling === true && member(group.suspended, copy) === AWAITS_SEED;
}

/** The machines of its server that have no copy of it, whether they are fit for one now or not. */
export function spareNodes(document: RegisterDocument, storageGroup: string): readonly string[] {
  const hosts = member(document.storageGroups, storageGroup)?.copies.map(hostOf) ?? [];
  return (serverOf(document, storageGroup)?.record.redundantMachines ?? []).filter((node) => !hosts.includes(node));
}

/**
 * Sets the wanted number, capped by the available nodes. A higher one would put mail, months later, onto a machine that
 * was added for something else. The number is not stored once it is reached.
 */
export function wantCopies(document: RegisterDocument, storageGroup: string, count: number): Changed {
  const group = member(document.storageGroups, storageGroup);
  if (group === undefined || group.sharedStorage) return undefined;
  const { wantedCopies: before, ...rest } = group;
  const present = countedCopies(group).length;
  const possible = Math.min(count, present + spareNodes(document, storageGroup).length);
  const wantedCopies = possible > present ? possible : undefined;
  if (wantedCopies === before) return undefined;
  return withGroup(document, storageGroup, { ...rest, ...(wantedCopies !== undefined && { wantedCopies }) });
}

/** How many copies the storage group has or is to get. */
export function plannedCopies(group: StorageGroupRecord): number {
  return countedCopies(group).length + unplacedCopies(group);
}

/**
 * Updates the wanted numbers after a node's copies were removed from `before`. Without `replaces`, the removed copies
 * are no longer wanted, but those that had no node yet still are.
 */
export function keepCopies(document: RegisterDocument, before: RegisterDocument, replaces: boolean): Changed {
  const changes = Object.entries(before.storageGroups).map(([name, group]) => (each: RegisterDocument) => {
    const left = countedCopies(member(each.storageGroups, name) ?? group).length;
    return wantCopies(each, name, replaces ? plannedCopies(group) : left + unplacedCopies(group));
  });
  return compose(document, changes);
}

/** `without`: a copy that is about to go. */
export function chooseNextNode(
  document: RegisterDocument,
  measures: Measures,
  storageGroup: string,
  without?: string,
): NodeChoice {
  const beside = countedCopies(document.storageGroups[storageGroup]!).filter((copy) => copy !== without);
  const sizeBytes = measures.groups.get(storageGroup)?.sizeBytes ?? 0;
  return chooseNodes(document, withoutPromisedRoom(document, measures), {
    count: 1,
    among: spareNodes(document, storageGroup),
    beside,
    sizeBytes,
  });
}

export function addWantedCopy(document: RegisterDocument, storageGroup: string, node: string): Changed {
  const group = member(document.storageGroups, storageGroup);
  if (group === undefined || unplacedCopies(group) === 0) return undefined;
  if (!spareNodes(document, storageGroup).includes(node)) return undefined;
  const added = addFillingCopy(document, storageGroup, node);
  return added && compose(document, [() => added, (each) => wantCopies(each, storageGroup, plannedCopies(group))]);
}

/**
 * Without a witness log, sync-strict would refuse mail until a first other machine has caught up. So it is a standby
 * copy until then. It follows the copy `like` in the order of preference, and is activated in the same way.
 */
export function addFillingCopy(document: RegisterDocument, storageGroup: string, node: string, like = ''): Changed {
  const group = member(document.storageGroups, storageGroup);
  if (group === undefined) return undefined;
  const isStandby = group.mode === 'sync-strict' && countingLog(group) === undefined;
  const added = addCopy(document, storageGroup, node, AWAITS_SEED, {
    isFilling: true,
    ...(isStandby && { standby: { replayLagMs: 0, truncationLagMs: 0 } }),
    ...(traitsOf(group, like).isManual && { isManual: true }),
  });
  if (added === undefined || !group.copies.includes(like)) return added;
  const copies = group.copies.toSpliced(group.copies.indexOf(like) + 1, 0, node);
  return withGroup(document, storageGroup, { ...added.storageGroups[storageGroup]!, copies });
}

/** Set-StorageGroup -Copies. With no further copy to come, a witness log that waits for one ends. */
export function setCopyCount(document: RegisterDocument, storageGroup: string, count: number): Changed {
  const group = member(document.storageGroups, storageGroup);
  const endsLog = group !== undefined && isVacant(group) && count === 1;
  return compose(document, [
    (each) => (endsLog ? withGroup(each, storageGroup, withoutBase(group)) : undefined),
    (each) => wantCopies(each, storageGroup, count),
  ]);
}

/** Called when the copy has caught up. From now on it is an ordinary copy. */
export function endFilling(document: RegisterDocument, storageGroup: string, copy: string): Changed {
  const group = member(document.storageGroups, storageGroup);
  if (group === undefined || !fillingCopies(group).includes(copy) || Object.hasOwn(group.suspended, copy))
    return undefined;
  const { traits: { [copy]: own, ...others } = {}, ...rest } = group;
  const { isFilling: _filling, standby: _standby, ...lasting } = own ?? {};
  const traits = Object.keys(lasting).length === 0 ? others : { ...others, [copy]: lasting };
  return withGroup(document, storageGroup, { ...rest, ...(Object.keys(traits).length > 0 && { traits }) });
}

/** Called when the copy's node fell silent before the seed was done. The copy counts as missing again. */
export function giveUpFilling(document: RegisterDocument, storageGroup: string, copy: string): Changed {
  const group = member(document.storageGroups, storageGroup);
  if (group === undefined || !awaitsSeed(group, copy)) return undefined;
  const removed = removeCopy(document, storageGroup, copy, undefined);
  return removed && compose(document, [() => removed, (each) => wantCopies(each, storageGroup, plannedCopies(group))]);
}

/** Subtracts the space that pending seeds will take. A seed in progress is partly counted twice. */
function withoutPromisedRoom(document: RegisterDocument, { nodes, groups }: Measures): Measures {
  const left = new Map(nodes);
  for (const [name, group] of Object.entries(document.storageGroups)) {
    for (const node of fillingCopies(group).filter((copy) => awaitsSeed(group, copy))) {
      const freeBytes = left.get(node)?.freeBytes ?? null;
      if (freeBytes !== null) left.set(node, { freeBytes: freeBytes - (groups.get(name)?.sizeBytes ?? 0) });
    }
  }
  return { nodes: left, groups };
}
