/** Mail that a locked account has submitted stays in the outbox, for an administrator to look at and remove. */
import { isProblem } from '../base/problem.ts';
import type { OutgoingMessage } from '../mail/transit/outgoing.ts';
import type { MailStore } from '../store/mail-store.ts';

/** As transport/reception/trace.ts writes it, in the first line. */
const LOGIN = /^from \S* \(\[[^\]]*\], logged in as ([^()\n]*)\)/;

/** By the login, whichever sender it gave. What others wrote and a locked mailbox forwards is not held. */
export function isOfLockedAccount(
  store: Pick<MailStore, 'outbox' | 'people' | 'mailboxByAddress'>,
  id: number,
  { sender }: OutgoingMessage,
): boolean {
  const login = loginOf(store, id);
  // A trace has '?' for brackets in an address.
  const mailbox = login === undefined ? undefined : (store.mailboxByAddress(login) ?? store.mailboxByAddress(sender));
  return mailbox !== undefined && store.people.account(mailbox.id).lockedMs !== null;
}

/** Who submitted a message of the outbox; undefined: it came without a login. */
export function loginOf(store: Pick<MailStore, 'outbox'>, id: number): string | undefined {
  return LOGIN.exec(traceOf(store, id))?.[1];
}

/** A damaged message is told of when it is read for sending. */
function traceOf({ outbox }: Pick<MailStore, 'outbox'>, id: number): string {
  try {
    return outbox.contents(id)?.trace ?? '';
  } catch (error) {
    if (isProblem(error, 'BodyDamaged')) return '';
    throw error;
  }
}
