/** The records that other subjects keep in the register's document (register-document.ts). */

import type { EtcdSettings } from './etcd-settings.ts';

export interface JoinRecord {
  /** Milliseconds since 1970, by the clock of the host that created the token. */
  readonly madeMs: number;
  readonly expiresMs: number;
  /** The authority's key (admin/security/sealed-authority.ts); '' once the machine has joined. */
  readonly authority: string;
  /** The name that the joining machine must have. If absent, the machine chooses it. */
  readonly host?: string;
  /**
   * Absent: a node without copies. `with-copies`: it also gets what administrators need, and takes copies with that.
   */
  readonly kind?: 'witness' | 'with-copies';
  /** The node whose place the machine takes. The kind is then `with-copies`. */
  readonly replaces?: string;
  /** The roles of that node. Absent: those of the first node. */
  readonly roles?: readonly string[];
  /** The machine that presented the token first. */
  readonly claimedBy?: Claim;
}

export interface NodeReplacement {
  /** The new node. It may have the name of the old one. */
  readonly by: string;
  /** The storage groups in which it has yet to be given a copy. */
  readonly storageGroups: readonly string[];
}

export interface Claim {
  readonly host: string;
  /** The SHA-256 of its certificate's public key, in hex. */
  readonly key: string;
}

/** `all`: every command. `people`: mailboxes and groups. */
export type AdministratorRole = 'all' | 'people' | 'view';

/** A passkey, or a key that is plugged in. */
export interface SecurityKey {
  /** In base64url, as the browser reports it. */
  readonly id: string;
  /** COSE, as base64url. */
  readonly publicKey: string;
  /** The name for which the browser created the key: the console's host, or a domain above it. */
  readonly site: string;
  /** The owner's name for the key. */
  readonly title: string;
  readonly addedMs: number;
}

export interface AdministratorRecord {
  readonly role: AdministratorRole;
  /** The canonical domains to which the role is limited. Absent: it applies to the whole cluster. */
  readonly domains?: readonly string[] | undefined;
  /** The password hash, in the same PHC form as a mailbox's. */
  readonly credential: string;
  /** The hash of the session in which the administrator changed their own password. All other sessions end. */
  readonly keptSession?: string | undefined;
  /** Absent: the password is enough. */
  readonly keys?: readonly SecurityKey[];
}

export const failoverTestEvents = ['Move', 'Crash'] as const;

/** What the clients of the test noticed of one event. */
export interface FailoverTestEvent {
  readonly event: (typeof failoverTestEvents)[number];
  /** Machine names. Empty if no machine served at that moment. */
  readonly from: string;
  readonly to: string;
  readonly longestSendMs: number;
  readonly longestReadMs: number;
  readonly sent: number;
  readonly lost: number;
  readonly doubled: number;
}

export interface FailoverTest {
  readonly server: string;
  /** When it began, by the clock of the host that carried it out; milliseconds since 1970. */
  readonly atMs: number;
  readonly events: readonly FailoverTestEvent[];
  /** Why the test did not finish. Absent if it did. */
  readonly failure?: string;
}

/** A range of format levels, including both ends. */
export interface FormatRange {
  readonly lowest: number;
  readonly highest: number;
}

export interface SoftwareFormats extends FormatRange {
  /** For display: the version, and from 0.4.0 on the build. See `softwareName`. */
  readonly software: string;
}

export const failoverKinds = ['move', 'in-sync', 'witness-log', 'dial', 'forced-after', 'administrator'] as const;

export type FailoverKind = (typeof failoverKinds)[number];

export interface PastFailover {
  readonly storageGroup: string;
  readonly epoch: number;
  /** The previous owner; null if unknown. */
  readonly from: string | null;
  readonly to: string;
  /** 'move' for a planned move; otherwise as in decisions/failover.ts. */
  readonly how: FailoverKind;
  /** Why the owner gave it up. Absent: its lease was no longer renewed. */
  readonly reason?: string;
  /** Milliseconds since 1970, by the clock of the host that made the change. */
  readonly atMs: number;
  /** The length of the outage until the change. */
  readonly silentMs: number;
  /** The length of the whole outage. Absent until the new owner reports that it serves. */
  readonly unservedMs?: number;
  /** Closed log files that may be lost. Absent: nothing is. */
  readonly missingGenerations?: number;
}

/** An activation by a copy that could not compare its log with every peer since its start. */
export interface UnverifiedStart {
  /** The first log that continues in this epoch or a later one leaves a gap of UIDs. */
  readonly epoch: number;
  /** The end of the log at that time. */
  readonly fromLsn: number;
  /** The copies that did not respond, and have not followed since. */
  readonly absent: readonly string[];
}

/** Committed records that the served history lacks, although no loss is on record. */
export interface ForkFinding {
  readonly evidence: 'copy' | 'archive';
  /** The last record of both histories; 0 if the log no longer reaches back to it. */
  readonly commonLsn: number;
}

export interface Fork extends ForkFinding {
  /** The copy that has the records. */
  readonly holder: string;
  readonly foundMs: number;
  readonly isAcknowledged?: boolean;
}

export interface VoteSet {
  readonly incarnation: number;
  readonly places: readonly AcceptorPlace[];
  /** The votes of the previous incarnation. */
  readonly previous: readonly AcceptorPlace[];
  /** The invitation, by name; '' for a vote that keeps its own state. */
  readonly awaited: Readonly<Record<string, string>>;
}

/** `closed`: its processes do not answer, or its network card has no cable. */
export type FrontEndState = 'open' | 'doubtful' | 'closed';

export type AcceptorPlace =
  | { readonly kind: 'host' | 'process'; readonly name: string }
  | { readonly kind: 'share' | 'disk'; readonly name: string; readonly path: string }
  | EtcdPlace;

export interface EtcdPlace {
  readonly kind: 'etcd';
  readonly name: string;
  readonly etcd: EtcdSettings;
  /**
   * The incarnation of the set with which the register moved there. It distinguishes two etcds, whatever their URLs.
   */
  readonly since: number;
}
