/**
 * The queue of delivered invitations, replies and cancellations. A delivery files such a message into a hidden folder
 * too, in the same record, so it is applied to the calendar whichever copy or storage group has the mailbox by then.
 */

import { PENDING_FOLDER } from '../../mail/collection-names.ts';
import { findCalendarPart } from '../../mail/message/calendar-part.ts';
import { isMaskedInvitation } from '../../mail/message/private-invitation.ts';
import { decodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { mainTnefPart } from '../../mail/outlook/tnef/tnef-part.ts';
import type { Delivery } from '../../mail/transit/delivery.ts';
import { decodeTrace } from '../../mail/transit/delivery-trace.ts';
import type { ChangePort } from '../change-port.ts';
import type { Fact } from '../facts.ts';
import type { MessageRow, MessageSource } from '../mail-types.ts';
import { isTrash } from '../messages/trash.ts';
import type { PlanContext } from '../plan-context.ts';
import type { Fate, Landing } from '../rules/plan-actions.ts';
import { collectionLimits } from './limits.ts';
import type { ServerFolders } from './server-folders.ts';

/** What the stored structure has of the type or the name of a winmail.dat. */
const TNEF_MARKS = ['ms-tnef', 'inmail.dat', 'INMAIL.DAT'].map((mark) => Buffer.from(mark));

/** A rule's copy of such a mail is none. */
export function isSchedulingMail(structure: Buffer, trace: string): boolean {
  // Decoding every structure would slow down all mail. The name of the parameter is stored as text.
  if (!structure.includes('method')) return false;
  return decodeTrace(trace).copy === undefined && findCalendarPart(decodeStructure(structure)) !== undefined;
}

/** Only the worker reads a winmail.dat, so every mail with one may be a scheduling mail. */
export function isTnefMail(structure: Buffer, trace: string): boolean {
  if (!TNEF_MARKS.some((mark) => structure.includes(mark))) return false;
  return decodeTrace(trace).copy === undefined && mainTnefPart(decodeStructure(structure).root) !== undefined;
}

/** Decides for each mailbox of one delivery whether it also gets a pending message. */
export class PendingFiler {
  readonly #isScheduling: boolean;
  readonly #isTnef: boolean;
  readonly #folders: ServerFolders;

  constructor({ structure, trace, bytes }: Delivery, folders: ServerFolders) {
    this.#folders = folders;
    // A masked invitation is delivered again if it returns from a copy's quarantine. It must not replace the details.
    this.#isScheduling = isSchedulingMail(structure, trace) && !isMaskedInvitation(bytes);
    this.#isTnef = isTnefMail(structure, trace);
  }

  /** Spam is left out, and so is a message that the owner's rules have discarded, or filed as junk or trash. */
  withPending(state: PlanContext, { mailbox, isJunk }: Landing, fate: Fate): Fate {
    if (!(this.#isScheduling || this.#isTnef) || isJunk) return fate;
    const isWanted = fate.filed.some(
      ({ folder }) => folder.mailboxId === mailbox.id && folder.specialUse !== '\\Junk' && !isTrash(folder),
    );
    if (!isWanted) return fate;
    const { queries } = state;
    const folder = this.#folders.find(state, mailbox.id, PENDING_FOLDER);
    if (folder === undefined || folder.messageCount >= collectionLimits.pendingMessages) return fate;
    // Nobody empties a room's inbox.
    const filed =
      this.#isScheduling && queries.access.isShared(mailbox.id) && queries.settings.of(mailbox.id).isRoom
        ? fate.filed.map((each) => (each.folder.mailboxId === mailbox.id ? { ...each, isDeleted: true } : each))
        : fate.filed;
    return { ...fate, filed: [...filed, { folder, name: PENDING_FOLDER, flags: 0, keywords: [] }] };
  }
}

export interface ReceivedMessage extends Pick<MessageRow, 'bodyId' | 'internalDateMs'>, MessageSource {
  readonly mailboxId: number;
}

export interface PendingMessage extends ReceivedMessage {
  readonly folderId: number;
  readonly uid: number;
}

export class PendingMessages {
  /** Called inside a change, so it must not start one. Set by the copy's calendar service. */
  onAdded: ((mailboxId: number) => void) | undefined;
  readonly #port: ChangePort;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  /** It scans the table of folders. */
  mailboxesWithAny(): number[] {
    return this.#port.state().queries.mailboxesWithMessagesIn(PENDING_FOLDER);
  }

  /** The oldest. A mailbox that is removed or has moved has none. */
  next(mailboxId: number): PendingMessage | undefined {
    const { queries } = this.#port.state();
    const folder = queries.mailboxById(mailboxId) && queries.folderByName(mailboxId, PENDING_FOLDER);
    const [row] = folder?.messageCount ? queries.messages(folder.id, 1, folder.uidNext, 1) : [];
    const source = row && queries.contents(row.bodyId)?.source;
    return folder && row && source && { ...row, ...source, mailboxId, folderId: folder.id };
  }

  /** No deleted item is left: the mailbox has the message as mail. */
  finish({ mailboxId, folderId, uid }: PendingMessage): Promise<void> {
    return this.#port.change(({ queries }) => {
      if (queries.mailboxById(mailboxId) && queries.message(folderId, uid))
        this.#port.record([{ type: 'MessagesExpunged', folderId, ranges: [{ first: uid, last: uid }] }]);
    });
  }

  /** MailboxNamed ends a move, or undoes one or a removal. */
  note(facts: readonly Fact[]): void {
    for (const [index, fact] of facts.entries()) {
      if (fact.type === 'MailboxNamed') this.onAdded?.(fact.mailboxId);
      if (fact.type !== 'MessageDelivered') continue;
      // A mailbox's pending message follows its other targets. That of a private invitation has a record before theirs.
      const isSplit = facts[index + 1]?.type === 'MessageDelivered';
      for (const [at, { mailboxId }] of fact.targets.entries())
        if (isSplit || fact.targets[at - 1]?.mailboxId === mailboxId) this.onAdded?.(mailboxId);
    }
  }
}
