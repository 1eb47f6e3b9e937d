/**
 * The register's document, which holds everything that the cluster has decided. It changes only by compare-and-set
 * (register.ts), through functions such as those of changes.ts, each of which raises `version` by one.
 *
 * `parseRegisterDocument` checks the invariants below, so no other code does. It keeps unknown fields, so that an older
 * host does not erase what a newer one wrote. An absent list or map is empty unless its comment says otherwise.
 *
 *   inSync has at least one member, all of them in copies
 *   active is in copies and in inSync
 *   traits are of copies
 *   in async one host alone is in inSync, unless the storage is shared: others may be close, but hold not everything
 *   every name is a possible key: none that every object already answers to ("__proto__", "constructor")
 */

import type { AccountPolicy } from '../../settings/account-policy.ts';
import type { AlertSettings } from '../../settings/alert-settings.ts';
import type { LimitsByDomain } from '../../settings/domain-limits.ts';
import type { imapSettings } from '../../settings/imap-settings.ts';
import type { InternetSettings } from '../../settings/internet-settings.ts';
import type { ValuesOf } from '../../settings/setting.ts';
import type { SwitchedProtocols } from '../../settings/switched-protocols.ts';
import type { TransportSettings } from '../../settings/transport-settings.ts';
import { hostOf, isOn } from '../copy-name.ts';
import type { CredentialReplacement } from '../credential-replacement.ts';
import type { ClusterNetwork } from '../networks/cluster-network.ts';
import type { TakeoverTimes } from '../timing.ts';
import type { ArchiveFetch, ArchiveRecord } from './archive-record.ts';
import type {
  AdministratorRecord,
  FailoverTest,
  Fork,
  FrontEndState,
  JoinRecord,
  NodeReplacement,
  PastFailover,
  SoftwareFormats,
  UnverifiedStart,
  VoteSet,
} from './document-records.ts';

export type ReplicationMode = 'sync' | 'sync-strict' | 'async';
export type AutoDatabaseMountDial = 'Lossless' | 'GoodAvailability' | 'BestAvailability';

/** A position in a storage group's log: the LSN and the generation of the log file that holds it. */
export interface LogPosition {
  readonly lsn: number;
  readonly generation: number;
}

export interface NodeRecord {
  /** Raised by every start of the host's cluster service. If two run at once, the lower one must stop. */
  readonly incarnation: number;
  /**
   * The number of the last renewal. The holder never uses a number twice within an incarnation, so a watcher that sees
   * the same number twice has seen the same renewal.
   */
  readonly lease: number;
  /** The format levels that its running software reads. Absent: the software predates format levels. */
  readonly formats?: SoftwareFormats;
  /** The state of its front ends, as it reports it. Absent: open, or it has none. */
  readonly door?: FrontEndState;
  /** The times that it uses (takeover-times.ts). Absent: the defaults. */
  readonly times?: TakeoverTimes;
}

/** `epoch` continued after `lsn`, and left no gap of UIDs (switch-points.ts). */
export interface SwitchPoint {
  readonly epoch: number;
  readonly lsn: number;
}

/** A failover that may have lost records, kept for the loss report until the next one. */
export interface LossyFailover {
  readonly epoch: number;
  readonly from: string | null;
  readonly to: string;
  /** Closed log files that the new active lacks. */
  readonly missingGenerations: number;
  readonly lastKept: LogPosition;
  readonly hint: LogPosition;
  readonly cause: 'dial' | 'forced-after' | 'administrator';
  /** The administrator went back to an earlier point, so later data is restored only on request. */
  readonly isSetBack?: boolean;
  /** The administrator forced the quorum (quorum/forced-register.ts). */
  readonly isQuorumForced?: boolean;
  /** The successor missed that epoch, so it sets aside the records of its log after the point (C14). */
  readonly switchPoint?: SwitchPoint;
  /** Oldest first (uid-gaps.ts). */
  readonly earlierGaps?: readonly UidGap[];
  /** Added by the command after the activation. */
  readonly archive?: ArchiveFetch;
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

/** How a copy differs from the default: one in its host's data folder that holds everything and may take over. */
export interface CopyTraits {
  /** An absolute path. Absent: in its host's data folder. A further copy on a host (copy-name.ts) always has one. */
  readonly folder?: string;
  /** Its files are being moved to this folder, and its process does not run. */
  readonly movingTo?: string;
  /** Only an administrator activates it. */
  readonly isManual?: boolean;
  /** Set for a standby copy: no commit waits for it, it is never in sync, and only an administrator activates it. */
  readonly standby?: StandbyLag;
  /** The cluster has added it, and it has not caught up yet (placement/wanted-copies.ts). */
  readonly isFilling?: boolean;
}

/** The point from which the other machines miss records (witness-log.ts). */
export interface LogBase {
  /** The hint at the time when the in-sync set lost its second machine. */
  readonly lsn: number;
  /** The copies on other machines that hold the log up to that record. Empty after the last was evicted (J3). */
  readonly holders: readonly string[];
}

export interface WitnessLog {
  /** Random, and never used again. */
  readonly id: string;
  /** The host that stores it. */
  readonly keeper: string;
  /** Present while the log counts: it then has every acknowledged record after its start. Each claim is new. */
  readonly claim?: string;
}

/** Copies are named here as copy-name.ts says. */
export interface StorageGroupRecord {
  /** Its display name. Folders, ports and queues on every host keep the name that it was created with. */
  readonly renamedTo?: string;
  readonly epoch: number;
  /** The owning copy; null after it has given the group up, until a copy takes over. */
  readonly active: string | null;
  /** Copies that hold everything acknowledged. */
  readonly inSync: readonly string[];
  /** What administrators want (Mount-, Dismount-Database). Whether it serves now is in the copy's view. */
  readonly mounted: boolean;
  /** A committed position that the active copy published. Every in-sync copy must reach it (case 10, C10). */
  readonly hint: LogPosition;
  readonly mode: ReplicationMode;
  /** In the order of preference. */
  readonly copies: readonly string[];
  /** The cluster adds copies while there are fewer (placement/wanted-copies.ts). */
  readonly wantedCopies?: number;
  /** By copy. */
  readonly traits?: Readonly<Record<string, CopyTraits>>;
  /** By host: where its copy listens. Absent: as the hosts' files say. */
  readonly ports?: Readonly<Record<string, number>>;
  /** All `copies` share one set of files (SCC), so any owner has everything. */
  readonly sharedStorage: boolean;
  /** On shared storage: the copies whose process may have the files open. */
  readonly openedBy?: readonly string[];
  /** On shared storage: the command that fences a host before a failover. Absent: an administrator does that. */
  readonly fenceCommand?: string;
  /** For shared storage that only its owner mounts. Absent: all hosts mount it. */
  readonly attachment?: Attachment;
  readonly circularLogging: boolean;
  /** Whether a copy that was away for too long is reseeded automatically. Absent: yes. */
  readonly automaticSeeding?: boolean;
  /** Absent: the defaults. */
  readonly provisioning?: Provisioning;
  /** The administrator's comment, by suspended copy. */
  readonly suspended: Readonly<Record<string, string>>;
  readonly lossy?: LossyFailover;
  /** The points that some copy may not have passed, oldest first. */
  readonly switchPoints?: readonly SwitchPoint[];
  /** Until the copies that it names have followed again. */
  readonly unverified?: UnverifiedStart;
  /** Oldest first. */
  readonly forks?: readonly Fork[];
  /** While all in-sync copies are on one machine, after they were on two. */
  readonly base?: LogBase;
  /** Only together with `base`. */
  readonly witnessLog?: WitnessLog;
  /** The copy on the other disk, while a command makes it active. A repeated command then means the same copy. */
  readonly replacedBy?: string;
  /** The copy that gave the group up, while `active` is null for that reason. Others need not wait for that host. */
  readonly givenUpBy?: string;
  /** The epoch identifies a stale reason, which a host of an earlier version leaves in place. */
  readonly givenUpFor?: { readonly epoch: number; readonly reason: string };
}

export interface LastMove {
  readonly from: string | null;
  readonly to: string;
  readonly comment: string;
  readonly atMs: number;
}

/** Hours of the day, UTC. */
export type FailbackPolicy =
  | { readonly policy: 'prevent' | 'immediate' }
  | { readonly policy: 'window'; readonly fromHour: number; readonly toHour: number };

/** The addresses by which clients reach the cluster, whichever host holds them. */
export interface FloatingAddresses {
  /** `192.0.2.20` or `192.0.2.20/24`. */
  readonly addresses?: readonly string[];
  /** The program that moves them, if the hosts should not do that themselves. */
  readonly addressCommand?: string;
  /** Absent while they are spread. */
  readonly addressHolder?: string;
  /** Present while they are spread over the nodes (addresses/address-shares.ts), from `neededLevel.spreadAddresses`. */
  readonly shares?: readonly SharePlace[];
}

/** Where one share of spread addresses is. */
export interface SharePlace {
  readonly holder?: string;
  /** The node to which it returns. */
  readonly home?: string;
  /** How often a fault has moved it recently, and when last, by the wall clock of the host that took it. */
  readonly faults?: { readonly count: number; readonly lastMs: number };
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
  /** The address of the mailbox that receives mail for postmaster. Absent: none was chosen. */
  readonly postmaster?: string;
  /** With it, `postmaster` is only the address that the mailbox had when it was chosen. */
  readonly postmasterGuid?: string;
  /** Set by Stop-ClusteredMailboxServer; nothing of it is mounted until Start. */
  readonly stopped?: { readonly reason: string };
}

export interface DomainIdentity {
  readonly id: string;
  /** By the wall clock of the host that added the domain. */
  readonly addedMs: number;
}

/** How a host is reached: its entry in the other hosts' lists. */
export interface HostPlace {
  readonly address: string;
  readonly clusterPort: number;
  readonly roles: readonly string[];
  /** By storage group. */
  readonly copyPorts: Readonly<Record<string, number>>;
  /** By network. */
  readonly addresses: Readonly<Record<string, string>>;
  /** The key of its certificate, which invalidates earlier ones of this name. */
  readonly key?: string;
  /** The host itself has reported a new location, so `addresses` apply as well. */
  readonly isOwn?: boolean;
}

export type HubSettings = Partial<TransportSettings>;

/** Refers to the settings that are too secret or large for the register (service/organisation/organisation-sync.ts). */
export interface OrganisationRecord {
  /** The storage group in whose log they are changed. */
  readonly home: string;
  /** It never falls. 0: each storage group has its own. */
  readonly version: number;
  /** Distinguishes two changes that got the same version, before and after a loss. */
  readonly stamp: string;
  /** The digest of the mail policy in that version. Absent: there is none. */
  readonly policy?: string;
}

/** The origin of a cluster that `restore-cluster` has made (restored-record.ts). */
export interface RestoredRecord {
  /** The id of the first cluster in its line. */
  readonly family: string;
  /** Its storage groups begin after this epoch. */
  readonly epoch: number;
  /** Present until the cluster first runs: the archive to continue, and the history that it was restored from. */
  readonly archive?: ArchiveRecord;
}

/** The mark of a node that an administrator has emptied (node-maintenance.ts). */
export interface NodeMaintenance {
  readonly sinceMs: number;
  readonly comment: string;
  /** The storage groups that were active there, and go back at its end. */
  readonly served: readonly string[];
}

/** Rack names are per site: two sites may both have a rack `A`. */
export interface HostLocation {
  readonly site?: string;
  readonly rack?: string;
}

/** How a storage group gets mailboxes that are placed automatically (placement/choose-storage-groups.ts). */
export interface Provisioning {
  readonly isExcluded?: boolean;
  readonly targetMailboxes?: number;
  readonly targetBytes?: number;
}

/** The state of an unfinished upgrade (upgrade.ts). */
export interface UpgradeRecord {
  /** Set-ClusterVersion -Hold: the level does not rise by itself. */
  readonly isHeld?: boolean;
  /** Since when every host runs the new version, by the latest of their wall clocks. */
  readonly readyMs?: number;
  /** The conversions that are still due after the level has risen. */
  readonly pending?: readonly string[];
}

export interface RegisterDocument {
  readonly clusterId: string;
  readonly version: number;
  /** The level at which the cluster writes (format-level.ts). Absent: the first one. */
  readonly formatLevel?: number;
  readonly upgrade?: UpgradeRecord;
  readonly nodes: Readonly<Record<string, NodeRecord>>;
  readonly storageGroups: Readonly<Record<string, StorageGroupRecord>>;
  readonly clusteredMailboxServers: Readonly<Record<string, ClusteredMailboxServerRecord>>;
  /** Nodes that were evicted and not added again. A node that returns finds out here. */
  readonly evicted?: readonly string[];
  /** The unfinished replacements, by old node (placement/node-replacement.ts). */
  readonly nodeReplacements?: Readonly<Record<string, NodeReplacement>>;
  /** By host. */
  readonly locations?: Readonly<Record<string, HostLocation>>;
  /** By node. */
  readonly maintenance?: Readonly<Record<string, NodeMaintenance>>;
  /** Nodes that were added since the cluster was formed, for hosts that missed the command. */
  readonly places?: Readonly<Record<string, HostPlace>>;
  /** The certificate keys of hosts that are not in `places` (host-keys.ts). */
  readonly keys?: Readonly<Record<string, string>>;
  /** Absent: as the hosts' files say (description.ts). */
  readonly acceptedDomains?: readonly string[];
  /** Absent: as the hosts' files say, like `acceptedDomains`. */
  readonly networks?: readonly Pick<ClusterNetwork, 'name' | 'role' | 'priority' | 'heartbeat'>[];
  /** The settings of all hubs; missing ones have their defaults. */
  readonly transport?: HubSettings;
  /** The settings of IMAP. */
  readonly imap?: Partial<ValuesOf<typeof imapSettings>>;
  /** The settings of POP3, ManageSieve and the self-service page. */
  readonly pop?: NonNullable<SwitchedProtocols['pop']>;
  readonly manageSieve?: NonNullable<SwitchedProtocols['manageSieve']>;
  readonly selfService?: NonNullable<SwitchedProtocols['selfService']>;
  readonly accountPolicy?: Partial<AccountPolicy>;
  /** The public name and related settings. */
  readonly internet?: Partial<InternetSettings>;
  readonly alerts?: AlertSettings;
  /** Absent: nothing was set yet, or each storage group has its own. */
  readonly organisation?: OrganisationRecord;
  /** Absent: none is enabled. */
  readonly archive?: ArchiveRecord;
  readonly restored?: RestoredRecord;
  readonly clusterAddresses?: FloatingAddresses;
  /** By login name. */
  readonly administrators?: Readonly<Record<string, AdministratorRecord>>;
  /** Administrators who are bound to domains (administrators.ts). */
  readonly domainAdministrators?: Readonly<Record<string, AdministratorRecord>>;
  readonly domainLimits?: LimitsByDomain;
  /** By canonical name (domain-ids.ts). */
  readonly domainIds?: Readonly<Record<string, DomainIdentity>>;
  /** By canonical name. Read it with `customersOf` (customers.ts). */
  readonly domainCustomers?: Readonly<Record<string, string>>;
  /** The last failovers, oldest first. */
  readonly takeOvers?: readonly PastFailover[];
  /** The last runs of Test-Failover, oldest first. */
  readonly failoverTests?: readonly FailoverTest[];
  /** The grace, as set by Set-Cluster -TakeoverTime. Absent: never changed. */
  readonly takeoverMs?: number;
  /** Set-Cluster -WitnessLog. Absent: never set, and off until the upgrade finishes (upgrade.ts). */
  readonly keepsWitnessLogs?: boolean;
  /** Join tokens, by the hash of their secret. */
  readonly joining?: Readonly<Record<string, JoinRecord>>;
  /** The id of the key in `secrets.key` that seals. Absent: the heartbeat key seals. */
  readonly secretsKeyId?: string;
  /** While Update-ClusterCredentials is unfinished. */
  readonly credentialReplacement?: CredentialReplacement;
  /** The vote set that was decided last. Absent while it is the one that the cluster was formed with. */
  readonly votes?: VoteSet;
}

/** The own property `key`, never one that is inherited from Object.prototype. */
export function member<T>(record: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(record, key) ? record[key] : undefined;
}

/** A host that still has a copy or belongs to a server does not count as evicted, even if it is listed. */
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

/** On shared storage: the other copies that may still write. */
export function openElsewhere(group: StorageGroupRecord, copy: string): readonly string[] {
  return (group.openedBy ?? []).filter((other) => other !== copy);
}

/** Whether the copy may take the storage group over without manual activation. */
export function activatesItself(group: StorageGroupRecord, copy: string): boolean {
  const { isManual = false, standby } = traitsOf(group, copy);
  return !isManual && standby === undefined;
}

/** All copies of a storage group, and what the others must know of them. */
export interface KnownCopies {
  readonly copies: readonly string[];
  /** The copies that only an administrator activates. No owner gives up its storage group in their favour. */
  readonly reserve: readonly string[];
  /** The reserve copies that no commit waits for. */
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

/**
 * The copies of which sync-strict needs one beside `copy`: those on other machines. A storage group that has none there
 * needs a second disk instead. Standby copies do not count.
 */
export function secondCopies({ copies, standby }: Omit<KnownCopies, 'reserve'>, copy: string): readonly string[] {
  const others = copies.filter((other) => other !== copy && !standby.includes(other));
  const elsewhere = others.filter((other) => hostOf(other) !== hostOf(copy));
  return elsewhere.length > 0 ? elsewhere : others;
}

/** Whether one of `candidates`, by default the in-sync copies, may take over from `copy` automatically. */
export function hasFailoverTarget(group: StorageGroupRecord, copy: string, candidates = group.inSync): boolean {
  return candidates.some(
    (other) => other !== copy && !Object.hasOwn(group.suspended, other) && activatesItself(group, other),
  );
}

/** Whether administrators want it served. */
export function isWanted(document: RegisterDocument, storageGroup: string): boolean {
  const isMounted = member(document.storageGroups, storageGroup)?.mounted === true;
  return isMounted && serverOf(document, storageGroup)?.record.stopped === undefined;
}

/** The wanted storage groups whose active copy is on the host. */
export function servedBy(document: RegisterDocument, host: string): readonly string[] {
  const names = Object.keys(document.storageGroups);
  return names.filter((name) => isOn(document.storageGroups[name]?.active, host) && isWanted(document, name));
}

/** A text that changes whenever one of these storage groups is activated. */
export function epochsOf({ storageGroups }: RegisterDocument, names: readonly string[]): string {
  return names.map((name) => `${storageGroups[name]?.epoch} ${name}`).join('\n');
}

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
