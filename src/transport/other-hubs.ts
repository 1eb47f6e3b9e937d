/**
 * The other hubs, as the one sees them that has taken a message: who keeps its shadow, and who is told when it has
 * arrived. One is enough, and the first one that answers is taken.
 */
import { type Cancel, type Clock, sleep } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import type { Network } from '../base/network.ts';
import { wholeOf } from '../base/pieces.ts';
import { isProblem, messageOf } from '../base/problem.ts';
import { Turnstile } from '../base/turnstile.ts';
import { HubLink } from './hub-link.ts';
import type { ShadowedQueue } from './hub-shadows.ts';
import { shadowLimits } from './limits.ts';
import { type EncodedMessage, envelopeOf, type QueuedMessage } from './queued-message.ts';
import { decodeIds, encodeIds, encodeShadowMessage, encodeSize, shadowMethods } from './shadow-protocol.ts';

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
  readonly #turnstile = new Turnstile({
    maxInside: shadowLimits.maxConcurrent,
    maxInsideBytes: shadowLimits.maxConcurrentBytes,
  });
  /** A line of their own: short messages pass between their pieces. */
  readonly #large = new Turnstile({ maxInside: 1, maxInsideBytes: Number.POSITIVE_INFINITY });
  #cancelLook: Cancel = () => undefined;
  #isSpreading = false;

  constructor(options: OtherHubsOptions) {
    this.#options = options;
    this.#lookLater();
  }

  add(shadowed: ShadowedQueue): void {
    this.#queues.push(shadowed);
    const { storageGroup, queue } = shadowed;
    queue.shadows.onEnded((deliveryId, hosts) => this.#tellArrived(storageGroup, deliveryId, hosts));
  }

  remove(storageGroup: string): void {
    this.#queues = this.#queues.filter((each) => each.storageGroup !== storageGroup);
  }

  /** These from now on, and no others. */
  lookOn(hosts: readonly string[]): void {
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
    return { known: links.length, reached: links.filter(({ isThere }) => isThere).length };
  }

  isThere(host: string): boolean {
    return this.#links.get(host)?.isThere === true;
  }

  /** True when the message is on another hub's disk too, or needs that no longer. */
  keep(shadowed: ShadowedQueue, { deliveryId, encoded }: QueuedMessage): Promise<boolean> {
    // A copy may take it while it stands in line here, and then its file is gone.
    const keep = async (): Promise<boolean> => !shadowed.queue.has(deliveryId) || this.#keepAtFirst(shadowed, encoded);
    return Buffer.isBuffer(encoded) ? this.#turnstile.pass(encoded.length, keep) : this.#large.pass(0, keep);
  }

  close(): void {
    this.#cancelLook();
    for (const link of this.#links.values()) link.close();
  }

  async #keepAtFirst({ storageGroup, queue }: ShadowedQueue, encoded: EncodedMessage): Promise<boolean> {
    for (const link of this.#links.values()) {
      if (!link.isThere) continue;
      try {
        const envelope = await envelopeOf(encoded);
        await this.#keepAt(link, storageGroup, encoded);
        if (!queue.shadows.lieAt(link.host, envelope))
          this.#tellArrived(storageGroup, envelope.deliveryId, [link.host]);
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
    try {
      const body = encodeShadowMessage({ storageGroup, rest: encodeSize(encoded.sizeBytes) });
      return await link.offer(shadowMethods.keepLarge, body, encoded);
    } catch (error) {
      if (!isProblem(error, 'UnknownMethod')) throw error;
      // A hub of an earlier version.
      return this.#keepAt(link, storageGroup, await wholeOf(encoded, () => sleep(this.#options.clock, 0)));
    }
  }

  /** Either of the two may have missed something, or lost its disk. */
  async #compare(link: HubLink): Promise<void> {
    for (const { storageGroup, queue } of this.#queues) {
      const kept = queue.shadows.keptBy(link.host);
      try {
        const question = encodeShadowMessage({ storageGroup, rest: encodeIds(kept) });
        queue.shadows.lieHereAlone(decodeIds(await link.ask(shadowMethods.compare, question)));
      } catch (error) {
        // It has not heard of that one yet, and keeps the mail of the others all the same.
        if (!isProblem(error, 'StorageGroupUnknown')) throw error;
        queue.shadows.lieHereAlone(kept);
      }
    }
  }

  #tellArrived(storageGroup: string, deliveryId: Buffer, hosts: readonly string[]): void {
    const body = encodeShadowMessage({ storageGroup, rest: deliveryId });
    for (const host of hosts) this.#links.get(host)?.notify(shadowMethods.arrived, body);
  }

  #lookLater(): void {
    this.#cancelLook = this.#options.clock.after(shadowLimits.wordMs, () => {
      for (const shadowed of this.#queues) {
        if (shadowed.queue.isEmpty) continue;
        if (shadowed.finder.active() !== undefined) this.#sayAtWork(shadowed);
        else if (this.count.reached > 0) void this.#spread(shadowed);
      }
      this.#lookLater();
    });
  }

  /** While there is something to deliver and a copy to take it: who is silent is taken for dead. */
  #sayAtWork({ storageGroup }: ShadowedQueue): void {
    const body = encodeShadowMessage({ storageGroup, rest: NOTHING });
    for (const link of this.#links.values()) link.notify(shadowMethods.atWork, body);
  }

  /** What was answered for while no other hub was there, or lay on one that is gone. Never rejects. */
  async #spread(shadowed: ShadowedQueue): Promise<void> {
    const { queue, storageGroup } = shadowed;
    if (this.#isSpreading) return;
    this.#isSpreading = true;
    try {
      for await (const message of queue.shadows.alone((host) => this.#links.get(host)?.wasThere === true))
        if (shadowed.finder.active() !== undefined || !(await this.keep(shadowed, message))) break;
    } catch (error) {
      this.#options.logger.error({ storageGroup, error: messageOf(error) }, 'queue: not everything is on two disks');
    } finally {
      this.#isSpreading = false;
    }
  }
}
