/**
 * The cluster service's port for floating addresses (cluster/addresses/). It checks this host's front ends four times
 * a second, and adds and removes the addresses.
 */

import { hostMethods } from '../../admin/host-methods.ts';
import { type PeriodicTask, runPeriodically } from '../../base/async/periodic-task.ts';
import { lastTickMs } from '../../base/async/ticks.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { handler, type MethodHandler } from '../../base/wire/method.ts';
import type { AddressPort } from '../../cluster/addresses/address-manager.ts';
import { addressOwners, type FloatingAddress } from '../../cluster/addresses/address-owners.ts';
import { bareAddress } from '../../cluster/addresses/floating-address.ts';
import { isFrontEnd, SteadyFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import { OutageHold } from '../../cluster/addresses/outage-hold.ts';
import type { ClusterService } from '../../cluster/cluster-service.ts';
import type { FrontEndState } from '../../cluster/register/document-records.ts';
import type { FloatingAddresses, RegisterDocument } from '../../cluster/register/register-document.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { networksOf } from '../../platform/config/config-lookups.ts';
import { addressError, ownAddressError } from '../../platform/network/floating-addresses/address-checks.ts';
import { runAddressCommand } from '../../platform/network/floating-addresses/address-program.ts';
import { HeldAddresses } from '../../platform/network/floating-addresses/held-addresses.ts';
import { isConnected } from '../../platform/network/network-cards.ts';
import type { HostLinks } from '../../processes/common/host-links.ts';
import type { HostCopies } from '../supervision/host-copies.ts';
import type { HostFrontEnds } from '../supervision/host-front-ends.ts';
import type { HostNetworks } from './host-networks.ts';

const POLL_INTERVAL_MS = 250;
/** A busy process may be silent for a while although it is alive. */
const REPORT_LIMIT_MS = 3_000;
/** Front ends read from every storage group every two seconds. One read may fail. */
const UNREAD_LIMIT_MS = 5_000;

export interface HostAddressesOptions {
  readonly config: HostConfig;
  readonly frontEnds: HostFrontEnds;
  readonly copies: Pick<HostCopies, 'view'>;
  readonly networks: Pick<HostNetworks, 'status'>;
  readonly cluster: Pick<ClusterService, 'status'>;
  readonly links: Pick<HostLinks, 'ask'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class HostAddresses implements AddressPort {
  readonly #options: HostAddressesOptions;
  readonly #steady = new SteadyFrontEnd();
  readonly #held: HeldAddresses;
  readonly #outage: OutageHold;
  /** The addresses that the cluster service holds under its lease. */
  #leased: readonly FloatingAddress[] = [];
  #loops: readonly PeriodicTask[] = [];

  constructor(options: HostAddressesOptions) {
    const { config, frontEnds, cluster, links, clock, logger } = options;
    this.#options = options;
    this.#outage = new OutageHold({
      host: config.host,
      status: () => cluster.status(),
      askClaim: (node) => links.ask(node, hostMethods.addressClaim, undefined),
      clock,
    });
    this.#held = new HeldAddresses({
      neighbours: () => [...neighboursOf(config), ...floatingAddressesIn(cluster.status().document)],
      listenAt: (addresses, announced) => frontEnds.listenAt(addresses, announced),
      runCommand: runAddressCommand,
      notifyNodes: (address) => this.#notifyNodes(address),
      isNodeUnreachable: () => this.#isNodeUnreachable(),
      clock,
      logger,
    });
  }

  start(): void {
    const { frontEnds, clock, logger } = this.#options;
    if (frontEnds.processes.length === 0) return;
    const period = { clock, logger, intervalMs: POLL_INTERVAL_MS, phaseMs: 0 };
    this.#loops = [
      runPeriodically({ ...period, name: 'front ends' }, () => this.#poll()),
      runPeriodically({ ...period, name: 'addresses in an outage' }, () => this.#checkOutage()),
    ];
  }

  /**
   * A front end that cannot hold the address still serves clients that use the host's name, and one whose disk hangs
   * still reaches the active copy. Both are therefore only doubtful.
   */
  frontEnd(): FrontEndState | undefined {
    const { state } = this.#steady;
    const isImpaired = this.#held.fault !== undefined || this.#options.frontEnds.hasHungDisk;
    return state === 'open' && isImpaired ? 'doubtful' : state;
  }

  reaches(storageGroup: string): boolean {
    const { frontEnds, clock } = this.#options;
    return frontEnds.processes.every((each) => each.lastRead(storageGroup).unreadMs < scaledMs(clock, UNREAD_LIMIT_MS));
  }

  frontEndsAt(storageGroup: string, copy: string): readonly string[] {
    return this.#options.copies.view(storageGroup, copy)?.doors ?? [];
  }

  canHold({ addresses = [], addressCommand }: FloatingAddresses): boolean {
    const { host } = this.#options.config;
    return ownAddressError({ host, addresses, command: addressCommand ?? null, present: addresses }) === undefined;
  }

  hold(addresses: readonly FloatingAddress[]): void {
    this.#leased = addresses;
    this.#held.hold(addresses.length > 0 ? addresses : this.#outage.addresses);
  }

  /** For the requests of other hosts. */
  handlers(): readonly MethodHandler<unknown>[] {
    const { host } = this.#options.config;
    return [
      handler(hostMethods.addressClaim, () => this.#outage.claim()),
      handler(hostMethods.addressCommandRan, (address) => this.#held.commandRanElsewhere(address)),
      handler(hostMethods.checkAddresses, async (request) => ({
        fault: (await addressError({ ...request, host })) ?? null,
      })),
    ];
  }

  /** A node that misses this repeats its `add` anyway, only later. */
  async #notifyNodes(address: string): Promise<void> {
    const { config, links } = this.#options;
    const notify = (node: string) => links.ask(node, hostMethods.addressCommandRan, address);
    await Promise.allSettled(otherCandidates(config).map(notify));
  }

  #isNodeUnreachable(): boolean {
    const { config, networks } = this.#options;
    const status = networks.status();
    return otherCandidates(config).some((node) => !status.some(({ peer, state }) => peer === node && state === 'up'));
  }

  /** A check that ends after `stop` must not bring an address back. */
  async #checkOutage(): Promise<void> {
    await this.#outage.check();
    if (this.#loops.length > 0) this.hold(this.#leased);
  }

  /**
   * For the health checks. A duplicate address does not make this host count as impaired, since another front end would
   * have the same conflict.
   */
  get fault(): string | undefined {
    const { fault, duplicates } = this.#held;
    const all = fault === undefined ? duplicates : [fault, ...duplicates];
    return all.length === 0 ? undefined : all.join('; ');
  }

  async stop(): Promise<void> {
    for (const loop of this.#loops) loop.stop();
    this.#loops = [];
    await this.#held.stop();
  }

  async #poll(): Promise<void> {
    const { config, frontEnds, clock } = this.#options;
    const answers = await frontEnds.areResponsive(REPORT_LIMIT_MS);
    const connected = config.clients === undefined || isConnected(config.clients.address);
    // With the tick's time, jitter cannot push a deadline to the next poll.
    const tickMs = lastTickMs(clock.monotonicMs(), { intervalMs: POLL_INTERVAL_MS });
    this.#steady.observe({ answers, isConnected: connected, heard: this.#heard() }, tickMs, this.#options.clock);
  }

  /**
   * Client-only networks have no heartbeats, and are ignored. Half the silence that marks a network as down suffices
   * here: all other hosts must be silent at once, and the addresses only move to a host that receives heartbeats.
   */
  #heard(): readonly boolean[] {
    const forClients = networksOf(this.#options.config)
      .filter(({ role }) => role !== 'private')
      .map(({ name }) => name);
    return this.#options.networks
      .status()
      .filter(({ network, state }) => forClients.includes(network) && state !== 'starting')
      .map(({ state, isLate }) => state === 'up' && !isLate);
  }
}

/** The other nodes that can hold an address. */
export function otherCandidates({ host, hosts }: HostConfig): readonly string[] {
  const candidates = hosts.filter((each) => each.name !== host && each.roles.includes('mailbox') && isFrontEnd(each));
  return candidates.map(({ name }) => name);
}

/** They are often adjacent. A request for one that this host holds would never leave it, and so announce nothing. */
function floatingAddressesIn(document: RegisterDocument | undefined): readonly string[] {
  return (document ? addressOwners(document) : []).flatMap(([, { addresses = [] }]) => addresses.map(bareAddress));
}

function neighboursOf(config: HostConfig): readonly string[] {
  const onNetworks = networksOf(config).flatMap(({ addresses }) =>
    Object.entries(addresses).flatMap(([host, address]) => (host === config.host ? [] : [address])),
  );
  return [...onNetworks, ...config.hosts.filter(({ name }) => name !== config.host).map(({ address }) => address)];
}
