/** Tests messages against the criteria of Search-Mailbox. It reads one only if envelope and index cannot decide. */

import { runInTurns } from '../../base/async/turns.ts';
import type { Pieces } from '../../base/pieces.ts';
import { searchLimits as limits } from '../../copy-api/limits.ts';
import type { Criteria, Match } from '../../copy-api/search-methods.ts';
import { isCollectionFolder } from '../../mail/collection-names.ts';
import { decodeEncodedWords } from '../../mail/message/encoded-word.ts';
import { LONG_TEXT_CHARACTERS } from '../../mail/message/envelope.ts';
import { decodeEnvelope } from '../../mail/message/structure-codec.ts';
import type { TextKey } from '../../mail/search/search.ts';
import { foldForSearch } from '../../mail/search/search-fold.ts';
import { searchInBytes } from '../../mail/search/search-in-bytes.ts';
import { senderFilter } from '../../mail/search/sender-filter.ts';
import type { Discovery, Item } from '../../store/discovery/discovery.ts';
import type { Folder } from '../../store/mail-store.ts';
import { IndexedSearch } from '../account/indexed-search.ts';
import type { SearchReader } from '../account/large-message-search.ts';
import { SEARCH_USER_ID } from './search-turns.ts';

interface MatcherParts {
  readonly discovery: Discovery;
  readonly step: () => Promise<void>;
  readonly reader: SearchReader | undefined;
}

export class ItemMatcher {
  readonly #parts: MatcherParts;
  readonly #criteria: Criteria;
  readonly #isSender: ((address: string) => boolean) | undefined;
  readonly #keys: readonly TextKey[];
  #index: IndexedSearch | undefined;

  constructor(parts: MatcherParts, criteria: Criteria) {
    this.#parts = parts;
    this.#criteria = criteria;
    this.#isSender = criteria.from === undefined ? undefined : senderFilter(criteria.from);
    this.#keys = (['subject', 'text'] as const).flatMap((key) => {
      const text = criteria[key];
      return text === undefined ? [] : [{ key, text }];
    });
  }

  /** Call this before reading the folder's items: the index omits a message that has been deleted since. */
  async enter(folder: Folder | undefined): Promise<void> {
    const key = this.#keys.find((each) => each.key === 'text');
    this.#index = undefined;
    if (key === undefined || folder === undefined || folder.sizeBytes <= limits.smallBytes) return;
    this.#index = await IndexedSearch.ask(this.#parts.discovery, folder.id, key);
    await this.#parts.discovery.mustBeActive();
  }

  /** Problem('BodyNotFound' | 'BodyDamaged' | 'SearchFailed' | 'NotActive') */
  async match(item: Item): Promise<Match | undefined> {
    const { messageId, startMs = -Infinity, endMs = Infinity } = this.#criteria;
    const { folderId, folderName, uid, sizeBytes, isDeleted, internalDateMs } = item;
    if (this.#criteria.isMailOnly && isCollectionFolder(folderName)) return undefined;
    const indexed = (key: TextKey) => (isDeleted ? undefined : this.#index?.tell(key, uid));
    if (internalDateMs < startMs || internalDateMs > endMs || this.#keys.map(indexed).includes(false)) return undefined;
    const contents = this.#parts.discovery.stored.contents(item.bodyId);
    const envelope = decodeEnvelope(contents.keptStructure().bytes);
    if (messageId !== undefined && bareId(envelope.messageId ?? '') !== bareId(messageId)) return undefined;
    const authors = envelope.from.flatMap(({ mailbox, host }) => (host ? [`${mailbox}@${host}`] : []));
    const senders = [...authors, contents.source.sender ?? ''];
    if (this.#isSender !== undefined && !senders.some(this.#isSender)) return undefined;
    const subject = envelope.subject ?? '';
    const known = this.#keys.map((key) => (key.key === 'subject' ? subjectContains(subject, key.text) : indexed(key)));
    const open = this.#keys.filter((_, index) => known[index] === undefined);
    if (known.includes(false) || (open.length > 0 && (await this.#read(item, open)).includes(false))) return undefined;
    const heading = { from: shown(senders[0] ?? ''), subject: shown(decodeEncodedWords(subject)) };
    return { folderId, folderName: this.#parts.discovery.objects.pathOf(item), uid, sizeBytes, isDeleted, ...heading };
  }

  async #read({ bodyId, sizeBytes, internalDateMs }: Item, keys: readonly TextKey[]): Promise<readonly boolean[]> {
    const { discovery, step, reader } = this.#parts;
    const { stored } = discovery;
    if (sizeBytes <= limits.smallBytes || reader === undefined)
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
      return await reader({ mailboxId: SEARCH_USER_ID, keys, internalDateMs, message });
    } finally {
      await discovery.mustBeActive();
    }
  }
}

/** Undefined if only the header can tell: the stored subject may be cut, or have 8-bit text in an unknown charset. */
function subjectContains(subject: string, text: string): boolean | undefined {
  if (subject.length >= LONG_TEXT_CHARACTERS || /\P{ASCII}/u.test(subject)) return undefined;
  return foldForSearch(decodeEncodedWords(subject)).includes(foldForSearch(text));
}

function bareId(messageId: string): string {
  return /<([^<>]+)>/.exec(messageId)?.[1] ?? messageId.trim();
}

function shown(text: string): string {
  return text.slice(0, limits.shownCharacters).toWellFormed();
}
