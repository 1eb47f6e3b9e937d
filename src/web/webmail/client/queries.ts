/** Runs Email/query, newest first, together with the Email/get for its results. */
import { limits } from '../limits.ts';
import type { MailCache } from './mail-cache.ts';
import { type EmailState, STATE_PROPERTIES } from './patches.ts';
import type { GetResponse, QueryResponse } from './types.ts';

export async function queryPage(cache: MailCache, args: object) {
  const found = { resultOf: 'query', name: 'Email/query', path: '/ids' };
  const responses = await cache.request(
    ['Email/query', { sort: [{ property: 'receivedAt', isAscending: false }], ...args }, 'query'],
    ['Email/get', { '#ids': found, properties: STATE_PROPERTIES }, 'get'],
  );
  const { ids, position, total = 0 } = responses.get<QueryResponse>('query');
  // A /get may return its objects in any order.
  const byId = new Map(responses.get<GetResponse<EmailState>>('get').list.map((email) => [email.id, email]));
  return { position, total, rows: ids.flatMap((id) => byId.get(id) ?? []) };
}

/** The results from position `start` to just before `end`, in as many requests as that takes. */
export async function queryRange(cache: MailCache, args: object, start = 0, end = Infinity): Promise<EmailState[]> {
  const found = new Map<string, EmailState>();
  for (let position = start; position < end; ) {
    const { rows } = await queryPage(cache, { ...args, position, limit: Math.min(limits.batchIds, end - position) });
    if (rows.length === 0) break;
    for (const email of rows) found.set(email.id, email);
    position += rows.length;
  }
  return [...found.values()];
}
