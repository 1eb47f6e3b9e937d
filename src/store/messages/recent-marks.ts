/**
 * Up to where the messages of a folder were told to somebody as new (\Recent, RFC 3501 2.3.2): one UID for each folder,
 * so that neither a restart nor a takeover makes a whole mailbox new again, or lets new mail go by unannounced. Of a
 * folder that nobody has opened since this is noted at all, what came since then is new.
 *
 * It is kept as annotations of an owner that no mailbox can be, where clients do not see them: every version of the
 * software knows the record, and takes them along when folders are renamed, deleted or seeded.
 */
import type { ChangePort } from '../database/change-port.ts';
import type { FactOf } from '../facts.ts';
import type { Folder } from '../mail-store.ts';
import { ALL_MAILBOXES, WHOLE_MAILBOX } from '../mailbox-state.ts';
import { folderOrProblem } from './plan-folders.ts';

/** Ids of mailboxes count from 1 and never come here. */
export const SERVER = 0xff_ff_ff_ff;
const NAME = 'untold';

export function isRecentMark({ ownerId }: FactOf<'AnnotationsSet'>): boolean {
  return ownerId === SERVER;
}

/** The record that says it. */
export function recentMarkFact(mailboxId: number, folderId: number, untoldFrom: number): FactOf<'AnnotationsSet'> {
  const values = [{ name: NAME, value: Buffer.from(String(untoldFrom)) }];
  return { type: 'AnnotationsSet', mailboxId, folderId, ownerId: SERVER, values };
}

export class RecentMarks {
  readonly #port: ChangePort;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  /**
   * To be called when a copy begins to serve: what is there already when nothing was ever noted was told by somebody.
   */
  async begin(): Promise<void> {
    if (this.#noted(ALL_MAILBOXES, WHOLE_MAILBOX) !== undefined) return;
    const { appliedLsn } = this.#port.state().tally;
    await this.#port.change(() => this.#record(ALL_MAILBOXES, WHOLE_MAILBOX, appliedLsn));
  }

  /** The first UID that was not told. */
  untoldFrom({ id, mailboxId, uidNext }: Pick<Folder, 'id' | 'mailboxId' | 'uidNext'>): number {
    const noted = this.#noted(mailboxId, id);
    if (noted !== undefined) return noted;
    const sinceLsn = this.#noted(ALL_MAILBOXES, WHOLE_MAILBOX) ?? 0;
    const { queries } = this.#port.state();
    // UIDs grow with time, and nobody who could change an old message was there.
    let [low, high] = [1, uidNext];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const [message] = queries.messages(id, middle, high, 1);
      if (message === undefined || message.modseq > sinceLsn) high = middle;
      else low = message.uid + 1;
    }
    return low;
  }

  /** Problem('FolderNotFound') */
  note(folderId: number, untoldFrom: number): Promise<void> {
    return this.#port.change((state) => this.#record(folderOrProblem(state, folderId).mailboxId, folderId, untoldFrom));
  }

  #noted(mailboxId: number, folderId: number): number | undefined {
    const [noted] = this.#port.state().mailboxState.annotations({ mailboxId, folderId, owner: SERVER });
    return noted === undefined ? undefined : Number(noted.value.toString());
  }

  #record(mailboxId: number, folderId: number, noted: number): void {
    this.#port.record([recentMarkFact(mailboxId, folderId, noted)]);
  }
}
