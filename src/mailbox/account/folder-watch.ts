/**
 * Tracks which of an account's folders have changed, for notifications beyond the open folder. It records only folder
 * ids and no events, so its memory is bounded by the number of folders.
 */

import type { Folder, FolderEvent } from '../../store/mail-types.ts';
import type { Account } from './account.ts';

export interface FolderUpdates {
  /** The folders whose messages have changed. */
  readonly folderIds: ReadonlySet<number>;
  /** Whether names, subscriptions, rights or metadata may have changed. */
  readonly isOutlineChanged: boolean;
}

export class FolderWatch {
  readonly #account: Account;
  readonly #onChange: () => void;
  #unlisten: (() => void)[] = [];
  #folderIds = new Set<number>();
  #isOutlineChanged = false;
  #unreportedSinceLsn: number | undefined;

  /** `onChange` is called in the middle of a change, so it may only schedule work. */
  constructor(account: Account, onChange: () => void) {
    this.#account = account;
    this.#onChange = onChange;
  }

  /** Replaces the set of watched folders. */
  follow(folders: readonly Folder[]): void {
    this.leave();
    const { store, messages, mailboxId } = this.#account;
    const mailboxIds = new Set([mailboxId, ...folders.map((folder) => folder.mailboxId)]);
    this.#unlisten = [
      ...folders.map((folder) => messages.listen(folder, this.#onEvent)),
      ...[...mailboxIds].map((id) => store.listenToOutline(id, this.#onOutline)),
    ];
  }

  leave(): void {
    for (const unlisten of this.#unlisten.splice(0)) unlisten();
  }

  /** The LSN before the first update that has not been taken, or undefined if there is none. */
  get unreportedSinceLsn(): number | undefined {
    return this.#unreportedSinceLsn;
  }

  take(): FolderUpdates {
    const news = { folderIds: this.#folderIds, isOutlineChanged: this.#isOutlineChanged };
    this.#folderIds = new Set();
    this.#isOutlineChanged = false;
    this.#unreportedSinceLsn = undefined;
    return news;
  }

  readonly #onEvent = ({ type, folderId, lsn }: FolderEvent): void => {
    if (type === 'deleted' || type === 'renamed') return this.#onOutline(lsn);
    this.#folderIds.add(folderId);
    this.#record(lsn);
  };

  readonly #onOutline = (lsn: number): void => {
    this.#isOutlineChanged = true;
    this.#record(lsn);
  };

  #record(lsn: number): void {
    this.#unreportedSinceLsn ??= lsn - 1;
    this.#onChange();
  }
}
