/** The ports of a simulated cluster at which a planted bug or a scenario can alter behaviour. */

import type { Clock } from '../base/clock.ts';
import type { Watchdog } from '../base/watchdog.ts';
import type { Network } from '../base/wire/network.ts';
import type { AddressPort } from '../cluster/addresses/address-manager.ts';
import type { CopyControl, CopyRequests } from '../cluster/copy-control.ts';
import type { KeyRing } from '../cluster/credentials/earlier-keys.ts';
import type { Etcd } from '../cluster/etcd/etcd.ts';
import type { RegisterMemory } from '../cluster/etcd/register-memory.ts';
import type { Announcements } from '../cluster/heartbeat/announcements.ts';
import type { FenceHost } from '../cluster/ownership/fencing.ts';
import type { Departure } from '../cluster/placement/node-replacement.ts';
import type { VoteFacts } from '../cluster/quorum/choose-votes.ts';
import type { Register } from '../cluster/register/register.ts';
import type { StandbyLag } from '../cluster/register/register-document.ts';
import type { Acceptor } from '../cluster/votes/acceptor.ts';
import type { stepAcceptor } from '../cluster/votes/acceptor-state.ts';
import type { ComparisonRules } from '../cluster/votes/vote-comparison.ts';
import type { Archive } from '../replication/archive/archive.ts';
import type { Serving } from '../replication/copy-options.ts';
import type { CopyStorage } from '../replication/copy-storage.ts';
import type { ReturnMail } from '../replication/passive/mail-return.ts';
import type { MailStore } from '../store/mail-store.ts';
import type { QueueLimits } from '../transport/limits.ts';
import type { KeeperPorts } from './keeper/simulated-keeper.ts';
import type { DiskTraits, SimulatedDisk } from './machine/simulated-disk.ts';
import type { SimulatedSoftware } from './software-versions.ts';

/** The context that a port's wrapper gets. */
export interface PortPlace {
  readonly host: string;
  /** The clock of the process that uses the port. */
  readonly clock: Clock;
}

export interface RegisterPlace extends PortPlace {
  readonly announcements: Announcements;
}

/** The hooks at which a bug can be planted in a host. A port without a hook is left unchanged. */
export interface BugPorts {
  readonly disk?: Partial<DiskTraits>;
  /** The disk of the hub's machine. */
  readonly hubDisk?: Partial<DiskTraits>;
  readonly keeper?: KeeperPorts;
  /** The keys as a copy reads them, and what a host stores when it switches to a new one. */
  readonly wrapSecretsKeys?: (read: () => readonly Buffer[]) => () => readonly Buffer[];
  readonly wrapKeyRing?: (ring: KeyRing) => KeyRing;
  readonly hubLimits?: Partial<QueueLimits>;
  /** The other hubs that the hub of a front end knows. */
  readonly wrapOtherHubs?: (hosts: readonly string[]) => readonly string[];
  readonly network?: { readonly isUnsealed: boolean };
  readonly clockJumpMs?: number;
  readonly wrapClock?: (clock: Clock, host: { readonly isStandby: boolean }) => Clock;
  /** The rules by which every vote answers. */
  readonly wrapStep?: (step: typeof stepAcceptor) => typeof stepAcceptor;
  /** The votes as the register of `host` asks them. */
  readonly wrapAcceptors?: (acceptors: readonly Acceptor[], host: string) => readonly Acceptor[];
  /** How a proposer compares votes that may have been rolled back. */
  readonly voteComparison?: ComparisonRules;
  /** What the commands know when they choose the votes, and when they evict a node. */
  readonly wrapVoteFacts?: (facts: VoteFacts) => VoteFacts;
  readonly wrapDeparture?: (departure: Departure) => Departure;
  readonly wrapRegister?: (register: Register, place: RegisterPlace) => Register;
  readonly wrapEtcd?: (etcd: Etcd, place: PortPlace) => Etcd;
  /** What a host keeps of the register in etcd. */
  readonly wrapMemory?: (memory: RegisterMemory) => RegisterMemory;
  readonly wrapRequests?: (requests: CopyRequests) => CopyRequests;
  readonly wrapControl?: (control: CopyControl, place: PortPlace) => CopyControl;
  /** The watchdog by which a service judges its copy's process. */
  readonly wrapWatchdog?: (watchdog: Watchdog, place: PortPlace) => Watchdog;
  /** For shared storage: how one machine fences another, and how a copy closes its files. */
  readonly wrapFence?: (fence: FenceHost) => FenceHost;
  readonly wrapClose?: (close: () => Promise<void>) => () => Promise<void>;
  /** The lag that a standby copy uses instead of the configured one. */
  readonly standby?: Partial<StandbyLag>;
  /** The formats that a copy believes its software to know. */
  readonly wrapFormats?: (formats: SimulatedSoftware) => SimulatedSoftware;
  /** A copy's storage. The wrapper also gets the machine's disk beneath it. */
  readonly wrapStorage?: (storage: CopyStorage, disk: SimulatedDisk) => CopyStorage;
  /** The cluster's history in the archive as a copy uses it, with the disk of that copy. */
  readonly wrapArchive?: (history: Archive, disk: SimulatedDisk) => Archive;
  /** The network as the copy's process uses it. */
  readonly wrapNetwork?: (network: Network) => Network;
  /** A host's port to its front end and the floating addresses. */
  readonly wrapAddresses?: (port: AddressPort) => AddressPort;
  /** The network as a front end uses it, and the connected front ends as a copy reports them. */
  readonly wrapFrontEndNetwork?: (network: Network) => Network;
  readonly wrapCallers?: (hosts: readonly string[]) => readonly string[] | undefined;
  /** What a copy reports about its activation to the hub and the access role. */
  readonly wrapServing?: (serving: Serving) => Serving;
  /** How mail is returned from a copy's quarantine. */
  readonly wrapReturn?: (returnMail: ReturnMail) => ReturnMail;
  /** The store as its clients use it. It is wrapped again at every activation. */
  readonly wrapStore?: (store: MailStore, place: PortPlace) => MailStore;
}

/** `target` with some of its members replaced. */
export function altered<T extends object>(target: T, changes: Partial<T>): T {
  return new Proxy(target, {
    get: (_target, name) => {
      const value: unknown = Reflect.get(Object.hasOwn(changes, name) ? changes : target, name);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
}
