/**
 * A front end's files of published calendars. Each is built once for each version. The caller asks the active copy for
 * the version at every request, so the cache never serves a URL that has been revoked.
 */

import { Semaphore } from '../../base/async/semaphore.ts';
import { SingleFlight } from '../../base/async/single-flight.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { ResponseOf } from '../../base/wire/method.ts';
import { joinCalendar } from '../../calendar/files/ics-file.ts';
import type { JcalProperty } from '../../calendar/jcal.ts';
import { ianaNameOf } from '../../calendar/zones.ts';
import type { DavClient } from '../front/dav-client.ts';
import type { DavMethods, PublishedState } from '../protocol.ts';
import { publishingLimits as limits } from './limits.ts';
import { type PublishedKey, publishedPath } from './published-path.ts';

type Page = ResponseOf<DavMethods['publishedPage']>;

export class PublishedFiles {
  readonly #dav: DavClient;
  readonly #yieldTurn: () => Promise<unknown>;
  readonly #files = new BoundedMap<string, { readonly version: string; readonly bytes: Buffer }>(limits.cachedBytes, {
    weightOf: ({ bytes }) => Math.max(bytes.length, limits.leastCachedBytes),
  });
  readonly #builds = new SingleFlight<string, Buffer | undefined>();
  readonly #slots = new Semaphore(limits.parallelBuilds);

  constructor(dav: DavClient, yieldTurn: () => Promise<unknown>) {
    this.#dav = dav;
    this.#yieldTurn = yieldTurn;
  }

  /** Undefined if the publication has ended since `state` was read. */
  async read(key: PublishedKey, state: PublishedState): Promise<Buffer | undefined> {
    const [path, { version }] = [publishedPath(key), state];
    const cached = this.#files.get(path);
    const build = () => this.#slots.run(() => this.#build(key, state));
    const bytes = cached?.version === version ? cached.bytes : await this.#builds.run(version, build);
    if (bytes !== undefined) this.#files.set(path, { version, bytes });
    return bytes;
  }

  async #build(key: PublishedKey, state: PublishedState): Promise<Buffer | undefined> {
    // Keyed by id, because an event that changes during the read is returned a second time.
    const texts = new Map<string, string>();
    let sizeBytes = 0;
    for (let after: number | null = 0; after !== null && sizeBytes < limits.fileBytes;) {
      const page: Page = await this.#dav.published('publishedPage', { ...key, detail: state.detail, after });
      if (page === null) return undefined;
      for (const { id, text } of page.events) {
        texts.set(id, text);
        sizeBytes += Buffer.byteLength(text);
      }
      after = page.next;
    }
    const pieces: string[] = [];
    for await (const piece of joinCalendar(texts.values(), state, subscriptionHeader(state)))
      if (pieces.push(piece) % limits.eventsPerTurn === 0) await this.#yieldTurn();
    return Buffer.from(pieces.join(''));
  }
}

/** Apple reads the interval of RFC 7986, and Outlook its own. Google reads floating times in X-WR-TIMEZONE. */
function subscriptionHeader({ zoneName }: PublishedState): JcalProperty[] {
  const zone = ianaNameOf(zoneName ?? '');
  return [
    ['calscale', {}, 'text', 'GREGORIAN'],
    ['method', {}, 'text', 'PUBLISH'],
    ['refresh-interval', {}, 'duration', limits.refreshInterval],
    ['x-published-ttl', {}, 'unknown', limits.refreshInterval],
    ...(zone === undefined ? [] : [['x-wr-timezone', {}, 'unknown', zone] as JcalProperty]),
  ];
}
