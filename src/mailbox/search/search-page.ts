/** One page of a search through mailboxes, bounded in time and size. Its cursor is valid on every copy. */
import { runInTurns } from '../../base/async/turns.ts';
import type { Clock } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import type { RequestOf, ResponseOf } from '../../base/wire/method.ts';
import { searchLimits as limits } from '../../copy-api/limits.ts';
import type { Cursor, MailboxMatches, Match, searchMethods } from '../../copy-api/mailboxes/search-methods.ts';
import type { Discovery, Item } from '../../store/discovery/discovery.ts';
import { ItemMatcher } from './item-matcher.ts';
import type { SearchTurns } from './search-turns.ts';

type FindRequest = RequestOf<typeof searchMethods.find>;

interface Found {
  readonly matches: Match[];
  readonly unsearchable: Match[];
  unreadable: number;
}

export class SearchPage {
  readonly #discovery: Discovery;
  readonly #request: FindRequest;
  readonly #step: () => Promise<void>;
  readonly #matcher: ItemMatcher;
  readonly #clock: Clock;
  #endMs: number | undefined;
  #matches = 0;

  constructor(discovery: Discovery, turns: SearchTurns, request: FindRequest) {
    this.#discovery = discovery;
    this.#request = request;
    this.#step = turns.begin(discovery);
    this.#matcher = new ItemMatcher({ discovery, step: this.#step, turns }, request.criteria);
    this.#clock = turns.clock;
  }

  async find(): Promise<ResponseOf<typeof searchMethods.find>> {
    const { guids, domains } = this.#request;
    const mailboxes: MailboxMatches[] = [];
    for (const [finished, guid] of guids.entries()) {
      await this.#step();
      const mailbox = this.#discovery.mailbox(guid);
      if (mailbox === undefined || !this.#discovery.isVisible(mailbox, domains)) continue;
      const { id, address, isRemoved, elsewhere } = mailbox;
      const found: Found = { matches: [], unsearchable: [], unreadable: 0 };
      const start = finished === 0 ? this.#request.cursor : null;
      const cursor = elsewhere === undefined ? await this.#searchMailbox(id, start, found) : null;
      if (elsewhere !== undefined || found.matches.length + found.unsearchable.length + found.unreadable > 0)
        mailboxes.push({ guid, address, isRemoved, elsewhere, ...found });
      if (cursor !== null) return { mailboxes, finished, cursor };
    }
    return { mailboxes, finished: guids.length, cursor: null };
  }

  async #searchMailbox(mailboxId: number, start: Cursor, found: Found): Promise<Cursor> {
    const folderIds = start?.folderIds ?? (await runInTurns(this.#discovery.folderIds(mailboxId), this.#step));
    for (const [index, folderId] of folderIds.entries()) {
      await this.#step();
      await this.#matcher.enter(this.#discovery.folder(mailboxId, folderId));
      for (const item of this.#items(mailboxId, folderId, index === 0 ? (start?.afterUid ?? 0) : 0)) {
        if (!(await this.#test(item, found))) return { folderIds: folderIds.slice(index), afterUid: item.uid - 1 };
        if (this.#isFull()) return { folderIds: folderIds.slice(index), afterUid: item.uid };
        await this.#step();
      }
    }
    return null;
  }

  /** The time counts from the first item. Otherwise a slow answer of the index would leave one item for each page. */
  #isFull(): boolean {
    const nowMs = this.#clock.monotonicMs();
    this.#endMs ??= nowMs + limits.pageMs;
    return this.#matches >= limits.pageMatches || nowMs >= this.#endMs;
  }

  *#items(mailboxId: number, folderId: number, afterUid: number): Generator<Item> {
    for (let after: number | undefined = afterUid; after !== undefined;) {
      const items = this.#discovery.items(mailboxId, folderId, after, limits.rowsPerRead);
      yield* items;
      after = items[limits.rowsPerRead - 1]?.uid;
    }
  }

  /** Returns false if the next page has to begin with this item. */
  async #test(item: Item, found: Found): Promise<boolean> {
    try {
      const verdict = await this.#matcher.match(item);
      if (verdict === undefined) return true;
      found[verdict.isUnsearchable ? 'unsearchable' : 'matches'].push(verdict.match);
      this.#matches += 1;
    } catch (error) {
      if (isProblem(error, 'AttachmentsPending')) return false;
      // The item has been purged since its row was read.
      if (isProblem(error, 'BodyNotFound')) return true;
      if (!isProblem(error, 'BodyDamaged') && !isProblem(error, 'SearchFailed')) throw error;
      found.unreadable += 1;
    }
    return true;
  }
}
