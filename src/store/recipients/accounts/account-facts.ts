/** The records about an account's directory identity, its lock and its sending counts. The rules of facts.ts apply. */
import * as b from '../../../base/binary.ts';
import { id, optionalNumber, optionalString } from '../../database/fact-fields.ts';

const accountFields = {
  /**
   * Raised by a lock and by a removal. Sessions of an earlier generation end, even if the change was undone at once.
   */
  generation: b.varint,
  /** When the account was locked, or null if it is not locked. */
  lockedMs: optionalNumber,
};
const countFields = { mailboxId: id, fromMs: b.varint, recipients: b.varint };

export type Account = b.ValuesOf<typeof accountFields>;
/** What an account has sent to other domains in one period. `isRefused`: it wanted more than its limits allow. */
export type SentCount = b.ValuesOf<typeof countFields> & { readonly isRefused: boolean };

export const accountKinds = {
  AccountSet: { kind: 91, fields: { mailboxId: id, ...accountFields } },
  /** Sets the period's count. The account's periods that began before `keptFromMs` are forgotten. */
  SentCounted: {
    kind: 92,
    fields: { ...countFields, keptFromMs: b.varint, isRefused: b.boolean },
  },
  /** Binds the mailbox to a directory user, or with null to none. Any other mailbox with this identity loses it. */
  IdentityBound: { kind: 98, fields: { mailboxId: id, identity: optionalString } },
};
