/** The Sieve scripts of an account. Throws the Problems of mail/sieve/script-set.ts and of MailStore. */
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
import type { TimeSlice } from './time-slice.ts';

export class AccountScripts {
  readonly #store: Pick<MailStore, 'scripts'>;
  readonly #mailboxId: number;
  readonly #slice: TimeSlice;

  constructor(store: Pick<MailStore, 'scripts'>, mailboxId: number, slice: TimeSlice) {
    this.#slice = slice;
    this.#store = store;
    this.#mailboxId = mailboxId;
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
    return this.#store.scripts.change(this.#mailboxId, next, 'managesieve');
  }
}
