/**
 * Binds mailboxes to directory users by objectGUID or entryUUID, because addresses can be reassigned. Front ends report
 * what the directory says; each change is decided here, and only if the mailbox still has the owner they assumed.
 */

import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { canonicalAddress } from '../../../mail/address.ts';
import { domainOf } from '../../../mail/transit/outgoing/outgoing.ts';
import type { ChangePort } from '../../change-port.ts';
import { RecentMarks } from '../../folders/recent-marks.ts';
import { MAILBOXES_PER_TURN } from '../../limits.ts';
import type { Mailbox } from '../../mail-types.ts';
import { planEndOfPublications } from '../../mailbox-settings/plan-publications.ts';
import type { PlanContext } from '../../plan-context.ts';
import { allMailboxes } from '../all-mailboxes.ts';
import { planNames } from '../plan-names.ts';
import type { NameChange } from '../recipient-changes.ts';

/** The mailbox or group that has an address. */
export interface AddressHolder {
  readonly address: string;
  readonly identity: string | null;
  /** A group, a shared mailbox, or one with a password of its own: the directory has no say over it. */
  readonly isLocal: boolean;
}

export interface UnboundMailbox {
  readonly id: number;
  readonly guid: string;
  /** The primary address is first. */
  readonly addresses: readonly string[];
  /** Mail in its inbox has been read. */
  readonly wasRead: boolean;
}

export interface Identities {
  /** The primary address of the user's mailbox. This and `holderOf` throw Problem('Busy') while it is moved here. */
  addressOf(identity: string): string | undefined;
  holderOf(address: string): AddressHolder | undefined;
  /** Pages through the mailboxes without a password, after this id. */
  unbound(afterId: number, limit: number): Promise<readonly UnboundMailbox[]>;
  /**
   * Throws Problem('MailboxNotFound'), or 'IdentityTaken' if the mailbox or the identity is already bound to another.
   */
  bind(address: string, identity: string): Promise<void>;
  /** A null address unbinds all mailboxes. */
  unbind(address: string | null): Promise<void>;
  /**
   * The user's mailbox loses the address. If that was its primary one, it is called `former.GUID` for the time being.
   */
  release(address: string, identity: string): Promise<void>;
  /** The user's mailbox gets this primary address. Problem('AddressTaken') */
  rename(address: string, identity: string): Promise<void>;
}

export class StoredIdentities implements Identities {
  readonly #port: ChangePort;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  addressOf(identity: string): string | undefined {
    const { queries } = this.#port.state();
    const id = queries.identities.mailboxOf(identity);
    if (id === undefined) return undefined;
    const mailbox = queries.mailboxById(id);
    if (mailbox === undefined && queries.recipients.moveOf(id).isArriving) {
      const arriving = queries.removedMailboxes().find((each) => each.id === id);
      if (arriving !== undefined) this.holderOf(arriving.address);
    }
    return mailbox?.address;
  }

  holderOf(address: string): AddressHolder | undefined {
    const state = this.#port.state();
    const mailbox = state.queries.mailboxByAddress(address);
    if (mailbox !== undefined)
      return {
        address,
        identity: state.queries.identities.identityOf(mailbox.id) ?? null,
        isLocal: isLocal(state, mailbox),
      };
    if (!state.queries.recipients.isExpected(address)) return undefined;
    throw temporaryProblem('Busy', `Cannot determine the owner of ${address}: the mailbox is being moved here.`);
  }

  async unbound(afterId: number, limit: number): Promise<readonly UnboundMailbox[]> {
    const found: UnboundMailbox[] = [];
    const told = new RecentMarks(this.#port);
    for await (const { mailboxes } of allMailboxes(this.#port).byId(afterId, MAILBOXES_PER_TURN)) {
      const state = this.#port.state();
      const { queries } = state;
      for (const mailbox of mailboxes) {
        const { id, guid, address } = mailbox;
        if (isLocal(state, mailbox) || queries.identities.identityOf(id) !== undefined) continue;
        const inbox = queries.folderByName(id, 'INBOX');
        const wasRead = inbox !== undefined && told.untoldFrom(inbox) > 1;
        found.push({ id, guid, addresses: [address, ...queries.recipients.addressesOf(id)], wasRead });
        if (found.length === limit) return found;
      }
    }
    return found;
  }

  bind(address: string, identity: string): Promise<void> {
    return this.#port.change((state) => {
      const { id: mailboxId } = mailboxAt(state, address);
      const before = state.queries.identities.identityOf(mailboxId);
      if (before === identity) return;
      if (before !== undefined || this.addressOf(identity) !== undefined)
        throw new Problem('IdentityTaken', `Cannot bind ${address} to ${identity}: one of them is bound already.`);
      this.#port.record([{ type: 'IdentityBound', mailboxId, identity }]);
    });
  }

  async unbind(address: string | null): Promise<void> {
    if (address !== null) return await this.#unbind([mailboxAt(this.#port.state(), address)]);
    for await (const { mailboxes } of allMailboxes(this.#port).byId(0, MAILBOXES_PER_TURN))
      await this.#unbind(mailboxes);
  }

  #unbind(mailboxes: readonly Mailbox[]): Promise<void> {
    return this.#port.change((state) => {
      const bound = mailboxes.filter(({ id }) => state.queries.identities.identityOf(id) !== undefined);
      // Without the link, nothing would stop the URLs of a user whom the directory has disabled.
      for (const { id: mailboxId } of bound)
        this.#port.record([
          ...planEndOfPublications(state, mailboxId),
          { type: 'IdentityBound', mailboxId, identity: null },
        ]);
    });
  }

  release(address: string, identity: string): Promise<void> {
    return this.#name(identity, (state, mailbox) => {
      if (state.queries.mailboxByAddress(address)?.id !== mailbox.id) return {};
      if (canonicalAddress(address) !== canonicalAddress(mailbox.address)) return { removed: [address] };
      return { address: `${formerName(mailbox)}${domainOf(address)}`, removed: [address] };
    });
  }

  rename(address: string, identity: string): Promise<void> {
    return this.#name(identity, (_state, mailbox) => ({
      address,
      removed: mailbox.address.startsWith(formerName(mailbox)) ? [mailbox.address] : [],
    }));
  }

  #name(identity: string, change: (state: PlanContext, mailbox: Mailbox) => NameChange): Promise<void> {
    return this.#port.change((state) => {
      const mailbox = state.queries.mailboxById(state.queries.identities.mailboxOf(identity) ?? 0);
      if (mailbox === undefined || isLocal(state, mailbox)) return;
      const fact = planNames(state, mailbox.id, change(state, mailbox));
      if (fact !== undefined) this.#port.record([fact]);
    });
  }
}

function formerName({ guid }: Mailbox): string {
  return `former.${guid}@`;
}

export function isLocal({ queries }: PlanContext, { id, credential }: Mailbox): boolean {
  return credential !== null || queries.recipients.isGroup(id) || queries.access.isShared(id);
}

function mailboxAt({ queries }: PlanContext, address: string): Mailbox {
  const mailbox = queries.mailboxByAddress(address);
  if (mailbox !== undefined) return mailbox;
  throw new Problem('MailboxNotFound', `Cannot find mailbox ${JSON.stringify(address)}: there is none here.`);
}
