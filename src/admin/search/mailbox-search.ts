/**
 * Runs a search through all storage groups. It lists the mailboxes by GUID, and then finds, exports and deletes page by
 * page. After a failover it repeats the last request. A mailbox that has moved is searched again in the next round,
 * from its start, because its cursor means nothing in another storage group.
 */
import { present } from '../../base/assert.ts';
import { Semaphore } from '../../base/async/semaphore.ts';
import { isProblem, type Problem } from '../../base/problem.ts';
import type { Method, ResponseOf } from '../../base/wire/method.ts';
import { searchLimits } from '../../copy-api/limits.ts';
import {
  type Cursor,
  type MailboxMatches,
  type Match,
  searchMethods,
} from '../../copy-api/mailboxes/search-methods.ts';
import type { AdminContext } from '../context.ts';
import { isUnanswered } from '../unreachable-errors.ts';
import { mailboxSearchLimits as limits } from './limits.ts';
import type { MailboxResult, SearchOrder, SearchResult } from './search-order.ts';
import { mailboxErrors, SearchTally } from './search-tally.ts';

export interface MatchWriter {
  /** Leaves no file if `pieces` throws. */
  write(mailbox: MailboxMatches, match: Match, pieces: AsyncIterable<Buffer>): Promise<void>;
  /** Removes what was written for this mailbox. */
  discard(guid: string): Promise<void>;
}

export interface SearchPort {
  readonly ask: AdminContext['askActiveCopy'];
  readonly pause: (delayMs: number) => Promise<void>;
  readonly onProgress: (line: string) => void;
  readonly writer?: MatchWriter;
}

interface Removal {
  readonly entry: MailboxResult;
  readonly folderId: number;
  readonly uids: readonly number[];
  /** The messages are deleted items already, and are only hidden from their user. */
  readonly wereDeleted: boolean;
}

/** Errors that concern one message, and not its storage group. */
const MESSAGE_ERRORS: ReadonlySet<string> = new Set(['MessageNotFound', 'BodyNotFound', 'BodyDamaged']);

export class MailboxSearch {
  readonly #order: SearchOrder;
  readonly #port: SearchPort;
  /** Undefined if all mailboxes are searched. */
  readonly #named: SearchOrder['several'];
  readonly #tally = new SearchTally();
  readonly #failedGroups = new Map<string, Problem>();
  /** The mailboxes of the next round: their storage groups by GUID. */
  readonly #pending = new Map<string, string>();
  readonly #searched = new Set<string>();
  #listed = 0;
  #reportedPercent = -1;

  constructor(order: SearchOrder, port: SearchPort) {
    this.#order = order;
    this.#port = port;
    this.#named = order.several ?? (order.only && [order.only]);
  }

  async run(): Promise<SearchResult> {
    const { storageGroups, maxRows } = this.#order;
    if (this.#named === undefined) await this.#inEach(storageGroups, (storageGroup) => this.#list(storageGroup));
    else for (const { guid, storageGroup } of this.#named) this.#pending.set(guid, storageGroup);
    this.#listed = this.#pending.size;
    for (let round = 1; round <= limits.attempts && this.#pending.size > 0; round++) {
      // In the last moment of a move, each of its two storage groups refers to the other.
      if (round > 2) await this.#port.pause(limits.pauseMs);
      const guids = Map.groupBy(this.#pending.keys(), (guid) => this.#pending.get(guid) ?? '');
      this.#pending.clear();
      await this.#inEach([...guids.keys()], (storageGroup) =>
        this.#search(storageGroup, guids.get(storageGroup) ?? []),
      );
      for (const guid of this.#pending.keys()) {
        this.#tally.restart(guid, round === limits.attempts ? mailboxErrors.moving : null);
        this.#searched.delete(guid);
        await this.#port.writer?.discard(guid);
      }
    }
    const failedGroups = [...this.#failedGroups].map(([storageGroup, { message }]) => ({
      storageGroup,
      reason: message,
    }));
    return { ...this.#tally.result(this.#searched.size, maxRows), failedGroups };
  }

  /** A failed storage group does not stop the others. Any other error is thrown once all work has ended. */
  async #inEach(storageGroups: readonly string[], work: (storageGroup: string) => Promise<void>): Promise<void> {
    const slots = new Semaphore(limits.groupsAtOnce);
    const usable = storageGroups.filter((name) => !this.#failedGroups.has(name));
    for (const result of await Promise.allSettled(usable.map((name) => slots.run(() => work(name)))))
      if (result.status === 'rejected' && !this.#failedGroups.values().some((each) => each === result.reason))
        throw result.reason;
  }

  async #beginPurge(storageGroup: string, guid?: string): Promise<void> {
    const { deletes, criteria } = this.#order;
    if (deletes) await this.#ask(storageGroup, searchMethods.beginPurge, { guid, criteria });
  }

  async #list(storageGroup: string): Promise<void> {
    await this.#beginPurge(storageGroup);
    for (let afterId: number | null = 0; afterId !== null;) {
      const page: ResponseOf<typeof searchMethods.list> = await this.#ask(storageGroup, searchMethods.list, {
        afterId,
      });
      for (const { guid, elsewhere } of page.mailboxes) {
        if (elsewhere === undefined) this.#pending.set(guid, storageGroup);
        else if (!this.#pending.has(guid) && this.#order.storageGroups.includes(elsewhere))
          this.#pending.set(guid, elsewhere);
      }
      afterId = page.nextId;
    }
  }

  async #search(storageGroup: string, all: readonly string[]): Promise<void> {
    if (this.#named !== undefined) for (const guid of all) await this.#beginPurge(storageGroup, guid);
    let cursor: Cursor = null;
    for (let done = 0; done < all.length;) {
      const guids = all.slice(done, done + searchLimits.pageMailboxes);
      const page: ResponseOf<typeof searchMethods.find> = await this.#ask(storageGroup, searchMethods.find, {
        guids,
        cursor,
        criteria: this.#order.criteria,
      });
      const removals: Removal[] = [];
      for (const mailbox of page.mailboxes) removals.push(...(await this.#take(storageGroup, mailbox)));
      if (this.#order.deletes && removals.length > 0) await this.#remove(storageGroup, removals);
      for (const guid of guids.slice(0, page.finished)) this.#searched.add(guid);
      this.#reportProgress();
      done += page.finished;
      cursor = page.cursor;
    }
  }

  /** Counts and exports the matches. Returns those that may be deleted. */
  async #take(storageGroup: string, mailbox: MailboxMatches): Promise<readonly Removal[]> {
    const { matches: certain, unsearchable = [] } = mailbox;
    const taken = this.#order.includesUnsearchable ? [...certain, ...unsearchable] : certain;
    const entry = this.#tally.add(storageGroup, mailbox, taken);
    if (mailbox.elsewhere !== undefined) this.#pending.set(mailbox.guid, mailbox.elsewhere);
    const removable: Match[] = [];
    for (const match of taken) {
      try {
        await this.#port.writer?.write(mailbox, match, this.#pieces(storageGroup, mailbox.guid, match));
        if (!mailbox.isRemoved && certain.includes(match)) removable.push(match);
      } catch (error) {
        if (!isProblem(error) || !MESSAGE_ERRORS.has(error.code)) throw error;
        entry.error = mailboxErrors.notExported;
      }
    }
    return [...Map.groupBy(removable, ({ folderId, isDeleted }) => `${folderId} ${isDeleted}`).values()].map(
      (matches) => {
        const { folderId, isDeleted } = present(matches[0], 'A group has a member');
        return { entry, folderId, uids: matches.map(({ uid }) => uid), wereDeleted: isDeleted };
      },
    );
  }

  async *#pieces(storageGroup: string, guid: string, { folderId, uid, sizeBytes }: Match): AsyncGenerator<Buffer> {
    for (let start = 0; start < sizeBytes;) {
      const piece = await this.#ask(storageGroup, searchMethods.read, { guid, folderId, uid, start });
      start += piece.length;
      yield piece;
    }
  }

  async #remove(storageGroup: string, removals: readonly Removal[]): Promise<void> {
    const folders = removals.map(({ entry: { guid }, folderId, uids }) => ({ guid, folderId, uids }));
    const results = await this.#ask(storageGroup, searchMethods.remove, { folders });
    for (const [index, { entry, uids, wereDeleted }] of removals.entries()) {
      const { deleted, hasNoRetention, elsewhere } = present(results[index], 'Each folder has a result');
      entry.deleted += wereDeleted ? 0 : deleted;
      entry.recoverable += wereDeleted ? 0 : deleted;
      if (elsewhere !== undefined) this.#pending.set(entry.guid, elsewhere);
      else if (deleted < uids.length) entry.error = mailboxErrors[hasNoRetention ? 'noRetention' : 'notDeleted'];
    }
  }

  async #ask<Q, A>(storageGroup: string, method: Method<Q, A>, request: NoInfer<Q>): Promise<A> {
    for (let attempts = 0; ; await this.#port.pause(limits.pauseMs)) {
      try {
        return await this.#port.ask(storageGroup, method, request);
      } catch (error) {
        if (!isProblem(error) || MESSAGE_ERRORS.has(error.code)) throw error;
        const isFirst = attempts === 0;
        attempts += error.code === 'TimedOut' ? limits.attemptsPerTimeout : 1;
        if (attempts >= limits.attempts || !mayRecover(error)) {
          this.#failedGroups.set(storageGroup, error);
          throw error;
        }
        if (isFirst) this.#port.onProgress(`Waiting for ${storageGroup}, which does not respond`);
      }
    }
  }

  #reportProgress(): void {
    const percent = Math.floor((100 * this.#searched.size) / this.#listed);
    if (percent <= this.#reportedPercent || percent === 100) return;
    this.#reportedPercent = percent;
    this.#port.onProgress(`Searched ${this.#searched.size} of ${this.#listed} mailboxes`);
  }
}

function mayRecover(problem: Problem): boolean {
  return problem.temporary || isUnanswered(problem);
}
