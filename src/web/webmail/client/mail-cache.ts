/**
 * One account's folders, and the conversations that were shown recently. It follows /changes. Changes that the server
 * has not confirmed are an overlay, so a refused one disappears without a rollback.
 */
import { limits } from '../limits.ts';
import { changeCalls, MAILBOX_PROPERTIES, NO_CONTENT, SUMMARY_PROPERTIES, summaryCalls } from './cache-calls.ts';
import { Observable, Value } from './observable.ts';
import { applyPatch, type EmailState, type Patch, STATE_PROPERTIES } from './patches.ts';
import { isJmapError, type Responses } from './responses.ts';
import type { EmailSummary, GetResponse, Invocation, Mailbox, QueryResponse } from './types.ts';

export type Send = (calls: readonly Invocation[]) => Promise<Responses>;

interface Changes {
  readonly newState: string;
  readonly hasMoreChanges: boolean;
  readonly created: readonly string[];
  readonly updated: readonly string[];
  readonly destroyed: readonly string[];
}

interface Thread {
  readonly id: string;
  readonly emailIds: readonly string[];
}

interface CachedThread {
  readonly emailIds: readonly string[];
  isStale: boolean;
  /** With the overlays applied. */
  shown?: { readonly version: number; readonly emails: readonly EmailSummary[] };
}

/** A thread as the offline store has it. */
export interface KeptThread {
  readonly id: string;
  readonly emails: readonly EmailSummary[];
}

/** False if only the email's folders and keywords are loaded. */
export function hasContent(email: EmailSummary | undefined): boolean {
  return Boolean(email?.receivedAt);
}

const foldersOf = ({ mailboxIds }: EmailState): string => Object.keys(mailboxIds).sort().join();
const totalsOf = (mailboxes: readonly Mailbox[]): string => mailboxes.map(({ totalEmails }) => totalEmails).join();

export function batches<T>(items: readonly T[]): T[][] {
  const size = limits.batchIds;
  return Array.from({ length: Math.ceil(items.length / size) }, (_, n) => items.slice(n * size, (n + 1) * size));
}

export class MailCache extends Observable {
  readonly accountId: string;
  /** Undefined before the first sync. */
  mailboxes: readonly Mailbox[] | undefined;
  /** Why the latest sync failed. */
  error: unknown;
  /** Increases when a sync finds changed emails. Views then load their part again. */
  revision = 0;
  /** Like `revision`, but unchanged if only keywords have changed. A folder's list runs its query again by it. */
  placementRevision = 0;
  /** The emails that the latest sync has found to be new. */
  readonly created = new Value<readonly EmailState[]>([]);
  /** The arguments of the visible list's query, for the next sync. A hidden list does not renew them. */
  shownQuery: (() => object) | undefined;
  /** Whether new emails are announced, and so need their content even without a visible list. */
  announcesEmails = (): boolean => false;
  /** The query of the latest sync, until the list takes it. */
  #prefetched: { readonly key: string; readonly responses: Responses } | undefined;
  readonly #send: Send;
  readonly #emails = new Map<string, EmailSummary>();
  /** Least recently loaded first. A stale thread is shown until it has been loaded again. */
  readonly #threads = new Map<string, CachedThread>();
  readonly #overlays = new Set<ReadonlyMap<string, Patch>>();
  /** Emails that may have missed a change, because /changes was not available. */
  #staleEmails = new WeakSet<EmailSummary>();
  #state: string | undefined;
  /** The state in which `mailboxes` were read. */
  mailboxState: string | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #expectsMoves = false;
  #waitingSync: Promise<void> | undefined;

  constructor(accountId: string, send: Send) {
    super();
    this.accountId = accountId;
    this.#send = send;
  }

  mailbox(id: string | undefined): Mailbox | undefined {
    return this.mailboxes?.find((mailbox) => mailbox.id === id);
  }

  withRole(role: string): Mailbox | undefined {
    return this.mailboxes?.find((mailbox) => mailbox.role === role);
  }

  /** Oldest first. Undefined if it is not loaded, and empty if it does not exist. */
  thread(threadId: string): readonly EmailSummary[] | undefined {
    const thread = this.#threads.get(threadId);
    if (thread === undefined) return undefined;
    // One render asks for each thread many times.
    if (thread.shown?.version !== this.version) {
      let emails = thread.emailIds.flatMap((id) => this.#emails.get(id) ?? []);
      for (const patches of this.#overlays)
        emails = emails.map((email) => (patches.has(email.id) ? applyPatch(email, patches.get(email.id)!) : email));
      thread.shown = { version: this.version, emails };
    }
    return thread.isStale && thread.shown.emails.length === 0 ? undefined : thread.shown.emails;
  }

  /** The loaded emails of a folder. */
  emailsIn(folderId: string): EmailSummary[] {
    const emails = this.#threads.keys().flatMap((id) => this.thread(id) ?? []);
    return emails.filter(({ mailboxIds }) => mailboxIds[folderId]).toArray();
  }

  /** Without the overlays, which the server has not confirmed. */
  keptThreads(threadIds: readonly string[]): KeptThread[] {
    return threadIds.flatMap((id) => {
      const emails = this.#threads.get(id)?.emailIds.flatMap((each) => this.#emails.get(each) ?? []);
      return emails ? [{ id, emails }] : [];
    });
  }

  /** They are shown until the server can be asked again. */
  restoreThreads(threads: readonly KeptThread[]): void {
    for (const { id, emails } of threads.filter((each) => !this.#threads.has(each.id))) {
      this.#threads.set(id, { emailIds: emails.map((email) => email.id), isStale: true });
      for (const email of emails) {
        this.#emails.set(email.id, email);
        this.#staleEmails.add(email);
      }
    }
    this.notify();
  }

  /** Shows the patches, by email id, until the returned function is called. */
  overlay(patches: ReadonlyMap<string, Patch>): () => void {
    this.#overlays.add(patches);
    this.notify();
    return () => {
      this.#overlays.delete(patches);
      this.notify();
    };
  }

  /** Adds the account's id to each call. */
  request(...calls: Invocation[]): Promise<Responses> {
    return this.#send(calls.map(([name, args, id]) => [name, { accountId: this.accountId, ...args }, id]));
  }

  async call<T>(method: string, args: object): Promise<T> {
    return (await this.request([method, args, 'call'])).get<T>('call');
  }

  /** Reads any number of objects from the server, without caching them. */
  async getAll<T>(type: string, ids: readonly string[], properties: readonly string[]): Promise<T[]> {
    const found: T[] = [];
    for (const batch of batches(ids))
      found.push(...(await this.call<GetResponse<T>>(`${type}/get`, { ids: batch, properties })).list);
    return found;
  }

  /** The result of this query if the latest sync has run it, and has left few of its emails to load. */
  async prefetchedPage(args: object) {
    const prefetched = this.#prefetched;
    this.#prefetched = undefined;
    if (prefetched?.key !== JSON.stringify(args)) return undefined;
    const { ids, ...page } = prefetched.responses.get<QueryResponse>('query');
    const missing = ids.filter((id) => !this.#emails.has(id));
    if (missing.length > limits.pageRows) return undefined;
    if (missing.length > 0)
      await this.#enqueue(async () => this.#adopt(await this.request(...summaryCalls({ ids: missing }))));
    return { ...page, rows: ids.flatMap((id) => this.#emails.get(id) ?? []) };
  }

  /** Stores the responses to `summaryCalls`. A thread that has further emails is completed when it is shown. */
  #adopt(responses: Responses): void {
    const threads = responses.get<GetResponse<Thread>>('threads').list;
    const listed = new Set(threads.flatMap(({ emailIds }) => emailIds));
    for (const email of responses.get<GetResponse<EmailSummary>>('created').list)
      if (listed.has(email.id)) this.#emails.set(email.id, email);
    for (const { id, emailIds } of threads)
      this.#threads.set(id, { emailIds, isStale: !emailIds.every((each) => this.#emails.has(each)) });
    this.#keep(threads.map(({ id }) => id));
  }

  /** With `rowIds`, only those emails and each thread's newest get content, for which the server reads the message. */
  loadThreads(threadIds: readonly string[], rowIds?: readonly string[]): Promise<void> {
    return this.#enqueue(async () => {
      const missing = threadIds.filter((id) => this.#threads.get(id)?.isStale ?? true);
      const loaded = await this.getAll<Thread>('Thread', missing, ['emailIds']);
      const current = threadIds.filter((id) => !missing.includes(id)).map((id) => this.thread(id)!.map(({ id }) => id));
      const threads = [...loaded.map(({ emailIds }) => emailIds), ...current];
      const shownIds = rowIds ? [...rowIds, ...threads.flatMap((ids) => ids.slice(-limits.rowEmails))] : threads.flat();
      const emailIds = threads.flat();
      const { kept, fetched } = await this.#loadEmails(emailIds, new Set(shownIds));
      for (const id of missing) this.#evict(id);
      // An email that the server did not return would otherwise wait for its content forever.
      for (const id of emailIds) this.#emails.delete(id);
      for (const email of [...kept, ...fetched]) this.#emails.set(email.id, email);
      for (const { id, emailIds } of loaded) this.#threads.set(id, { emailIds, isStale: false });
      this.#keep(threadIds);
      if (missing.length > 0 || kept.length < emailIds.length) this.notify();
    });
  }

  /** Content never changes, so a stale email needs only its state. */
  async #loadEmails(ids: readonly string[], shownIds: ReadonlySet<string>) {
    const needs = Object.groupBy(ids, (id) => {
      const cached = this.#emails.get(id);
      if (shownIds.has(id) && !hasContent(cached)) return 'content';
      return cached && !this.#staleEmails.has(cached) ? 'nothing' : 'state';
    });
    const found = await Promise.all([
      this.getAll<EmailSummary>('Email', needs.content ?? [], SUMMARY_PROPERTIES),
      this.getAll<EmailState>('Email', needs.state ?? [], STATE_PROPERTIES),
    ]);
    return {
      kept: (needs.nothing ?? []).map((id) => this.#emails.get(id)!),
      fetched: found.flat().map((email) => ({ ...NO_CONTENT, ...this.#emails.get(email.id), ...email })),
    };
  }

  /**
   * Resolves when the cache has every change from before this call, or `error` is set. With `expectsMoves`, the same
   * request loads what the visible list will need if emails have arrived or moved.
   */
  sync(expectsMoves = false): Promise<void> {
    this.#expectsMoves ||= expectsMoves;
    this.#waitingSync ??= this.#enqueue(async () => {
      this.#waitingSync = undefined;
      try {
        await this.#sync();
        // Views that failed during the same outage try again.
        if (this.error !== undefined) this.#outdateViews();
        this.error = undefined;
      } catch (error) {
        this.error = error;
      }
      this.notify();
    });
    return this.#waitingSync;
  }

  /**
   * Syncs after a pushed change, unless its states are already known, as they usually are after the page's own write.
   * While a change is saved in several batches, only new mail causes a sync. Each batch would cause one otherwise.
   */
  async syncTo(states: Readonly<Record<string, string>>): Promise<void> {
    const isSavingBatches = (): boolean => this.#overlays.values().some(({ size }) => size > limits.batchIds);
    while (!('EmailDelivery' in states) && isSavingBatches()) await this.nextChange();
    await this.#queue;
    const { Email = this.#state, Mailbox = this.mailboxState } = states;
    if (Email !== this.#state || Mailbox !== this.mailboxState || this.error !== undefined)
      await this.sync('Thread' in states);
  }

  #outdateViews(): void {
    this.revision++;
    this.placementRevision++;
  }

  /** Loads and syncs take turns. Otherwise a slow load could store an email whose change a sync has just skipped. */
  #enqueue(work: () => Promise<void>): Promise<void> {
    const result = this.#queue.then(work);
    this.#queue = Promise.allSettled([result]);
    return result;
  }

  async #sync(): Promise<void> {
    const query = this.#expectsMoves ? this.shownQuery?.() : undefined;
    [this.shownQuery, this.#prefetched, this.#expectsMoves] = [undefined, undefined, false];
    // During an import, most new emails are never shown.
    const readsContent =
      (query !== undefined || this.announcesEmails()) && this.created.value.length <= limits.pageRows;
    const responses = await this.request(
      ['Email/get', { ids: [], properties: ['id'] }, 'state'],
      ...(this.#state === undefined ? [] : changeCalls(this.#state, readsContent)),
      ['Mailbox/get', { ids: null, properties: MAILBOX_PROPERTIES }, 'mailboxes'],
      ...(query ? [['Email/query', query, 'query'] as const] : []),
    );
    const { list, state } = responses.get<GetResponse<Mailbox>>('mailboxes');
    // An email that was loaded after its move already has its new folders, so only the counts show that move.
    if (totalsOf(list) !== totalsOf(this.mailboxes ?? [])) this.placementRevision++;
    [this.mailboxes, this.mailboxState] = [list, state];
    try {
      if (this.#state !== undefined && !responses.get<Changes>('changes').hasMoreChanges) {
        this.#prefetched = query && { key: JSON.stringify(query), responses };
        return this.#apply(responses, readsContent);
      }
    } catch (error) {
      if (!isJmapError(error, 'cannotCalculateChanges')) throw error;
    }
    this.#state = responses.get<GetResponse<never>>('state').state;
    this.#staleEmails = new WeakSet(this.#emails.values());
    for (const thread of this.#threads.values()) thread.isStale = true;
    this.#outdateViews();
  }

  #apply(responses: Responses, hasContents: boolean): void {
    const { newState, destroyed } = responses.get<Changes>('changes');
    for (const email of ['created', 'updated'].flatMap((list) => responses.get<GetResponse<EmailState>>(list).list)) {
      const [cached, thread] = [this.#emails.get(email.id), this.#threads.get(email.threadId)];
      if (cached === undefined || foldersOf(cached) !== foldersOf(email)) this.placementRevision++;
      if (cached) this.#emails.set(email.id, { ...cached, ...email });
      else if (thread) thread.isStale = true;
    }
    if (hasContents) this.#adopt(responses);
    for (const id of destroyed) this.#emails.delete(id);
    if (destroyed.length > 0) this.placementRevision++;
    if (newState !== this.#state) this.revision++;
    this.#state = newState;
    this.created.set(responses.get<GetResponse<EmailState>>('created').list);
  }

  /** Marks these threads as the most recent, and evicts others while the cache is too large. */
  #keep(threadIds: readonly string[]): void {
    for (const id of threadIds) {
      const thread = this.#threads.get(id) ?? { emailIds: [], isStale: false };
      this.#threads.delete(id);
      this.#threads.set(id, thread);
    }
    for (const id of this.#threads.keys()) {
      const { size } = this.#threads;
      if (Math.max(this.#emails.size, size) <= limits.cachedEmails || size <= limits.keptThreads) break;
      this.#evict(id);
    }
  }

  #evict(threadId: string): void {
    for (const id of this.#threads.get(threadId)?.emailIds ?? []) this.#emails.delete(id);
    this.#threads.delete(threadId);
  }
}
