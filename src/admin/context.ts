/**
 * What commands need of the cluster: the port that the cluster service implements on the host that was asked. Facts
 * come in, requests go out; what the facts mean is computed by the pure functions of cluster/ and by the commands.
 */

import type { TrainingCounts } from '../access/spam-trainer.ts';
import type { TurnTimes } from '../base/async/turns.ts';
import type { Method } from '../base/wire/method.ts';
import type { CopyView } from '../cluster/copy-control.ts';
import type { EtcdSettings } from '../cluster/etcd/etcd.ts';
import type { EtcdSpaceReport } from '../cluster/etcd/etcd-space.ts';
import type { LinkStatus } from '../cluster/heartbeat/heartbeats.ts';
import type { ClusterNetwork, NetworkHost } from '../cluster/networks/cluster-network.ts';
import type { OverloadReport } from '../cluster/ownership/overload-watch.ts';
import type { RegisterDocument } from '../cluster/register/register-document.ts';
import type { AcceptorPlace, Witness } from '../cluster/votes/acceptor-places.ts';
import type { ListedHash } from '../mail/passwords/password-field.ts';
import type { CommitTimeFacts } from '../replication/active/commit-times.ts';
import type { ArchiveFacts } from '../replication/archive/archive-facts.ts';
import type { DiskSpaceFacts } from '../replication/maintenance/disk-space-monitor.ts';
import type { LogMarks } from '../replication/maintenance/log-marks.ts';
import type { QuarantineFacts } from '../replication/passive/quarantine.ts';
import type { SeedReport } from '../replication/seeding/seed-progress.ts';
import type { FileAlertSettings } from '../settings/alert-settings.ts';
import type { SpamFilterReport } from '../transport/reception/spam-filter.ts';
import type { DescriptionReport } from './archive/description-status.ts';
import type { InternetProbes } from './internet/internet-probes.ts';

/** What a copy's own maintenance knows: damage that is not mended yet, and how it compares with the other copies. */
export interface CopyMaintenanceReport {
  readonly damage: readonly string[];
  readonly repairedBodies: number;
  /** Milliseconds since 1970; null before the first pass since its process started. */
  readonly lastScrubMs: number | null;
  readonly comparisons: readonly CopyComparison[];
  /** What it does now, or null; when one was finished last. */
  readonly defragmentation: { readonly progress: string | null; readonly lastMs: number | null };
}

export interface CopyComparison {
  readonly host: string;
  readonly lsn: number;
  readonly otherLsn: number;
  readonly result: 'Equal' | 'Different' | 'NotComparable';
  /** Ids; 0 stands for what belongs to no folder. */
  readonly differentFolders: readonly number[];
  readonly reason: string | null;
}

/** Facts of one copy, as its host reported them a moment ago. */
export interface CopyReport {
  readonly storageGroup: string;
  readonly host: string;
  /** Null when the host's service, or the copy's process, does not answer. */
  readonly view: CopyView | null;
  readonly logs: LogMarks | null;
  readonly maintenance?: CopyMaintenanceReport | null;
  readonly upkeep?: CopyUpkeepReport | null;
  /** Of its process. Absent: an earlier version does not say it. */
  readonly turns?: TurnTimes | null;
  /** What its process was to teach the spam filter. */
  readonly lessons?: TrainingCounts | null;
  /** Why it does not lead although nobody does, as its host sees it. */
  readonly waitReason?: string;
}

/**
 * Backups of the storage group that the copy knows of, its content index, and the seed that it
 * receives. Times in milliseconds since 1970.
 */
export interface CopyUpkeepReport {
  readonly backups: { readonly latestFullMs: number | null; readonly latestIncrementalMs: number | null };
  readonly contentIndex: {
    readonly state: string;
    /** Messages that are not in the index yet. */
    readonly backlog: number;
    /** Absent from a host of an earlier version. */
    readonly secondsLeft?: number | null;
    readonly indexedLsn: number;
    readonly databaseLsn: number;
    readonly failure: string | null;
  } | null;
  readonly seed?: SeedReport | null;
  /**
   * Committed by the active copy and, as far as it has heard in this epoch, durable on no other; null on a passive one.
   */
  readonly exposedChanges?: number | null;
  /** Null on a passive copy; absent from a host of an earlier version. */
  readonly commitTimes?: CommitTimeFacts | null;
  readonly quarantine?: QuarantineFacts;
  /** Of its disk; absent from a host of an earlier version. */
  readonly room?: DiskSpaceFacts;
  /** Null without an archive; absent from a host of an earlier version. */
  readonly archive?: ArchiveFacts | null;
  /** For how long the storage group was in service. Null on a passive copy; absent from an earlier version. */
  readonly servedMs?: number | null;
}

/** Whether shared storage keeps the locks of its hosts. */
export interface StorageTrial {
  /** What was tried: the folder, and each host with the number of its start. */
  readonly trial: string;
  readonly fault: string | undefined;
}

/** What the host that was asked sees of the rest. */
export interface HostReport {
  readonly host: string;
  /** Whether its cluster service answers. */
  readonly reachable: boolean;
  readonly roles: readonly string[];
  /** What its heartbeats say; absent when it does not answer or sends none. */
  readonly links?: readonly LinkStatus[];
  /**
   * How far its wall clock is ahead of that of the host that was asked; negative: behind. Absent when it does not say.
   */
  readonly clockAheadMs?: number;
  /** As its holdfast.yaml lists them. Absent when it does not answer, or runs an earlier version. */
  readonly storageGroups?: readonly string[];
  /** The highest format level that it reads. Absent when it does not answer, or its version is too old to say. */
  readonly highestLevel?: number | undefined;
}

/** A certificate that a host shows, as it lies in its files. Times in milliseconds since 1970. */
export interface CertificateReport {
  /** Who sees it: the other hosts, or mail programs and browsers. */
  readonly shownTo: 'hosts' | 'clients';
  readonly subject: string;
  readonly issuer: string;
  /** DNS names and addresses for which it is valid. */
  readonly names: readonly string[];
  readonly validFromMs: number | null;
  readonly validToMs: number | null;
  /** SHA-1, as other programs print it. */
  readonly thumbprint: string | null;
  /** Why it is not taken, with what to do. */
  readonly fault: string | null;
}

/** Of one storage group. */
export interface QueueTraffic {
  readonly storageGroup: string;
  readonly messages: number;
  readonly bytes: number;
  /** Those of them that lie on no other disk within reach. Absent: an earlier version, which has no second disk. */
  readonly exposedMessages?: number;
  /** Delivered, and kept for a takeover that loses records. */
  readonly dumpsterMessages?: number;
  readonly dumpsterBytes?: number;
  /** Those of them that this hub took and no other one within reach keeps. Absent: an earlier version. */
  readonly exposedDumpsterMessages?: number;
}

/** What came in by a front end since its process started. A number that falls tells of a new process. */
export interface FrontEndTraffic {
  /** Mail programs that are connected now. */
  readonly sessions: number;
  readonly logins: Readonly<Record<'right' | 'wrong' | 'unavailable', number>>;
  /** By what the sender heard; `unanswered`: nothing, so that it comes again. */
  readonly messages: Readonly<Record<'accepted' | 'deferred' | 'refused' | 'unanswered', number>>;
  /** From the last byte of a message to its reply: how many took at most that long, by seconds. */
  readonly replyTimes: {
    readonly upTo: readonly (readonly [seconds: number, count: number])[];
    readonly sumSeconds: number;
  };
  /** Messages that no copy has taken yet. */
  readonly queues: readonly QueueTraffic[];
  /** Of a hub: how many others there are, and how many of these can keep what waits here. */
  readonly otherHubs?: { readonly known: number; readonly reached: number };
}

/** A role by which people come in. */
export interface FrontEndReport {
  readonly role: 'hub' | 'access';
  /** What does not answer as it should, when it is asked as a client asks: `IMAP at 192.0.2.1:143: …`. */
  readonly faults: readonly string[];
  /** Ports of POP3, ManageSieve and the self-service page that it cannot open. It serves without them. */
  readonly portFaults?: readonly string[];
  /** Storage groups whose active copy it does not find. Null: its process does not say. */
  readonly lost: readonly string[] | null;
  readonly traffic?: FrontEndTraffic;
  /** Of its process. */
  readonly turns?: TurnTimes;
  /** Whether it tells people of troubles, if it is its turn. */
  readonly sendsAlerts?: boolean;
  /** The alert settings in its holdfast.yaml, without secrets. */
  readonly alertFile?: FileAlertSettings;
  /** Why it cannot ask the directory of people; null: it can. Absent: there is none. */
  readonly directoryFault?: string | null;
  /** What is wrong with single entries there. */
  readonly entryFault?: string | null;
  /** Of a hub that has one. */
  readonly spamFilter?: SpamFilterReport | undefined;
}

/** A read in a storage group through one front end. */
export interface FrontEndProbe {
  readonly role: FrontEndReport['role'];
  readonly storageGroup: string;
  /** Why it failed. Null: it has read, or was not asked to. */
  readonly fault: string | null;
  /** Since it last did, of a storage group that is to be served. */
  readonly unreadMs: number;
}

/** What a host finds when it tries storage groups out. */
export interface HostProbe {
  readonly host: string;
  readonly doors: readonly FrontEndProbe[];
  /** Of copies that are active there and whose disk has not synced. */
  readonly disks: readonly { readonly storageGroup: string; readonly fault: string }[];
}

/** What a host says of itself, beside its copies. */
export interface HostCondition {
  readonly host: string;
  /** By its own clock, milliseconds since 1970. */
  readonly wallMs: number;
  /** Of the disk with its data folder; null when it does not tell. */
  readonly freeBytes: number | null;
  /** Memory that programs could have. Absent: an earlier version does not say it. */
  readonly freeMemoryBytes?: number;
  readonly certificates: readonly CertificateReport[];
  readonly doors: readonly FrontEndReport[];
  /** What its holdfast.yaml says, and the cluster does not, each with the reason. Absent: an earlier version. */
  readonly configFaults?: readonly string[];
  /** Why this host cannot use etcd, where the register is there. */
  readonly etcdFault?: string;
  /** The size of etcd, as reported by the nodes that survey it. */
  readonly etcdSpace?: EtcdSpaceReport | undefined;
  /** Of the service. Absent: an earlier version does not say it. */
  readonly turns?: TurnTimes;
  /** Why it does not have an address of a server that it should have, or not alone (Set-ClusteredMailboxServer). */
  readonly addressFault?: string;
  /** A line for its log has been waiting for the disk for seconds. */
  readonly isLogHung?: boolean;
  /** Set while a node is too slow to keep its lease. */
  readonly overload?: OverloadReport | undefined;
  /** Load balancers are to lead nobody here. */
  readonly isInMaintenance?: boolean;
  /** Mailboxes that have left for a storage group that is active here, and cannot arrive: each with the reason. */
  readonly stuckMoves?: readonly string[];
  readonly internet?: InternetReport;
  /** Of a node, while there is an archive. */
  readonly description?: DescriptionReport | undefined;
}

/** Each is there on the host whose duty it is. */
export interface InternetReport {
  /** Of its last Test-Domain. */
  readonly domainFaults?: readonly string[];
  readonly acmeFaults?: readonly string[];
}

/** The networks of the cluster and the hosts that they join, as configured. */
export interface ClusterNetworks {
  readonly networks: readonly ClusterNetwork[];
  readonly hosts: readonly NetworkHost[];
}

/** A host as the configuration names it. */
export interface ConfiguredHost {
  readonly name: string;
  readonly roles: readonly string[];
  readonly address: string;
  readonly clusterPort: number;
  /** By storage group. */
  readonly copyPorts: Readonly<Record<string, number>>;
}

/** What the host that was asked has in its holdfast.yaml about the cluster. */
export interface ClusterConfiguration {
  readonly hosts: readonly ConfiguredHost[];
  readonly storageGroups: readonly string[];
  /** It votes beside an even number of nodes. */
  readonly witness: Witness | undefined;
}

/** One vote of the register. */
export interface AcceptorReport {
  readonly name: string;
  readonly kind: 'host' | 'process' | 'share' | 'disk' | 'etcd';
  /** Of a share or a quorum disk; of etcd, its URLs and the prefix. */
  readonly path: string | null;
  readonly etcd?: EtcdSettings;
  /** Null = it answered with its state; otherwise why its vote does not count now. */
  readonly failure: string | null;
  /** Present while the vote is unverified: the votes with which it has yet to be compared. */
  readonly awaitedVotes?: readonly string[];
}

/** Who gives the command. */
export interface CommandCaller {
  /** Null: whoever has the token of the cluster, or its certificate for administrators. */
  readonly name: string | null;
  /** Canonical: his role holds for these alone (confinement/confinement.ts). Absent: for the whole cluster. */
  readonly domains?: readonly string[] | undefined;
  /** Of the session over HTTP; by its hash (sessions.ts). */
  readonly session?: string;
}

/** What is known about the cluster at one moment. */
export interface ClusterFacts {
  readonly document: RegisterDocument;
  readonly copies: readonly CopyReport[];
  readonly hosts: readonly HostReport[];
  readonly networks: ClusterNetworks;
}

export interface AdminContext {
  readonly caller: CommandCaller;
  /** The host that was asked. */
  readonly hostName: string;
  readonly networks: ClusterNetworks;
  readonly configuration: ClusterConfiguration;
  /** As decided: read through a majority. Problem('NoQuorum') */
  register(): Promise<RegisterDocument>;
  /**
   * Makes one change of the register: `change` returns the next document, or undefined when there is nothing to change.
   * True when it was changed. Problem('NoQuorum' | 'OutcomeUnknown')
   */
  changeRegister(change: (document: RegisterDocument) => RegisterDocument | undefined): Promise<boolean>;
  /** Waits until the register is so. False when it is not within a bound that outlasts every lease. */
  untilRegister(isSo: (document: RegisterDocument) => boolean): Promise<boolean>;
  /** Waits until the cluster is so. False when it is not within `adminLimits.obeyedWithinMs`. Problem('NoQuorum') */
  untilFacts(isSo: (facts: ClusterFacts) => boolean): Promise<boolean>;
  /** One for each copy that the register names, the unreachable ones included. */
  copyReports(): Promise<readonly CopyReport[]>;
  hostReports(): Promise<readonly HostReport[]>;
  /** Of those that answer and are of a version that says it. */
  hostConditions(): Promise<readonly HostCondition[]>;
  /** These hosts try these storage groups out, now. Of those that answer and are of a version that does. */
  probe(hosts: readonly string[], storageGroups: readonly string[]): Promise<readonly HostProbe[]>;
  acceptorReports(): Promise<readonly AcceptorReport[]>;
  /**
   * Gives its vote back to an acceptor that is empty. Problem('CannotAdmit' | 'AcceptorOutbid' |
   * 'VotesNotMoved' | 'VotesChanged' | 'NoQuorum')
   */
  admitAcceptor(name: string): Promise<void>;
  /**
   * Makes these the ones that vote. Problem('VotesSame' | 'CannotAdmit' |
   * 'VotesNotMoved' | 'VotesChanged' | 'NoQuorum')
   */
  changeAcceptors(places: readonly AcceptorPlace[]): Promise<void>;
  /** As AcceptorSet's. */
  restoreEtcd(kept: RegisterDocument | undefined): Promise<void>;
  /** Domains whose recipients are ours. */
  readonly acceptedDomains: readonly string[];
  /** Problem('NotActive') when nobody serves it. */
  askActiveCopy<Q, A>(storageGroup: string, method: Method<Q, A>, request: NoInfer<Q>): Promise<A>;
  /** Asks a host's cluster service. Progress that it reports meanwhile goes to `onProgress`. Problem('Unreachable') */
  askHost<Q, A>(
    host: string,
    method: Method<Q, A>,
    request: NoInfer<Q>,
    onProgress?: (line: string) => void,
  ): Promise<A>;
  /** False when it does not answer within a bound that lets a host start. */
  untilHostAnswers(host: string): Promise<boolean>;
  /**
   * Of the certificate that a host shows now, whatever key it is known by (base/wire/callers.ts); undefined when it
   * does not answer within the same bound.
   */
  keyShownBy(host: string): Promise<string | undefined>;
  /** Of the cluster; its key only where that lies in, or beside, the folder of this host. PEM. */
  authority(): { readonly certificate: string; readonly key: string | undefined };
  /** By storage group: what this host has found out since it started. */
  readonly storageTrials: Map<string, StorageTrial>;
  /** One line for whoever runs the command, while it runs. One that begins with "Warning" is in the answer, too. */
  reportProgress(line: string): void;
  /** For the audit log: the command concerns the mailbox or group with this GUID. */
  noteRecipient?(guid: string): void;
  readonly internet: InternetProbes;
  /** Of a mailbox: what it keeps of the password that somebody gets. */
  loginCredential(password: string | ListedHash): Promise<string>;
  /** For the register: only hosts of the cluster can read it. Problem('KeyMissing') */
  sealSetting(text: string): string;
  /** PHC form. */
  hashPassword(password: string): Promise<string>;
  /** Wrong ones are answered later each time, for each name. Problem('Busy') */
  isPassword(password: string, of: { readonly name: string; readonly phc: string }): Promise<boolean>;
}
