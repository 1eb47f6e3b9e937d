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

import { type Steps, stepThrough } from '../../base/async/turns.ts';
import type { CriterionKey } from '../../mail/search/criteria.ts';
import { type ContentKey, contentKeys, type SearchKey } from '../../mail/search/search.ts';
import { UidList } from '../../store/folders/uid-list.ts';
import type { FolderMatches, SearchScope, TextMatches, TextQuery } from '../../store/index/content-index.ts';
import type { MailQueries } from './mail-queries.ts';

/** The lists are searched in place. Building sets for 64 texts in a large folder would block the thread. */
interface Known {
  readonly found: UidList;
  readonly open: UidList;
}

/** Matches the messages with an attachment that could not be read. */
export const UNREAD_ATTACHMENT = { key: 'unreadAttachment', text: '' } as const;

type IndexKey = CriterionKey | typeof UNREAD_ATTACHMENT;

const NONE = new Uint32Array();

export class IndexedSearch {
  readonly #uidNext: number;
  readonly #known: ReadonlyMap<ContentKey | IndexKey, Known>;

  private constructor(keys: readonly IndexKey[], response: FolderMatches) {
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
    return keys.length === 0 ? undefined : await IndexedSearch.askAbout(store, folderId, keys);
  }

  static async askAbout(
    store: Pick<MailQueries, 'searchTexts'>,
    scope: SearchScope,
    keys: readonly IndexKey[],
  ): Promise<IndexedSearch | undefined> {
    const response = await store.searchTexts(scope, keys.map(questionOf));
    return response === undefined ? undefined : new IndexedSearch(keys, response);
  }

  /** Whether the message matches the key, according to the index. Undefined if the message must be read. */
  tell(key: ContentKey | IndexKey, uid: number): boolean | undefined {
    const known = this.#known.get(key);
    if (known === undefined || uid >= this.#uidNext || has(known.open, uid)) return undefined;
    return has(known.found, uid);
  }

  /** The subset of `uids` that may match. Not even the rows of the others need to be read. */
  *candidates(key: SearchKey, uids: Uint32Array): Steps<Uint32Array> {
    const mayMatch = this.#testFor(key);
    if (mayMatch === undefined) return uids;
    const kept = new Uint32Array(uids.length);
    let count = 0;
    yield* stepThrough(uids.length, (from, to) => {
      for (const uid of uids.subarray(from, to)) if (uid >= this.#uidNext || mayMatch(uid)) kept[count++] = uid;
    });
    return kept.subarray(0, count);
  }

  /** Undefined if all UIDs may match. The recursion is bounded by the key's depth (mail/limits.ts). */
  #testFor(key: SearchKey): ((uid: number) => boolean) | undefined {
    if ('text' in key) {
      const known = this.#known.get(key);
      return known && ((uid) => has(known.found, uid) || has(known.open, uid));
    }
    if (key.key === 'uid') return (uid) => key.set.has(uid);
    if (!('children' in key)) return undefined;
    const tests = key.children.flatMap((child) => this.#testFor(child) ?? []);
    if (key.key === 'and') return tests.length === 0 ? undefined : (uid) => tests.every((test) => test(uid));
    return tests.length < key.children.length ? undefined : (uid) => tests.some((test) => test(uid));
  }
}

function has(list: UidList, uid: number): boolean {
  return list.sequenceOf(uid) !== undefined;
}

/** For HEADER, the index is asked about all fields, so the named field must still be checked in the message. */
function questionOf(key: IndexKey): TextQuery {
  return { field: key.key, text: key.text };
}

function knownOf(response: TextMatches | undefined): Known {
  return { found: new UidList(response?.found ?? NONE), open: new UidList(response?.open ?? NONE) };
}
