/** What a stored meeting remembers beside its text (`ObjectHeader.scheduling`), and the owner's part in it. */
import { BoundedMap } from '../../base/bounded-map.ts';
import { sha256 } from '../../base/checksum.ts';
import { SECOND_MS } from '../../base/units.ts';
import type { Meeting } from '../../calendar/scheduling/meeting.ts';
import { type Sender, withoutTag } from '../../calendar/scheduling/trust.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { MAX_ADDRESS_BYTES } from '../../mail/limits.ts';
import type { ObjectEntry } from '../../store/collections/object-entry.ts';
import type { MailboxContext } from '../service/context.ts';
import { schedulingLimits } from './limits.ts';

/** An outside sender, by a hash of the address. */
export interface SenderNote {
  readonly key: string;
  /** The mail has passed DMARC. */
  readonly isVerified: boolean;
}

export function senderNote({ address, identity }: Sender): SenderNote {
  return { key: keyOf(address), isVerified: identity !== undefined };
}

/** The suffix of the entry of a sender whose mail has passed DMARC. */
const VERIFIED_MARK = '!';

export class MeetingMemory {
  /** The Schedule-Tag (RFC 6638 3.2.10). Replies leave it as it is. */
  tag: string | undefined;
  /** The owner's address in the meeting. It may no longer be one of hers. */
  self: string | undefined;
  /** `self` in the other mailbox from which an administrator has restored the meeting. */
  readonly formerSelf: string | undefined;
  /** An outsider's invitation that the user has neither answered nor changed. */
  isUntouched: boolean;
  /** A hash of the place from which a client's PUT has moved it (taken-copies.ts). */
  movedFrom: string | undefined;
  /** How a meeting in a local calendar has invited the owner, 'by name' or 'indirectly'. */
  invited: string | undefined;
  /** A hash of the content that Import-Mailbox last imported (imported-meetings.ts). */
  source: string | undefined;
  /** An import has written it, and the owner has sent no message about it since. */
  isAsImported: boolean;
  /**
   * True if the only mail about this meeting has removed other attendees, such as a group that the owner belongs to.
   * The mailbox then has just an outline. Only `keepEnded` stores this mark, and `print` omits it.
   */
  readonly hasOnlyRemovals: boolean;
  /** The DTSTAMP of the last message that the owner sent. */
  #stampMs: number;
  /** `Sender.identity` by a hash of the address. */
  readonly #identities: Map<string, string>;
  /** Those who may write for the organiser from another address (offers.ts). */
  #senders: readonly string[];
  /** The sender of an invitation that the user has stored, but not accepted. */
  #candidate: string | undefined;

  constructor(entry?: Pick<ObjectEntry, 'scheduling' | 'etag'>) {
    const {
      tag = entry?.etag,
      self,
      formerSelf,
      untouched,
      movedFrom,
      invited,
      source,
      asImported,
      onlyRemovals,
      stamp,
      parties,
      senders,
      candidate,
    } = entry?.scheduling ?? {};
    this.tag = tag;
    this.self = self;
    this.formerSelf = formerSelf;
    this.isUntouched = untouched !== undefined;
    this.movedFrom = movedFrom;
    this.invited = invited;
    this.source = source;
    this.isAsImported = asImported !== undefined;
    this.hasOnlyRemovals = onlyRemovals !== undefined;
    this.#stampMs = Number(stamp ?? 0);
    this.#identities = new Map(parties?.split(' ').map((each) => each.split('=') as [string, string]));
    this.#senders = senders?.split(' ') ?? [];
    this.#candidate = candidate;
  }

  identityOf(address: string): string | undefined {
    return this.#identities.get(keyOf(address));
  }

  remember(address: string, identity: string | undefined): void {
    if (identity !== undefined) this.#identities.set(keyOf(address), identity);
  }

  /** Whether mail about the meeting was proven to be from the organiser, or from a sender who writes for her. */
  isProven(organiser: string): boolean {
    return this.identityOf(organiser) !== undefined || this.#senders.some((each) => each.endsWith(VERIFIED_MARK));
  }

  /** A sender who has passed DMARC once must pass it again. */
  follows(organiser: string, sender: SenderNote): boolean {
    const entries = [entryOf(organiser, sender), entryOf(organiser, { ...sender, isVerified: false })];
    return entries.some((each) => this.#senders.includes(each));
  }

  follow(organiser: string, sender: SenderNote): void {
    this.#add(entryOf(organiser, sender));
  }

  /** Pass undefined when the stored text no longer comes from a sender whom the user has yet to accept. */
  setCandidate(organiser: string, sender: SenderNote | undefined): void {
    this.#candidate = sender && entryOf(organiser, sender);
  }

  /** Call it when the user accepts the meeting. The candidate then becomes a trusted sender. */
  followCandidate(): void {
    if (this.#candidate !== undefined) this.#add(this.#candidate);
    this.#candidate = undefined;
  }

  forgetSenders(): void {
    this.#senders = [];
  }

  #add(entry: string): void {
    if (this.#senders.some((each) => each.startsWith(entry))) return;
    const others = this.#senders.filter((each) => !entry.startsWith(each));
    this.#senders = [...others, entry].slice(-schedulingLimits.followedSenders);
  }

  get stampMs(): number {
    return this.#stampMs;
  }

  /** Notes that a message with this DTSTAMP was sent. A restored copy may not know about it. */
  stampAfter(sentMs: number): void {
    this.#stampMs = Math.max(this.#stampMs, sentMs);
  }

  /**
   * DTSTAMP orders the messages of one SEQUENCE in whole seconds, so each stamp is at least a second after the last.
   */
  nextStampMs(nowMs: number): number {
    this.isAsImported = false;
    this.#stampMs = Math.max(Math.floor(nowMs / SECOND_MS) * SECOND_MS, this.#stampMs + SECOND_MS);
    return this.#stampMs;
  }

  /** The stamp for answers that come from an import instead of a reply (calendar/scheduling/imported-copy.ts). */
  nextImportStampMs(): number {
    this.#stampMs += SECOND_MS;
    return this.#stampMs;
  }

  /**
   * Serialises the memory. It omits addresses that are not among `parties`, so that their next owners can be invited.
   */
  print(parties: readonly string[]): Record<string, string> {
    const known = this.#identities.size === 0 ? [] : parties.map(keyOf).filter((key) => this.#identities.has(key));
    const entries = known.slice(0, schedulingLimits.knownParties).map((key) => `${key}=${this.#identities.get(key)}`);
    const stamp = this.#stampMs > 0 && String(this.#stampMs);
    const all = {
      tag: this.tag,
      self: this.self,
      formerSelf: this.formerSelf,
      untouched: this.isUntouched && 'true',
      movedFrom: this.movedFrom,
      invited: this.invited,
      source: this.source,
      asImported: this.isAsImported && 'true',
      stamp,
      parties: entries.join(' '),
      senders: this.#senders.join(' '),
      candidate: this.#candidate,
    };
    return Object.fromEntries(Object.entries(all).filter((entry): entry is [string, string] => Boolean(entry[1])));
  }
}

/** An entry is valid for one organiser only, because iCloud sends for all its users from one address. */
function entryOf(organiser: string, { key, isVerified }: SenderNote): string {
  return keyOf(`${key} ${organiser}`) + (isVerified ? VERIFIED_MARK : '');
}

/** Every answer needs the keys of all attendees. */
const knownKeys = new BoundedMap<string, string>(schedulingLimits.cachedKeys);

function keyOf(address: string): string {
  const known = knownKeys.get(address);
  if (known !== undefined) return known;
  const key = sha256(Buffer.from(address)).toString('base64url', 0, 9);
  // A slice of an event's text would keep all of it in the cache.
  if (address.length <= MAX_ADDRESS_BYTES) knownKeys.set(structuredClone(address), key);
  return key;
}

/** The primary address comes first. */
export function ownAddresses({ owner }: MailboxContext): string[] {
  return [owner.address, ...owner.aliases].map(canonicalAddress);
}

/** The owner's address among the attendees. `known` is the one under which she was invited earlier. */
export function selfAmong(context: MailboxContext, addresses: readonly string[], known?: string): string | undefined {
  const own = ownAddresses(context);
  const isTagged = (address: string) => own.includes(withoutTag(address, context.served.site?.tagSeparator));
  return [...own, known].find((each) => each && addresses.includes(each)) ?? addresses.find(isTagged);
}

export interface Role {
  readonly isOrganiser: boolean;
  readonly self: string;
}

/** Undefined if the owner is neither organiser nor attendee, so that it is no scheduling object (RFC 6638 3.1). */
export function roleIn(context: MailboxContext, meeting: Meeting, { self }: MeetingMemory): Role | undefined {
  const { organiser } = meeting;
  if (organiser === undefined || meeting.object.componentType === 'VJOURNAL') return undefined;
  // An attendee does not become the organiser by inheriting that address.
  if (self !== undefined) return { isOrganiser: organiser === self, self };
  if (ownAddresses(context).includes(organiser)) return { isOrganiser: true, self: organiser };
  const listed = selfAmong(context, meeting.attendees);
  return listed === undefined ? undefined : { isOrganiser: false, self: listed };
}
