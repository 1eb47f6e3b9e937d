/**
 * Answers the queries about one folder, a page of its messages at a time. While an index is replaced, the former one
 * answers for the bodies that the new one has not reached.
 */
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import type { Steps } from '../../base/async/turns.ts';
import { INDEX_LOOKUP } from '../limits.ts';
import type { FolderMatches, SearchScope, TextMatches, TextQuery } from './content-index.ts';
import { numbersOf, prepare, VERDICT } from './index-file.ts';
import type { SearchIndex } from './search-index.ts';

interface Page {
  readonly uids: Uint32Array;
  /** For each query. */
  readonly verdicts: readonly Uint8Array[];
}

export class FolderLookup {
  readonly #index: SearchIndex;
  readonly #former: SearchIndex | undefined;
  readonly #folder: StatementSync;
  readonly #page: StatementSync;

  constructor(reader: DatabaseSync, index: SearchIndex, former: SearchIndex | undefined) {
    this.#index = index;
    this.#former = former;
    this.#folder = prepare(reader, 'SELECT uid_next FROM folder WHERE id = ?');
    this.#page = prepare(
      reader,
      `SELECT json_group_array(uid), json_group_array(body)
        FROM (SELECT uid, body FROM message WHERE folder = ? AND uid > ? AND uid < ? ORDER BY uid LIMIT ?)`,
    );
  }

  /**
   * Undefined when there is no such folder yet. No transaction spans the steps: a UID never changes its body, and one
   * that disappears meanwhile needs no answer.
   */
  *search(scope: SearchScope, queries: readonly TextQuery[]): Steps<FolderMatches | undefined> {
    const row: unknown = typeof scope === 'number' ? this.#folder.get(scope) : [2];
    if (row === undefined) return undefined;
    const [uidNext] = row as readonly [number];
    const { indexedLsn } = this.#index;
    const inIndex = this.#index.lookUp(queries);
    const inFormer = this.#former?.lookUp(queries);
    const pages: Page[] = [];
    for (let afterUid: number | undefined = 0; afterUid !== undefined;) {
      const { uids, bodyIds } = this.#pageAfter(scope, afterUid, uidNext);
      // A head has a higher id than the body that it refers to, so if the head is indexed, that body is too.
      const { lastBodyId } = this.#index;
      const late = inFormer === undefined ? [] : bodyIds.filter((id) => id > lastBodyId);
      const verdicts = yield* inIndex(bodyIds);
      if (inFormer !== undefined && late.length > 0) {
        const places = [...bodyIds.keys()].filter((place) => (bodyIds[place] ?? 0) > lastBodyId);
        for (const [at, former] of (yield* inFormer(late)).entries()) copyTo(verdicts[at], places, former);
      }
      pages.push({ uids: Uint32Array.from(uids), verdicts });
      afterUid = uids[INDEX_LOOKUP.messages - 1];
      yield;
    }
    return { uidNext, indexedLsn, answers: queries.map((_, query) => matchesOf(pages, query)) };
  }

  #pageAfter(scope: SearchScope, afterUid: number, uidNext: number): { uids: number[]; bodyIds: number[] } {
    if (typeof scope !== 'number') return { uids: [1], bodyIds: [scope.bodyId] };
    const page: unknown = this.#page.get(scope, afterUid, uidNext, INDEX_LOOKUP.messages);
    return { uids: numbersOf(page), bodyIds: numbersOf(page, 1) };
  }
}

function copyTo(target: Uint8Array | undefined, places: readonly number[], verdicts: Uint8Array): void {
  if (target !== undefined) for (const [at, place] of places.entries()) target[place] = verdicts[at] ?? VERDICT.open;
}

function matchesOf(pages: readonly Page[], query: number): TextMatches {
  const uidsWith = (wanted: number): Uint32Array => {
    const all = new Uint32Array(pages.length * INDEX_LOOKUP.messages);
    let count = 0;
    for (const { uids, verdicts } of pages) {
      const own = verdicts[query] ?? [];
      for (let place = 0; place < uids.length; place++) {
        if ((own[place] ?? VERDICT.open) === wanted) all[count++] = uids[place] ?? 0;
      }
    }
    return all.slice(0, count);
  };
  return { found: uidsWith(VERDICT.found), open: uidsWith(VERDICT.open) };
}
