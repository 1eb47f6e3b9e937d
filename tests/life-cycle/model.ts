/**
 * What the manual promises about accounts, as plain data. A Recipient object is a GUID: every reference is to such an
 * object, so nothing here can follow an address to its next owner. An address is resolved once, by `find` or `ownerOf`.
 */

import type { ShareLevel } from '../../src/dav/protocol.ts';
import type { LoginProtocol } from '../../src/settings/protocol-settings.ts';
import { domainOf, Policy, type Script } from './policy/policy.ts';
import { BULK, FRIEND, OPERATOR, PEST, STRANGER } from './world/names.ts';

export const EVERYONE = 'Default';
export type Grantee = Recipient | typeof EVERYONE;

export class Recipient {
  /** As steps and failures name it, for example #3. A command gets the GUID in its place. */
  readonly label: string;
  readonly kind: 'mailbox' | 'group' | 'external';
  guid = '';
  storageGroup = '';
  /** False after its removal. Only a mailbox can come back. */
  isLive = true;
  /** A removed mailbox was deleted permanently. */
  isPurged = false;
  /** It was purged by Remove-Mailbox -Permanent. */
  isErased = false;
  /** Defined during a litigation hold: the subjects that were deleted since it began. */
  heldMail: Set<string> | undefined;
  /** The primary address is first. */
  addresses: readonly string[] = [];
  /** Only the LDAP directory has it. */
  directoryAlias: string | undefined;
  displayName = '';
  /** What opens it while it is live and not locked. */
  password: string | undefined;
  /** Defined while the LDAP directory has its password. */
  directoryState: 'enabled' | 'disabled' | undefined;
  /** The valid ones. */
  appPasswords: readonly string[] = [];
  /** The names of those that its user has made, by password. One that is not valid is suspended. */
  readonly ownAppPasswords = new Map<string, string>();
  ownForwarding: OwnForwarding | undefined;
  /** Defined while it has a second factor: the unused recovery codes. */
  recoveryCodes: string[] | undefined;
  /** The tokens of its open web sessions. */
  readonly webSessions = new Set<string>();
  /** Whether each protocol is enabled, for those that were ever set. */
  readonly protocols = new Map<LoginProtocol, boolean>();
  isShared = false;
  /** It has become shared after its creation. */
  isConverted = false;
  lockedBy: string | undefined;
  messageLimit: number | undefined;
  forwarding: { readonly to: Recipient; readonly keepsCopy: boolean } | undefined;
  script: Script | undefined;
  readonly blockedSenders = new Set<string>();
  /** When each JMAP upload expires, by its id. */
  readonly uploads = new Map<string, number>();
  readonly members = new Set<Recipient>();
  /** Who has full access, who has Send As, who has rights on the inbox, and who has read-only access. */
  readonly delegates = new Set<Recipient>();
  readonly senders = new Set<Recipient>();
  readonly readers = new Set<Grantee>();
  readonly viewers = new Set<Grantee>();
  /** Who may send on its behalf. */
  readonly representatives = new Set<Recipient>();
  /** Whether its Sent folder gets what others send as it, and on its behalf. */
  copies = { sentAs: false, sentOnBehalf: false };
  /** The subjects of those copies. */
  readonly sentCopies = new Set<string>();
  /** With whom its default calendar is shared. */
  readonly sharees = new Map<Recipient, ShareLevel>();
  /** The names of its events and contacts. */
  readonly objects = new Set<string>();
  /** The group refuses strangers. It accepts these users and the members of these groups; without any, all users. */
  isClosed = false;
  acceptedSenders = new Set<Recipient>();
  /** The subjects that it must have, and those that it may have. */
  readonly mail = new Set<string>();
  readonly allowedMail = new Set<string>();
  /** History. It decides what the checks try, and never what they expect. */
  readonly everAddresses = new Set<string>();
  readonly everPasswords = new Set<string>();
  readonly everWebSessions = new Set<string>();
  hasMoved = false;

  constructor(label: string, kind: Recipient['kind']) {
    this.label = label;
    this.kind = kind;
  }

  get address(): string {
    return this.addresses[0] ?? '';
  }

  /** All addresses at which it gets mail. */
  get mailAddresses(): readonly string[] {
    return this.directoryAlias === undefined ? this.addresses : [...this.addresses, this.directoryAlias];
  }

  get domain(): string {
    return domainOf(this.address);
  }

  /** Undefined: no mail client can log in as it now. */
  get workingPassword(): string | undefined {
    if (!this.isLive || this.lockedBy !== undefined || this.password === undefined) return undefined;
    if (this.directoryState === 'disabled') return undefined;
    return this.recoveryCodes === undefined ? this.password : this.appPasswords[0];
  }

  /** To whom its mail goes on, removed ones included. */
  get targets(): readonly Recipient[] {
    return this.forwarding === undefined ? [...this.members] : [this.forwarding.to];
  }

  /** Under the operator's lock a customer can only take access away. */
  isFrozenFor(caller: string): boolean {
    return this.lockedBy === OPERATOR && caller !== OPERATOR;
  }

  setAddresses(addresses: readonly string[]): void {
    this.addresses = [...new Set(addresses)];
    for (const address of addresses) this.everAddresses.add(address);
  }

  /** The user has sent this subject from one of its addresses. Send As outranks Send on Behalf. */
  noteSentBy(user: Recipient, subject: string): void {
    const isCopied = holds(this.senders, user) ? this.copies.sentAs : this.copies.sentOnBehalf;
    if (isCopied && user !== this) this.sentCopies.add(subject);
  }

  /** Everything in its inbox is deleted. */
  loseMail(): void {
    for (const subject of this.mail) {
      this.allowedMail.delete(subject);
      this.heldMail?.add(subject);
    }
    this.mail.clear();
  }

  setPassword(password: string): void {
    this.password = password;
    this.directoryState = undefined;
    this.everPasswords.add(password);
    this.reset();
  }

  /** No sequence lasts 30 days, so all that the user has made is recent. */
  reset(): void {
    this.webSessions.clear();
    this.appPasswords = this.appPasswords.filter((each) => !this.ownAppPasswords.has(each));
    this.suspendForwarding();
  }

  suspendForwarding(): void {
    if (this.ownForwarding && this.leavesFirm(this.ownForwarding)) this.ownForwarding.isSuspended = true;
  }

  /** Each domain is another customer's. */
  leavesFirm({ address }: OwnForwarding): boolean {
    return domainOf(address) !== this.domain;
  }
}

/** A redirect that a user has set in a session of her own. */
export interface OwnForwarding {
  readonly to: Recipient;
  /** As she has entered it. */
  readonly address: string;
  readonly keepsCopy: boolean;
  isSuspended: boolean;
}

/** Mail that was accepted for a GUID, and has not reached it yet. */
export interface WaitingMail {
  readonly subject: string;
  readonly to: Recipient;
}

/** Submitted mail that waits in an outbox. */
export interface Submission {
  readonly subject: string;
  readonly submitter: Recipient;
  /** The owner of the envelope sender, who gets the bounce. */
  readonly sender: Recipient;
  /** It was waiting at a revocation, and has not been released. */
  isRevoked?: boolean;
}

export interface BackedUpMailbox {
  readonly mailbox: Recipient;
  /** None if it was removed at that time. */
  readonly addresses: readonly string[];
  readonly mail: readonly string[];
  readonly objects: readonly string[];
}

export class Model {
  readonly recipients: Recipient[] = [];
  readonly friend = external(FRIEND);
  /** The external senders of probes. */
  readonly outsiders = [STRANGER, PEST, BULK].map(external);
  readonly policy = new Policy();
  /** Defined while the hub is cut off. */
  queued: WaitingMail[] | undefined;
  /** Its recipient was removed. It may arrive if that GUID returns. */
  readonly undeliverable: WaitingMail[] = [];
  /** Incoming mail that was accepted although no mailbox is sure to get it. It must arrive or bounce. */
  readonly unclaimed: string[] = [];
  submissions: Submission[] = [];
  /** The hub cannot reach the LDAP directory. Logins go on, as from a front end's cache. */
  isDirectoryAway = false;
  quarantineMailbox: Recipient | undefined;
  /** `address`: the one that it was sent to. */
  readonly quarantined: (WaitingMail & { readonly address: string })[] = [];
  /** By path. */
  readonly backups = new Map<string, readonly BackedUpMailbox[]>();
  /** History: every grant that has succeeded. */
  readonly grants: { readonly user: Grantee; readonly on: Recipient }[] = [];
  /** The same for the shares of calendars. */
  readonly shares: Model['grants'] = [];

  get live(): readonly Recipient[] {
    return this.recipients.filter(({ isLive }) => isLive);
  }

  get mailboxes(): readonly Recipient[] {
    return this.live.filter(({ kind }) => kind === 'mailbox');
  }

  get removedMailboxes(): readonly Recipient[] {
    return this.recipients.filter(({ isLive, isPurged, kind }) => !isLive && !isPurged && kind === 'mailbox');
  }

  /** Those that something refers to, once for each reference. Their addresses matter most when they change hands. */
  get referenced(): readonly Recipient[] {
    return [
      ...this.recipients.flatMap(
        ({
          targets,
          ownForwarding,
          delegates,
          senders,
          representatives,
          readers,
          viewers,
          sharees,
          acceptedSenders,
        }) => [
          ...targets,
          ...(ownForwarding ? [ownForwarding.to] : []),
          ...representatives,
          ...delegates,
          ...senders,
          ...[...readers, ...viewers].filter((each) => each !== EVERYONE),
          ...sharees.keys(),
          ...acceptedSenders,
        ],
      ),
      ...this.policy.rules.flatMap(({ conditions: { From, SentTo, ExceptIfSentTo }, journal }) =>
        [From, SentTo, ExceptIfSentTo, journal].filter((each) => each !== undefined),
      ),
      ...this.submissions.flatMap(({ submitter, sender }) => [submitter, sender]),
      ...[...(this.queued ?? []), ...this.quarantined].map(({ to }) => to),
      ...[...this.backups.values()].flat().map(({ mailbox }) => mailbox),
    ].filter(({ kind }) => kind !== 'external');
  }

  ownerOf(address: string): Recipient | undefined {
    return this.live.find(({ addresses }) => addresses.includes(address));
  }

  /** The live recipient that `name`, an address or a label, means to this administrator. Display names never count. */
  find(caller: string, name: string, kind?: Recipient['kind']): Recipient | undefined {
    return this.live.find((each) => isNamed(each, caller, name) && (kind ?? each.kind) === each.kind);
  }

  /** Whether this administrator can give the address to `recipient`, or to a new one. */
  isAvailable(caller: string, address: string, recipient?: Recipient): boolean {
    return manages(caller, address) && (this.ownerOf(address) ?? recipient) === recipient;
  }

  /** Runs `work` for a sender whom some closed groups accept. */
  whileOpen(accepts: (group: Recipient) => boolean, work: () => void): void {
    const opened = this.live.filter((each) => each.isClosed && accepts(each));
    for (const group of opened) group.isClosed = false;
    work();
    for (const group of opened) group.isClosed = true;
  }

  isRemovable(recipient: Recipient, caller = OPERATOR): boolean {
    const isInUse = recipient === this.quarantineMailbox || this.policy.protects(recipient, caller);
    return recipient.heldMail === undefined && !isInUse;
  }

  /**
   * Its forwarding leads to a group that may accept the mail before it finds no member: one in another storage group,
   * or any under a policy, which sends members by way of a hub too.
   */
  mayBounce({ forwarding, storageGroup }: Recipient): boolean {
    if (forwarding === undefined || forwarding.keepsCopy || hasReaders(forwarding.to)) return false;
    const isLate = (group: Recipient): boolean => this.policy.isUsed || group.storageGroup !== storageGroup;
    return reachedFrom(forwarding.to).some((group) => isLate(group) && group.members.size > 0);
  }

  /** The message reaches `to` now. */
  deliver({ subject, to }: WaitingMail): void {
    if (!to.isLive) this.undeliverable.push({ subject, to });
    for (const each of reachedFrom(to).filter(keepsMail))
      (this.mayBounce(each) ? each.allowedMail : each.mail).add(subject);
  }
}

export function external(address: string): Recipient {
  return Object.assign(new Recipient(address, 'external'), { addresses: [address] });
}

export function manages(caller: string, address: string): boolean {
  return caller === OPERATOR || caller === domainOf(address);
}

export function isNamed(recipient: Recipient, caller: string, name: string): boolean {
  if (!manages(caller, recipient.address)) return false;
  return recipient.label === name || (recipient.addresses.includes(name) && manages(caller, name));
}

/** `from` and all to whom its mail goes on, as far as they pass the filter. */
export function reachedFrom(
  from: Recipient,
  passes = (each: Recipient) => each.isLive && !each.isClosed,
): readonly Recipient[] {
  const reached = new Set([from].filter(passes));
  for (const each of reached) for (const target of each.targets.filter(passes)) reached.add(target);
  return [...reached];
}

/** Whether the user is one of the grantees, or a member of one. */
export function holds(grantees: ReadonlySet<Grantee>, user: Recipient): boolean {
  return [...grantees].some((each) => each === user || (each !== EVERYONE && each.isLive && holds(each.members, user)));
}

/** Whether she has full or read-only access. Default stands for the owner's colleagues. */
export function mayOpen({ policy }: Model, user: Recipient, on: Recipient): boolean {
  const isForAll = on.viewers.has(EVERYONE) && policy.isSameCustomer(user.domain, on.domain);
  return isForAll || holds(on.viewers.union(on.delegates), user);
}

/** Of the rights on a folder, only her own holds between customers. */
export function mayReadInbox(model: Model, user: Recipient, on: Recipient): boolean {
  const isShared = on.readers.has(EVERYONE) || holds(on.readers, user);
  const isColleague = model.policy.isSameCustomer(user.domain, on.domain);
  return mayOpen(model, user, on) || on.readers.has(user) || (isShared && isColleague);
}

/** A mailbox keeps its mail if its forwarding target is gone, or is an empty group. */
export function keepsMail({ kind, forwarding }: Recipient): boolean {
  return kind !== 'group' && (forwarding === undefined || forwarding.keepsCopy || !hasReaders(forwarding.to));
}

/** Whether mail to it ends up anywhere. */
export function hasReaders(recipient: Recipient): boolean {
  return reachedFrom(recipient).some(({ kind }) => kind !== 'group');
}
