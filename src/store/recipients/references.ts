/**
 * Both ends of the references between storage groups (mail/transit/recipient-reference.ts): what a GUID means here, and
 * which recipients elsewhere the mailboxes and groups of this storage group have.
 */
import { addressIn, awaitsMigration } from '../../mail/transit/recipient-reference.ts';
import type { ChangePort } from '../change-port.ts';
import { idFor, NO_RECIPIENTS } from '../delivery/further-recipients.ts';
import type { MembershipRows } from './membership-rows.ts';
import { recipientsSet, referencesTo } from './plan-recipients.ts';

export interface Referenced {
  /** `moving`: it has left for another storage group, or has not arrived yet. */
  readonly state: 'live' | 'removed' | 'moving';
  readonly address: string;
  readonly displayName: string;
  readonly isGroup: boolean;
  /** Its other addresses, including those in the user directory. */
  readonly aliases?: readonly string[];
}

export interface ReferenceOwner {
  readonly guid: string;
  readonly address: string;
  readonly isGroup: boolean;
  readonly elsewhere: readonly string[];
}

export interface References {
  find(guid: string): Referenced | undefined;
  /** Where its mail goes. `address`: null for a removed mailbox, which forwards again once it is connected. */
  targets(reference: string): { readonly address: string | null; readonly targets: readonly string[] } | undefined;
  /** The groups that have one of these GUIDs or external addresses as a direct member. */
  parents(members: readonly string[]): ReturnType<MembershipRows['direct']>;
  /** Owners of about `limit` references, removed ones included. */
  page(afterId: number, limit: number): { readonly owners: readonly ReferenceOwner[]; readonly next: number | null };
  /** Replaces an owner's references that await the migration, each by the reference with the same address. */
  migrate(guid: string, references: readonly string[]): Promise<void>;
}

export class StoredReferences implements References {
  readonly #port: ChangePort;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  find(guid: string): Referenced | undefined {
    const { queries } = this.#port.state();
    const found = queries.mailboxByGuid(guid);
    if (found === undefined) return undefined;
    const { id, address, displayName } = found.mailbox;
    const { recipients } = queries;
    const state = !found.isRemoved ? 'live' : recipients.moveOf(id).storageGroup === undefined ? 'removed' : 'moving';
    const aliases = queries.aliasesOf(id);
    return { state, address, displayName, isGroup: recipients.isGroup(id), ...(aliases.length > 0 && { aliases }) };
  }

  targets(reference: string): ReturnType<References['targets']> {
    const { queries } = this.#port.state();
    const id = idFor(queries, reference);
    if (id === undefined) return undefined;
    const { recipientIds, elsewhere } = queries.recipients.recipientsOf(id) ?? NO_RECIPIENTS;
    const address = queries.mailboxById(id)?.address ?? null;
    return { address, targets: [...referencesTo(queries, recipientIds), ...elsewhere] };
  }

  parents(members: readonly string[]): ReturnType<References['parents']> {
    return this.#port.state().queries.memberships.direct(members);
  }

  page(afterId: number, limit: number): ReturnType<References['page']> {
    const { queries } = this.#port.state();
    const owners: ReferenceOwner[] = [];
    let count = 0;
    for (const id of queries.recipients.whoSendElsewhere().filter((each) => each > afterId)) {
      const owner = queries.mailboxEvenIfRemoved(id);
      if (owner === undefined) continue;
      const { elsewhere } = queries.recipients.recipientsOf(id) ?? NO_RECIPIENTS;
      owners.push({ guid: owner.guid, address: owner.address, isGroup: queries.recipients.isGroup(id), elsewhere });
      count += elsewhere.length;
      if (count >= limit) return { owners, next: id };
    }
    return { owners, next: null };
  }

  async migrate(guid: string, references: readonly string[]): Promise<void> {
    const byAddress = new Map(references.map((reference) => [addressIn(reference), reference]));
    await this.#port.change(({ queries }) => {
      const id = queries.mailboxByGuid(guid)?.mailbox.id;
      const before = id === undefined ? undefined : queries.recipients.recipientsOf(id);
      if (id === undefined || before === undefined) return;
      const after = before.elsewhere.map((each) => (awaitsMigration(each) && byAddress.get(addressIn(each))) || each);
      if (after.every((each, index) => each === before.elsewhere[index])) return;
      this.#port.record(recipientsSet(id, { ...before, elsewhere: [...new Set(after)] }, before));
    });
    await this.#port.yieldTurn();
  }
}
