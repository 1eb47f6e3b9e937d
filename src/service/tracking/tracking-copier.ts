/**
 * Keeps each tracking log on two hosts: the first two of the ring that begins at its origin. The service copies the
 * files after they were written, so no delivery waits. While a host's partner is down, the next one stands in, and
 * later hands its copy over. The holders of a log whose origin is gone copy it on.
 */
import { type LogOffer, type LogState, type LogWants, trackingMethods } from '../../admin/mailflow/tracking-methods.ts';
import type { Clock } from '../../base/clock.ts';
import { ignoreProblem } from '../../base/problem.ts';
import type { HeldLog } from './held-log.ts';
import { type Partners, ringFrom, sendToPartner } from './partners.ts';
import { trackingLimits } from './tracking-files.ts';
import type { TrackingStore } from './tracking-store.ts';

const HOLDERS = 2;

export class TrackingCopier {
  readonly #options: Partners & { readonly clock: Clock };
  readonly #store: TrackingStore;
  /** By host: the monotonic time until which it is assumed to know the states and to have these folders' logs. */
  readonly #settled = new Map<string, { readonly untilMs: number; readonly folders: Set<string> }>();

  constructor(store: TrackingStore, options: Partners & { readonly clock: Clock }) {
    this.#store = store;
    this.#options = options;
  }

  async copyOwnLog(): Promise<void> {
    const [own] = await this.#store.logs();
    await sendToPartner(this.#options, (host) => this.#send(own, host));
  }

  /** Answers a host that has started, and that may have lost its copies. */
  async introduce(states: readonly LogState[], caller: string): Promise<readonly LogState[]> {
    await this.#store.learn(states);
    this.#settled.get(caller)?.folders.clear();
    return await this.#states();
  }

  /** The own log and those that have ended. Only its own host reports a log that is still being written. */
  async #states(): Promise<readonly LogState[]> {
    const [own, ...others] = (await this.#store.logs()).map(({ state }) => state);
    return [own as LogState, ...others.filter(({ endedMs }) => endedMs !== undefined)];
  }

  /** Exchanges states with the hosts that are due, and passes on the copies that other hosts should hold. */
  async spreadCopies(): Promise<void> {
    const { host, members, mayCopy } = this.#options;
    if (!mayCopy()) return;
    for (const known of this.#settled.keys()) if (!members().includes(known)) this.#settled.delete(known);
    const others = members().filter((each) => each !== host);
    await Promise.all(others.map((other) => this.#meet(other).catch(ignoreProblem)));
    await this.#store.endLogsExcept(members());
    const [, ...copies] = await this.#store.logs();
    for (const log of copies) await this.#passOn(log).catch(ignoreProblem);
  }

  async #meet(host: string): Promise<void> {
    const { ask, clock } = this.#options;
    if (clock.monotonicMs() < (this.#settled.get(host)?.untilMs ?? 0)) return;
    await this.#store.learn(await ask(host, trackingMethods.introduce, await this.#states()));
    this.#settled.set(host, { untilMs: clock.monotonicMs() + trackingLimits.compareMs, folders: new Set() });
  }

  async #passOn(log: HeldLog): Promise<void> {
    const { host, members } = this.#options;
    const { host: origin, endedMs, untilMs } = log.state;
    if (untilMs === 0) return;
    const holders = ringFrom(members(), origin).slice(0, HOLDERS);
    const isRunning = endedMs === undefined;
    let isSpare = !holders.includes(host);
    for (const other of holders.filter((each) => each !== host && !(isRunning && each === origin))) {
      const folders = this.#settled.get(other)?.folders;
      if (!isSpare && folders?.has(log.folder)) continue;
      const theirsMs = await this.#send(log, other);
      if (theirsMs !== undefined) folders?.add(log.folder);
      // Only a newer copy shows that the origin is still there, as the second holder.
      isSpare &&= theirsMs !== undefined && (!isRunning || theirsMs > untilMs);
    }
    if (isSpare) await this.#store.release(log);
  }

  /** Returns the end of the host's copy, or undefined if it needs another round. */
  async #send(log: HeldLog, host: string): Promise<number | undefined> {
    const { ask } = this.#options;
    const offer = await this.#store.offerOf(log);
    let response = await ask(host, trackingMethods.offer, offer);
    if (response.wanted.length > 0) {
      await this.#sendWanted(log, host, offer, response);
      response = await ask(host, trackingMethods.offer, offer);
    }
    return response.wanted.length === 0 ? response.untilMs : undefined;
  }

  /** Newest first, so that a long catch-up does not hold back the latest events. */
  async #sendWanted(log: HeldLog, to: string, { state, files }: LogOffer, { wanted }: LogWants): Promise<void> {
    const offsets = new Map(wanted.map(({ name, offset }) => [name, offset]));
    let leftBytes = trackingLimits.roundBytes;
    for (const { name, sizeBytes, ageMs } of files)
      for (let offset = offsets.get(name) ?? sizeBytes; offset < sizeBytes && leftBytes > 0;) {
        const bytes = await log.read(name, offset, Math.min(sizeBytes - offset, trackingLimits.chunkBytes));
        if (!bytes?.length) break;
        const chunk = { id: state.id, host: state.host, name, offset, ageMs, base64: bytes.toString('base64') };
        await this.#options.ask(to, trackingMethods.append, chunk);
        offset += bytes.length;
        leftBytes -= bytes.length;
      }
  }
}
