/**
 * The register's changes that replace and evict a node (J2 and J3 in docs/internals/failover-protocol.md). The old node
 * keeps its copies until the new one has them all, so the witness log keeps counting. The register has the whole state,
 * so the work survives every interruption.
 */
import { neededLevel } from '../../base/format-levels.ts';
import { isOn } from '../copy-name.ts';
import { removeCopy, removeMachine } from '../register/configuration/configuration-changes.ts';
import type { NodeReplacement } from '../register/document-records.ts';
import { compose, next, withGroup } from '../register/failover/changes.ts';
import { vacated } from '../register/failover/witness-log.ts';
import { formatLevelOf, membersOf } from '../register/format-level.ts';
import { isEvicted, member, type RegisterDocument, type StorageGroupRecord } from '../register/register-document.ts';
import {
  addFillingCopy,
  countedCopies,
  fillingCopies,
  keepCopies,
  spareNodes,
  unplacedCopies,
} from './wanted-copies.ts';

type Changed = RegisterDocument | undefined;
type Entry = readonly [old: string, replacement: NodeReplacement];

export function replacementOf({ nodeReplacements = {} }: RegisterDocument, old: string): NodeReplacement | undefined {
  return member(nodeReplacements, old);
}

/** The replacements in which `node` is the new one. */
export function replacementsBy({ nodeReplacements = {} }: RegisterDocument, node: string): readonly Entry[] {
  return Object.entries(nodeReplacements).filter(([, { by }]) => by === node);
}

/** Whether another node is taking the place of `node`. After a replacement under the same name, that is the new one. */
export function isLeaving(document: RegisterDocument, node: string): boolean {
  return (replacementOf(document, node)?.by ?? node) !== node;
}

/**
 * The storage groups of which the successor of `old` gets a copy. The copies of an evicted node are no longer known,
 * but the cluster has replaced them wherever it had a spare node.
 */
export function groupsToInherit(document: RegisterDocument, old: string, by?: string): readonly string[] {
  const isInherited = ([name, group]: readonly [string, StorageGroupRecord]): boolean =>
    isEvicted(document, old)
      ? spareNodes(document, name).every((node) => node === by)
      : countedCopies(group).includes(old);
  const waiting = replacementOf(document, old)?.storageGroups ?? [];
  if (isEvicted(document, old) && waiting.length > 0) return waiting;
  return Object.entries(document.storageGroups)
    .filter(isInherited)
    .map(([name]) => name);
}

/** If `old` was itself replacing a node, `by` continues that too. */
export function beginReplacement(document: RegisterDocument, old: string, by: string): Changed {
  if (replacementOf(document, old)?.by === by) return undefined;
  const passedOn = replacementsBy(document, old).map(([earlier, each]): Entry => [earlier, { ...each, by }]);
  return withReplacements(document, [...passedOn, [old, { by, storageGroups: groupsToInherit(document, old, by) }]]);
}

/** Adds the new node's copy, unless it has one. It takes the old one's rank for failbacks. */
export function inheritCopy(document: RegisterDocument, old: string, storageGroup: string): Changed {
  const { by = '', storageGroups = [] } = replacementOf(document, old) ?? {};
  if (!storageGroups.includes(storageGroup)) return undefined;
  const left = storageGroups.filter((name) => name !== storageGroup);
  return compose(document, [
    (each) => addFillingCopy(each, storageGroup, by, old),
    (each) => withReplacements(each, [[old, { by, storageGroups: left }]]),
  ]);
}

/** J2: whether the new node has caught up in every storage group, so that the old one may go. */
export function hasCaughtUp(document: RegisterDocument, old: string): boolean {
  const replacement = replacementOf(document, old);
  if (replacement === undefined || replacement.storageGroups.length > 0) return false;
  const { by } = replacement;
  const isComplete = (group: StorageGroupRecord): boolean =>
    unplacedCopies(group) === 0 &&
    fillingCopies(group).every((copy) => isLeaving(document, copy)) &&
    (group.mode === 'async' || group.inSync.includes(by) || !countedCopies(group).includes(by));
  const groups = Object.values(document.storageGroups).filter(
    ({ copies }) => copies.includes(old) || copies.includes(by),
  );
  return (by === old || membersOf(document).includes(by)) && groups.every(isComplete);
}

export function endReplacement(document: RegisterDocument, old: string): Changed {
  const { nodeReplacements: { [old]: ended, ...left } = {}, ...others } = next(document);
  return ended && { ...others, ...(Object.keys(left).length > 0 && { nodeReplacements: left }) };
}

function withReplacements(document: RegisterDocument, entries: readonly Entry[]): RegisterDocument {
  return { ...next(document), nodeReplacements: { ...document.nodeReplacements, ...Object.fromEntries(entries) } };
}

export interface Departure {
  /** By storage group: the epoch under which it was just seen serving (`removeCopy`). */
  readonly servingEpochs: ReadonlyMap<string, number>;
  /** The storage groups for which a host can keep a witness log. */
  readonly withKeeper: readonly string[];
  /** False if no node is to get the copies. */
  readonly isReplaced: boolean;
}

/**
 * The first step of an eviction: removes the host's copies, and the host from its servers. A replacement by that host
 * is cancelled.
 */
export function removeCopiesOf(document: RegisterDocument, host: string, departure: Departure): Changed {
  const { servingEpochs, withKeeper, isReplaced } = departure;
  const keepsLogs = isReplaced && formatLevelOf(document) >= neededLevel.nodeReplacement;
  const cancelled = replacementsBy(document, host).filter(([old]) => old !== host);
  const changes: readonly ((each: RegisterDocument) => Changed)[] = [
    ...Object.entries(document.storageGroups).flatMap(([name, { copies }]) =>
      copies
        .filter((copy) => isOn(copy, host))
        .map((copy) => (each: RegisterDocument) => removeCopy(each, name, copy, servingEpochs.get(name))),
    ),
    ...(keepsLogs ? withKeeper : []).map((name) => (each: RegisterDocument) => keepLog(each, document, name)),
    ...Object.keys(document.clusteredMailboxServers).map(
      (server) => (each: RegisterDocument) => removeMachine(each, server, host),
    ),
    (each) => keepCopies(each, document, isReplaced && replacementOf(document, host) === undefined),
    ...cancelled.map(
      ([old]) =>
        (each: RegisterDocument) =>
          endReplacement(each, old),
    ),
  ];
  return compose(document, changes);
}

function keepLog(document: RegisterDocument, before: RegisterDocument, storageGroup: string): Changed {
  const [was, group] = [before, document].map(({ storageGroups }) => member(storageGroups, storageGroup));
  const kept = was && group && vacated(was, group);
  return kept && withGroup(document, storageGroup, kept);
}
