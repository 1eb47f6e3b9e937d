/** Finds the received emails that look like a copy of a sent one, but that anybody could have written. */
import { call } from '../client/jmap.ts';
import type { EmailSummary, GetResponse } from '../client/types.ts';
import { limits } from '../limits.ts';
import { useLoaded } from '../ui/use-loaded.tsx';
import { loginOf } from './sender-checks.ts';

const RECEIVED = 'header:Received:all';

/** Returns the ids of those `copies` whose author has not logged in here to send them. None while that is loading. */
export function useDoubtedCopies(accountId: string, copies: readonly EmailSummary[]): ReadonlySet<string> {
  const all = copies.map(({ id }) => id);
  const { value = [] } = useLoaded(async () => {
    if (all.length === 0) return [];
    const request = { accountId, ids: all.slice(0, limits.checkedCopies), properties: [RECEIVED] };
    // If the check fails, every copy is shown.
    const got = await call<GetResponse<{ id: string; [RECEIVED]: string[] }>>('Email/get', request).catch(
      () => undefined,
    );
    const logins = new Map(got?.list.map((email) => [email.id, loginOf(email[RECEIVED])]));
    return copies.flatMap(({ id, from }) => (logins.get(id) === (from?.[0]?.email.toLowerCase() ?? '') ? [] : id));
  }, [all.join()]);
  return new Set(value);
}
