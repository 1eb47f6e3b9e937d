/** The caches of the session's accounts, and what keeps them current. */
import { request, writes } from './jmap.ts';
import { MailCache } from './mail-cache.ts';
import { listenForChanges } from './push.ts';
import { checkSet } from './responses.ts';
import type { SetResponse } from './types.ts';

const caches = new Map<string, MailCache>();

export function cacheOf(accountId: string): MailCache {
  const known = caches.get(accountId);
  if (known) return known;
  const cache = new MailCache(accountId, request);
  caches.set(accountId, cache);
  void cache.sync();
  return cache;
}

/** Returns the function that stops it. */
export function followChanges(): () => void {
  const stop = new AbortController();
  void listenForChanges((accountId) => void caches.get(accountId)?.sync(), stop.signal);
  const unsubscribe = writes.subscribe(() => {
    for (const cache of caches.values()) void cache.sync();
  });
  return () => {
    stop.abort();
    unsubscribe();
  };
}

const defaultNames = { archive: 'Archive', drafts: 'Drafts', junk: 'Junk', sent: 'Sent', trash: 'Trash' };

/** The id of the folder with this role, or else with its usual name. A missing folder is created. */
export async function ensureMailbox(accountId: string, role: keyof typeof defaultNames): Promise<string> {
  const cache = cacheOf(accountId);
  const name = defaultNames[role];
  if (cache.withRole(role) === undefined) await cache.sync();
  const found = cache.withRole(role) ?? cache.mailboxes?.find((each) => each.name === name && each.parentId === null);
  if (found) return found.id;
  const create = { folder: { name, role, isSubscribed: true } };
  const { created } = checkSet(await cache.call<SetResponse>('Mailbox/set', { create }));
  await cache.sync();
  return created!['folder']!.id;
}
