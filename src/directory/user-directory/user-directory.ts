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
  /** False if the member does not exist, or has no mail address. */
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
  /** Absent if the entry is a group, or hidden. */
  readonly person?: DirectoryUser | undefined;
  /** The entry does not match the administrator's filter. */
  readonly isHidden?: true;
}

export interface LoginNames {
  /** The user name as it was typed. */
  readonly user: string;
  /** The user name, with the main domain appended if it had none. */
  readonly address: string;
}

/**
 * Every method may throw a Problem: 'DirectoryAway' when no server responds, 'DirectoryAmbiguous' when two entries
 * claim one name, 'EntryUnreadable', 'GroupTooLarge'. None of these causes a permanent refusal.
 */
export interface UserDirectory {
  /** The user or group that gets mail to this address. Undefined if the directory has no such entry. */
  resolve(address: string): Promise<DirectoryMatch | undefined>;
  /** Checks a login. Undefined if the directory has no user of that name. */
  verify(names: LoginNames, password: string): Promise<DirectoryUser | 'wrong' | undefined>;
  /**
   * Finds a user without checking a password, for app passwords. Undefined also for a disabled user. If the method is
   * absent, no user is found.
   */
  findEnabled?(names: LoginNames): Promise<DirectoryUser | undefined>;
  /** The entry that has the address now, never from a cache. Undefined if there is none. */
  ownerOf?(address: string): Promise<AddressOwner | undefined>;
  /**
   * Whether the account with this identity is disabled, or has none of these addresses any more. It is never cached.
   * Undefined if the directory cannot tell now.
   */
  isDisabled?(identity: string, addresses: readonly string[]): Promise<boolean | undefined>;
  /** Warns the administrator that mail to `address` does not reach all its recipients. */
  tell?(address: string, fault: string): void;
}
