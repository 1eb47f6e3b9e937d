/** The store's part of read marks for each user (mail/read-marks.ts): a mailbox's list of readers, and their counts. */
import { BoundedMap } from '../../base/bounded-map.ts';
import { Problem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { type Reader, TAG_BYTES } from '../../mail/read-marks.ts';
import type { ChangePort } from '../change-port.ts';
import { planMailboxSettings } from '../mailbox-settings/plan-settings.ts';
import type { StoredMessages } from '../messages/stored-messages.ts';
import type { Queries } from '../queries.ts';
import { readMarkLimits } from './limits.ts';
import { UnseenCounts } from './unseen-counts.ts';

export class ReadMarks {
  readonly unseen: UnseenCounts;
  readonly #port: ChangePort;
  readonly #queries: Queries;
  readonly #random: Random;
  readonly #mailboxIds = new BoundedMap<number, number>(readMarkLimits.knownFolders);

  constructor(port: ChangePort, queries: Queries, stored: StoredMessages, random: Random) {
    this.#port = port;
    this.#queries = queries;
    this.#random = random;
    this.unseen = new UnseenCounts(queries, stored);
  }

  /** Whether the mailbox keeps marks for each user, or has some left to merge. */
  areUsedIn(mailboxId: number): boolean {
    return this.#queries.settings.markReaders(mailboxId) !== undefined;
  }

  readerOf(mailboxId: number, guid: string): Reader | undefined {
    return this.#queries.settings.readerOf(mailboxId, guid);
  }

  /** 0 if the folder is gone. */
  mailboxIdOf(folderId: number): number {
    const mailboxId = this.#mailboxIds.get(folderId) ?? this.#queries.folderById(folderId)?.mailboxId ?? 0;
    if (!this.#mailboxIds.has(folderId)) this.#mailboxIds.set(folderId, mailboxId);
    return mailboxId;
  }

  /** Whether a further user can get marks of her own. */
  hasRoom(mailboxId: number): boolean {
    return (this.#queries.settings.markReaders(mailboxId)?.places.size ?? 0) < readMarkLimits.readers;
  }

  /** Gives the user a place in the list, before her first mark. Problem('TooManyReaders') */
  enrol(mailboxId: number, guid: string): Promise<void> {
    return this.#port.change((state) => {
      const reader = this.readerOf(mailboxId, guid);
      if (reader?.isPrivate !== true || reader.place !== undefined) return;
      if (!this.hasRoom(mailboxId))
        throw new Problem(
          'TooManyReaders',
          `Cannot set the read mark: ${readMarkLimits.readers} users already have marks in this mailbox. Ask the administrator.`,
        );
      const settings = this.#queries.settings.of(mailboxId);
      const { tag = this.#random.bytes(TAG_BYTES).toString('hex'), guids = [] } = settings.markReaders ?? {};
      const markReaders = { tag, guids: [...guids, guid] };
      this.#port.record(planMailboxSettings(state, mailboxId, { ...settings, markReaders }));
    });
  }
}
