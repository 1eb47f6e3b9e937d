/**
 * Finds a recipient's messages in a quarantine folder, which may have hundreds of thousands. The index is in memory, is
 * built at the first request, and later reads only the new messages. It may name messages that have left the folder.
 */
import { MAX_UID } from '../../mail/limits.ts';
import { envelopeIn } from '../../mail/quarantine/envelope.ts';
import { guidIn } from '../../mail/transit/recipient-reference.ts';
import { QUARANTINE_INDEX } from '../limits.ts';
import type { Folder } from '../mail-types.ts';
import type { StoredMessages } from '../messages/stored-messages.ts';

export class RecipientIndex {
  readonly #stored: StoredMessages;
  readonly #folderId: number;
  /** By GUID, ascending. */
  readonly #uids = new Map<string, number[]>();
  #lastUid = 0;
  #messages = 0;

  constructor(stored: StoredMessages, folderId: number) {
    this.#stored = stored;
    this.#folderId = folderId;
  }

  /** False once most of its messages have left, so that its size follows the folder's. */
  fits({ id, messageCount }: Folder): boolean {
    return id === this.#folderId && this.#messages <= 2 * messageCount + QUARANTINE_INDEX.spareMessages;
  }

  /** The newest first. Concurrent calls share the work. */
  async uidsOf(guid: string, pace: () => Promise<void>): Promise<readonly number[]> {
    while (this.#readMore()) await pace();
    return this.#uids.get(guid)?.toReversed() ?? [];
  }

  #readMore(): boolean {
    const rows = this.#stored.rows(this.#folderId, this.#lastUid + 1, MAX_UID, QUARANTINE_INDEX.messagesAStep);
    for (const { uid, bodyId } of rows) {
      const recipients = envelopeIn(this.#stored.contents(bodyId).source.trace ?? '')?.recipients ?? [];
      for (const guid of new Set(recipients.flatMap(({ reference }) => guidIn(reference) ?? [])))
        this.#uids.getOrInsert(guid, []).push(uid);
      this.#lastUid = uid;
      this.#messages += 1;
    }
    return rows.length > 0;
  }
}
