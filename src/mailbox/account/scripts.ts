/** The Sieve scripts of an account. Throws the Problems of mail/sieve/script-set.ts and of MailStore. */
import { Problem, temporaryProblem } from '../../base/problem.ts';
import {
  checkCapacity,
  checkScript,
  type ScriptSet,
  scriptCalled,
  withActive,
  withCheckedScript,
  withoutScript,
  withRenamed,
} from '../../mail/sieve/script-set.ts';
import type { MailStore } from '../../store/mail-store.ts';
import { passwordTag } from '../../store/sign-in/sign-in-rows.ts';
import type { TimeSlice } from './time-slice.ts';

type Store = Pick<MailStore, 'scripts' | 'recipients' | 'mailboxById'>;

export class AccountScripts {
  readonly #store: Store;
  readonly #mailboxId: number;
  readonly #slice: TimeSlice;
  readonly #isReadOnly: boolean;
  #login: string | undefined;

  constructor(store: Store, mailboxId: number, slice: TimeSlice, isReadOnly = false) {
    this.#isReadOnly = isReadOnly;
    this.#slice = slice;
    this.#store = store;
    this.#mailboxId = mailboxId;
  }

  /**
   * From now on, changes fail once the password or the lock has changed. A front end needs seconds to close the session
   * then, in which an intruder could set a redirect that the reset has not suspended.
   */
  tieToLogin(): void {
    this.#login = this.#currentLogin();
  }

  #currentLogin(): string {
    const credential = this.#store.mailboxById(this.#mailboxId)?.credential ?? null;
    return `${this.#store.recipients.account(this.#mailboxId).generation} ${passwordTag(credential)}`;
  }

  /** Sorted by name. */
  list(): ScriptSet {
    return this.#store.scripts.of(this.#mailboxId);
  }

  get(name: string): string {
    return scriptCalled(this.list(), name).text;
  }

  check(text: string): Promise<void> {
    return this.#slice.throughAlone('scripts', checkScript(text));
  }

  haveSpace(name: string, sizeBytes: number): void {
    checkCapacity(this.list(), name, sizeBytes);
  }

  async put(name: string, text: string): Promise<void> {
    this.haveSpace(name, Buffer.byteLength(text));
    await this.check(text);
    await this.change((scripts) => withCheckedScript(scripts, name, text));
  }

  /** An undefined name deactivates all scripts. */
  activate(name: string | undefined): Promise<void> {
    return this.change((scripts) => withActive(scripts, name));
  }

  rename(from: string, to: string): Promise<void> {
    return this.change((scripts) => withRenamed(scripts, from, to));
  }

  remove(name: string): Promise<void> {
    return this.change((scripts) => withoutScript(scripts, name));
  }

  /** Writes the change as one record. */
  change(next: (scripts: ScriptSet) => ScriptSet): Promise<void> {
    const checked = (scripts: ScriptSet): ScriptSet => {
      if (this.#isReadOnly)
        throw new Problem('NotPermitted', 'Cannot change the scripts: you may only read this mailbox. Ask its owner.');
      if (this.#login === undefined || this.#login === this.#currentLogin()) return next(scripts);
      throw temporaryProblem('Unauthorized', 'Cannot change the scripts: the account has changed. Log in again.');
    };
    return this.#store.scripts.change(this.#mailboxId, checked, 'managesieve');
  }
}
