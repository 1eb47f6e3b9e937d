/** Shares the serving thread. However many administrators' searches run, they use the time of one busy session. */
import { type Clock, sleep } from '../../base/clock.ts';
import { attachmentLimits } from '../../copy-api/limits.ts';
import { type AttachmentText, type Extractor, UNREADABLE } from '../../mail/search/attachment-text.ts';
import type { TextSearch } from '../../store/delivery/purged-mail.ts';
import type { Discovery } from '../../store/discovery/discovery.ts';
import { accountLimits } from '../account/limits.ts';
import type { SearchReader } from '../account/search-reader.ts';
import { SessionScheduler } from '../account/session-scheduler.ts';
import { TimeSlice } from '../account/time-slice.ts';
import type { AttachmentReader } from './attachment-reader.ts';

/** Searches queue as one user, under an id that no mailbox has. */
const SEARCH_USER_ID = 0;

export class SearchTurns {
  readonly clock: Clock;
  /** If undefined, large messages are searched on the serving thread. */
  readonly searchText: TextSearch | undefined;
  readonly extract: Extractor | undefined;
  readonly #attachments: AttachmentReader | undefined;
  readonly #scheduler: SessionScheduler;

  constructor(clock: Clock, reader?: SearchReader, attachments?: AttachmentReader) {
    this.clock = clock;
    this.searchText = reader && ((query) => reader({ ...query, mailboxId: SEARCH_USER_ID }));
    this.extract = attachments && ((message) => attachments.ofMessage(SEARCH_USER_ID, message));
    this.#attachments = attachments;
    this.#scheduler = new SessionScheduler({ clock, sliceMs: accountLimits.sliceMs, yieldTurn: () => sleep(clock, 0) });
  }

  /** Undefined if they take longer than one request may wait. The extraction goes on. */
  async attachmentsOf(discovery: Discovery, bodyId: number): Promise<AttachmentText | undefined> {
    const request = { bodyId, userId: SEARCH_USER_ID, waitMs: attachmentLimits.waitMs };
    return this.#attachments === undefined ? UNREADABLE : await this.#attachments.ofBody(discovery, request);
  }

  /** Returns the function that one request calls between small steps of work. It throws Problem('NotActive'). */
  begin(discovery: Discovery): () => Promise<void> {
    const slice = new TimeSlice(this.clock, this.#scheduler, SEARCH_USER_ID);
    slice.begin();
    return async () => {
      if (!slice.isOver()) return;
      await slice.step();
      await discovery.mustBeActive();
    };
  }
}
