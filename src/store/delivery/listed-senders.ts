/**
 * Decides for each mailbox whether a sender list overrides the spam filter: the user's own lists, and those of domains,
 * whose result the hub has put into the trace (transport/policy/sender-filter.ts).
 */
import { decodeEnvelope } from '../../mail/message/structure/structure-codec.ts';
import { entriesFor, type ListName, type SenderIdentity } from '../../mail/policy/sender-lists.ts';
import { addressesAmong } from '../../mail/transit/authors.ts';
import type { Delivery } from '../../mail/transit/delivery.ts';
import type { DeliveryTrace } from '../../mail/transit/delivery-trace.ts';
import { anonymousClientOf, originOf } from '../../mail/transit/origin.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import type { Mailbox } from '../mail-types.ts';
import type { Queries } from '../queries.ts';

export interface ListVerdict {
  /** Absent if the sender is allowed. */
  readonly blockedBy?: 'domain-block-list' | 'user-block-list';
  /** For message tracking. */
  readonly note: string;
}

export class ListedSenders {
  readonly #queries: Queries;
  readonly #delivery: Delivery;
  readonly #trace: DeliveryTrace;
  #claimed: SenderIdentity | undefined;

  constructor(queries: Queries, delivery: Delivery, trace: DeliveryTrace) {
    this.#queries = queries;
    this.#delivery = delivery;
    this.#trace = trace;
  }

  /** Whether the domain of one of a recipient's addresses has the sender on this list. */
  isListedByDomain(list: ListName, ...addresses: readonly string[]): boolean {
    const domains = this.#trace.lists?.[list];
    return domains !== undefined && addresses.some((address) => domains.includes(domainOf(address)));
  }

  /** `name`: the address in RCPT. Undefined if no list changes anything. */
  verdictFor(mailbox: Mailbox, name: string): ListVerdict | undefined {
    if (this.isListedByDomain('blocked', name, mailbox.address))
      return { blockedBy: 'domain-block-list', note: "the sender is on the block list of the recipient's domain" };
    const own = originOf(this.#trace) === 'ourselves' ? undefined : this.#queries.settings.senderLists(mailbox);
    const blocked = own?.blocked(this.#claimedIdentity());
    if (blocked !== undefined) return { blockedBy: 'user-block-list', note: `${blocked} is on the user's block list` };
    if (this.isListedByDomain('allowed', name, mailbox.address))
      return { note: "the sender is on the allow list of the recipient's domain" };
    const author = this.#trace.lists?.author;
    if (author === undefined) return undefined;
    const allowed = own?.allowed({ ...this.#claimedIdentity(), entries: entriesFor(author) });
    return allowed === undefined ? undefined : { note: `${allowed} is on the user's allow list` };
  }

  #claimedIdentity(): SenderIdentity {
    const { sender, structure } = this.#delivery;
    this.#claimed ??= {
      entries: [sender, ...addressesAmong(decodeEnvelope(structure).from)].flatMap(entriesFor),
      client: anonymousClientOf(this.#trace.received),
    };
    return this.#claimed;
  }
}
