/** Asks all hosts for tracking events. Two hosts have each event, so the answers are merged by its place in its log. */
import { isProblem } from '../../base/problem.ts';
import { commandHosts } from '../../base/wire/callers.ts';
import type { AdminContext, HostReport } from '../context.ts';
import type { SearchedHosts } from './tracking-gaps.ts';
import { type FoundEvent, type LogState, type TrackingQuery, trackingMethods } from './tracking-methods.ts';

export type HostEvent = FoundEvent & { readonly host: string };

/** Serves the queries of one command. A host that fails is not asked again, and its logs count as unread. */
export class TrackingHosts implements SearchedHosts {
  readonly logs = new Map<string, readonly LogState[] | undefined>();
  readonly faults = new Map<string, string>();
  readonly #context: Pick<AdminContext, 'askHost'>;
  readonly #hosts: readonly string[];

  constructor(context: Pick<AdminContext, 'askHost'>, reports: readonly HostReport[]) {
    const all = reports.filter(({ roles }) => commandHosts.some((role) => roles.includes(role)));
    for (const { host, reachable } of all) if (!reachable) this.faults.set(host, 'That host does not answer.');
    this.#context = context;
    this.#hosts = all.map(({ host }) => host);
  }

  /** Returns the events newest first. */
  async search(query: TrackingQuery): Promise<{ readonly events: readonly HostEvent[]; readonly isCut: boolean }> {
    const asked = this.#hosts.filter((host) => !this.faults.has(host));
    const responses = await Promise.all(asked.map((host) => this.#ask(host, query)));
    const all = responses.flatMap((response) => response.events);
    const byPlace = new Map(all.map((event, index) => [`${event.host} ${event.place ?? index}`, event]));
    const events = [...byPlace.values()].sort((one, other) => other.atMs - one.atMs);
    const isCut = events.length > query.limit || responses.some((response) => response.isCut);
    return { events: events.slice(0, query.limit), isCut };
  }

  async #ask(host: string, query: TrackingQuery): Promise<{ events: readonly HostEvent[]; isCut: boolean }> {
    try {
      const { events, isCut, logs } = await this.#context.askHost(host, trackingMethods.search, query);
      // A copy grows between the queries, so the first answer tells what all of them have covered.
      if (!this.logs.has(host)) this.logs.set(host, logs);
      return { events: events.map((event) => ({ host, ...event })), isCut };
    } catch (error) {
      if (!isProblem(error)) throw error;
      this.logs.delete(host);
      this.faults.set(host, error.message.replace(/\.?$/, '.'));
      return { events: [], isCut: false };
    }
  }
}
