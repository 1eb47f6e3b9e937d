/** Finds the results of a planned query in order. */

import { runInTurns, type Steps } from '../../base/async/turns.ts';
import { isProblem } from '../../base/problem.ts';
import type { Account } from '../../mailbox/account/account.ts';
import { keywordsOf } from '../../store/emails/email-keywords.ts';
import { ALL_FOLDERS, type IndexedMessage } from '../../store/emails/email-rows.ts';
import { compareDates, type EmailView } from '../../store/emails/email-view.ts';
import type { AccountContext } from '../core/method.ts';
import { matchesFilter } from '../core/query.ts';
import { type AttachmentOutline, knownOutline, loadOutline } from './attachment-outlines.ts';
import { AttachmentSearch, type Unsearched } from './attachment-search.ts';
import {
  type Candidate,
  type Condition,
  matchesAttachments,
  matchesIndex,
  type ThreadKeywords,
  testsAttachments,
} from './email-filter.ts';
import { type SortKey, sortedIndexes } from './email-sort.ts';
import { queryLimits } from './limits.ts';
import type { QueryPlan } from './query-plan.ts';
import { type Hits, searchTexts } from './text-search.ts';

export interface Result {
  readonly emailId: string;
  readonly threadId: string;
  readonly receivedMs: number;
  /** Empty if the plan is by date. */
  readonly keys: readonly SortKey[];
}

/** Returns whether it needs further results. */
type Visitor = (result: Result) => boolean;

export class QueryRun {
  readonly plan: QueryPlan;
  readonly emails: EmailView;
  /** The state at the start. */
  readonly state: string;
  readonly #context: AccountContext;
  readonly #account: Account;
  readonly #attachments: AttachmentSearch;
  readonly #longThreads = new Map<string, ThreadKeywords>();
  #hits: ReadonlyMap<Condition, Hits> = new Map();
  #hasMissingBody = false;
  /** Set by `test` before it yields: the work that must be done before it goes on. */
  #interlude: (() => Promise<void>) | undefined;

  constructor(context: AccountContext, emails: EmailView, plan: QueryPlan) {
    this.plan = plan;
    this.emails = emails;
    this.state = emails.state('Email');
    this.#context = context;
    this.#account = context.account;
    this.#attachments = new AttachmentSearch(
      context,
      plan.searches.flatMap(({ searchKeys }) => searchKeys),
    );
  }

  /** Known after `searchTexts`. */
  get unsearched(): Readonly<Unsearched> {
    return this.#attachments.unsearched;
  }

  /** Undefined if the results have to be counted. */
  get storedTotal(): number | undefined {
    const { isWholeFolder, folderId } = this.plan;
    const counts = isWholeFolder && this.emails.isComplete(folderId) ? this.emails.storedCounts(folderId) : undefined;
    return this.plan.collapsesThreads ? counts?.totalThreads : counts?.totalEmails;
  }

  /** Whether the results belong to `state`. The mailbox may have changed while the query yielded. */
  async isConsistent(): Promise<boolean> {
    // Searches read the folders themselves, which can be ahead of the index.
    if (this.#hits.size > 0) await this.emails.refresh();
    const isComplete = !this.#hasMissingBody && this.unsearched.pending === 0;
    return isComplete && this.emails.state('Email') === this.state;
  }

  /** Must precede `visit` and `test`. */
  async searchTexts(): Promise<void> {
    this.#hits = await searchTexts(this.#account, this.plan, this.#attachments, () => {
      this.#hasMissingBody = true;
    });
  }

  visit(visitor: Visitor): Promise<void> {
    const threadIds = new Set<string>();
    const collapsing: Visitor = (result) => {
      if (threadIds.has(result.threadId)) return true;
      threadIds.add(result.threadId);
      return visitor(result);
    };
    const chosen = this.plan.collapsesThreads ? collapsing : visitor;
    return this.plan.isByDate
      ? runInTurns(this.#byDate(chosen), this.step)
      : this.#account.slice.throughAlone(ALL_FOLDERS, this.#sorted(chosen), this.step);
  }

  readonly step = async (): Promise<void> => {
    const interlude = this.#interlude;
    this.#interlude = undefined;
    if (interlude !== undefined) await interlude();
    await this.#account.slice.step();
  };

  /** Undefined unless the email with these messages matches the filter. `step` must run whenever it yields. */
  *test(messages: readonly IndexedMessage[]): Steps<Result | undefined> {
    const { comparators, isByDate, usesThreads } = this.plan;
    const [first] = messages;
    if (this.#account.slice.isOver()) yield;
    if (first === undefined) return undefined;
    const { emailId, threadId, receivedMs } = first;
    const email = { first, messages, thread: usesThreads ? yield* this.#threadKeywords(threadId) : undefined };
    try {
      if (!(this.#matchesFilter(email) ?? (yield* this.#matchesUnpacked(email)))) return undefined;
      const keys = isByDate ? [] : comparators.map((comparator) => comparator.keyOf(email));
      return { emailId, threadId, receivedMs, keys };
    } catch (error) {
      // The message was removed after the index had caught up.
      if (!isProblem(error, 'BodyNotFound')) throw error;
      this.#hasMissingBody = true;
      return undefined;
    }
  }

  /** Undefined if the result depends on a winmail.dat that has to be unpacked first. */
  #matchesFilter(email: Candidate, loaded?: AttachmentOutline): boolean | undefined {
    let isOpen = false;
    const isMatch = matchesFilter(this.plan.filter, (condition) => {
      if (!this.#matches(condition, email)) return false;
      if (!testsAttachments(condition)) return true;
      const outline = loaded ?? knownOutline(this.#context, email.first.bodyId);
      isOpen ||= outline === undefined;
      return outline !== undefined && matchesAttachments(condition, outline);
    });
    return isOpen ? undefined : isMatch;
  }

  *#matchesUnpacked(email: Candidate): Steps<boolean> {
    let outline: AttachmentOutline | undefined;
    this.#interlude = async () => {
      outline = await loadOutline(this.#context, email.first);
    };
    yield;
    if (outline === undefined) this.#hasMissingBody = true;
    return outline !== undefined && this.#matchesFilter(email, outline) === true;
  }

  /** Tests all of the condition except its attachment properties. */
  #matches(condition: Condition, email: Candidate): boolean {
    if (!matchesIndex(condition, email)) return false;
    const hits = this.#hits.get(condition);
    return !hits || email.messages.some(({ folderId, uid }) => hits.get(folderId)?.sequenceOf(uid) !== undefined);
  }

  *#byDate(visitor: Visitor): Steps<void> {
    const { isAscending, folderId, subset } = this.plan;
    for (const messages of (yield* this.#fewHits()) ?? this.emails.byDate(isAscending, folderId, subset)) {
      const result = yield* this.test(messages);
      if (result !== undefined && !visitor(result)) return;
    }
  }

  *#sorted(visitor: Visitor): Steps<void> {
    const results: Result[] = [];
    yield* this.#byDate((result) => results.push(result) > 0);
    for (const index of yield* sortedIndexes(results, this.plan.comparators)) {
      if (!visitor(results[index] as Result)) return;
      if (this.#account.slice.isOver()) yield;
    }
  }

  /** The emails that contain a required text, by date. Undefined unless they are few. */
  *#fewHits(): Steps<Iterable<IndexedMessage[]> | undefined> {
    const hits = this.plan.required
      .map((condition) => this.#hits.get(condition))
      .find((each) => each && each.values().reduce((sum, { length }) => sum + length, 0) <= queryLimits.sortedHits);
    if (hits === undefined) return undefined;
    const byEmail = new Map<string, IndexedMessage>();
    for (const [folderId, uids] of hits)
      for (const uid of uids.all) {
        const row = this.emails.message(folderId, uid);
        if (row !== undefined) byEmail.set(row.emailId, row);
        yield;
      }
    const rows = [...byEmail.values()].sort(compareDates);
    if (!this.plan.isAscending) rows.reverse();
    return rows.values().map((row) => (row.hasDuplicates ? this.emails.messagesOf(row.emailId) : [row]));
  }

  *#threadKeywords(threadId: string): Steps<ThreadKeywords> {
    const known = this.#longThreads.get(threadId);
    if (known !== undefined) return known;
    const members = yield* this.emails.threadMembers(threadId);
    const keywords = { some: new Set<string>(), all: new Set(keywordsOf(members[0] ?? [])) };
    for (const messages of members) {
      const own = new Set(keywordsOf(messages));
      for (const name of own) keywords.some.add(name);
      keywords.all = keywords.all.intersection(own);
      if (this.#account.slice.isOver()) yield;
    }
    if (members.length >= queryLimits.longThreadEmails) this.#longThreads.set(threadId, keywords);
    return keywords;
  }
}
