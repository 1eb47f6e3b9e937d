/** Runs Email/query, newest first unless the arguments have a `sort`, together with the Email/get for its results. */
import { limits } from '../limits.ts';
import type { MailCache } from './mail-cache.ts';
import { type EmailState, STATE_PROPERTIES } from './patches.ts';
import type { GetResponse, QueryResponse } from './types.ts';

const sort = [{ property: 'receivedAt', isAscending: false }];

export async function queryPage(cache: MailCache, args: object) {
  const found = { resultOf: 'query', name: 'Email/query', path: '/ids' };
  const responses = await cache.request(
    ['Email/query', { sort, ...args }, 'query'],
    ['Email/get', { '#ids': found, properties: STATE_PROPERTIES }, 'get'],
  );
  const { ids, ...page } = responses.get<QueryResponse>('query');
  return { ...page, rows: inOrder(ids, responses.get<GetResponse<EmailState>>('get').list) };
}

/** The results from position `start` to just before `end`, in as many requests as that takes. */
export async function queryRange(cache: MailCache, args: object, start = 0, end = Infinity): Promise<EmailState[]> {
  const found = new Set<string>();
  for (let position = start; position < end;) {
    const limit = Math.min(limits.queryIds, end - position);
    const { ids } = await cache.call<QueryResponse>('Email/query', { sort, ...args, position, limit });
    if (ids.length === 0) break;
    for (const id of ids) found.add(id);
    position += ids.length;
  }
  return inOrder([...found], await cache.getAll<EmailState>('Email', [...found], STATE_PROPERTIES));
}

/** A /get may return its objects in any order. */
function inOrder(ids: readonly string[], emails: readonly EmailState[]): EmailState[] {
  const byId = new Map(emails.map((email) => [email.id, email]));
  return ids.flatMap((id) => byId.get(id) ?? []);
}
