/**
 * A search that is much work for one message: a large one, or very many texts. To decode and fold a long text takes a
 * third of a second, and cannot be cut into turns. So a reader beside the serving thread does it, and this thread only
 * hands it the bytes. What a session asks of small messages needs none of this: it has its turns between them.
 */
import { BYTES_A_TURN, copyInTurns } from '../../base/turns.ts';
import { type ContentKey, contentKeys, matches, type SearchKey } from '../../mail/search.ts';
import type { ContentQuestion } from '../../mail/search-in-bytes.ts';
import type { MessageRow } from '../../store/mail-store.ts';
import type { SessionContext } from './command.ts';
import type { SearchedMessage } from './searched-message.ts';

/** Up to these, the texts of a message or its header are looked through within a few milliseconds. */
const MAX_SMALL_BYTES = 64 * 1024;
const MAX_FEW_KEYS = 16;

export interface ReaderQuestion extends ContentQuestion {
  /** Who asks: people take turns. */
  readonly mailboxId: number;
  /** Called when it is this question's turn. The memory is the reader's from then on. */
  readonly read: () => Promise<Buffer<ArrayBuffer>>;
}

/** As searchInBytes. Problem('SearchFailed'), and what `read` throws. */
export type SearchReader = (question: ReaderQuestion) => Promise<readonly boolean[]>;

type Session = Pick<SessionContext, 'store' | 'slice' | 'mailboxId' | 'searchReader'>;

export class LargeMessageSearch {
  readonly #session: Session;
  readonly #key: SearchKey;
  readonly #keys: readonly ContentKey[];

  constructor(session: Session, key: SearchKey) {
    this.#session = session;
    this.#key = key;
    this.#keys = contentKeys(key);
  }

  isFor({ sizeBytes }: MessageRow): boolean {
    return this.#keys.length > 0 && !this.#isLittle(sizeBytes);
  }

  /** As `matches`. The message is read only if its row, the index and a short header leave the answer open. */
  async matches(message: SearchedMessage, row: MessageRow): Promise<boolean> {
    let isOpen = false;
    const answer = matches(this.#key, message, (key) => {
      const known = message.indexed(key);
      if (known !== undefined) return known;
      if (key.key !== 'body' && key.key !== 'text' && this.#isLittle(message.headerBytes)) return undefined;
      isOpen = true;
      return false;
    });
    if (!isOpen) return answer;
    const { searchReader, mailboxId } = this.#session;
    const keys = this.#keys.filter((key) => message.indexed(key) === undefined);
    const found = await searchReader({
      mailboxId,
      keys,
      internalDateMs: row.internalDateMs,
      read: () => this.#read(row),
    });
    const read = new Map(keys.map((key, index) => [key, found[index]]));
    return matches(this.#key, message, (key) => read.get(key) ?? message.indexed(key));
  }

  #isLittle(sizeBytes: number): boolean {
    return sizeBytes <= MAX_SMALL_BYTES && this.#keys.length <= MAX_FEW_KEYS;
  }

  async #read({ bodyId, sizeBytes }: MessageRow): Promise<Buffer<ArrayBuffer>> {
    const { store, slice } = this.#session;
    const bytes = Buffer.allocUnsafeSlow(sizeBytes);
    for (let at = 0; at < sizeBytes; at += BYTES_A_TURN)
      await copyInTurns(
        [store.body(bodyId, at, Math.min(at + BYTES_A_TURN, sizeBytes))],
        bytes,
        () => slice.step(),
        at,
      );
    return bytes;
  }
}
