/** The rows of each address book and of the global address list, kept current by sync tokens. */
import { locale } from '../../parts/texts/catalogue.ts';
import type { OutputOf } from '../../self-service/server.ts';
import { callAction } from '../client/actions.ts';
import { Observable } from '../client/observable.ts';
import { type Collection, type CollectionRef, collections, idOf, refOf } from './collections.ts';

type Page = OutputOf<'contacts'>;
export type Row = Page['rows'][number] & { readonly searchText: string };

const collator = new Intl.Collator(locale, { numeric: true, ignorePunctuation: true });

export class AddressBook extends Observable {
  /** Sorted. They appear page by page. */
  rows: readonly Row[] = [];
  isLoaded = false;
  error: unknown;
  readonly #readPage: (token: string | undefined) => Promise<Page>;
  #token: string | undefined;
  #running = Promise.resolve();
  #waiting: Promise<void> | undefined;

  constructor(readPage: (token: string | undefined) => Promise<Page>) {
    super();
    this.#readPage = readPage;
  }

  /** Resolves when the rows include all changes from before the call, or `error` is set. */
  sync(): Promise<void> {
    this.#waiting ??= this.#running.then(() => {
      this.#waiting = undefined;
      return this.#readChanges();
    });
    this.#running = this.#waiting;
    return this.#waiting;
  }

  /** The rows in which each word of the text occurs, or starts a word. */
  search(text: string, at: 'anywhere' | 'start' = 'anywhere'): readonly Row[] {
    const wanted = wordsOf(text).map((word) => (at === 'start' ? ` ${word}` : word));
    return this.rows.filter(({ searchText }) => wanted.every((word) => searchText.includes(word)));
  }

  async #readChanges(): Promise<void> {
    this.error = undefined;
    try {
      for (let hasMore = true; hasMore; this.notify()) {
        const page = await this.#readPage(this.#token);
        const replaced = new Set([...page.removed, ...page.rows.map(({ name }) => name)]);
        const kept = page.isReset ? [] : this.rows.filter(({ name }) => !replaced.has(name));
        this.rows = [...kept, ...page.rows.map(searchable)].sort((a, b) => collator.compare(a.label, b.label));
        [this.#token, hasMore, this.isLoaded] = [page.token, page.hasMore, !page.hasMore];
      }
    } catch (error) {
      this.error = error;
      this.notify();
    }
  }
}

/** Müller is found by muller, and a phone number with or without its spaces. */
function searchable(row: Page['rows'][number]): Row {
  const numbers = row.phones.map((phone) => phone.replace(/\D/g, ''));
  const { title, department, office } = row.profile ?? {};
  const words = wordsOf([row.label, row.organisation, title, department, office, ...row.emails, ...numbers].join(' '));
  return { ...row, searchText: ` ${words.join(' ')}` };
}

export function wordsOf(text: string): string[] {
  const folded = text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase();
  return folded.match(/[\p{L}\p{N}]+/gu) ?? [];
}

export const addressList = new AddressBook((token) => callAction('address-list', { token }));
const books = new Map<string, AddressBook>();

export function bookRef(collection: CollectionRef) {
  return { ...refOf(collection), kind: 'addressBook' } as const;
}

export function bookOf(collection: Collection): AddressBook {
  const read = (token: string | undefined) => callAction('contacts', { collection: bookRef(collection), token });
  const book = books.get(idOf(collection)) ?? new AddressBook(read);
  books.set(idOf(collection), book);
  return book;
}

/** One at a time, because the server limits a user's concurrent requests. It never rejects. */
export async function syncBooks(isWanted: (collection: Collection) => boolean = () => true): Promise<void> {
  await collections.refresh();
  for (const collection of collections.ofKind('addressBook').filter(isWanted)) await bookOf(collection).sync();
}
