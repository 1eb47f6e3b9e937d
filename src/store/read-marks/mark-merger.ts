/**
 * Merges the read marks of the mailboxes whose setting has been turned off: a message that somebody has read becomes
 * read for all. Each is an ordinary change of flags, so clients learn of it. The list of readers is removed last, and
 * shows the next active copy that work is left.
 */
import type { BackgroundJob } from '../../base/async/background-runner.ts';
import type { Pacer } from '../../base/async/turns.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { marksOf, seenBy } from '../../mail/read-marks.ts';
import type { ChangePort } from '../change-port.ts';
import type { Fact } from '../facts.ts';
import { CHANGE_SLICE_MESSAGES } from '../limits.ts';
import { planMailboxSettings } from '../mailbox-settings/plan-settings.ts';
import { planFlags } from '../messages/change-flags.ts';

export class MarkMerger implements BackgroundJob {
  readonly name = 'merging read marks';
  readonly #port: ChangePort;
  readonly #wake: () => void;
  /** The mailboxes with work left. Undefined until they are first looked up. */
  #mailboxIds: Set<number> | undefined;

  constructor(port: ChangePort, wake: () => void) {
    this.#port = port;
    this.#wake = wake;
  }

  note(facts: readonly Fact[]): void {
    const ids = this.#mailboxIds;
    for (const fact of facts) {
      if (fact.type === 'SettingsSet' && this.#isMerging(fact.mailboxId)) ids?.add(fact.mailboxId);
      else if (fact.type === 'SettingsSet') ids?.delete(fact.mailboxId);
      // A mailbox that arrives or is restored gets its name after its settings.
      if ((fact.type === 'SettingsSet' || fact.type === 'MailboxNamed') && ids?.has(fact.mailboxId)) this.#wake();
    }
  }

  dueMs(): number {
    return this.#next() === undefined ? Infinity : 0;
  }

  async run(pacer: Pacer): Promise<void> {
    const mailboxId = this.#next();
    if (mailboxId === undefined) return;
    const { queries } = this.#port.state();
    const readers = queries.settings.markReaders(mailboxId);
    // After a change of the settings, new marks may lie behind, so the next run starts again.
    const isCurrent = (): boolean => queries.settings.markReaders(mailboxId) === readers && this.#isInUse(mailboxId);
    for (const { id } of queries.folders(mailboxId))
      for (let first: number | undefined = 1; first !== undefined;) {
        await pacer.step();
        const from: number = first;
        first = await this.#port.change(() => (isCurrent() ? this.#mergeSlice(id, from) : undefined));
      }
    await this.#port.change((state) => {
      const settings = { ...queries.settings.of(mailboxId), markReaders: null };
      if (isCurrent()) this.#port.record(planMailboxSettings(state, mailboxId, settings));
    });
  }

  /** Returns the UID at which to go on. */
  #mergeSlice(folderId: number, first: number): number | undefined {
    const rows = this.#port.state().queries.messages(folderId, first, MAX_UID, CHANGE_SLICE_MESSAGES);
    const fact = planFlags(folderId, [rows], (row) => (marksOf(row) === undefined ? undefined : seenBy(row)));
    if (fact !== undefined) this.#port.record([fact]);
    const last = rows.at(-1);
    return last && last.uid + 1;
  }

  #next(): number | undefined {
    const { queries } = this.#port.state();
    this.#mailboxIds ??= new Set(queries.settings.withMarkReaders().filter((id) => this.#isMerging(id)));
    return this.#mailboxIds.values().find((id) => this.#isInUse(id));
  }

  #isInUse(mailboxId: number): boolean {
    return this.#port.state().queries.mailboxById(mailboxId) !== undefined;
  }

  #isMerging(mailboxId: number): boolean {
    return this.#port.state().queries.settings.markReaders(mailboxId)?.isPrivate === false;
  }
}
