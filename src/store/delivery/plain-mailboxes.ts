/**
 * Mailboxes that take every message, and for themselves alone: no limit, no forwarding, no group. Most mail is for
 * such, and to find it out costs five queries. So it is remembered until a record comes that is not about messages.
 */

import { INBOX } from '../../mail/mailbox-name.ts';
import { UNLIMITED } from '../../settings/setting.ts';
import type { Fact, FactType } from '../facts.ts';
import { PLAIN_ADDRESSES_KEPT } from '../limits.ts';
import type { Mailbox } from '../mail-store.ts';
import type { MailboxStateQueries } from '../mailbox-state-queries.ts';
import type { Queries } from '../queries.ts';
import { mailboxFor } from './further-recipients.ts';

/** These change nothing of who takes which mail. */
const OF_MESSAGES: ReadonlySet<FactType> = new Set([
  'MessageDelivered',
  'MessagePiece',
  'MessagesAppended',
  'FlagsChanged',
  'MessagesCopied',
  'MessagesMoved',
  'MessagesExpunged',
  'MessagesRetained',
  'CommandNoted',
  'SentCounted',
  'MarksSet',
  'MessagesIdentified',
  'MessagesSaved',
  'MessagesImported',
  'OutgoingAccepted',
  'OutgoingChanged',
  'OutgoingRemoved',
] as const);

export class PlainMailboxes {
  readonly #queries: Queries;
  readonly #mailboxState: MailboxStateQueries;
  /** By the address or reference as it was asked for. Undefined: it is none. */
  readonly #known = new Map<string, Mailbox | undefined>();
  readonly #listeners = new Set<() => void>();

  constructor(queries: Queries, mailboxState: MailboxStateQueries) {
    this.#queries = queries;
    this.#mailboxState = mailboxState;
  }

  /** Undefined: there is more to this address, or nothing. */
  byAddress(address: string): Mailbox | undefined {
    if (!this.#known.has(address)) {
      if (this.#known.size >= PLAIN_ADDRESSES_KEPT) this.#forget();
      this.#known.set(address, this.#find(address));
    }
    return this.#known.get(address);
  }

  /** `listener` is called once, when what was said so far may be true no longer. */
  onNextChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /** Changes that were applied. */
  note(facts: readonly Fact[]): void {
    if (!facts.every(({ type }) => OF_MESSAGES.has(type))) this.#forget();
  }

  #forget(): void {
    this.#known.clear();
    for (const listener of this.#listeners) listener();
    this.#listeners.clear();
  }

  #find(address: string): Mailbox | undefined {
    const queries = this.#queries;
    const mailbox = mailboxFor(queries, address);
    if (mailbox === undefined || queries.recipients.recipientsOf(mailbox.id) !== undefined) return undefined;
    const { storageBytes, messages } = this.#mailboxState.quota(mailbox.id) ?? {};
    const isUnlimited = storageBytes === UNLIMITED && messages === UNLIMITED;
    return isUnlimited && queries.folderByName(mailbox.id, INBOX) !== undefined ? mailbox : undefined;
  }
}
