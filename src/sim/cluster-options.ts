/** What a simulated cluster is made of. */
import type { CopyTraits, ReplicationMode } from '../cluster/register/register-document.ts';
import type { ClusterTiming } from '../cluster/timing.ts';
import type { ChannelPace } from '../copy-api/limits.ts';
import type { LogBounds } from '../replication/maintenance/log-retention.ts';
import type { BugPorts } from './bug-ports.ts';
import type { ArchiveOptions } from './machine/simulated-archive.ts';
import type { SimulatedSoftware } from './software-versions.ts';

export interface ClusterOptions {
  readonly seed: number;
  readonly mode?: ReplicationMode;
  /** Names of the nodes; each has a copy. */
  readonly nodes?: readonly string[];
  /** Machines that are off and outside the cluster, until one replaces a node. */
  readonly spares?: readonly string[];
  /** Copies on further disks of nodes, such as `node1:local`. */
  readonly locals?: readonly string[];
  /** By copy. */
  readonly traits?: Readonly<Record<string, CopyTraits>>;
  /** All nodes share one set of files (SCC), which only the owner opens. */
  readonly sharedStorage?: SharedStorageOptions;
  /** The share is the only vote. */
  readonly quorumDisk?: boolean;
  /**
   * Every node has a front end, and the server a floating address. Otherwise clients connect to the copies directly.
   */
  readonly frontEnds?: boolean;
  /** With front ends: the server has this many addresses, spread over the nodes. */
  readonly spreadAddresses?: number;
  /** Networks between the nodes, the preferred one first; clients and the share are on the last one. */
  readonly networks?: readonly string[];
  readonly timing?: ClusterTiming;
  /** The timing of the channels from the hub and the clients to the copies. */
  readonly channelPace?: ChannelPace;
  readonly fileSizeBytes?: number;
  readonly circularLogging?: boolean;
  /** The maximum drift rate of a node's clock. */
  readonly maxDrift?: number;
  /** The bounds on the log that the copies keep. Default: as in production. */
  readonly logBounds?: LogBounds;
  /**
   * The initial software of every host. The cluster starts at its highest format level. Default: the current version.
   */
  readonly software?: SimulatedSoftware;
  /** The set of votes may change. Otherwise it is fixed. */
  readonly movesVotes?: boolean;
  /** Adds an etcd, which either has the register from the start, or is empty until the register is moved there. */
  readonly etcd?: 'has the register' | 'is empty';
  /** Without these options there is no archive. */
  readonly archive?: ArchiveOptions;
  /**
   * The witness keeps logs. `healthy`: only the nodes fail, so that no change may ever be acknowledged on one machine.
   * Absent: the witness is a plain share.
   */
  readonly keeper?: 'healthy' | 'fails';
  /** The hooks of a planted bug, for every host. */
  readonly ports?: BugPorts;
}

export interface SharedStorageOptions {
  /** Whether a node can fence another one from the files, by switching off its power. */
  readonly fence: 'works' | 'fails' | 'none';
}
