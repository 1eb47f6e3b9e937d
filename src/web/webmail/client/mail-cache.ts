/**
 * One account's folders, and the conversations that were shown recently. It follows /changes. Changes that the server
 * has not confirmed are an overlay, so a refused one disappears without a rollback.
 */
import { limits } from '../limits.ts';
import { Observable } from './observable.ts';
import { applyPatch, type EmailState, type Patch, STATE_PROPERTIES } from './patches.ts';
import { isJmapError, type Responses } from './responses.ts';
import type { EmailSummary, GetResponse, Invocation, Mailbox } from './types.ts';

export type Send = (calls: readonly Invocation[]) => Promise<Responses>;

interface Changes {
  readonly newState: string;
  readonly hasMoreChanges: boolean;
  readonly created: readonly string[];
  readonly updated: readonly string[];
  readonly destroyed: readonly string[];
}

const SUMMARY_PROPERTIES = [...STATE_PROPERTIES, 'from', 'to', 'subject', 'receivedAt', 'preview', 'hasAttachment'];

export function batches<T>(items: readonly T[]): T[][] {
  const size = limits.batchIds;
  return Array.from({ length: Math.ceil(items.length / size) }, (_, n) => items.slice(n * size, (n + 1) * size));
}

export class MailCache extends Observable {
  readonly accountId: string;
  /** Undefined before the first sync. */
  mailboxes: readonly Mailbox[] | undefined;
  /** Of the latest sync. */
  error: unknown;
  /** Increases when a sync finds changed emails. Views then load their part again. */
  revision = 0;
  readonly #send: Send;
  readonly #emails = new Map<string, EmailSummary>();
  /** Least recently loaded first. A stale thread is shown until it has been loaded again. */
  readonly #threads = new Map<string, { emailIds: readonly string[]; isStale: boolean }>();
  readonly #overlays = new Set<ReadonlyMap<string, Patch>>();
  /** Emails that may have missed a change, because /changes was not available. */
  #staleEmails = new WeakSet<EmailSummary>();
  #state: string | undefined;
  #queue: Promise<unknown> = Promise.resolve();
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
  thread(threadId: string): EmailSummary[] | undefined {
    const thread = this.#threads.get(threadId);
    const emails = thread?.emailIds.flatMap((id) => this.#emails.get(id) ?? []);
    if (thread?.isStale && emails?.length === 0) return undefined;
    return emails?.map((email) =>
      [...this.#overlays].reduce((result, patches) => applyPatch(result, patches.get(email.id) ?? {}), email),
    );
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

  loadThreads(threadIds: readonly string[]): Promise<void> {
    return this.#enqueue(async () => {
      const missing = threadIds.filter((id) => this.#threads.get(id)?.isStale ?? true);
      const threads = await this.getAll<{ id: string; emailIds: string[] }>('Thread', missing, ['emailIds']);
      const emailIds = threads.flatMap((thread) => thread.emailIds);
      const isCurrent = (id: string): boolean => this.#emails.has(id) && !this.#staleEmails.has(this.#emails.get(id)!);
      const fetched = await this.getAll<EmailSummary>(
        'Email',
        emailIds.filter((id) => !isCurrent(id)),
        SUMMARY_PROPERTIES,
      );
      const emails = [...emailIds.filter(isCurrent).map((id) => this.#emails.get(id)!), ...fetched];
      for (const id of missing) this.#evict(id);
      for (const email of emails) this.#emails.set(email.id, email);
      for (const thread of threads) this.#threads.set(thread.id, { emailIds: thread.emailIds, isStale: false });
      this.#keep(threadIds);
      if (missing.length > 0) this.notify();
    });
  }

  /** Resolves when the cache has every change from before this call, or `error` is set. */
  sync(): Promise<void> {
    this.#waitingSync ??= this.#enqueue(async () => {
      this.#waitingSync = undefined;
      try {
        await this.#sync();
        // Views that failed during the same outage try again.
        if (this.error !== undefined) this.revision++;
        this.error = undefined;
      } catch (error) {
        this.error = error;
      }
      this.notify();
    });
    return this.#waitingSync;
  }

  /** Loads and syncs take turns. Otherwise a slow load could store an email whose change a sync has just skipped. */
  #enqueue(work: () => Promise<void>): Promise<void> {
    const result = this.#queue.then(work);
    this.#queue = Promise.allSettled([result]);
    return result;
  }

  async #sync(): Promise<void> {
    const changed = (list: string): Invocation => {
      const ids = { resultOf: 'changes', name: 'Email/changes', path: `/${list}` };
      return ['Email/get', { '#ids': ids, properties: STATE_PROPERTIES }, list];
    };
    const changes: Invocation = ['Email/changes', { sinceState: this.#state, maxChanges: limits.changes }, 'changes'];
    const responses = await this.request(
      ['Email/get', { ids: [], properties: ['id'] }, 'state'],
      ...(this.#state === undefined ? [] : [changes, changed('created'), changed('updated')]),
      ['Mailbox/get', { ids: null }, 'mailboxes'],
    );
    this.mailboxes = responses.get<GetResponse<Mailbox>>('mailboxes').list;
    try {
      if (this.#state !== undefined && !responses.get<Changes>('changes').hasMoreChanges) return this.#apply(responses);
    } catch (error) {
      if (!isJmapError(error, 'cannotCalculateChanges')) throw error;
    }
    this.#state = responses.get<GetResponse<never>>('state').state;
    this.#staleEmails = new WeakSet(this.#emails.values());
    for (const thread of this.#threads.values()) thread.isStale = true;
    this.revision++;
  }

  #apply(responses: Responses): void {
    const { newState, destroyed } = responses.get<Changes>('changes');
    for (const email of ['created', 'updated'].flatMap((list) => responses.get<GetResponse<EmailState>>(list).list)) {
      const [cached, thread] = [this.#emails.get(email.id), this.#threads.get(email.threadId)];
      if (cached) this.#emails.set(email.id, { ...cached, ...email });
      else if (thread) thread.isStale = true;
    }
    for (const id of destroyed) this.#emails.delete(id);
    if (newState !== this.#state) this.revision++;
    this.#state = newState;
  }

  /** Marks these threads as the most recent, and evicts others while the cache is too large. */
  #keep(threadIds: readonly string[]): void {
    for (const id of threadIds) {
      const thread = this.#threads.get(id) ?? { emailIds: [], isStale: false };
      this.#threads.delete(id);
      this.#threads.set(id, thread);
    }
    for (const id of this.#threads.keys()) {
      if (Math.max(this.#emails.size, this.#threads.size) <= limits.cachedEmails || threadIds.includes(id)) break;
      this.#evict(id);
    }
  }

  #evict(threadId: string): void {
    for (const id of this.#threads.get(threadId)?.emailIds ?? []) this.#emails.delete(id);
    this.#threads.delete(threadId);
  }
}
