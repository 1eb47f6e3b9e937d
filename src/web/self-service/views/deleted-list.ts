/** Loads, filters and restores deleted items. A request takes a limited number, and a mailbox can have many more. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { ask, errorMessageOf, type OutputOf } from '../server.ts';

type First = OutputOf<'deleted'>;
export type Item = First['items'][number];

/** The server's limit for one request. */
const ITEMS_A_REQUEST = 1_000;
/** After that many, the user is asked whether to go on. */
const PAGES_AT_ONCE = 50;

interface Older {
  readonly first: First;
  readonly items: readonly Item[];
  readonly next: OutputOf<'older-deleted'>['next'];
  readonly isLoading?: boolean;
  readonly fault?: string;
}

function start(first: First): Older {
  const last = first.isCut ? first.items.at(-1) : undefined;
  const next = last === undefined ? null : { removedMs: last.removedMs, folderId: last.folderId, uid: last.uid };
  return { first, items: first.items, next };
}

/** Continues the list `first`: on request, or as soon as `isNeeded`. A new `first` starts over. */
export function useAllItems(first: First, isNeeded: boolean) {
  const [known, setKnown] = useState<Older>();
  const state = known?.first === first ? known : start(first);
  const wanted = useRef<First | undefined>(undefined);
  const load = async (): Promise<void> => {
    let { items, next } = state;
    setKnown({ first, items, next, isLoading: true });
    let fault = '';
    try {
      for (let pages = 0; next !== null && pages < PAGES_AT_ONCE && wanted.current === first; pages++) {
        const page = await ask('older-deleted', { after: next });
        [items, next] = [[...items, ...page.items], page.next];
      }
    } catch (error) {
      fault = errorMessageOf(error);
    }
    if (wanted.current === first) setKnown({ first, items, next, fault });
  };
  useEffect(() => {
    wanted.current = first;
    if (isNeeded && state !== known && state.next !== null) void load();
    return () => {
      wanted.current = undefined;
    };
  }, [first, isNeeded]);
  return { ...state, load: () => void load() };
}

/** Restores the oldest first, so that the messages keep their order. */
export async function restoreAll(chosen: readonly Item[]): Promise<{ restored: number; duplicates: number }> {
  const items = chosen.toReversed().map(({ folderId, uid }) => ({ folderId, uid }));
  const total = { restored: 0, duplicates: 0 };
  for (let from = 0; from < items.length; from += ITEMS_A_REQUEST) {
    const { restored, duplicates = 0 } = await ask('restore', { items: items.slice(from, from + ITEMS_A_REQUEST) });
    total.restored += restored;
    total.duplicates += duplicates;
  }
  return total;
}

/** `since` and `until` are days in the user's time zone, such as `2027-01-31`. An empty text is no condition. */
export type Filter = Readonly<Record<'search' | 'place' | 'since' | 'until', string>>;

export function matching(items: readonly Item[], filter: Filter, placeOf: (item: Item) => string): Item[] {
  const words = filter.search.toLowerCase().split(/\s+/);
  const sinceMs = Date.parse(`${filter.since}T00:00`);
  const untilMs = Date.parse(`${filter.until}T23:59:59.999`);
  return items.filter((item) => {
    if ((filter.since && item.removedMs < sinceMs) || (filter.until && item.removedMs > untilMs)) return false;
    const place = placeOf(item);
    if (filter.place !== '' && !`${place}/`.startsWith(`${filter.place}/`)) return false;
    const text = [item.subject, item.from, item.sender, item.folderName, place].join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  });
}
