/** A JMAP peer with a computed inbox, too large to deliver in a test. Its emails are numbered from the oldest. */
import { Responses } from '../client/responses.ts';
import type { Invocation } from '../client/types.ts';
import { email, mailboxes } from './fixtures.ts';

interface Arguments {
  readonly ids?: string[];
  readonly '#ids'?: { readonly path: string };
  readonly properties?: string[];
  readonly position?: number;
  readonly limit?: number;
  readonly anchor?: string;
  readonly anchorOffset?: number;
}

export class LargeInbox {
  count = 100_000;
  isIndexed = true;
  keywords: readonly string[] = [];
  /** The further emails of a thread. */
  readonly replies = new Map<string, string[]>();
  /** The emails that the next /changes reports. Without them, it cannot calculate the changes. */
  updated: string[] | undefined;
  /** The emails that it reports as new. */
  created: string[] = [];
  /** The folder of every email that is returned. */
  folder = 'inbox';
  requests = 0;
  queries = 0;
  previews = 0;
  #found: string[] = [];
  /** The result of the last Email/get. Each email has its thread's id. */
  #summarised: string[] = [];

  respond(calls: readonly Invocation[]): Responses {
    this.requests++;
    return new Responses(
      calls.map(([name, args, id]) => {
        const result = this.#run(name, args);
        return ['type' in result ? 'error' : name, result, id];
      }),
    );
  }

  #email(id: string, properties: readonly string[]): object {
    if (properties.includes('preview')) this.previews++;
    const all = { ...email(id, [this.folder], this.keywords), threadId: id, receivedAt: '2026-12-24T12:00:00Z' };
    return Object.fromEntries(Object.entries(all).filter(([name]) => properties.includes(name)));
  }

  #changes(): object {
    if (this.updated === undefined) return { type: 'cannotCalculateChanges' };
    return { newState: `after ${this.requests}`, destroyed: [] };
  }

  #referenced({ '#ids': reference }: Arguments): string[] {
    if (reference?.path === '/ids') return this.#found;
    if (reference?.path === '/updated') return this.updated ?? [];
    return reference?.path === '/created' ? this.created : this.#summarised;
  }

  #run(name: string, args: Arguments): object {
    const { ids = this.#referenced(args), properties = [], position = 0, limit = 0, anchor, anchorOffset = 0 } = args;
    if (name === 'Email/get' && args['#ids']?.path !== '/updated') this.#summarised = ids;
    if (name.endsWith('/get') && (args.ids?.length ?? 0) > 500) return { type: 'requestTooLarge' };
    if (name === 'Mailbox/get') return { list: mailboxes.map((each) => ({ ...each, totalEmails: this.count })) };
    if (name === 'Email/changes') return this.#changes();
    if (name === 'Thread/get')
      return { list: ids.map((id) => ({ id, emailIds: [id, ...(this.replies.get(id) ?? [])] })) };
    if (name === 'Email/get') return { state: 'state', list: ids.map((id) => this.#email(id, properties)).reverse() };
    if (name === 'SearchSnippet/get') return { list: [] };
    this.queries++;
    if (Number(anchor) > this.count) return { type: 'anchorNotFound' };
    const start = anchor === undefined ? position : this.count - Number(anchor) + anchorOffset;
    this.#found = Array.from({ length: Math.min(limit, this.count - start) }, (_, n) => String(this.count - start - n));
    return { ids: this.#found, position: start, ...(this.isIndexed && { total: this.count }) };
  }
}
