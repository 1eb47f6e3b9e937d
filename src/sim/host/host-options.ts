/** The options of a simulated machine, and the callbacks that report its events. */
import type { Random } from '../../base/random.ts';
import type { FenceHost } from '../../cluster/ownership/fencing.ts';
import type { StandbyLag } from '../../cluster/register/register-document.ts';
import type { ClusterTiming } from '../../cluster/timing.ts';
import type { AcceptorIdentity } from '../../cluster/votes/acceptor.ts';
import type { LogBounds } from '../../replication/maintenance/log-retention.ts';
import type { BugPorts } from '../bug-ports.ts';
import type { SimulatedKeys } from '../keeper/simulated-keys.ts';
import type { SimulatedArchive } from '../machine/simulated-archive.ts';
import type { SimulatedNetwork } from '../machine/simulated-network.ts';
import type { SimulatedTime } from '../machine/simulated-time.ts';
import type { Story } from '../machine/trace.ts';
import type { MovingVotes } from '../register/reconfigurable-register.ts';
import type { SimulatedEtcd } from '../register/simulated-etcd.ts';
import type { VoteRules } from '../register/simulated-vote.ts';
import type { SimulatedSoftware } from '../software-versions.ts';
import type { CopyHome } from './copy-home.ts';

export interface HostOptions {
  readonly name: string;
  /** Set for a standby copy. */
  readonly standby: StandbyLag | undefined;
  readonly time: SimulatedTime;
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly story: Story;
  readonly timing: ClusterTiming;
  readonly identity: AcceptorIdentity;
  /** Every host with a vote, this one included. */
  readonly votes: readonly string[];
  /** Replaces `votes` if the set of votes can change. */
  readonly movingVotes: MovingVotes | undefined;
  readonly etcd: SimulatedEtcd | undefined;
  readonly copies: readonly string[];
  /** The storage that all hosts share; undefined if each has its own disk. */
  readonly sharedHome: CopyHome | undefined;
  readonly fence: FenceHost;
  readonly storageGroup: string;
  readonly fileSizeBytes: number;
  readonly circularLogging: boolean;
  readonly logBounds: LogBounds | undefined;
  readonly archive: SimulatedArchive | undefined;
  /** The hosts that keep witness logs. */
  readonly witnesses: readonly string[];
  readonly keys: SimulatedKeys;
  readonly drift: number;
  /** The hooks of a planted bug. */
  readonly ports: BugPorts;
  readonly software: SimulatedSoftware;
  readonly onVoteStored: VoteRules['onStored'];
  /** Called for a bug, such as a failed assertion. No injected fault may cause one. */
  readonly onInternalError: (error: unknown) => void;
}
