/**
 * What the cluster has decided: the one small document that all of it agrees on. It changes only by compare-and-set
 * (register.ts), by the functions of changes/, each of which raises `version` by one.
 *
 * `parseRegisterDocument` is the gateway: after it the invariants below hold and nobody checks them again. It keeps
 * fields that it does not know, so that an older host does not erase what a newer one wrote.
 *
 *   inSync has at least one member, all of them in copies
 *   active is in copies and in inSync
 *   traits are of copies
 *   in async one host alone is in inSync, unless the storage is shared: others may be close, but hold not everything
 *   every name is a possible key: none that every object already answers to ("__proto__", "constructor")
 */

import { Problem } from '../../base/problem.ts';
import type { AlertSettings } from '../../settings/alert-settings.ts';
import type { LimitsByDomain } from '../../settings/domain-limits.ts';
import type { imapSettings } from '../../settings/imap-settings.ts';
import type { InternetSettings } from '../../settings/internet-settings.ts';
import type { ValuesOf } from '../../settings/setting.ts';
import type { SwitchedProtocols } from '../../settings/switched-protocols.ts';
import type { TransportSettings } from '../../settings/transport-settings.ts';
import type { FrontEndState } from '../addresses/front-end-state.ts';
import { isOn } from '../copy-name.ts';
import type { JoinRecord } from '../join/join-records.ts';
import type { ClusterNetwork } from '../networks/cluster-network.ts';
import type { TakeoverTimes } from '../timing.ts';
import type { AdministratorRecord } from './administrators.ts';
import type { ArchiveRecord } from './archive-record.ts';
import { checkDocument } from './document-schema.ts';
import type { FailoverTest } from './failover-tests.ts';
import type { SoftwareFormats } from './format-level.ts';
import type { PastFailover } from './past-failovers.ts';
import type { Fork, UnverifiedStart } from './rollback-findings.ts';
import type { VoteSet } from './vote-set.ts';

export type ReplicationMode = 'sync' | 'sync-strict' | 'async';
export type AutoDatabaseMountDial = 'Lossless' | 'GoodAvailability' | 'BestAvailability';

/** A position in a storage group's log: the LSN and the generation of the log file that holds it. */
export interface LogPosition {
  readonly lsn: number;
  readonly generation: number;
}

export interface NodeRecord {
  /** Raised by every start of the host's cluster service; the lower one of two that run at once must stop. */
  readonly incarnation: number;
  /**
   * Sequence of renewals. The holder draws every number from its own counter and never twice within an incarnation,
   * so that a watcher which sees the same number twice has seen the same renewal twice.
   */
  readonly lease: number;
  /** What the software of its present run reads; absent: it is older than levels. */
  readonly formats?: SoftwareFormats;
  /**
   * Whether people reach its front ends, as it says itself. Absent: they do, or it has none. From format level 3 on.
   */
  readonly door?: FrontEndState;
  /** What it obeys (takeover-times.ts). Absent: the usual times. From format level 3 on. */
  readonly times?: TakeoverTimes;
}

/** `epoch` went on behind `lsn`, and left no gap of UIDs (switch-points.ts). */
export interface SwitchPoint {
  readonly epoch: number;
  readonly lsn: number;
}

/** A takeover that may have lost records, kept for the loss report until the next one. */
export interface LossyFailover {
  readonly epoch: number;
  readonly from: string | null;
  readonly to: string;
  /** Closed log files that the new active lacks. */
  readonly missingGenerations: number;
  readonly lastKept: LogPosition;
  readonly hint: LogPosition;
  readonly cause: 'dial' | 'forced-after' | 'administrator';
  /** The administrator went back to an earlier point: what came later is not wanted any more, unless somebody asks. */
  readonly isSetBack?: boolean;
  /** The administrator forced the quorum (quorum/forced-register.ts). From format level 8 on. */
  readonly isQuorumForced?: boolean;
  /** The successor has missed that epoch: it puts aside what its log holds behind the point (C14). */
  readonly switchPoint?: SwitchPoint;
  /** Oldest first (uid-gaps.ts). */
  readonly earlierGaps?: readonly UidGap[];
}

export interface UidGap {
  readonly epoch: number;
  readonly steps: number;
}

/** How late a standby copy replays its log, and how long it keeps a log file after that. */
export interface StandbyLag {
  readonly replayLagMs: number;
  readonly truncationLagMs: number;
}

/** What sets a copy apart from one in its host's data folder that holds everything and may lead. */
export interface CopyTraits {
  /** Where it lies; absolute. Absent: in its host's data folder. A further copy of a host (copy-name.ts) has one. */
  readonly folder?: string;
  /** Its files are on their way there, and its process does not run. */
  readonly movingTo?: string;
  /** It leads only when an administrator says so. */
  readonly isManual?: boolean;
  /** Of a standby copy: no commit waits for it, it is never in sync, and it leads by an administrator's word only. */
  readonly standby?: StandbyLag;
  /** The cluster has added it, and it has not caught up yet (placement/wanted-copies.ts). From format level 7 on. */
  readonly isFilling?: boolean;
}

/** Copies are named here as copy-name.ts says. */
export interface StorageGroupRecord {
  /** What administrators call it now. Folders, ports and queues of every host go by the name that it was made with. */
  readonly renamedTo?: string;
  readonly epoch: number;
  /** The copy that owns it; null after it was given up, until somebody takes it. */
  readonly active: string | null;
  /** Copies that hold everything acknowledged. */
  readonly inSync: readonly string[];
  /** What administrators want (Mount-, Dismount-Database). Whether it serves now is in the copy's view. */
  readonly mounted: boolean;
  /** A committed position that the active published: whoever is in sync must reach it (case 10, C10). */
  readonly hint: LogPosition;
  readonly mode: ReplicationMode;
  /** In the order of preference. */
  readonly copies: readonly string[];
  /** While it has fewer: the cluster adds the others (placement/wanted-copies.ts). From format level 7 on. */
  readonly wantedCopies?: number;
  /** By copy. Absent: none has any. From format level 3 on. */
  readonly traits?: Readonly<Record<string, CopyTraits>>;
  /** By host: where its copy listens. Absent: as the hosts' files say. From format level 5 on. */
  readonly ports?: Readonly<Record<string, number>>;
  /** One set of files that all `copies` reach (SCC): whoever owns it has everything. */
  readonly sharedStorage: boolean;
  /** Of shared storage: copies whose process may have the files open. Absent: none. From format level 3 on. */
  readonly openedBy?: readonly string[];
  /**
   * Of shared storage: what a host runs to cut another one off before it takes over from it. Absent: people do that.
   */
  readonly fenceCommand?: string;
  /** Of shared storage that only its owner mounts. Absent: all have it mounted. From format level 5 on. */
  readonly attachment?: Attachment;
  readonly circularLogging: boolean;
  /** A copy that was away for too long is reseeded by itself. Absent: yes. */
  readonly automaticSeeding?: boolean;
  /** Absent: the defaults. From format level 7 on. */
  readonly provisioning?: Provisioning;
  /** Copy to the administrator's comment. */
  readonly suspended: Readonly<Record<string, string>>;
  readonly lossy?: LossyFailover;
  /** Those that some copy may not have passed, the oldest first. Absent: none. */
  readonly switchPoints?: readonly SwitchPoint[];
  /** Until the copies that it names have followed again. From format level 8 on. */
  readonly unverified?: UnverifiedStart;
  /** Oldest first. Absent: none. From format level 8 on. */
  readonly forks?: readonly Fork[];
  /** The copy on the other disk, while a command makes it the active one. Given again, the command means the same. */
  readonly replacedBy?: string;
  /** Who gave it up, while `active` is null for that reason: others need not wait for that host. */
  readonly givenUpBy?: string;
  /** Why, and under which epoch: a host of an earlier version leaves an old one there. */
  readonly givenUpFor?: { readonly epoch: number; readonly reason: string };
}

export interface LastMove {
  readonly from: string | null;
  readonly to: string;
  readonly comment: string;
  /** Milliseconds since 1970, for people. */
  readonly atMs: number;
}

/** Hours of the day, UTC. */
export type FailbackPolicy =
  | { readonly policy: 'prevent' | 'immediate' }
  | { readonly policy: 'window'; readonly fromHour: number; readonly toHour: number };

/** Addresses that lead people to the cluster, whichever host has them. From format level 3 on. */
export interface FloatingAddresses {
  /** `192.0.2.20` or `192.0.2.20/24`. */
  readonly addresses?: readonly string[];
  /** The program that moves them, where the hosts are not to do it. */
  readonly addressCommand?: string;
  /** The host that has them. Absent: nobody yet. */
  readonly addressHolder?: string;
}

export interface ClusteredMailboxServerRecord extends FloatingAddresses {
  readonly storageGroups: readonly string[];
  readonly redundantMachines: readonly string[];
  readonly autoDatabaseMountDial: AutoDatabaseMountDial;
  /** Hours; null = Unlimited = never. */
  readonly forcedDatabaseMountAfterHours: number | null;
  readonly lastMove?: LastMove;
  /** Absent = prevent. */
  readonly failback?: FailbackPolicy;
  /** The address of the mailbox that takes mail for postmaster. Absent: nobody was named. */
  readonly postmaster?: string;
  /** From format level 8 on. With it, `postmaster` is only the address that the mailbox had when it was chosen. */
  readonly postmasterGuid?: string;
  /** Set by Stop-ClusteredMailboxServer; nothing of it is mounted until Start. */
  readonly stopped?: { readonly reason: string };
}

export interface DomainIdentity {
  readonly id: string;
  /** By the wall clock of the host that added the domain. */
  readonly addedMs: number;
}

/** Where a host is, as its line in the others' list of hosts says. */
export interface HostPlace {
  readonly address: string;
  readonly clusterPort: number;
  readonly roles: readonly string[];
  /** By storage group. */
  readonly copyPorts: Readonly<Record<string, number>>;
  /** By network. */
  readonly addresses: Readonly<Record<string, string>>;
  /** Of its certificate: earlier ones of this name count no more. Written from format level 2 on. */
  readonly key?: string;
  /** The host says so itself: it is elsewhere than before, and `addresses` count as well. */
  readonly isOwn?: boolean;
}

export type HubSettings = Partial<TransportSettings>;

/** Of the settings that are too secret or too large for the register (service/organisation/organisation-sync.ts). */
export interface OrganisationRecord {
  /** The storage group in whose log they are changed. */
  readonly home: string;
  /** It never falls. 0: each storage group has its own. */
  readonly version: number;
  /** Tells two changes apart that got one version, before and after a loss. */
  readonly stamp: string;
}

/** Of a cluster that `restore-cluster` has made (restored-record.ts). */
export interface RestoredRecord {
  /** The id of the first cluster in its line. */
  readonly family: string;
  /** Its storage groups begin behind this epoch. */
  readonly epoch: number;
  /** Until it first runs: the archive to go on with, and the history that it comes from. */
  readonly archive?: ArchiveRecord;
}

/** Of a node that an administrator has emptied (node-maintenance.ts). */
export interface NodeMaintenance {
  /** Milliseconds since 1970, for people. */
  readonly sinceMs: number;
  readonly comment: string;
  /** The storage groups that were active there, and go back at its end. */
  readonly served: readonly string[];
}

/** Where a host stands. A rack is one of its site: two sites may both have a rack `A`. */
export interface HostLocation {
  readonly site?: string;
  readonly rack?: string;
}

/** How a storage group takes mailboxes for which nobody names one (placement/choose-storage-groups.ts). */
export interface Provisioning {
  readonly isExcluded?: boolean;
  readonly targetMailboxes?: number;
  readonly targetBytes?: number;
}

export interface RegisterDocument {
  readonly clusterId: string;
  readonly version: number;
  /** At which the cluster writes (format-level.ts); absent: the first one. */
  readonly formatLevel?: number;
  readonly nodes: Readonly<Record<string, NodeRecord>>;
  readonly storageGroups: Readonly<Record<string, StorageGroupRecord>>;
  readonly clusteredMailboxServers: Readonly<Record<string, ClusteredMailboxServerRecord>>;
  /** Nodes that an administrator has evicted and not added again; absent: none. Who comes back learns it here. */
  readonly evicted?: readonly string[];
  /** By host. Absent: none names a rack or a site. From format level 7 on. */
  readonly locations?: Readonly<Record<string, HostLocation>>;
  /** By node. Absent: none is in maintenance. From format level 7 on. */
  readonly maintenance?: Readonly<Record<string, NodeMaintenance>>;
  /**
   * Nodes that were added since the cluster was formed: who missed the order learns here where they are. Absent: none.
   */
  readonly places?: Readonly<Record<string, HostPlace>>;
  /** The same as `key` there, of hosts that have no place here (host-keys.ts). From format level 3 on. */
  readonly keys?: Readonly<Record<string, string>>;
  /** Absent: as the hosts' files say (description.ts). From format level 5 on. */
  readonly acceptedDomains?: readonly string[];
  /** The same of the settings of networks. */
  readonly networks?: readonly Pick<ClusterNetwork, 'name' | 'role' | 'priority' | 'heartbeat'>[];
  /** What administrators set for all hubs; what is not there is as by default. From format level 3 on. */
  readonly transport?: HubSettings;
  /** The same for the front ends of mail programs. */
  readonly imap?: Partial<ValuesOf<typeof imapSettings>>;
  /** The same for POP3, ManageSieve and the self-service page. From format level 7 on. */
  readonly pop?: NonNullable<SwitchedProtocols['pop']>;
  readonly manageSieve?: NonNullable<SwitchedProtocols['manageSieve']>;
  readonly selfService?: NonNullable<SwitchedProtocols['selfService']>;
  /** The same for the public name and what goes with it. From format level 7 on. */
  readonly internet?: Partial<InternetSettings>;
  /** From format level 8 on. */
  readonly alerts?: AlertSettings;
  /** Absent: nothing was set yet, or each storage group has its own. From format level 7 on. */
  readonly organisation?: OrganisationRecord;
  /** Absent: none is enabled. From format level 7 on. */
  readonly archive?: ArchiveRecord;
  /** Absent: it was formed. */
  readonly restored?: RestoredRecord;
  /** The cluster's own. */
  readonly clusterAddresses?: FloatingAddresses;
  /** By the name that they log in with. Absent: none. */
  readonly administrators?: Readonly<Record<string, AdministratorRecord>>;
  /** Those who are bound to domains (administrators.ts). Absent: none. From format level 7 on. */
  readonly domainAdministrators?: Readonly<Record<string, AdministratorRecord>>;
  /** Absent: no domain has any. From format level 7 on. */
  readonly domainLimits?: LimitsByDomain;
  /** By canonical name (domain-ids.ts). From format level 8 on. */
  readonly domainIds?: Readonly<Record<string, DomainIdentity>>;
  /** The last ones, the newest at the end. Absent: none. */
  readonly takeOvers?: readonly PastFailover[];
  /** The last tests of one, the newest at the end. Absent: none. */
  readonly failoverTests?: readonly FailoverTest[];
  /**
   * For how long hosts watch a silent one before they take over. Absent: nobody has changed it. From format level 3 on.
   */
  readonly takeoverMs?: number;
  /** Tokens by which machines may join, by the hash of their secret. Absent: none. */
  readonly joining?: Readonly<Record<string, JoinRecord>>;
  /** Once it was changed: the set of votes that was decided last. Absent while it is as the cluster was formed. */
  readonly votes?: VoteSet;
}

/** Throws Problem('RegisterDocumentInvalid'), which names the field. */
export function parseRegisterDocument(value: unknown): RegisterDocument {
  const fault = checkDocument(value);
  if (fault !== undefined) {
    throw new Problem('RegisterDocumentInvalid', `Cannot use the cluster register: ${fault}. Restore an acceptor.`);
  }
  return value as RegisterDocument;
}

/** The member called `key`, and never something that every object inherits. */
export function member<T>(record: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(record, key) ? record[key] : undefined;
}

/** Whether `host` was evicted. One that still has a part in anything was not, whatever is noted. */
export function isEvicted(document: RegisterDocument, host: string): boolean {
  if (!(document.evicted ?? []).includes(host)) return false;
  const servers = Object.values(document.clusteredMailboxServers);
  const groups = Object.values(document.storageGroups);
  return (
    !servers.some((server) => server.redundantMachines.includes(host)) &&
    !groups.some((group) => group.copies.some((copy) => isOn(copy, host)))
  );
}

export function traitsOf(group: StorageGroupRecord, copy: string): CopyTraits {
  return member(group.traits ?? {}, copy) ?? {};
}

/** Of shared storage: others that may still write. */
export function openElsewhere(group: StorageGroupRecord, copy: string): readonly string[] {
  return (group.openedBy ?? []).filter((other) => other !== copy);
}

/** Whether the copy may take the storage group over without an administrator's word. */
export function activatesItself(group: StorageGroupRecord, copy: string): boolean {
  const { isManual = false, standby } = traitsOf(group, copy);
  return !isManual && standby === undefined;
}

/** All copies of a storage group, and what the others must know of them. */
export interface KnownCopies {
  readonly copies: readonly string[];
  /** Those that lead only when an administrator says so: nothing is given up for them. */
  readonly reserve: readonly string[];
  /** Those of the reserve that no commit waits for. */
  readonly standby: readonly string[];
}

export function knownCopies(group: StorageGroupRecord): KnownCopies {
  const { copies } = group;
  return {
    copies,
    reserve: copies.filter((copy) => !activatesItself(group, copy)),
    standby: copies.filter((copy) => traitsOf(group, copy).standby !== undefined),
  };
}

/** Whether another copy holds everything acknowledged, and may lead by itself. */
export function hasFailoverTarget(group: StorageGroupRecord, copy: string): boolean {
  return group.inSync.some(
    (other) => other !== copy && !Object.hasOwn(group.suspended, other) && activatesItself(group, other),
  );
}

/** Whether administrators want it served. */
export function isWanted(document: RegisterDocument, storageGroup: string): boolean {
  const isMounted = member(document.storageGroups, storageGroup)?.mounted === true;
  return isMounted && serverOf(document, storageGroup)?.record.stopped === undefined;
}

/** The clustered mailbox server that serves `storageGroup`, with its name. */
export function serverOf(
  document: RegisterDocument,
  storageGroup: string,
): { name: string; record: ClusteredMailboxServerRecord } | undefined {
  for (const [name, record] of Object.entries(document.clusteredMailboxServers)) {
    if (record.storageGroups.includes(storageGroup)) return { name, record };
  }
  return undefined;
}

/** Shell commands (ownership/attached-copy.ts). */
export interface Attachment {
  readonly attach: string;
  readonly detach: string;
}
