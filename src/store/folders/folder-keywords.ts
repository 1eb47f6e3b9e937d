/**
 * Caches the keywords in use in a folder, which every SELECT reports (RFC 3501 7.2.6). The messages are scanned once,
 * and later changes add to the list. A keyword that no message has any more stays listed, which the RFC allows.
 */

import { addKeywords } from '../../mail/flags.ts';
import { isMarks } from '../../mail/read-marks.ts';
import type { Fact } from '../facts.ts';
import { FOLDERS_WITH_KNOWN_KEYWORDS } from '../limits.ts';
import type { Queries } from '../queries.ts';

export class FolderKeywords {
  readonly #queries: Queries;
  readonly #known = new Map<number, readonly string[]>();

  constructor(queries: Queries) {
    this.#queries = queries;
  }

  of(folderId: number): readonly string[] {
    const known = this.#known.get(folderId);
    if (known !== undefined) return known;
    const found = addKeywords([], this.#queries.keywords(folderId));
    if (this.#known.size >= FOLDERS_WITH_KNOWN_KEYWORDS) this.#known.clear();
    this.#known.set(folderId, found);
    return found;
  }

  note(fact: Fact): void {
    switch (fact.type) {
      case 'FlagsChanged':
        return this.#add(fact.folderId, fact.groups);
      case 'MessageDelivered':
        for (const { folderId, marked } of fact.targets) if (marked !== undefined) this.#add(folderId, [marked]);
        return;
      case 'MessagesAppended':
      case 'MessagesMerged':
        return this.#add(fact.folderId, fact.messages);
      case 'MessagesCopied':
      case 'MessagesMoved':
        return this.#addAll(fact.sourceFolderId, fact.targetFolderId);
      case 'RetainedRestored':
        this.#known.delete(fact.targetFolderId);
        return;
      case 'FoldersDeleted':
        for (const id of fact.folderIds) this.#known.delete(id);
        return;
      default:
    }
  }

  #add(folderId: number, changed: readonly { readonly keywords: readonly string[] }[]): void {
    const known = this.#known.get(folderId);
    if (known === undefined || changed.every(({ keywords }) => keywords.length === 0)) return;
    const all = addKeywords(
      known,
      changed.flatMap(({ keywords }) => keywords).filter((keyword) => !isMarks(keyword)),
    );
    if (all.length > known.length) this.#known.set(folderId, all);
  }

  /** The fact does not list keywords, so the target's entry is dropped if it may have gained some. */
  #addAll(sourceId: number, targetId: number): void {
    const [source, target] = [this.#known.get(sourceId), this.#known.get(targetId)];
    const isNothingNew =
      source !== undefined && target !== undefined && addKeywords(target, source).length === target.length;
    if (!isNothingNew) this.#known.delete(targetId);
  }
}
