/** The dependencies and settings of a copy, and what it hands out while it is active. */
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/random.ts';
import type { Network } from '../base/wire/network.ts';
import type { ActivationGrant, CopyRequests } from '../cluster/copy-control.ts';
import type { FormatRange } from '../cluster/register/document-records.ts';
import type { StandbyLag } from '../cluster/register/register-document.ts';
import type { UnreadableListener } from '../log/log-reader.ts';
import type { PieceSizes } from '../store/bodies/large-messages.ts';
import type { RecordFormats } from '../store/record-formats.ts';
import type { StorageGroup } from '../store/storage-group.ts';
import type { ArchiveSetup } from './archive/archive-facts.ts';
import type { CopyHosts } from './copy-hosts.ts';
import type { CopyStorage } from './copy-storage.ts';
import type { LogBounds } from './maintenance/log-retention.ts';
import type { ReturnMail } from './passive/mail-return.ts';

export interface CopyOptions {
  readonly host: string;
  readonly storageGroup: string;
  readonly copies: CopyHosts;
  readonly incarnation: number;
  readonly circularLogging: boolean;
  /** Defaults to true. */
  readonly seedsItself?: boolean;
  readonly standby?: StandbyLag;
  /** The size of a log file; 1 MiB by default. */
  readonly fileSizeBytes?: number;
  readonly logBounds?: LogBounds | undefined;
  readonly pieceSizes?: PieceSizes;
  readonly recentEmails?: number;
  /** While JMAP is off, no email index is built in the background. */
  readonly isJmapEnabled?: () => boolean;
  /** Returns undefined while the cluster has no archive. */
  readonly archive?: () => ArchiveSetup | undefined;
  /** The time between two quota warnings to one mailbox. Returns undefined while they are off. */
  readonly quotaWarningPeriodMs?: () => number | undefined;
  /** The keys from which those of witness logs derive, the current one first. It is called for every entry. */
  readonly secretsKeys?: () => readonly Uint8Array[];
  readonly storage: CopyStorage;
  readonly network: Network;
  readonly requests: CopyRequests;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly clockJumpMs: number;
  /** How long a lease renewal is valid, counted from when it was sent. */
  readonly leaseMs: number;
  readonly formats: FormatRange & RecordFormats;
  /** Observes the errors of background jobs, which do not end the process. */
  readonly onJobError?: (error: unknown) => void;
  readonly yieldTurn: () => Promise<void>;
  /** Called with the mounted storage group when this copy starts serving, and with undefined when it stops. */
  readonly onServing: (serving: Serving | undefined) => void;
  /** The log device failed: this copy must not go on in this process. */
  readonly onFatal: (error: unknown) => void;
  readonly onUnreadableFile?: UnreadableListener;
  readonly returnMail: ReturnMail;
  /** A damaged part was reseeded from another copy. */
  readonly onRepaired?: (what: CopyDamage['what']) => void;
}

/** What an administrator may change while the copy runs. */
export interface CopySettings {
  /** Log files are deleted as soon as no copy needs them. Otherwise they stay until a backup contains them. */
  readonly circularLogging: boolean;
  /** The copy is reseeded automatically when the active copy no longer has the log files that it needs. */
  readonly seedsItself: boolean;
  /** Absent unless the copy delays its replay. */
  readonly standby?: StandbyLag;
}

export interface Serving {
  readonly store: StorageGroup;
  readonly epoch: number;
  readonly lossy: boolean;
  /** The epoch began with a gap of UIDs, because the copy could not rule out a rollback. No loss is known. */
  readonly isUnverified?: boolean;
  readonly mode: ActivationGrant['mode'];
}

type SharedOptions =
  | 'circularLogging'
  | 'fileSizeBytes'
  | 'logBounds'
  | 'storage'
  | 'clock'
  | 'random'
  | 'logger'
  | 'yieldTurn'
  | 'onUnreadableFile';

export interface CopyFilesOptions extends Pick<CopyOptions, SharedOptions> {
  /** Defaults to the formats of this version. */
  readonly formats?: RecordFormats;
  /** The last LSN that may have been acknowledged to a client; 0 while this copy is passive. */
  readonly committedLsn: () => number;
  readonly onDatabaseUnreadable?: (what: string) => void;
  readonly onLogFailed?: (failure: Error) => void;
  /** The log was closed for a cut, and stays closed. */
  readonly onReopenFailed?: (error: unknown) => void;
  /** Called when records that the active copy lacks have been quarantined. */
  readonly onPutAside?: () => void;
}

export interface CopyDamage {
  /** `opening`: no damage is known, but a disk error prevented opening the files. */
  readonly what: 'log' | 'database' | 'opening';
  readonly reason: string;
}
