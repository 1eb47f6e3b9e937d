/**
 * The first register of a forced quorum (Q2 in docs/internals/failover-protocol.md), as a pure function of what the
 * survivors know.
 *
 * Their newest document may be old: the absent hosts may have decided and acknowledged anything since. So its in-sync
 * sets prove nothing. Every storage group continues as after a lossy failover (C6), on the surviving copy with
 * the longest log, and far enough ahead that no epoch, UID or MODSEQ of the absent hosts is used again.
 */
import { present } from '../../base/assert.ts';
import { makeLsn } from '../../base/lsn.ts';
import { giveAddressesBack } from '../addresses/address-changes.ts';
import type { CopyView } from '../copy-control.ts';
import { hostOf } from '../copy-name.ts';
import { estimateLoss } from '../decisions/estimate-loss.ts';
import { copyUnfit } from '../decisions/mount.ts';
import { setLocation } from '../placement/placement-changes.ts';
import { countedCopies, keepCopies } from '../placement/wanted-copies.ts';
import {
  addMachine,
  endStandby,
  evictNode,
  removeMachine,
  resumeCopy,
} from '../register/configuration/configuration-changes.ts';
import { familyOf } from '../register/configuration/restored-record.ts';
import { compose } from '../register/failover/changes.ts';
import { missedSwitchPoint } from '../register/failover/switch-points.ts';
import { gapsUpTo } from '../register/failover/uid-gaps.ts';
import { membersOf } from '../register/format-level.ts';
import {
  activatesItself,
  type LossyFailover,
  type RegisterDocument,
  type StorageGroupRecord,
  serverOf,
  traitsOf,
} from '../register/register-document.ts';
import { type ForcedDocument, forcedSet } from './forced-set.ts';

/** Failovers that the absent hosts may have made. As many as a restore from backups allows for. */
export const SKIPPED_EPOCHS = 100;
/** Years of lease renewals. A front end that has followed the absent hosts ignores versions below theirs. */
const SKIPPED_VERSIONS = 1_000_000_000;

const FIRST_RECORD = { lsn: makeLsn(1, 1), generation: 0 };

export interface SurvivingCopy {
  readonly storageGroup: string;
  readonly copy: string;
  readonly view: CopyView;
}

export interface Survivors {
  /** The newest document that any survivor knows. */
  readonly document: RegisterDocument;
  /** The incarnation of the newest vote set that any survivor knows. */
  readonly incarnation: number;
  /** The surviving nodes. The first one gets the vote. */
  readonly nodes: readonly string[];
  /** Hosts to evict, beside the nodes that `document` names and `nodes` does not. */
  readonly absent: readonly string[];
  readonly copies: readonly SurvivingCopy[];
}

type Change = (document: RegisterDocument) => RegisterDocument | undefined;

export function hostsToEvict({ document, nodes, absent }: Survivors): readonly string[] {
  return [...new Set([...absent, ...membersOf(document)])].filter((host) => !nodes.includes(host)).sort();
}

export function forcedRegister(survivors: Survivors): ForcedDocument {
  const { document: before, nodes, copies } = survivors;
  const epochs = [...Object.values(before.storageGroups).map(({ epoch }) => epoch), ...copies.map(epochSeenBy)];
  const epoch = Math.max(0, ...epochs) + SKIPPED_EPOCHS;
  const groups = Object.entries(before.storageGroups).map(
    ([name, group]) => [name, forcedGroup(survivors, name, group, epoch)] as const,
  );
  const regrouped = withNewHistory({ ...before, storageGroups: Object.fromEntries(groups) }, epoch);
  const changes = [
    ...hostsToEvict(survivors).flatMap((host) => eviction(before, host)),
    ...groups.flatMap(([name, group]) => permissionToServe(before, name, group)),
    (document: RegisterDocument) => keepCopies(document, before, true),
  ];
  const incarnation = Math.max(survivors.incarnation, before.votes?.incarnation ?? 0);
  const votes = forcedSet(present(nodes[0], 'A node survives'), incarnation);
  return { ...(compose(regrouped, changes) ?? regrouped), version: before.version + SKIPPED_VERSIONS, votes };
}

function epochSeenBy({ view }: SurvivingCopy): number {
  return view.epochSeen;
}

function eviction({ clusteredMailboxServers }: RegisterDocument, host: string): readonly Change[] {
  return [
    ...Object.keys(clusteredMailboxServers).map(
      (server) => (each: RegisterDocument) => removeMachine(each, server, host),
    ),
    (each) => giveAddressesBack(each, host),
    (each) => evictNode(each, host),
    (each) => setLocation(each, host, { site: null, rack: null }),
  ];
}

/** The chosen copy may be a standby, suspended, or on a node that was not among its server's machines. */
function permissionToServe(before: RegisterDocument, name: string, group: StorageGroupRecord): readonly Change[] {
  const copy = present(group.inSync[0], 'A storage group has a copy in sync');
  return [
    (each) => resumeCopy(each, name, copy),
    (each) => endStandby(each, name, copy),
    (each) => addMachine(each, serverOf(before, name)?.name ?? '', hostOf(copy)),
  ];
}

/** The absent hosts may go on writing to the old history. The nodes begin the next one as in a restored cluster. */
function withNewHistory(document: RegisterDocument, epoch: number): RegisterDocument {
  const { archive, ...others } = document;
  return archive === undefined ? document : { ...others, restored: { family: familyOf(document), epoch, archive } };
}

function forcedGroup(survivors: Survivors, name: string, group: StorageGroupRecord, epoch: number): StorageGroupRecord {
  // K6: the absent hosts may have continued or released the witness log.
  const { base: _base, witnessLog: _log, ...surviving } = withSurvivingCopies(group, survivors.nodes);
  const left = { ...surviving, epoch, active: null };
  if (group.sharedStorage) {
    // Any absent host may have opened the files since, and must be fenced (C13).
    const openedBy = group.copies.filter((copy) => !left.copies.includes(copy) || group.openedBy?.includes(copy));
    return { ...left, inSync: left.copies, openedBy };
  }
  const best = bestCopy(survivors, name, group);
  const copy = best?.copy ?? present(left.copies[0], 'A storage group keeps a copy');
  const lossy = lossOf(group, { copy, view: best?.view, epoch });
  // With one copy, sync-strict would never commit.
  const mode = group.mode === 'sync-strict' && activeCandidates(left, copy) < 2 ? 'sync' : group.mode;
  const forced = { ...left, mode, inSync: [copy], lossy };
  if (best !== undefined) return { ...forced, active: copy, hint: lossy.lastKept };
  // Only the hint keeps an empty copy from being served, and a register that was kept from etcd may have none.
  return { ...forced, hint: group.hint.lsn > 0 ? group.hint : FIRST_RECORD };
}

function activeCandidates(group: StorageGroupRecord, chosen: string): number {
  const isCandidate = (copy: string): boolean => copy === chosen || traitsOf(group, copy).standby === undefined;
  return group.copies.filter(isCandidate).length;
}

/** A storage group that has no copy left gets an empty one: the register cannot name it otherwise. */
function withSurvivingCopies(group: StorageGroupRecord, nodes: readonly string[]): StorageGroupRecord {
  const { traits = {}, givenUpBy: _by, givenUpFor: _for, replacedBy: _replaced, ...others } = group;
  const surviving = group.copies.filter((copy) => nodes.includes(hostOf(copy)));
  const copies = surviving.length > 0 ? surviving : nodes.slice(0, 1);
  const ofCopies = <T>(byCopy: Readonly<Record<string, T>>) =>
    Object.entries(byCopy).filter(([copy]) => copies.includes(copy));
  const { folder } = traitsOf(group, countedCopies(group)[0] ?? '');
  const needsFolder = group.sharedStorage && surviving.length === 0 && folder !== undefined;
  const kept = needsFolder ? copies.map((copy) => [copy, { folder }] as const) : ofCopies(traits);
  return {
    ...others,
    copies,
    suspended: Object.fromEntries(ofCopies(group.suspended)),
    ...(kept.length > 0 && { traits: Object.fromEntries(kept) }),
  };
}

/** An LSN begins with its epoch, so the highest one ends the newest history. An empty log is a new disk. */
function bestCopy({ copies, nodes }: Survivors, name: string, group: StorageGroupRecord): SurvivingCopy | undefined {
  const usable = copies.filter(
    ({ storageGroup, copy, view }) =>
      storageGroup === name &&
      group.copies.includes(copy) &&
      nodes.includes(hostOf(copy)) &&
      copyUnfit(view) === undefined &&
      (view.durableLsn > 0 || group.epoch === 0),
  );
  const rank = ({ copy }: SurvivingCopy): number => (copy === group.active ? 0 : activatesItself(group, copy) ? 1 : 2);
  return usable.toSorted((one, other) => other.view.durableLsn - one.view.durableLsn || rank(one) - rank(other))[0];
}

interface Successor {
  readonly copy: string;
  /** Undefined if the copy is not usable. */
  readonly view: CopyView | undefined;
  readonly epoch: number;
}

function lossOf(group: StorageGroupRecord, { copy, view, epoch }: Successor): LossyFailover {
  const end = { lsn: view?.durableLsn ?? 0, generation: view?.generation ?? 0 };
  const switchPoint = view === undefined || view.restored ? undefined : missedSwitchPoint(group, view.logEpoch);
  return {
    epoch,
    from: group.active,
    to: copy,
    missingGenerations: estimateLoss(group.hint, end).missingGenerations,
    lastKept: { ...end, lsn: Math.min(end.lsn, switchPoint?.lsn ?? end.lsn) },
    hint: group.hint,
    cause: 'administrator',
    isQuorumForced: true,
    ...(switchPoint && { switchPoint }),
    ...(group.lossy && { earlierGaps: gapsUpTo(group.lossy) }),
  };
}
