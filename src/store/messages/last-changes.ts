/**
 * Tracks how far the log must be committed before a session may respond. A session that sees one mailbox need not wait
 * for message changes in others, since a large one takes long to commit. Any other change concerns all sessions.
 */
import type { Fact } from '../facts.ts';
import { WHOLE_MAILBOX } from '../mailbox-state.ts';

export class LastChanges {
  readonly #mailboxOf: (folderId: number) => number | undefined;
  #lastLsn: number;
  #globalLsn: number;
  /** The mailboxes whose messages changed after `#globalLsn`. */
  readonly #lsns = new Map<number, number>();

  /** `lsn`: the last change before those that will be noted. */
  constructor(lsn: number, mailboxOf: (folderId: number) => number | undefined) {
    this.#lastLsn = lsn;
    this.#globalLsn = lsn;
    this.#mailboxOf = mailboxOf;
  }

  /** `lsn` belongs to the last of the applied facts. */
  note(facts: readonly Fact[], lsn: number): void {
    this.#lastLsn = lsn;
    const mailboxIds = facts.flatMap((fact) => this.#mailboxesOf(fact));
    if (mailboxIds.includes(undefined)) {
      this.#globalLsn = lsn;
      this.#lsns.clear();
    }
    for (const mailboxId of mailboxIds) if (mailboxId !== undefined) this.#lsns.set(mailboxId, lsn);
  }

  /** Pass undefined for a session that may see several mailboxes. */
  lsnFor(mailboxId: number | undefined): number {
    return mailboxId === undefined ? this.#lastLsn : (this.#lsns.get(mailboxId) ?? this.#globalLsn);
  }

  /** Undefined stands for all. */
  #mailboxesOf(fact: Fact): readonly (number | undefined)[] {
    switch (fact.type) {
      case 'MessageDelivered':
        // A script can file into a folder of another mailbox than the recipient's.
        return fact.targets.map(({ folderId }) => this.#mailboxOf(folderId));
      case 'MessagesAppended':
      case 'MessagesSaved':
      case 'MessagesImported':
      case 'FlagsChanged':
      case 'MessagesExpunged':
      case 'MessagesRetained':
        return [this.#mailboxOf(fact.folderId)];
      case 'MessagesCopied':
      case 'MessagesMoved':
        return [fact.sourceFolderId, fact.targetFolderId].map(this.#mailboxOf);
      case 'AnnotationsSet':
        return [fact.folderId === WHOLE_MAILBOX ? undefined : fact.mailboxId];
      case 'MessagePiece':
      case 'CommandNoted':
      case 'SentCounted':
      case 'MarksSet':
      case 'MessagesIdentified':
        return [];
      default:
        return [undefined];
    }
  }
}
