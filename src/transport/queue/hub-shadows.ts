/**
 * Combines a hub's two sides of shadows: what other hubs keep of its queues (other-hubs.ts), and what it keeps of
 * theirs (shadow-holder.ts).
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { Gate } from '../../base/wire/callers.ts';
import { handlersOf, type MethodHandler } from '../../base/wire/method.ts';
import type { Network } from '../../base/wire/network.ts';
import type { Rpc } from '../../base/wire/rpc.ts';
import { OtherHubs } from './other-hubs.ts';
import type { DeliveryQueue } from './queue.ts';
import { SecondDisk } from './second-disk.ts';
import { type ShadowedQueue, ShadowHolder } from './shadow-holder.ts';
import { SHADOW_SERVICE, shadowCallers, shadowEndpoint } from './shadow-protocol.ts';

export interface HubsOptions {
  /** This hub's name. */
  readonly host: string;
  readonly others: readonly string[];
  readonly network: Network;
  readonly gate: Gate;
  /** Further requests that other hubs may send to this endpoint. Each gets the caller's channel. */
  readonly handlers?: readonly MethodHandler<Rpc>[];
}

export interface HubShadowsOptions extends HubsOptions {
  readonly clock: Clock;
  readonly logger: Logger;
}

export class HubShadows {
  readonly #options: HubShadowsOptions;
  readonly #others: OtherHubs;
  readonly #holder: ShadowHolder;
  #stopListening: () => void = () => undefined;

  constructor(options: HubShadowsOptions) {
    this.#options = options;
    this.#others = new OtherHubs(options);
    this.#holder = new ShadowHolder(options);
  }

  /** Adds a queue. Returns the object that a reply waits for while no copy takes mail, and in async mode. */
  add(shadowed: ShadowedQueue): SecondDisk {
    this.#others.add(shadowed);
    this.#holder.add(shadowed);
    const { clock, logger } = this.#options;
    const { queue, finder } = shadowed;
    const others = this.#others;
    return new SecondDisk({
      queue,
      finder,
      keep: (message, isLate) => others.keep(shadowed, message, isLate),
      expectsOther: () => others.expectsOne,
      hasOthers: () => others.count.known > 0,
      clock,
      logger,
    });
  }

  remove(storageGroup: string): void {
    this.#others.remove(storageGroup);
    this.#holder.remove(storageGroup);
  }

  start(): void {
    const { host, others, network, gate, handlers = [], logger } = this.#options;
    this.#stopListening = network.listen(shadowEndpoint(host), (channel) => {
      const refusal = gate({ caller: channel.remoteHost, service: SHADOW_SERVICE, roles: shadowCallers });
      if (refusal === undefined) return this.#holder.accept(channel, (rpc) => handlersOf(handlers, gate, rpc));
      logger.warn({ from: channel.remoteHost, reason: refusal.message }, 'a channel was refused');
      channel.close(refusal.message);
    });
    this.#others.setHosts(others);
  }

  /** Replaces the list of the other hubs that keep shadows. */
  setHosts(hosts: readonly string[]): void {
    this.#others.setHosts(hosts);
  }

  get otherHubs(): { readonly known: number; readonly reached: number } {
    return this.#others.count;
  }

  /** The messages that this hub has acknowledged, and that are on no other reachable disk. */
  exposedIn(queue: DeliveryQueue): number {
    return queue.shadows.exposed((host) => this.#others.isReachable(host));
  }

  /** Like `exposedIn`, for the dumpster. It is 0 in a cluster that has only one hub. */
  exposedInDumpster({ dumpster }: DeliveryQueue): number {
    return this.#others.count.known === 0 ? 0 : dumpster.exposed((host) => this.#others.isReachable(host));
  }

  close(): void {
    this.#stopListening();
    this.#others.close();
    this.#holder.close();
  }
}
