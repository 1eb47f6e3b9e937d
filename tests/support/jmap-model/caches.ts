/** The caches that one client keeps by /changes and Email/queryChanges, and their comparison with the server. */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { Random } from '../../../src/base/random.ts';
import { expectedRecords, firstDifference } from '../../../src/jmap/testing/expected-records.ts';
import {
  FOLLOWED_TYPES,
  type FollowedType,
  Follower,
  type Records,
  succeeded,
} from '../../../src/jmap/testing/follower.ts';
import type { Json } from '../../../src/jmap/testing/jmap-world.ts';
import { oneOf } from '../../../src/sim/faults/fault.ts';
import type { Client } from './client.ts';

/** A cache is updated after one step in so many, on average. */
const LAGS = [1, 3, 10];
const PAGE_SIZES = [1, 2, 5, 500];
const COUNTS = ['totalEmails', 'unreadEmails', 'totalThreads', 'unreadThreads'];

interface Cache {
  readonly type: FollowedType;
  readonly lag: number;
  /** Something has happened since its last update that justifies `cannotCalculateChanges`. */
  mayReload: boolean;
  /** Compares it with the server if it has caught up, which `isFinal` demands. */
  update(current: Records, isFinal: boolean): Promise<void>;
}

export class Caches {
  readonly #client: Client;
  readonly #random: Random;
  readonly #caches: readonly Cache[];
  readonly #downloads = new Map<string, string | undefined>();

  constructor(client: Client, random: Random, inboxId: string) {
    this.#client = client;
    this.#random = random;
    this.#caches = LAGS.flatMap((lag) => [
      ...FOLLOWED_TYPES.map((type) => this.#recordCache(type, lag)),
      this.#queryCache(anyQuery(random, inboxId), lag),
    ]);
  }

  allowReload(): void {
    for (const cache of this.#caches) cache.mayReload = true;
  }

  /** Compares JMAP with what the client has fetched by IMAP, and the caches with JMAP. */
  async check(isFinal: boolean): Promise<void> {
    const { folders, jmap } = this.#client;
    if (folders.length === 0) return assert.equal((await jmap('Mailbox/get', {})).type, 'accountNotFound');
    const expected = expectedRecords(folders);
    for (const type of FOLLOWED_TYPES) {
      const fresh = new Follower(type, jmap, assert.fail);
      await loadAndFollow(fresh);
      assert.equal(firstDifference(type, fresh.records, expected[type]), undefined);
      for (const cache of this.#caches.filter((each) => each.type === type)) {
        if (!isFinal && this.#random.below(cache.lag) > 0) continue;
        await cache.update(fresh.records, isFinal);
        cache.mayReload = false;
      }
    }
    if (isFinal) this.#downloads.clear();
    for (const { emailId, text } of folders.flatMap(({ messages }) => messages))
      if (expected.Email.has(emailId)) assert.equal(await this.#download(emailId), text);
  }

  async #download(id: string): Promise<string | undefined> {
    const { jmap, user, owner } = this.#client;
    if (!this.#downloads.has(id)) {
      const [{ blobId }] = succeeded(await jmap('Email/get', { ids: [id], properties: ['blobId'] })).list;
      this.#downloads.set(id, (await user.download(blobId, owner.accountId))?.toString('latin1'));
    }
    return this.#downloads.get(id);
  }

  #recordCache(type: FollowedType, lag: number): Cache {
    const follower = new Follower(type, this.#client.jmap, (state) =>
      assert(cache.mayReload, `${type}/changes refuses ${state}`),
    );
    /** What the server had at each pause since the cache last caught up. */
    const paused: Records[] = [];
    const update: Cache['update'] = async (current, isFinal) => {
      // A client may pause between two pages, while the mailbox keeps changing.
      while (!(await follower.step(oneOf(this.#random, PAGE_SIZES))))
        if (!isFinal && this.#random.below(3) === 0) return void paused.push(current);
      // After its first pause, the cache has fetched records that were newer than its state.
      const interim = paused.splice(0).slice(1);
      if (type === 'Mailbox') dropInterimValues(follower.records, current, interim);
      assert.deepEqual(follower.records, current);
    };
    const cache: Cache = { type, lag, mayReload: false, update };
    return cache;
  }

  #queryCache(query: object, lag: number): Cache {
    const { jmap } = this.#client;
    let known: Json;
    const update = async (): Promise<void> => {
      const changes = known && (await jmap('Email/queryChanges', { ...query, sinceQueryState: known.queryState }));
      const current = succeeded(await jmap('Email/query', query));
      if (changes && !(changes.type === 'cannotCalculateChanges' && cache.mayReload)) {
        const { removed, added, total, newQueryState } = succeeded(changes);
        const ids = known.ids.filter((id: string) => !removed.includes(id));
        for (const { id, index } of added) ids.splice(index, 0, id);
        assert.deepEqual(
          [query, ids, total, newQueryState],
          [query, current.ids, current.ids.length, current.queryState],
        );
      }
      known = current;
    };
    const cache: Cache = { type: 'Email', lag, mayReload: false, update };
    return cache;
  }
}

/** A load has estimated counts while the index is incomplete. The changes that follow must correct them. */
export async function loadAndFollow(follower: Follower): Promise<void> {
  await follower.catchUp();
  await follower.catchUp();
}

function anyQuery(random: Random, inboxId: string): object {
  const filters = [
    {},
    { inMailbox: inboxId },
    { inMailboxOtherThan: [inboxId] },
    { notKeyword: '$seen' },
    { someInThreadHaveKeyword: '$flagged' },
  ];
  const sorts = [
    { property: 'receivedAt' },
    { property: 'receivedAt' },
    { property: 'size' },
    { property: 'hasKeyword', keyword: 'work' },
  ];
  return {
    filter: oneOf(random, filters),
    sort: [{ ...oneOf(random, sorts), isAscending: random.below(2) === 0 }],
    collapseThreads: random.below(2) === 0,
    calculateTotal: true,
  };
}

/** Mailbox/changes does not report a property that was changed and changed back (docs/reference/jmap-queries.md). */
function dropInterimValues(cached: Map<string, Json>, current: Records, interim: readonly Records[]): void {
  for (const [id, record] of cached)
    for (const [name, value] of Object.entries(current.get(id) ?? {})) {
      const isInterim = interim.some((each) => isDeepStrictEqual(each.get(id)?.[name], record[name]));
      if (isInterim && name in record && !COUNTS.includes(name)) record[name] = value;
    }
}
