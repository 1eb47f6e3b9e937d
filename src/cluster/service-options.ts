/** The options and the status of a host's cluster service (cluster-service.ts). */
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Problem } from '../base/problem.ts';
import type { AddressPort, AwaitedShare } from './addresses/address-manager.ts';
import type { Announcements } from './heartbeat/announcements.ts';
import type { FenceHost } from './ownership/fencing.ts';
import type { OverloadReport } from './ownership/overload-watch.ts';
import type { SoftwareFormats } from './register/document-records.ts';
import type { Register } from './register/register.ts';
import type { RegisterDocument } from './register/register-document.ts';
import type { ClusterTiming } from './timing.ts';

export interface ClusterServiceOptions {
  readonly host: string;
  readonly register: Register;
  /** The same announcements that `register` uses. Absent if this host has no heartbeats. */
  readonly announcements?: Announcements | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: ClusterTiming;
  /** Another run with the same host name has joined. This one has stepped down and should exit. */
  readonly onSuperseded: () => void;
  readonly formats: SoftwareFormats;
  /** This host's software cannot read the cluster's format level. It takes no part and should exit. */
  readonly onUnfit: (problem: Problem) => void;
  /** Called once after an eviction. The host serves nothing, and joins only when it is added again. */
  readonly onEvicted: () => void;
  /** The hosts with the role witness, which may keep logs. Absent: there is none. */
  readonly witnesses?: () => readonly string[];
  /** Starts the keeper's process on that host, because a failover may need it soon. */
  readonly wakeKeeper?: (host: string) => void;
  /** For shared storage. */
  readonly fence: FenceHost;
  /** Absent: this host holds no floating addresses. */
  readonly addresses?: AddressPort;
  /** Called after each peek, several times a second; with undefined if no majority responded. */
  readonly onPeeked?: (document: RegisterDocument | undefined) => void;
}

export interface ServiceStatus {
  /** What the last peek showed, and when on the monotonic clock; undefined before the first. */
  readonly document: RegisterDocument | undefined;
  readonly seenAtMs: number;
  /** Whether a majority of the votes answered the last peek. */
  readonly hasMajority: boolean;
  readonly isSuperseded: boolean;
  readonly isEvicted: boolean;
  /** Set while this host is too slow to keep its lease. */
  readonly overload?: OverloadReport | undefined;
  readonly awaitedShares: readonly AwaitedShare[];
  readonly resources: ReadonlyMap<
    string,
    { readonly activeEpoch: number | null; readonly waitReason: string | undefined }
  >;
}
