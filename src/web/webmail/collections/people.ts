/** Finds people for a typed text in the user's address books and in the global address list. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { OutputOf } from '../../self-service/server.ts';
import { callAction } from '../client/actions.ts';
import type { EmailAddress } from '../client/types.ts';
import { limits } from '../limits.ts';
import { bookOf, syncBooks } from './address-books.ts';
import { collections } from './collections.ts';

let syncedMs = 0;

/** It asks after a pause in typing, and returns the previous result until then. */
export function useAddressListMatches(typed: string): OutputOf<'search-address-list'> {
  const [found, setFound] = useState<OutputOf<'search-address-list'>>([]);
  useEffect(() => {
    if (typed === '' || typed.length > limits.peopleSearchCharacters) return setFound([]);
    const stop = new AbortController();
    const search = async () => setFound(await callAction('search-address-list', { text: typed }, stop));
    const report = (error: unknown) => stop.signal.aborted || console.warn(error);
    const timer = setTimeout(() => void search().catch(report), limits.peopleSearchDelayMs);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [typed]);
  return found;
}

/** The addresses of the contacts that match. The address books are loaded at the first key press. */
export function useContactMatches(typed: string): EmailAddress[] {
  const [syncs, setSyncs] = useState(0);
  useEffect(() => {
    if (typed === '' || Date.now() - syncedMs < limits.collectionsPollMs) return;
    syncedMs = Date.now();
    void syncBooks().then(() => setSyncs((count) => count + 1));
  }, [typed]);
  return useMemo(() => {
    const books = typed === '' ? [] : collections.ofKind('addressBook').map(bookOf);
    const rows = books.flatMap((book) => book.search(typed, 'start').slice(0, limits.matchedContacts));
    return rows.flatMap(({ label, emails }) =>
      emails.map((email) => ({ name: label === email ? null : label, email })),
    );
  }, [typed, syncs]);
}
