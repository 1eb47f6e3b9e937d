/**
 * The sending side of shadows: it stores a message, or its dumpster entry, on the first other hub that responds, and
 * notifies that hub of the delivery.
 */

import { Semaphore } from '../../base/async/semaphore.ts';
import { towardsNextTick } from '../../base/async/ticks.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { Network } from '../../base/wire/network.ts';
import { shadowLimits } from '../limits.ts';
import { HubLink } from './hub-link.ts';
import {
  deliveryOf,
  type EncodedMessage,
  encodedOf,
  envelopeOf,
  type QueuedMessage,
  sizeOfEncoded,
} from './queued-message.ts';
import type { ShadowedQueue } from './shadow-holder.ts';
import { decodeIds, encodeIds, encodeShadowMessage, shadowMethods } from './shadow-protocol.ts';
import type { Delivered } from './shared-dumpster.ts';

export interface OtherHubsOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly logger: Logger;
}

const NOTHING = Buffer.alloc(0);

export class OtherHubs {
  readonly #options: OtherHubsOptions;
  #queues: ShadowedQueue[] = [];
  readonly #links = new Map<string, HubLink>();
  readonly #semaphore = new Semaphore(shadowLimits.maxConcurrent, shadowLimits.maxConcurrentBytes);
  /** Large messages have their own queue, so that short ones can pass between their pieces. */
  readonly #large = new Semaphore(1);
  #cancelTick: Cancel = () => undefined;
  readonly #spreading = new Set<ShadowedQueue>();

  constructor(options: OtherHubsOptions) {
    this.#options = options;
    this.#scheduleTick();
  }

  add(shadowed: ShadowedQueue): void {
    this.#queues.push(shadowed);
    shadowed.queue.shadows.onEnded((deliveryId, hosts) => this.#notifyDelivered(shadowed, deliveryId, hosts));
  }

  remove(storageGroup: string): void {
    this.#queues = this.#queues.filter((each) => each.storageGroup !== storageGroup);
  }

  /** Replaces the list of the other hubs. */
  setHosts(hosts: readonly string[]): void {
    const { network, clock, logger } = this.#options;
    for (const [host, link] of this.#links) {
      if (hosts.includes(host)) continue;
      this.#links.delete(host);
      link.close();
    }
    const greet = (link: HubLink): Promise<void> => this.#compare(link);
    for (const host of hosts)
      if (!this.#links.has(host)) this.#links.set(host, new HubLink({ host, network, clock, logger, greet }));
  }

  get count(): { readonly known: number; readonly reached: number } {
    const links = [...this.#links.values()];
    return { known: links.length, reached: links.filter(({ isReachable }) => isReachable).length };
  }

  isReachable(host: string): boolean {
    return this.#links.get(host)?.isReachable === true;
  }

  get expectsOne(): boolean {
    return this.#links.values().some(({ isExpected }) => isExpected);
  }

  /** Resolves true when the message is on another hub's disk too, or no longer needs to be. */
  keep(shadowed: ShadowedQueue, message: QueuedMessage, isLate = (): boolean => false): Promise<boolean> {
    const { deliveryId, encoded } = message;
    // A copy may take the message while it waits here, and its file is then gone.
    const keep = async (): Promise<boolean> =>
      !shadowed.queue.has(deliveryId) || (!isLate() && this.#keepAtFirst(shadowed, message));
    return Buffer.isBuffer(encoded) ? this.#semaphore.run(keep, encoded.length) : this.#large.run(keep);
  }

  close(): void {
    this.#cancelTick();
    for (const link of this.#links.values()) link.close();
  }

  async #keepAtFirst(shadowed: ShadowedQueue, { deliveryId, encoded }: QueuedMessage): Promise<boolean> {
    const { storageGroup, queue } = shadowed;
    for (const link of this.#links.values()) {
      if (!link.isReachable) continue;
      const delivered = queue.dumpster.delivered(deliveryId);
      try {
        const envelope = await envelopeOf(encoded);
        if (delivered === undefined) await this.#keepAt(link, storageGroup, encoded);
        else await retainAt(link, storageGroup, encoded, delivered);
        const isWaiting = queue.shadows.recordShadowAt(link.host, envelope);
        const isStillCurrent = delivered === undefined ? isWaiting : queue.has(deliveryId);
        if (!isStillCurrent) this.#notifyDelivered(shadowed, deliveryId, [link.host]);
        return true;
      } catch (error) {
        if (!isProblem(error)) throw error;
        this.#options.logger.warn({ hub: link.host, problem: error.code }, 'queue: another hub did not keep a message');
      }
    }
    return false;
  }

  async #keepAt(link: HubLink, storageGroup: string, encoded: EncodedMessage): Promise<unknown> {
    if (Buffer.isBuffer(encoded))
      return link.ask(shadowMethods.keep, encodeShadowMessage({ storageGroup, rest: encoded }));
    const body = encodeShadowMessage({ storageGroup, rest: NOTHING }, encoded.sizeBytes);
    return link.offer(shadowMethods.keepLarge, body, encoded);
  }

  /** Compares both hubs' shadows, because either may have missed a notice or lost its disk. */
  async #compare(link: HubLink): Promise<void> {
    for (const { storageGroup, queue } of this.#queues) {
      const kept = queue.shadows.keptBy(link.host);
      queue.shadows.forgetShadows(await lackingAt(link, shadowMethods.compare, storageGroup, kept));
    }
    for (const shadowed of this.#queues) await compareDumpster(link, shadowed);
  }

  /**
   * Notifies the other hubs of a delivery. They keep the message if it is in the dumpster here, and drop it otherwise.
   */
  #notifyDelivered({ storageGroup, queue }: ShadowedQueue, deliveryId: Buffer, hosts: readonly string[]): void {
    const message = { storageGroup, rest: deliveryId };
    const epoch = queue.dumpster.delivered(deliveryId)?.epoch;
    for (const host of hosts) {
      const link = this.#links.get(host);
      if (epoch !== undefined) link?.notify(shadowMethods.retained, encodeShadowMessage(message, epoch));
      else link?.notify(shadowMethods.arrived, encodeShadowMessage(message));
    }
  }

  #scheduleTick(): void {
    this.#cancelTick = towardsNextTick(this.#options.clock, { intervalMs: shadowLimits.heartbeatMs }, () => {
      for (const shadowed of this.#queues) {
        if (!shadowed.queue.isEmpty && shadowed.finder.active() !== undefined) this.#sendHeartbeat(shadowed);
        if (this.count.reached > 0) void this.#spread(shadowed);
      }
      this.#scheduleTick();
    });
  }

  /** Sent while there is mail to deliver and a copy to take it. The other hubs take a silent one for dead. */
  #sendHeartbeat({ storageGroup }: ShadowedQueue): void {
    const body = encodeShadowMessage({ storageGroup, rest: NOTHING });
    for (const link of this.#links.values()) link.notify(shadowMethods.atWork, body);
  }

  /**
   * Copies to another hub what was acknowledged while none was reachable, or was on one that is gone. Never rejects.
   */
  async #spread(shadowed: ShadowedQueue): Promise<void> {
    const { storageGroup } = shadowed;
    if (this.#spreading.has(shadowed)) return;
    this.#spreading.add(shadowed);
    try {
      await this.#spreadQueue(shadowed);
      if (this.count.reached > 0) await this.#spreadDumpster(shadowed);
    } catch (error) {
      this.#options.logger.error(
        { storageGroup, error: messageOf(error) },
        'queue: some messages could not be copied to a second hub',
      );
    } finally {
      this.#spreading.delete(shadowed);
    }
  }

  /** Copies queued mail to another hub, but only while no copy is active. */
  async #spreadQueue(shadowed: ShadowedQueue): Promise<void> {
    const { queue, finder } = shadowed;
    if (queue.isEmpty || finder.active() !== undefined) return;
    for await (const message of queue.shadows.alone((host) => this.#links.get(host)?.wasRecentlyConnected === true))
      if (finder.active() !== undefined || !(await this.keep(shadowed, message))) break;
  }

  /** Several messages share a sync of the other hub's log. */
  async #spreadDumpster(shadowed: ShadowedQueue): Promise<void> {
    const keeps = (host: string): boolean => this.#links.get(host)?.wasRecentlyConnected === true;
    const some: QueuedMessage[] = [];
    const areKept = async (): Promise<boolean> =>
      (await Promise.all(some.splice(0).map((message) => this.keep(shadowed, message)))).every(Boolean);
    for await (const message of shadowed.queue.dumpster.alone(keeps)) {
      some.push(message);
      if (some.length >= shadowLimits.maxSpreading && !(await areKept())) return;
    }
    await areKept();
  }
}

/**
 * Stores a message in the other hub's dumpster, only for the recipients that got it. Rejects like the link, or
 * `Pieces`.
 */
async function retainAt(
  link: HubLink,
  storageGroup: string,
  original: EncodedMessage,
  { epoch, recipients }: Delivered,
): Promise<unknown> {
  const encoded = recipients === undefined ? original : encodedOf({ ...(await deliveryOf(original)), recipients });
  const rest = Buffer.isBuffer(encoded) ? encoded : NOTHING;
  const body = encodeShadowMessage({ storageGroup, rest }, epoch, sizeOfEncoded(encoded));
  const method = shadowMethods.keepRetained;
  return Buffer.isBuffer(encoded) ? link.ask(method, body) : link.offer(method, body, encoded);
}

async function compareDumpster(link: HubLink, { storageGroup, queue }: ShadowedQueue): Promise<void> {
  const ids = queue.dumpster.keptBy(link.host);
  for (let first = 0; first < ids.length; first += shadowLimits.maxIds) {
    const some = ids.slice(first, first + shadowLimits.maxIds);
    queue.shadows.forgetShadows(await lackingAt(link, shadowMethods.compareDumpster, storageGroup, some));
  }
}

async function lackingAt(
  link: HubLink,
  method: string,
  storageGroup: string,
  ids: readonly Buffer[],
): Promise<readonly Buffer[]> {
  try {
    return decodeIds(await link.ask(method, encodeShadowMessage({ storageGroup, rest: encodeIds(ids) })));
  } catch (error) {
    // That hub does not know this storage group yet, but still keeps shadows for the others.
    if (!isProblem(error, 'StorageGroupUnknown')) throw error;
    return ids;
  }
}
