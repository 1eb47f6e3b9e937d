/** What a copy is made of, what may be set while it lives, and what it hands out when it serves. */
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Random } from '../base/random.ts';
import type { Network } from '../base/wire/network.ts';
import type { ActivationGrant, CopyRequests } from '../cluster/copy-control.ts';
import type { FormatRange } from '../cluster/register/format-level.ts';
import type { StandbyLag } from '../cluster/register/register-document.ts';
import type { UnreadableListener } from '../log/log-reader.ts';
import type { PieceSizes } from '../store/bodies/large-messages.ts';
import type { RecordFormats } from '../store/record-formats.ts';
import type { StorageGroup } from '../store/storage-group.ts';
import type { ArchiveSetup } from './archive/archive-facts.ts';
import type { CopyHosts } from './copy-hosts.ts';
import type { CopyStorage } from './copy-storage.ts';
import type { CopyDamage } from './maintenance/copy-repair.ts';
import type { LogBounds } from './maintenance/log-retention.ts';
import type { ReturnMail } from './passive/mail-return.ts';

export interface CopyOptions {
  readonly host: string;
  readonly storageGroup: string;
  readonly copies: CopyHosts;
  readonly incarnation: number;
  readonly circularLogging: boolean;
  /** True unless it is given. */
  readonly seedsItself?: boolean;
  /** Absent: it replays at once. */
  readonly standby?: StandbyLag;
  /** Size of a log file; 1 MiB unless it is given. */
  readonly fileSizeBytes?: number;
  /** Of what is kept of the log; those of log-retention.ts unless they are given. */
  readonly logBounds?: LogBounds | undefined;
  /** Of large messages on their way into the log; those of the store unless they are given. */
  readonly pieceSizes?: PieceSizes;
  /** Undefined while the cluster has none. */
  readonly archive?: () => ArchiveSetup | undefined;
  readonly storage: CopyStorage;
  readonly network: Network;
  readonly requests: CopyRequests;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly clockJumpMs: number;
  /** How long a renewal of the lease holds from when it was sent. */
  readonly leaseMs: number;
  readonly formats: FormatRange & RecordFormats;
  readonly yieldTurn: () => Promise<void>;
  /** Called with the mounted storage group when this copy begins to serve, with undefined when it ends. */
  readonly onServing: (serving: Serving | undefined) => void;
  /** The log device failed: this copy must not go on in this process. */
  readonly onFatal: (error: unknown) => void;
  readonly onUnreadableFile?: UnreadableListener;
  readonly returnMail: ReturnMail;
  /** A damaged part was reseeded from another copy. */
  readonly onRepaired?: (what: CopyDamage['what']) => void;
}

/** What an administrator may change while the copy lives. */
export interface CopySettings {
  /** Log files go as soon as no copy needs them; otherwise they stay until a backup holds them. */
  readonly circularLogging: boolean;
  /** It may be reseeded without an order when the active copy has no log for it any more. */
  readonly seedsItself: boolean;
  /** Absent: it replays at once. */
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
