/**
 * The loaded part of a list: the visible rows and a margin around them. Each load replaces it as a whole, so it never
 * mixes pages of different states, and its size does not depend on the folder's.
 */
import type { MailCache } from '../client/mail-cache.ts';
import { Observable } from '../client/observable.ts';
import { queryPage, queryRange } from '../client/queries.ts';
import { isJmapError } from '../client/responses.ts';
import type { EmailSummary } from '../client/types.ts';
import { limits } from '../limits.ts';
import { isInScope, type Scope } from './search.ts';

/** A conversation, with the id of its newest matching email. */
export interface Row {
  readonly id: string;
  readonly threadId: string;
}

export interface Page {
  readonly position: number;
  readonly rows: readonly Row[];
  readonly total: number;
}

export interface Snippet {
  readonly emailId: string;
  readonly subject: string | null;
  readonly preview: string | null;
}

/** By how many rows the content at `index` has moved. A thread with a new email has jumped, so it is no reference. */
export function rowShift(before: Page, after: Page, index: number): number {
  const indexes = new Map(after.rows.map(({ id }, offset) => [id, after.position + offset]));
  for (let at = index; at >= before.position && at < before.position + before.rows.length; at++) {
    const moved = indexes.get(before.rows[at - before.position]!.id);
    if (moved !== undefined) return moved - at;
  }
  return 0;
}

export class ListWindow extends Observable {
  readonly cache: MailCache;
  readonly scope: Scope;
  snippets = new Map<string, Snippet>();
  error: unknown;
  #loaded: (Page & { readonly end: number }) | undefined;
  #revision = -1;
  #isLoading = false;

  constructor(cache: MailCache, scope: Scope) {
    super();
    this.cache = cache;
    this.scope = scope;
  }

  get isLoaded(): boolean {
    return this.#loaded !== undefined;
  }

  /** Omits conversations that have left the list since the query, also by a change that is not saved yet. */
  get page(): Page {
    const { position = 0, rows = [], total = 0 } = this.#loaded ?? {};
    const kept = rows.filter(({ threadId }) => !this.hasLeft(threadId));
    return { position, rows: kept, total: total - rows.length + kept.length };
  }

  /** The conversation's emails that belong to this list. Undefined if it is not cached. */
  emailsOf(threadId: string): EmailSummary[] | undefined {
    return this.cache.thread(threadId)?.filter((email) => isInScope(this.scope, email));
  }

  hasLeft(threadId: string): boolean {
    return this.cache.thread(threadId)?.some((email) => isInScope(this.scope, email)) === false;
  }

  /** Both ends are included. Rows outside the window are fetched. */
  async rowsBetween(first: number, last: number): Promise<readonly Row[]> {
    const { position, rows } = this.page;
    if (first >= position && last < position + rows.length) return rows.slice(first - position, last - position + 1);
    return queryRange(this.cache, { filter: this.scope.filter, collapseThreads: true }, first, last + 1);
  }

  /** Loads these rows if necessary. It does nothing during a load: the view calls it again after each notification. */
  async show(first: number, last: number): Promise<void> {
    const isCurrent = this.#revision === this.cache.revision;
    if (this.#isLoading || (isCurrent && (this.error !== undefined || this.#covers(first, last)))) return;
    this.#isLoading = true;
    this.#revision = this.cache.revision;
    try {
      await this.#load(first, last, isCurrent || first === 0 ? undefined : this.page.rows[first - this.page.position]);
      this.error = undefined;
    } catch (error) {
      this.error = error;
    }
    this.#isLoading = false;
    this.notify();
  }

  retry(): void {
    this.error = undefined;
    this.#revision = -1;
    this.notify();
  }

  #covers(first: number, last: number): boolean {
    if (this.#loaded === undefined) return false;
    const { position, end, total } = this.#loaded;
    const margin = limits.pageRows / 3;
    return position <= Math.max(0, first - margin) && end >= Math.min(total, last + margin);
  }

  /** With an anchor, the window follows that row, however many conversations were added or removed above it. */
  async #load(first: number, last: number, anchor: Row | undefined): Promise<void> {
    const { filter, isSearch } = this.scope;
    const position = Math.max(0, first - limits.pageRows);
    const limit = last + limits.pageRows - position;
    const query = (start: object) =>
      queryPage(this.cache, { filter, collapseThreads: true, calculateTotal: true, limit, ...start });
    const byPosition = async () => ({ ...(await query({ position })), position });
    const page = anchor
      ? await query({ anchor: anchor.id, anchorOffset: position - first }).catch((error: unknown) => {
          if (!isJmapError(error, 'anchorNotFound')) throw error;
          return byPosition();
        })
      : await byPosition();
    await Promise.all([
      this.cache.loadThreads(
        page.rows.map(({ threadId }) => threadId),
        page.rows.map(({ id }) => id),
      ),
      isSearch && this.#loadSnippets(page.rows),
    ]);
    this.#loaded = { ...page, end: page.position + limit };
  }

  async #loadSnippets(rows: readonly Row[]): Promise<void> {
    const kept = rows.flatMap(({ id }) => this.snippets.get(id) ?? []);
    const emailIds = rows.map(({ id }) => id).filter((id) => !this.snippets.has(id));
    if (emailIds.length === 0) return;
    const { list } = await this.cache.call<{ list: Snippet[] }>('SearchSnippet/get', {
      filter: this.scope.filter,
      emailIds,
    });
    this.snippets = new Map([...kept, ...list].map((snippet) => [snippet.emailId, snippet]));
  }
}
