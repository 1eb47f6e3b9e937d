/** The part of `Queries` that its own members for addresses and memberships read. */
import type { Mailbox } from '../mail-types.ts';
import type { AccessRows } from './accounts/access-rows.ts';
import type { AccountRows } from './accounts/account-rows.ts';
import type { RecipientRows } from './recipient-rows.ts';

export interface RecipientQueries {
  readonly recipients: RecipientRows;
  readonly accounts: AccountRows;
  readonly access: AccessRows;
  readonly settings: { allReaders(): readonly { readonly mailboxId: number; readonly guid: string }[] };
  mailboxById(id: number): Mailbox | undefined;
  mailboxByGuid(guid: string): { readonly mailbox: Mailbox } | undefined;
}
