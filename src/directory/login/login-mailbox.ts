/** A mailbox as a login sees it, and the checks that need nothing else. */
import type { ResponseOf } from '../../base/wire/method.ts';
import type { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import { hashOfAppPassword } from '../../store/recipients/accounts/app-password-text.ts';
import type { HeldAccount } from './account-watch.ts';
import type { OwnAddresses } from './own-addresses.ts';

export interface NamedMailbox {
  readonly mailboxId: number;
  /** The primary address, whichever one the user typed. */
  readonly address: string;
  /** The mailbox's other addresses, if it has any. */
  readonly others?: readonly string[] | undefined;
  readonly storageGroup: string;
  readonly guid?: string | undefined;
}

type Access = NonNullable<ResponseOf<typeof mailMethods.credential>['found']>['access'];

export interface LoginMailbox extends Omit<NamedMailbox, 'guid'> {
  readonly phc: string | null;
  readonly keys?: string | undefined;
  readonly isLocked?: boolean | undefined;
  readonly access: Access;
  readonly isStillKnown?: HeldAccount['isStillKnown'];
  readonly addresses: OwnAddresses;
  /** The app password with which the user logged in, if any. */
  readonly appPassword?: Access['appPasswords'][number] | undefined;
}

export type Credential = LoginMailbox & { readonly phc: string };

export function hasPassword(mailbox: LoginMailbox | undefined): mailbox is Credential {
  return typeof mailbox?.phc === 'string';
}

/** Whether the mailbox accepts a login under its own name. */
export function isOpen(mailbox: LoginMailbox | undefined): boolean {
  return mailbox !== undefined && mailbox.isLocked !== true && mailbox.access.isShared !== true;
}

/** The comparison's timing can only leak information about hashes, from which no password can be derived. */
export function byAppPassword(
  mailbox: LoginMailbox | undefined,
  { password }: { password: string },
): LoginMailbox | undefined {
  const hash = hashOfAppPassword(password);
  const appPassword = mailbox?.access.appPasswords.find((each) => each.hash === hash);
  return mailbox && appPassword && { ...mailbox, appPassword };
}

export function namesOf({ mailboxId, address, others, storageGroup, access }: LoginMailbox) {
  return { mailboxId, address, storageGroup, ...(others && { others }), guid: access.guid };
}
