/**
 * Decides whether a group accepts mail from the sender of a delivery. The sender is identified by the login in the
 * trace, or by an envelope address that has passed SPF. Local users are stored by GUID, so no address matches them.
 */

import type { Delivery } from '../../mail/transit/delivery.ts';
import { decodeTrace } from '../../mail/transit/delivery-trace.ts';
import { originOf } from '../../mail/transit/origin.ts';
import { guidIn } from '../../mail/transit/recipient-reference.ts';
import type { Queries } from '../queries.ts';

/** The GUIDs of groups. `isComplete`: every storage group has responded. */
export interface SenderGroups {
  readonly guids: readonly string[];
  readonly isComplete: boolean;
}

export type GroupLookup = (members: readonly string[]) => Promise<SenderGroups>;
export type SenderVerdict = 'allowed' | 'denied' | 'undecided';

/** SPF is the first finding after DMARC's, in which a sender's own semicolon would be quoted. */
const SPF_PASSED = /^[^;]*; (?:dmarc=[^;"]*; )?spf=pass\b/;

export class GroupSenders {
  readonly #delivery: Pick<Delivery, 'sender' | 'trace'>;
  readonly #lookUp: GroupLookup | undefined;
  #pending: readonly string[] | undefined;
  #local: ReadonlySet<string> | undefined;
  #found: SenderGroups | undefined;

  /** Without `lookUp`, only memberships within this storage group count. */
  constructor(delivery: Pick<Delivery, 'sender' | 'trace'>, lookUp: GroupLookup | undefined) {
    this.#delivery = delivery;
    this.#lookUp = lookUp;
  }

  /** The delivery must be planned again after `resolve`. */
  get isPending(): boolean {
    return this.#pending !== undefined;
  }

  async resolve(): Promise<void> {
    if (this.#pending !== undefined) this.#found = await this.#lookUp?.(this.#pending);
    this.#pending = undefined;
  }

  verdictOf(queries: Queries, groupId: number): SenderVerdict {
    const { requiresLogin, acceptedSenders = [], acceptedGroups = [] } = queries.settings.of(groupId);
    const hasList = acceptedSenders.length + acceptedGroups.length > 0;
    if (!requiresLogin && !hasList) return 'allowed';
    const trace = decodeTrace(this.#delivery.trace);
    const guids = [trace.submitter, trace.isActing ? undefined : trace.senderGuid].filter((guid) => guid !== undefined);
    // A user who may send as the group must get the bounces of that mail.
    if (originOf(trace) === 'ourselves') return this.#among(queries, guids, queries.recipients.sendersOf(groupId));
    const hasLogin = trace.submitter !== undefined;
    if (!hasLogin && (requiresLogin || !SPF_PASSED.test(trace.results ?? ''))) return 'denied';
    const { sender } = this.#delivery;
    // A sender without a domain could spell a GUID.
    const names = sender.includes('@') ? [...guids, sender.toLowerCase()] : guids;
    if (!hasList || acceptedSenders.some((each) => names.includes(keyOf(each)))) return 'allowed';
    return this.#among(queries, names, acceptedGroups.map(keyOf));
  }

  #among(queries: Queries, names: readonly string[], wanted: readonly string[]): SenderVerdict {
    if (names.length === 0 || wanted.length === 0) return 'denied';
    this.#local ??= queries.memberships.withGroups(names);
    if (wanted.some((guid) => this.#local?.has(guid) || this.#found?.guids.includes(guid))) return 'allowed';
    if (this.#lookUp === undefined || this.#found?.isComplete) return 'denied';
    if (this.#found === undefined) this.#pending = names;
    return 'undecided';
  }
}

function keyOf(reference: string): string {
  return guidIn(reference) ?? reference.toLowerCase();
}
