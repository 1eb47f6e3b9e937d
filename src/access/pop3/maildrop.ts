/**
 * One POP3 session's view of the inbox: the messages that existed at login, with fixed numbers, and the DELE marks,
 * which other sessions do not see before QUIT (RFC 1939 5, 6).
 *
 * The inbox is not locked, because a phone that lost its connection would lock its owner out. A message that another
 * session removes keeps its number, and is treated like a marked one.
 */
import * as v from 'valibot';
import { count, text } from '../../base/wire/schemas.ts';
import { FLAG_DELETED } from '../../mail/flags.ts';
import { INBOX } from '../../mail/mailbox-name.ts';
import { UidSet } from '../../mail/uid-set.ts';
import type { Account } from '../../mailbox/account/account.ts';
import { Download } from '../../mailbox/account/download.ts';
import { viewAt } from '../../mailbox/account/folder-changes.ts';
import { FolderView } from '../../mailbox/account/folder-view.ts';
import { messageRows } from '../../mailbox/account/message-rows.ts';
import type { MessageRow } from '../../store/mail-types.ts';
import { pop3Limits } from '../limits.ts';

/** The longest range as text: two ten-digit numbers, each followed by a separator. */
const RUN_CHARACTERS = 22;

export const maildropStateSchema = v.strictObject({
  view: v.strictObject({ id: count, uidValidity: count, modseq: count, lastUid: count, count, uidTotal: count }),
  /** The message numbers as an IMAP sequence set, or '' for none. */
  marked: text(pop3Limits.toldRuns * RUN_CHARACTERS),
});
type MaildropAtRest = v.InferOutput<typeof maildropStateSchema>;

export interface NumberedMessage {
  readonly number: number;
  readonly row: MessageRow;
}

export class Maildrop {
  readonly #account: Account;
  readonly #view: FolderView;
  readonly #download: Download;
  /** Holds message numbers instead of UIDs, so that neighbours form one range even if their UIDs have gaps. */
  #marked: UidSet;
  #ownValidity: number | undefined;

  private constructor(account: Account, view: FolderView, marked: UidSet) {
    this.#account = account;
    this.#view = view;
    this.#download = new Download(account, view);
    this.#marked = marked;
  }

  /** `before` is the state of the session to resume. Returns undefined if its message numbers cannot be rebuilt. */
  static open(account: Account, before: MaildropAtRest | undefined): Maildrop | undefined {
    const inbox = account.findFolder(INBOX, 'r');
    const known = inbox && before && viewAt(account, inbox, before.view);
    if (inbox === undefined || (before !== undefined && known === undefined)) return undefined;
    const marked = UidSet.parse(before?.marked ?? '') ?? new UidSet();
    return new Maildrop(account, new FolderView(account, inbox, known), marked);
  }

  atRest(): MaildropAtRest | undefined {
    const view = this.#view.mark();
    if (view === undefined || this.#marked.ranges().length > pop3Limits.toldRuns) return undefined;
    return { view, marked: this.#marked.toString() };
  }

  get isLost(): boolean {
    return this.#view.isLost;
  }

  leave(): void {
    this.#view.leave();
    this.#download.close();
  }

  message(number: number): NumberedMessage | undefined {
    const uid = this.#view.uids[number - 1];
    if (uid === undefined || this.#marked.has(number)) return undefined;
    const row = this.#account.messages.row(this.#view.folder.id, uid);
    return row && { number, row };
  }

  /** Like `message`, for a message whose bytes are read next. */
  async messageToSend(number: number, extent: 'whole' | 'part'): Promise<MessageRow | undefined> {
    const row = this.message(number)?.row;
    if (row === undefined) return undefined;
    this.#download.begin(Uint32Array.of(row.uid), extent);
    await this.#download.reach(row);
    return this.#view.isGone(row.uid) ? undefined : row;
  }

  *messages(): Generator<NumberedMessage> {
    for (const row of messageRows(this.#account, this.#view, this.#view.uids)) {
      const number = this.#view.sequenceOf(row.uid) ?? 0;
      if (!this.#marked.has(number)) yield { number, row };
    }
  }

  async sum(): Promise<{ readonly messageCount: number; readonly sizeBytes: number }> {
    // Clients poll this every few minutes, so the usual case uses the folder's counters and reads no rows.
    if (this.#marked.isEmpty && !this.#view.hasUpdates) return this.#view.folder;
    const { slice } = this.#account;
    const sum = { messageCount: 0, sizeBytes: 0 };
    for (const { row } of this.messages()) {
      sum.messageCount += 1;
      sum.sizeBytes += row.sizeBytes;
      if (slice.isOver()) await slice.step();
    }
    return sum;
  }

  /** The id for UIDL. It is the same on every copy and after a move, and is never reused for another message. */
  uniqueId({ uid }: MessageRow): string {
    const { rows } = this.#account.store.imported;
    this.#ownValidity ??= rows.ownValidity(this.#view.folder);
    return rows.uidl(this.#view.folder.id, uid, this.#ownValidity);
  }

  mark(number: number): void {
    this.#account.demand(this.#view.folder, 'te');
    this.#marked.add(number);
  }

  unmark(): void {
    this.#marked = new UidSet();
  }

  /** The marked messages become deleted items, as with IMAP. Repeating this after a failover changes nothing. */
  async removeMarked(): Promise<void> {
    if (this.#marked.isEmpty) return;
    const { folder, uids } = this.#view;
    const marked = UidSet.of(uids.filter((_uid, index) => this.#marked.has(index + 1)));
    this.#account.demand(folder, 'te');
    await this.#account.changeFlags(folder, marked, { operation: 'add', flags: FLAG_DELETED, keywords: [] });
    await this.#account.expunge(folder, marked);
  }
}
