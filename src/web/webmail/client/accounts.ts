/** The caches of the session's accounts, and what keeps them current. */
import { lastWrite, request } from './jmap.ts';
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

/**
 * Returns the function that stops it. A browser opens only six connections to a host, so only one of the hidden tabs
 * keeps its event stream. The others catch up when they are shown.
 */
export function followChanges(): () => void {
  const sync = (accountId: string): void => void caches.get(accountId)?.sync();
  let stop: AbortController | undefined;
  const restart = (): void => {
    stop?.abort();
    stop = new AbortController();
    const { signal } = stop;
    const listen = () => listenForChanges(sync, signal);
    const listening = document.hidden ? navigator.locks.request('holdfast-push', { signal }, listen) : listen();
    listening.catch((error: unknown) => signal.aborted || reportError(error));
  };
  restart();
  document.addEventListener('visibilitychange', restart);
  const unsubscribe = lastWrite.subscribe(() => sync(lastWrite.value.accountId));
  return () => {
    stop?.abort();
    document.removeEventListener('visibilitychange', restart);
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
