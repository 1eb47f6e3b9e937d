/** Which addresses a change has added to a storage group and taken from it: for the front ends' lists. */
import { referenceTo } from '../../mail/transit/recipient-reference.ts';
import type { Fact } from '../facts.ts';
import type { Mailbox } from '../mail-types.ts';
import type { RecipientQueries } from './recipient-queries.ts';

export interface AddressChange {
  readonly added: readonly string[];
  readonly removed: readonly string[];
  /** Whether the removed addresses have moved to another storage group. */
  readonly isMove?: boolean;
}

export class AddressChanges {
  readonly #queries: RecipientQueries;
  #listener: ((change: AddressChange) => void) | undefined;

  constructor(queries: RecipientQueries) {
    this.#queries = queries;
  }

  /** The single listener is called when a change is recorded, so before any response that depends on it. */
  listen(listener: (change: AddressChange) => void): void {
    this.#listener = listener;
  }

  /** Calls `apply`, which applies `facts`. */
  around(facts: readonly Fact[], apply: () => void): void {
    const ids = facts.flatMap(whoIsNamedBy);
    if (ids.length === 0 || this.#listener === undefined) return apply();
    const before = this.#addressesOf(ids);
    apply();
    const after = this.#addressesOf(ids);
    const [added, removed] = [[...after.difference(before)], [...before.difference(after)]];
    const isMove = ids.some((id) => this.#queries.recipients.moveOf(id).storageGroup !== undefined);
    if (added.length + removed.length > 0) this.#listener({ added, removed, isMove });
  }

  #addressesOf(ids: readonly number[]): Set<string> {
    const mailboxes = ids.flatMap((id) => this.#queries.mailboxById(id) ?? []);
    return new Set(mailboxes.flatMap((mailbox) => listEntriesOf(this.#queries, mailbox)));
  }
}

/** The addresses of a mailbox or group as the front ends' lists hold them: with its GUID. */
export function listEntriesOf(queries: RecipientQueries, { id, guid, address }: Mailbox): readonly string[] {
  const addresses = [address, ...queries.recipients.addressesOf(id)];
  return addresses.map((each) => referenceTo({ guid, address: each }));
}

function whoIsNamedBy(fact: Fact): number | readonly never[] {
  if (fact.type === 'MailboxCreated' || fact.type === 'GroupCreated') return fact.id;
  return fact.type === 'MailboxNamed' || fact.type === 'MailboxRemoved' ? fact.mailboxId : [];
}
