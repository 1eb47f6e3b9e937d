/**
 * Searches with the content index. For each search text, the index reports which messages contain it, and for which it
 * cannot tell. Only the latter are read. The result equals that of reading every message (RFC 3501 6.4.4: a substring
 * anywhere), and a search for one word reads nothing.
 *
 *   any text in Subject, From, To, Cc or Bcc   the index decides
 *   one word, or part of one                   the index decides
 *   several words, punctuation, a HEADER field the index names the candidates, which are read
 *   only punctuation                           messages are read as without the index
 *   messages that have just arrived            are read
 */
import { type ContentKey, contentKeys, type SearchKey, type TextKey } from '../../mail/search/search.ts';
import type { FolderMatches, TextMatches, TextQuery } from '../../store/index/content-index.ts';
import type { MailQueries } from './mail-queries.ts';

interface Known {
  readonly found: ReadonlySet<number>;
  readonly open: ReadonlySet<number>;
}

export class IndexedSearch {
  readonly #uidNext: number;
  readonly #known: ReadonlyMap<ContentKey, Known>;

  private constructor(keys: readonly TextKey[], response: FolderMatches) {
    this.#uidNext = response.uidNext;
    this.#known = new Map(keys.map((key, index) => [key, knownOf(response.answers[index])]));
  }

  /** Returns undefined if the key has no search text, or no index is available. */
  static async ask(
    store: Pick<MailQueries, 'searchTexts'>,
    folderId: number,
    key: SearchKey,
  ): Promise<IndexedSearch | undefined> {
    const keys = contentKeys(key).filter((each) => 'text' in each);
    if (keys.length === 0) return undefined;
    const response = await store.searchTexts(folderId, keys.map(questionOf));
    return response === undefined ? undefined : new IndexedSearch(keys, response);
  }

  /** Whether the message matches the key, according to the index. Undefined if the message must be read. */
  tell(key: ContentKey, uid: number): boolean | undefined {
    const known = this.#known.get(key);
    if (known === undefined || uid >= this.#uidNext || known.open.has(uid)) return undefined;
    return known.found.has(uid);
  }

  /** The subset of `uids` that may match. Not even the rows of the others need to be read. */
  candidates(key: SearchKey, uids: Uint32Array): Uint32Array {
    const possible = this.#possible(key);
    if (possible === undefined) return uids;
    return uids.filter((uid) => uid >= this.#uidNext || possible.has(uid));
  }

  /** The UIDs that may match, or undefined for all. The recursion is bounded by the key's depth (mail/limits.ts). */
  #possible(key: SearchKey): ReadonlySet<number> | undefined {
    if ('text' in key) {
      const known = this.#known.get(key);
      return known && (known.open.size === 0 ? known.found : known.found.union(known.open));
    }
    if (!('children' in key)) return undefined;
    const sets = key.children.map((child) => this.#possible(child));
    if (key.key === 'and') return sets.reduce(both, undefined);
    return sets.reduce<ReadonlySet<number> | undefined>((all, set) => set && all?.union(set), new Set());
  }
}

function both(
  one: ReadonlySet<number> | undefined,
  other: ReadonlySet<number> | undefined,
): ReadonlySet<number> | undefined {
  return one && other ? one.intersection(other) : (one ?? other);
}

/** For HEADER, the index is asked about all fields, so the named field must still be checked in the message. */
function questionOf(key: TextKey): TextQuery {
  return { field: key.key, text: key.text };
}

function knownOf(response: TextMatches | undefined): Known {
  return { found: new Set(response?.found), open: new Set(response?.open) };
}
