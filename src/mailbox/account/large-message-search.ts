/**
 * Searches one message off the serving thread, if it is large or there are very many search texts. Decoding and
 * case-folding a long text takes a third of a second and cannot be divided into steps, so this thread only passes the
 * bytes to a reader. Small messages are searched in place, and the session yields between them.
 */
import type { Pieces } from '../../base/pieces.ts';
import { type ContentKey, contentKeys, matches, type SearchKey } from '../../mail/search/search.ts';
import type { MessageRow } from '../../store/mail-types.ts';
import type { Account } from './account.ts';
import type { SearchedMessage } from './searched-message.ts';

/** Up to these limits, searching a message or its header takes only a few milliseconds. */
const MAX_SMALL_BYTES = 64 * 1024;
const MAX_FEW_KEYS = 16;
/** With more keys, up to this number, a message must be smaller in proportion. A JMAP search has six for each word. */
const MAX_KEYS_IN_PLACE = 64;

export class LargeMessageSearch {
  readonly #account: Account;
  readonly #key: SearchKey;
  readonly #keys: readonly ContentKey[];

  constructor(account: Account, key: SearchKey) {
    this.#account = account;
    this.#key = key;
    this.#keys = contentKeys(key);
  }

  isFor({ sizeBytes }: MessageRow): boolean {
    return this.#keys.length > 0 && !this.#isLittle(sizeBytes);
  }

  /**
   * Like `matches` in mail/search/search.ts. The message is read only if its row, the index and a short header cannot
   * decide.
   */
  async matches(message: SearchedMessage, row: MessageRow): Promise<boolean> {
    const { store, slice, searchReader, mailboxId } = this.#account;
    const unread = this.#answerBy(message, () => false);
    if (unread !== undefined) return unread;
    await slice.through(store.stored.checkBody(row.bodyId));
    const isOfShortHeader = ({ key }: ContentKey) =>
      key !== 'body' && key !== 'text' && this.#isLittle(message.headerBytes);
    const response = this.#answerBy(message, isOfShortHeader);
    if (response !== undefined) return response;
    const keys = this.#keys.filter((key) => message.indexed(key) === undefined);
    const found = await searchReader({
      mailboxId,
      keys,
      internalDateMs: row.internalDateMs,
      message: this.#inTurns(store.stored.pieces(row.bodyId)),
    });
    const read = new Map(keys.map((key, index) => [key, found[index]]));
    return matches(this.#key, message, (key) => read.get(key) ?? message.indexed(key));
  }

  /** Returns undefined if the result depends on a key that the index cannot decide and that `mayLook` rejects. */
  #answerBy(message: SearchedMessage, mayLook: (key: ContentKey) => boolean): boolean | undefined {
    let isOpen = false;
    const response = matches(this.#key, message, (key) => {
      const known = message.indexed(key);
      if (known !== undefined || mayLook(key)) return known;
      isOpen = true;
      return false;
    });
    return isOpen ? undefined : response;
  }

  #isLittle(sizeBytes: number): boolean {
    const keys = Math.max(MAX_FEW_KEYS, this.#keys.length);
    return keys <= MAX_KEYS_IN_PLACE && sizeBytes * keys <= MAX_SMALL_BYTES * MAX_FEW_KEYS;
  }

  #inTurns({ sizeBytes, read }: Pieces): Pieces {
    const readInTurn: Pieces['read'] = async (offset, length, memory) => {
      await this.#account.slice.step();
      return await read(offset, length, memory);
    };
    return { sizeBytes, read: readInTurn };
  }
}
