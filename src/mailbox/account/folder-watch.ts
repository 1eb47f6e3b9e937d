/**
 * Which of an account's folders have changed, for whoever keeps a client informed of more than the open one. It notes
 * where to look, and not what happened: however much that is, it takes no more room than the folders have.
 */
import type { Folder, FolderEvent } from '../../store/mail-store.ts';
import type { Account } from './account.ts';

export interface FolderUpdates {
  /** Their messages have changed. */
  readonly folderIds: ReadonlySet<number>;
  /** Names, subscriptions, rights or metadata may have. */
  readonly isOutlineChanged: boolean;
}

export class FolderWatch {
  readonly #account: Account;
  readonly #onChange: () => void;
  #unlisten: (() => void)[] = [];
  #folderIds = new Set<number>();
  #isOutlineChanged = false;
  #unreportedSinceLsn: number | undefined;

  /** `onNews` is called in the middle of a change: it must do no more than plan a look. */
  constructor(account: Account, onNews: () => void) {
    this.#account = account;
    this.#onChange = onNews;
  }

  /** In place of those before. */
  follow(folders: readonly Folder[]): void {
    this.leave();
    const { store, mailboxId } = this.#account;
    const mailboxIds = new Set([mailboxId, ...folders.map((folder) => folder.mailboxId)]);
    this.#unlisten = [
      ...folders.map(({ id }) => store.listen(id, this.#onEvent)),
      ...[...mailboxIds].map((id) => store.listenToOutline(id, this.#onOutline)),
    ];
  }

  leave(): void {
    for (const unlisten of this.#unlisten.splice(0)) unlisten();
  }

  /** The LSN before the first news that were not taken; undefined: there are none. */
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
