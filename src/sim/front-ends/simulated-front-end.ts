/**
 * The front end of a simulated node, to which the server's floating address may lead. It handles mail with the same
 * parts as a hub on its own machine, and relays sessions to the copy that it considers active. Production code judges
 * its health, assigns the address, and decides when a copy is handed over.
 */

import { runPeriodically } from '../../base/async/periodic-task.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { AddressPort } from '../../cluster/addresses/address-manager.ts';
import { SteadyFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import type { ClusterService } from '../../cluster/cluster-service.ts';
import type { CopyView } from '../../cluster/copy-control.ts';
import { watchReach } from '../../cluster/ownership/reachability-watch.ts';
import type { BugPorts } from '../bug-ports.ts';
import { serveAccess } from '../clients/simulated-access.ts';
import type { MachineClock } from '../machine/simulated-clock.ts';
import type { SimulatedProcess } from '../machine/simulated-process.ts';
import { type HubOptions, SimulatedHub } from '../simulated-hub.ts';
import { Filter } from './filter.ts';
import type { MovingAddress } from './floating-address.ts';

/** What a front end uses of the simulated host on which it runs. */
export interface FrontEndHost {
  readonly name: string;
  readonly clock: MachineClock;
  readonly isUp: boolean;
  readonly isPaused: boolean;
  readonly liveView: CopyView | undefined;
  readonly callers: readonly string[];
  frontEnd: SimulatedFrontEnd | undefined;
}

const LOOK_INTERVAL_MS = 250;

export interface FrontEndOptions extends HubOptions {
  readonly machine: FrontEndHost;
  /** Every node; each has a front end. */
  readonly nodes: () => readonly FrontEndHost[];
  readonly addresses: readonly MovingAddress[];
  readonly ports: BugPorts;
}

/** The service of the host, for as long as it runs. */
export interface FrontEndKeeper {
  readonly service: SimulatedProcess;
  readonly clock: Clock;
  /** Whether the service's heartbeats report this network to a peer as down. */
  readonly isDown: (peer: string, network: string) => boolean;
}

export class SimulatedFrontEnd {
  readonly host: string;
  /** The front end's processes. */
  readonly hub: SimulatedHub;
  readonly filter = new Filter();
  /** The network card that clients use is unplugged. */
  isCableOut = false;
  readonly #options: FrontEndOptions;

  constructor(options: FrontEndOptions) {
    const { machine, ports, random, story } = options;
    this.#options = options;
    this.host = machine.name;
    this.hub = new SimulatedHub({
      ...options,
      host: machine.name,
      hostClock: machine.clock,
      wrapNetwork: (network) => this.filter.over(ports.wrapFrontEndNetwork?.(network) ?? network),
      onOpen: (parts) => serveAccess({ ...parts, host: this.host, random, logger: story.logger(this.host) }),
    });
  }

  /**
   * Ties the front end to the service, which starts it, kills it when it ends, and reports its health to other hosts.
   */
  keep(keeper: FrontEndKeeper): AddressPort {
    const { addresses, ports, story } = this.#options;
    const { service, clock } = keeper;
    this.hub.start();
    service.onDeath(() => this.hub.kill('with its service'));
    const steady = new SteadyFrontEnd();
    const logger = story.logger(this.host);
    runPeriodically({ clock, logger, name: 'front ends', intervalMs: LOOK_INTERVAL_MS, phaseMs: 0 }, async () => {
      const facts = { answers: this.hub.isOpen, isConnected: !this.isCableOut, heard: this.#heard(keeper) };
      steady.observe(facts, clock.monotonicMs(), clock);
    });
    const port: AddressPort = {
      frontEnd: () => steady.state,
      reaches: () => this.hub.activeEpoch !== undefined,
      frontEndsAt: () => this.#viewOf(this.#options.machine)?.doors ?? [],
      canHold: () => true,
      hold: (held) => {
        const written = held.map(({ address }) => address);
        for (const address of addresses) address.hold(this.host, written.includes(address.written));
      },
    };
    return ports.wrapAddresses?.(port) ?? port;
  }

  /** Restarts the front end, if its machine is up. */
  reopen(): void {
    if (this.#options.machine.isUp) this.hub.start();
  }

  /**
   * Whether each other node is heard over the clients' network. Empty with only one network, where that proves nothing.
   */
  #heard({ isDown }: FrontEndKeeper): readonly boolean[] {
    const { names } = this.#options.network;
    const ofClients = names.at(-1);
    if (names.length === 1 || ofClients === undefined) return [];
    return this.#others.map(({ name }) => !isDown(name, ofClients));
  }

  get #others(): readonly FrontEndHost[] {
    return this.#options.nodes().filter((host) => host !== this.#options.machine);
  }

  /** Starts the watcher that hands a storage group over if no front end can reach its copy here. */
  watchReach(cluster: ClusterService, clock: Clock, logger: Logger): void {
    const { machine, nodes, storageGroup, network } = this.#options;
    watchReach({
      frontEndHosts: () => nodes().map(({ name }) => name),
      cluster,
      copies: { all: [{ storageGroup, copy: this.host }], view: () => this.#viewOf(machine) },
      askView: async ({ copy }) => {
        const other = this.#others.find(({ name }) => name === copy);
        const responses = other?.isUp === true && !other.isPaused && network.reaches(this.host, other.name);
        return responses ? this.#viewOf(other) : undefined;
      },
      clock,
      logger,
    });
  }

  #viewOf({ liveView, callers }: FrontEndHost): CopyView | undefined {
    const { wrapCallers = (own: readonly string[]) => own } = this.#options.ports;
    const frontEnds = wrapCallers(callers);
    return liveView && { ...liveView, ...(frontEnds && { doors: frontEnds }) };
  }
}
