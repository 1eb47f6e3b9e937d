/** Sends one quarantined message to the active copy, as a delivery or into the folder to which a session added it. */
import { present } from '../../base/assert.ts';
import { isProblem, messageOf, type Problem } from '../../base/problem.ts';
import type { AppendedMessage } from '../../store/database/fact-fields.ts';
import type { MailPlace, TailMessage, TailMessageState } from '../../store/delivery/divergent-tail.ts';
import type { Fact } from '../../store/facts.ts';
import type { Delivery, DeliveryResult, ReturnedMessage } from '../../store/mail-store.ts';
import type { MergedMessage } from '../../store/messages/message-facts.ts';

/** The mail service of the copy on one host, until it is closed. */
export interface MailReturn {
  /** Problems: nobody knows. */
  deliver(delivery: Delivery): Promise<readonly DeliveryResult[]>;
  /** To a folder. Problem('MailboxNotFound' | 'MailboxFull' | …) */
  put(place: MailPlace, message: Omit<ReturnedMessage, 'structure'>): Promise<void>;
  /** Gives the folder a new UIDVALIDITY, if it exists. */
  renewUidValidity(place: MailPlace): Promise<void>;
  close(): void;
}

/** Problem('Unreachable') */
export type ReturnMail = (host: string) => Promise<MailReturn>;

export type Missing = TailMessage & Extract<TailMessageState, { state: 'missing' }>;

export function keyOf({ lsn, index }: Pick<TailMessage, 'lsn' | 'index'>): string {
  return `${lsn}:${index}`;
}

type TailPart = Extract<Fact, { type: 'MessageDelivered' }> | AppendedMessage | MergedMessage;

/** The messages of a record, in the order that their index counts. */
export function partsOf(fact: Fact | undefined): readonly TailPart[] {
  if (fact?.type === 'MessageDelivered') return [fact];
  return fact?.type === 'MessagesAppended' || fact?.type === 'MessagesMerged' ? fact.messages : [];
}

/** Undefined when it was taken; otherwise why not. Problem when nobody knows. */
export async function sendOne(mail: MailReturn, message: Missing, part: TailPart): Promise<string | undefined> {
  const { place, recipients, marks, deliveryId: returnId } = message;
  try {
    if ('targets' in part && place === undefined) {
      if (recipients.length === 0) return 'Its mailbox is not in use, and the address belongs to another one.';
      const results = await mail.deliver({ ...part, recipients });
      return results.find((result) => result.outcome === 'refused')?.message;
    }
    const source = 'sender' in part ? { sender: part.sender, trace: part.trace } : { sender: null, trace: null };
    const returned = { flags: 0, keywords: [], ...part, ...marks, returnId, source };
    await mail.put(present(place, 'What was added is asked for where its place is known'), returned);
    return undefined;
  } catch (error) {
    if (!isProblem(error) || isUnknown(error)) throw error;
    return messageOf(error);
  }
}

/** The copy may have taken it, or another one is active by now: the next attempt asks again. */
function isUnknown(error: Problem): boolean {
  return ['NotActive', 'OutcomeUnknown', 'TimedOut', 'ChannelClosed', 'Unreachable'].includes(error.code);
}
