/** Tests messages against the criteria of Search-Mailbox. It reads one only if envelope and index cannot decide. */

import { runInTurns } from '../../base/async/turns.ts';
import type { Pieces } from '../../base/pieces.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { searchLimits as limits } from '../../copy-api/limits.ts';
import type { Match } from '../../copy-api/mailboxes/search-methods.ts';
import { isCollectionFolder } from '../../mail/collection-names.ts';
import { decodeEncodedWords } from '../../mail/message/encoding/encoded-word.ts';
import { decodeEnvelope } from '../../mail/message/structure/structure-codec.ts';
import { type AttachmentMatches, matchesIn, mayHaveAttachedFiles } from '../../mail/search/attachment-text.ts';
import {
  type Criteria,
  CriteriaTest,
  type CriterionKey,
  meetsAll,
  narrowed,
  sendersOf,
} from '../../mail/search/criteria.ts';
import type { TextKey } from '../../mail/search/search.ts';
import { searchInBytes } from '../../mail/search/search-in-bytes.ts';
import type { Discovery, Item } from '../../store/discovery/discovery.ts';
import type { Folder } from '../../store/mail-types.ts';
import { IndexedSearch, UNREAD_ATTACHMENT } from '../account/indexed-search.ts';
import type { SearchTurns } from './search-turns.ts';

interface MatcherParts {
  readonly discovery: Discovery;
  readonly step: () => Promise<void>;
  readonly turns: Pick<SearchTurns, 'searchText' | 'attachmentsOf'>;
}

export interface Verdict {
  readonly match: Match;
  /** The message meets the other criteria, but the text may only be in an attachment that cannot be read. */
  readonly isUnsearchable: boolean;
}

export class ItemMatcher {
  readonly #parts: MatcherParts;
  readonly #test: CriteriaTest;
  #index: IndexedSearch | undefined;

  constructor(parts: MatcherParts, criteria: Criteria) {
    this.#parts = parts;
    this.#test = new CriteriaTest(criteria);
  }

  /** Call this before reading the folder's items: the index omits a message that has been deleted since. */
  async enter(folder: Folder | undefined): Promise<void> {
    const keys = this.#test.clauses.flat().filter(({ key }) => key !== 'subject');
    this.#index = undefined;
    if (keys.length === 0 || folder === undefined || folder.sizeBytes <= limits.smallBytes) return;
    const hasAttachmentKey = keys.some(({ key }) => key === 'attachment');
    const asked = hasAttachmentKey ? [...keys, UNREAD_ATTACHMENT] : keys;
    this.#index = await IndexedSearch.askAbout(this.#parts.discovery, folder.id, asked);
    await this.#parts.discovery.mustBeActive();
  }

  /**
   * Undefined if the item does not match. After Problem('AttachmentsPending'), ask again for the same item.
   * Problem('BodyNotFound' | 'BodyDamaged' | 'SearchFailed' | 'NotActive')
   */
  async match(item: Item): Promise<Verdict | undefined> {
    const { folderId, folderName, uid, sizeBytes, isDeleted, internalDateMs } = item;
    if (!this.#test.isInScope(internalDateMs, !isCollectionFolder(folderName))) return undefined;
    const indexed = (key: CriterionKey) => (isDeleted ? undefined : this.#indexed(key, uid));
    if (narrowed(this.#test.clauses, indexed) === undefined) return undefined;
    const contents = this.#parts.discovery.stored.contents(item.bodyId);
    const [envelope, sender] = [decodeEnvelope(contents.keptStructure().bytes), contents.source.sender ?? ''];
    const open = this.#test.openClauses(envelope, sender, indexed);
    if (open === undefined) return undefined;
    let isWhole = true;
    const isMatch = await meetsAll(open, {
      inMessage: (keys) => this.#read(item, keys),
      inAttachments: async (texts) => {
        const matches = await this.#readAttachments(item.bodyId, texts);
        isWhole = matches.isWhole;
        return matches.found;
      },
    });
    if (!isMatch && isWhole) return undefined;
    const from = shown(sendersOf(envelope, sender)[0] ?? '');
    const heading = { from, subject: shown(decodeEncodedWords(envelope.subject ?? '')) };
    const place = { folderId, folderName: this.#parts.discovery.objects.pathOf(item), uid };
    return { match: { ...place, sizeBytes, isDeleted, ...heading }, isUnsearchable: !isMatch };
  }

  /** A text that is in none of the readable attachments may still be in an unreadable one. */
  #indexed(key: CriterionKey, uid: number): boolean | undefined {
    const isFound = this.#index?.tell(key, uid);
    if (key.key !== 'attachment' || isFound !== false) return isFound;
    return this.#index?.tell(UNREAD_ATTACHMENT, uid) === false ? false : undefined;
  }

  async #read({ bodyId, sizeBytes, internalDateMs }: Item, keys: readonly TextKey[]): Promise<readonly boolean[]> {
    const { discovery, step, turns } = this.#parts;
    const { stored } = discovery;
    if (sizeBytes <= limits.smallBytes || turns.searchText === undefined)
      return searchInBytes(stored.body(bodyId), { keys, internalDateMs });
    await runInTurns(stored.checkBody(bodyId), step);
    const pieces = stored.pieces(bodyId);
    const read: Pieces['read'] = async (offset, length, memory) => {
      await step();
      await discovery.mustBeActive();
      return await pieces.read(offset, length, memory);
    };
    const message = { sizeBytes: pieces.sizeBytes, read };
    try {
      return await turns.searchText({ keys, internalDateMs, message });
    } finally {
      await discovery.mustBeActive();
    }
  }

  /** The index is asked about this one body, because its answer about a folder has no deleted items. */
  async #readAttachments(bodyId: number, texts: readonly string[]): Promise<AttachmentMatches> {
    const { discovery, turns } = this.#parts;
    if (!mayHaveAttachedFiles(discovery.stored.structure(bodyId).root)) return { found: [], isWhole: true };
    const keys = texts.map((text) => ({ key: 'attachment', text }) as const);
    const index = await IndexedSearch.askAbout(discovery, { bodyId }, [...keys, UNREAD_ATTACHMENT]);
    const isUnread = index?.tell(UNREAD_ATTACHMENT, 1);
    const text = isUnread === undefined ? await turns.attachmentsOf(discovery, bodyId) : undefined;
    await discovery.mustBeActive();
    if (isUnread !== undefined) return { found: keys.map((key) => index?.tell(key, 1) === true), isWhole: !isUnread };
    if (text !== undefined) return matchesIn(text, texts);
    throw temporaryProblem('AttachmentsPending', 'Cannot search a message yet: its attachments are being read.');
  }
}

function shown(text: string): string {
  return text.slice(0, limits.shownCharacters).toWellFormed();
}
