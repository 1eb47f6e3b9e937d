/** Finds people for a typed text in the user's address books and in the global address list. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { OutputOf } from '../../self-service/server.ts';
import { callAction } from '../client/actions.ts';
import { useObserved, Value } from '../client/observable.ts';
import type { EmailAddress } from '../client/types.ts';
import { limits } from '../limits.ts';
import { bookOf, syncBooks, wordsOf } from './address-books.ts';
import { collections } from './collections.ts';
import { findGroups, type Group } from './groups.ts';

const MATCHED_GROUPS = 3;
const syncs = new Value(0);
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
  const version = useBookVersions(typed);
  return useMemo(() => {
    const rows = booksFor(typed).flatMap((book) => book.search(typed, 'start').slice(0, limits.matchedContacts));
    return rows.flatMap(({ label, emails }) =>
      emails.map((email) => ({ name: label === email ? null : label, email })),
    );
  }, [typed, version]);
}

export function useGroupMatches(typed: string): Group[] {
  const version = useBookVersions(typed);
  return useMemo(() => {
    const wanted = typed.includes('@') ? [] : wordsOf(typed);
    const isWanted = (label: string) => wanted.every((start) => wordsOf(label).some((word) => word.startsWith(start)));
    const books = wanted.length === 0 ? [] : booksFor(typed);
    return books.flatMap(({ rows }) => findGroups(rows, isWanted, MATCHED_GROUPS)).slice(0, MATCHED_GROUPS);
  }, [typed, version]);
}

function booksFor(typed: string) {
  return typed === '' ? [] : collections.ofKind('addressBook').map(bookOf);
}

/** Changes when a sync has finished. */
function useBookVersions(typed: string): number {
  useEffect(() => {
    if (typed === '' || Date.now() - syncedMs < limits.collectionsPollMs) return;
    syncedMs = Date.now();
    void syncBooks().then(() => syncs.set(syncs.value + 1));
  }, [typed]);
  return useObserved(syncs).value;
}
