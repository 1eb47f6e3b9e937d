/**
 * The rows and counts of messages as one user sees them. Protocols read them only here, because the stored flags may
 * hold the read marks of all users (mail/read-marks.ts).
 */
import { includes, marksOf, type Reader, seenBy } from '../../mail/read-marks.ts';
import type { MailStore } from '../../store/mail-store.ts';
import type { FlagMask, Folder, FolderEvent, MessageRow } from '../../store/mail-types.ts';
import { ALL_RIGHTS } from '../../store/mailbox-state.ts';
import { NOT_THERE } from '../../store/messages/message-blocks.ts';
import type { TimeSlice } from './time-slice.ts';

type FolderRef = Pick<Folder, 'id' | 'mailboxId'>;

interface Viewer {
  readonly slice: TimeSlice;
  readonly user: { readonly guid: string };
}

export class AccountMessages {
  readonly #store: MailStore;
  readonly #account: Viewer;
  /** The GUID of the person who has logged in. It is looked up only if a mailbox needs it. */
  #guid: string | undefined;

  /** A delegate's account is the mailbox's, so `delegateGuid` names her. */
  constructor(store: MailStore, account: Viewer, delegateGuid: string | undefined) {
    this.#store = store;
    this.#account = account;
    this.#guid = delegateGuid;
  }

  get #readerGuid(): string {
    this.#guid ??= this.#account.user.guid;
    return this.#guid;
  }

  /** Undefined in a mailbox whose users share their read marks. */
  readerIn(mailboxId: number): Reader | undefined {
    const { readMarks } = this.#store;
    return readMarks.areUsedIn(mailboxId) ? readMarks.readerOf(mailboxId, this.#readerGuid) : undefined;
  }

  /** Makes the mask's \Seen the user's own, if the folder's mailbox tells its users apart. */
  asReader(mask: FlagMask, { mailboxId }: FolderRef): FlagMask {
    return this.#store.readMarks.areUsedIn(mailboxId) ? { ...mask, readerGuid: this.#readerGuid } : mask;
  }

  /** Must precede the user's first mark in the folder's mailbox. Problem('TooManyReaders') */
  enrol({ mailboxId }: FolderRef): Promise<void> {
    return this.#store.readMarks.enrol(mailboxId, this.#readerGuid);
  }

  /** A user who may read a folder may set her own marks there, as long as the mailbox has room for them. */
  withSeenRight({ mailboxId }: FolderRef, rights: string): string {
    const reader = this.readerIn(mailboxId);
    if (reader?.isPrivate !== true) return rights;
    if (reader.place === undefined && !this.#store.readMarks.hasRoom(mailboxId)) return rights.replace('s', '');
    return rights.includes('r') ? ALL_RIGHTS.replace(new RegExp(`[^s${rights}]`, 'g'), '') : rights;
  }

  row(folderId: number, uid: number): MessageRow | undefined {
    const row = this.#store.message(folderId, uid);
    return row && this.shown(folderId, [row])[0];
  }

  /** Rows with first <= uid <= last, ascending, at most `limit`. */
  rows(folderId: number, first: number, last: number, limit: number): readonly MessageRow[] {
    return this.shown(folderId, this.#store.messages(folderId, first, last, limit));
  }

  /** At most `limit` messages above `afterUid` that changed after `sinceModseq`, ascending. */
  changed(folderId: number, since: { afterUid: number; sinceModseq: number }, limit: number): readonly MessageRow[] {
    return this.shown(folderId, this.#store.changes.messages(folderId, since, limit));
  }

  shown(folderId: number, stored: readonly MessageRow[]): readonly MessageRow[] {
    if (stored.every((row) => marksOf(row) === undefined)) return stored;
    const reader = this.readerIn(this.#store.readMarks.mailboxIdOf(folderId));
    return stored.map((row) => seenBy(row, reader));
  }

  /** The flag word of each of the ascending `uids`, or NOT_THERE. */
  flags({ id, mailboxId }: FolderRef, uids: Uint32Array): Int32Array {
    if (this.readerIn(mailboxId) === undefined) return this.#store.stored.flags(id, uids);
    const rows = this.rows(id, uids[0] ?? 0, uids.at(-1) ?? 0, uids.length);
    const flags = new Map(rows.map((row) => [row.uid, row.flags]));
    return Int32Array.from(uids, (uid) => flags.get(uid) ?? this.row(id, uid)?.flags ?? NOT_THERE);
  }

  /** The folder with the user's own `unseenCount`. If counting has yielded, its other counters are read again too. */
  async counted(folder: Folder): Promise<Folder> {
    const { unseen } = this.#store.readMarks;
    const before = this.readerIn(folder.mailboxId);
    if (before === undefined) return folder;
    await this.#account.slice.through(unseen.prepare(folder.id, before));
    const [now = folder, reader] = [this.#store.folderById(folder.id), this.readerIn(folder.mailboxId)];
    return reader === undefined ? now : { ...now, unseenCount: unseen.count(folder.id, reader) };
  }

  /** Like `MailStore.listen`, but without the changes to other users' read marks. */
  listen({ id, mailboxId }: FolderRef, listener: (event: FolderEvent) => void): () => void {
    return this.#store.listen(id, (event) => {
      const readers = event.type === 'flags' ? event.readers : undefined;
      if (readers === undefined || includes(readers, this.readerIn(mailboxId)?.place)) listener(event);
    });
  }
}
