/** What a host's cluster service (cluster-service.ts) is given, and what it tells of itself. */
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Problem } from '../base/problem.ts';
import type { AddressPort } from './addresses/address-manager.ts';
import type { FenceHost } from './ownership/fencing.ts';
import type { OverloadReport } from './ownership/overload-watch.ts';
import type { SoftwareFormats } from './register/format-level.ts';
import type { Register } from './register/register.ts';
import type { RegisterDocument } from './register/register-document.ts';
import type { ClusterTiming } from './timing.ts';

export interface ClusterServiceOptions {
  readonly host: string;
  readonly register: Register;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: ClusterTiming;
  /** Another run of the same host name has joined: this one leads nothing any more and should end. */
  readonly onSuperseded: () => void;
  /** Announced by every start. */
  readonly formats: SoftwareFormats;
  /** The cluster writes what this host's software does not read: it takes no part and should end. */
  readonly onUnfit: (problem: Problem) => void;
  /**
   * The register says that this host was evicted: it leads nothing, and joins only when it is added again. Told once.
   */
  readonly onEvicted: () => void;
  /** Of storage that several hosts reach. */
  readonly fence: FenceHost;
  /** Absent: this host holds no addresses that move. */
  readonly addresses?: AddressPort;
  /** What each look at the register shows, several times a second; undefined: no majority answers. */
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
  readonly resources: ReadonlyMap<
    string,
    { readonly activeEpoch: number | null; readonly waitReason: string | undefined }
  >;
}
