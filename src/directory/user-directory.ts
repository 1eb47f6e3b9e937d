/**
 * The port for an external user directory, such as LDAP. It resolves addresses and checks passwords only where no
 * mailbox does so itself.
 */

/** A recipient in the directory, with a mailbox here or elsewhere. */
export interface DirectoryUser {
  /** The name of the directory entry. */
  readonly id: string;
  /** Stable across changes of name and address, and never reused. Absent: the directory shows none. */
  readonly identity?: string | undefined;
  /** At least one; the primary one comes first. */
  readonly addresses: readonly string[];
  readonly displayName: string;
  /** `never`: a contact. `unnamed`: without a user name, like the cards of an address book. Absent: an account. */
  readonly login?: 'never' | 'unnamed' | undefined;
  /** The external target address, if the directory has one. */
  readonly target?: string | undefined;
}

/** A member of a group who does not get its mail. */
export interface LeftOut {
  readonly entry: string;
  readonly reason: string;
  /** False: there is nobody to give it to. */
  readonly isError: boolean;
}

export interface FoundGroup {
  readonly kind: 'group';
  /** All members, including those of nested groups, each once. */
  readonly members: readonly DirectoryUser[];
  readonly leftOut?: readonly LeftOut[];
}

export type DirectoryMatch = { readonly kind: 'person'; readonly person: DirectoryUser } | FoundGroup;

export interface AddressOwner {
  readonly identity: string | undefined;
  /** Absent: it is a group, or hidden. */
  readonly person?: DirectoryUser | undefined;
  /** It does not match the administrator's filter. */
  readonly isHidden?: true;
}

export interface LoginNames {
  /** As it was typed. */
  readonly user: string;
  /** The same, with the main domain if it had none. */
  readonly address: string;
}

/**
 * Every method may throw a Problem: 'DirectoryAway' when nobody answers, 'DirectoryAmbiguous' when two entries claim
 * one name, 'EntryUnreadable', 'GroupTooLarge'. Nobody is refused for good because of one.
 */
export interface UserDirectory {
  /** Whom mail to this address is for; undefined: the directory knows nobody of that name. */
  resolve(address: string): Promise<DirectoryMatch | undefined>;
  /** Checks a login. Undefined if the directory has no user of that name. */
  verify(names: LoginNames, password: string): Promise<DirectoryUser | 'wrong' | undefined>;
  /** The same without a password, for app passwords. Undefined also for whom it has disabled. Absent: nobody. */
  findEnabled?(names: LoginNames): Promise<DirectoryUser | undefined>;
  /** The entry that has the address at this moment, and never a remembered one. Undefined: there is none. */
  ownerOf?(address: string): Promise<AddressOwner | undefined>;
  /** Warns the administrator that mail to `address` does not reach all its recipients. */
  tell?(address: string, fault: string): void;
}
