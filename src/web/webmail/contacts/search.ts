/** Searches all address books and the global address list, so that a colleague is found wherever the user is. */
import { useLayoutEffect, useState } from 'preact/hooks';
import { addressList, bookOf, type Row } from '../collections/address-books.ts';
import { collections, idOf } from '../collections/collections.ts';
import { ADDRESS_LIST } from './route.ts';

export type ListedRow = Row & { readonly bookId: string };

/** In the order of the sidebar's address books, and then the colleagues. Nothing is loaded for an empty text. */
export function useSearch(text: string) {
  const books = [
    ...collections.ofKind('addressBook').map((each) => [idOf(each), bookOf(each)] as const),
    [ADDRESS_LIST, addressList] as const,
  ];
  const [, render] = useState({});
  const sync = async (): Promise<void> => {
    // One at a time, because the server limits a user's concurrent requests.
    for (const [, book] of books.toReversed()) await book.sync();
  };
  useLayoutEffect(() => {
    if (text === '') return undefined;
    const stops = books.map(([, book]) => book.subscribe(() => render({})));
    void sync();
    return () => {
      for (const stop of stops) stop();
    };
  }, [text !== '', collections.version]);
  if (text === '') return undefined;
  const rows = books.flatMap(([bookId, book]) => book.search(text).map((row): ListedRow => ({ ...row, bookId })));
  return {
    rows,
    isLoaded: books.every(([, { isLoaded, error }]) => isLoaded || error !== undefined),
    /** An address book that is offline must not hide what the others have. */
    error: rows.length > 0 ? undefined : books.find(([, { error }]) => error !== undefined)?.[1].error,
    sync,
  };
}
