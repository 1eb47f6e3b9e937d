/**
 * Resolves the recipient of each RCPT. This must work while no copy is active, or a failover would refuse mail. So the
 * address lists are cached in memory and in a file, and a listed recipient is accepted without a request (locator.ts).
 * A list that may be stale never causes a permanent refusal (RFC 5321 3.3).
 *
 * An address can match several mailboxes (recipient-names.ts), and the first listed one is taken. Only copies whose
 * list is not followed yet are asked for a better match. Other addresses are looked up in the user directory.
 */

import { SingleFlight } from '../base/async/single-flight.ts';
import { type Clock, sleep } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { isProblem, messageOf } from '../base/problem.ts';
import type { CopyFinder } from '../copy-api/client/copy-finder.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import type { MeetingRelay } from '../copy-api/mailflow/meeting-methods.ts';
import { type Address, canonicalDomain, parseAddress } from '../mail/address.ts';
import type { Customers } from '../mail/customers.ts';
import { deliveryLimits } from '../mail/transit/delivery.ts';
import {
  automaticPostmaster,
  DEFAULT_TAG_SEPARATOR,
  isCatchAll,
  type NamingRules,
  POSTMASTER,
  postmasterOf,
  recipientNames,
} from '../mail/transit/recipient-names.ts';
import { addressIn, guidIn, referenceOrAddress } from '../mail/transit/recipient-reference.ts';
import { ConfiguredPostmaster, makePostmaster, type PostmasterSetting } from './configured-postmaster.ts';
import { isGone, locateGuids } from './guid-locator.ts';
import { askAllGroups, type KnownGroups } from './known-groups.ts';
import { askForMailbox, type FoundMailbox, listedMailbox } from './locator.ts';
import { meetingRelay } from './meeting-relay.ts';
import { QuotaCheck } from './quota-check.ts';
import { decodeDirectory, encodeDirectory } from './recipient-cache.ts';
import { AddressWatch } from './user-directory/address-reassignment.ts';
import { AliasOwners } from './user-directory/alias-owners.ts';
import type { LimitedDomains } from './user-directory/domain-capacity.ts';
import { destinationsOfUsers } from './user-directory/mail-to-directory-users.ts';
import type { MailboxOfUserParts } from './user-directory/mailbox-of-user.ts';
import type { DirectoryUser, UserDirectory } from './user-directory/user-directory.ts';

/** Stores the address lists across restarts, as opaque bytes. `save` replaces them atomically. */
export interface DirectoryCache {
  load(): Promise<Buffer | undefined>;
  save(bytes: Buffer): Promise<void>;
}

export interface RecipientMailbox {
  /** The address of the mailbox, as its copy stores it. */
  readonly address: string;
  readonly storageGroup: string;
  /** Set for a contact in the user directory: the address is external, and the mail goes to the outbox. */
  readonly isOutgoing?: true;
}

export type RecipientLookup =
  /** `others`: the remaining members, if the address is a group in the user directory. */
  | ({ readonly outcome: 'known'; readonly others?: readonly RecipientMailbox[] } & RecipientMailbox)
  /** `unknown`: a permanent refusal. `not-local`: another domain. `undecided`: the lookup failed for now. */
  | { readonly outcome: 'unknown' | 'not-local' | 'undecided' }
  /** `full`: the message may fit later. `too-small`: it exceeds the mailbox's whole quota. */
  | { readonly outcome: 'full' | 'too-small' };

const OUTCOMES = { MailboxUnknown: 'unknown', MailboxFull: 'full', MailboxTooSmall: 'too-small' } as const;

export interface RecipientDirectoryOptions extends Pick<KnownGroups, 'catchUp' | 'place'>, LimitedDomains {
  /** The first is the main domain. Read at each use, since it changes in place (platform/config/adopt-hosts.ts). */
  readonly acceptedDomains: readonly string[];
  /** Separates a name from its tag; '' disables tags. */
  readonly tagSeparator?: string | undefined;
  /** The postmaster that an administrator has configured, if any. */
  readonly postmaster?: (() => PostmasterSetting | undefined) | undefined;
  readonly customers?: (() => Customers) | undefined;
  /** Resolves the addresses that no mailbox has. */
  readonly people?: UserDirectory | undefined;
  /** One for each initial storage group. */
  readonly finders: readonly CopyFinder[];
  readonly cache: DirectoryCache;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class RecipientDirectory {
  readonly #options: RecipientDirectoryOptions;
  /** Changes in place, so that lookups in progress see the change. */
  readonly #finders: CopyFinder[];
  readonly #quota: QuotaCheck;
  readonly #watch: AddressWatch | undefined;
  readonly #aliases: AliasOwners | undefined;
  readonly #postmaster: ConfiguredPostmaster;
  /** By address. */
  readonly #makingPostmaster = new SingleFlight<string, boolean>();
  #openLookups = 0;
  #pause: Promise<void> | undefined;
  #saving: Promise<void> | undefined;
  #unsaved = false;
  #closed = false;

  constructor(options: RecipientDirectoryOptions) {
    this.#options = options;
    this.#finders = [...options.finders];
    const { people, clock } = options;
    const aliases = people && new AliasOwners(() => this.#partsFor(people), clock);
    this.#aliases = aliases;
    this.#watch = aliases && people.ownerOf && new AddressWatch(people, clock, aliases.update.bind(aliases));
    this.#postmaster = new ConfiguredPostmaster(options.postmaster ?? (() => undefined), this.#finders);
    this.#quota = new QuotaCheck(options.clock);
  }

  /** Loads the cached lists, which from then on follow the active copies. */
  async start(): Promise<void> {
    await this.#load();
    for (const finder of this.#finders) this.#follow(finder);
    this.#save();
  }

  /** Call only after `start`. */
  addStorageGroup(finder: CopyFinder): void {
    this.#finders.push(finder);
    this.#follow(finder);
    this.#save();
  }

  removeStorageGroup(finder: CopyFinder): void {
    this.#finders.splice(this.#finders.indexOf(finder), 1);
    this.#save();
  }

  /** Starts no further saves, and waits for the one in progress. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#saving;
  }

  get mailboxCount(): number {
    return this.#finders.reduce((count, { addresses }) => count + addresses.size, 0);
  }

  /**
   * Resolves an envelope recipient. `postmaster` without a domain is local too (RFC 5321 4.5.1). `sizeBytes` is the
   * declared size of the message, or 0.
   */
  async resolve(recipient: string, sizeBytes = 0): Promise<RecipientLookup> {
    const response = await this.locate(recipient);
    // Mail for a group member with a full mailbox is queued, so groups need no quota check.
    if (response.outcome !== 'known' || response.others !== undefined || response.isOutgoing) return response;
    const finder = this.#finderOf(response.storageGroup);
    const problem = finder && (await this.#quota.ask(finder, response.address, sizeBytes));
    return problem ? { outcome: OUTCOMES[problem] } : response;
  }

  /** As `resolve`, but confirms `not-local`, on which a sender gives up: the domain may just have been added. */
  async resolveIncoming(recipient: string, sizeBytes = 0): Promise<RecipientLookup> {
    const response = await this.resolve(recipient, sizeBytes);
    const { catchUp } = this.#options;
    if (response.outcome !== 'not-local' || catchUp === undefined) return response;
    return (await catchUp()) ? this.resolve(recipient, sizeBytes) : { outcome: 'undecided' };
  }

  /** As `resolve`, without the quota check. */
  async locate(recipient: string): Promise<RecipientLookup> {
    if (!(await this.refreshPostmasterFor(recipient))) return { outcome: 'undecided' };
    const ask = async (): Promise<RecipientLookup> => {
      const found = await this.#find(recipient);
      const here = this.#watch !== undefined && (await this.#isGone(found)) ? await this.#find(recipient) : found;
      return isSettled(here) ? here : ((await this.#findInUserDirectory(recipient)) ?? here);
    };
    const response = await askAllGroups(this.#groups, ask, ({ outcome }) => outcome === 'unknown');
    if (response === 'undecided') return { outcome: response };
    if (response.outcome === 'unknown') this.#pauseLookups();
    return response;
  }

  get meetingRelay(): MeetingRelay {
    return meetingRelay(this.#groups);
  }

  /** Locates references (mail/transit/recipient-reference.ts). One with a GUID is returned unchanged as the address. */
  async locateAll(references: readonly string[]): Promise<readonly RecipientLookup[]> {
    const bound = references.flatMap((each) => {
      const guid = guidIn(each);
      return guid === undefined ? [] : { guid, address: addressIn(each) };
    });
    const ask = () => locateGuids(this.#finders, bound, directoryLimits.lookupWaitMs);
    const found = await askAllGroups(this.#groups, ask, (of) => bound.some(({ guid }) => isGone(of(guid))));
    const responses: RecipientLookup[] = [];
    for (const reference of references) {
      const guid = guidIn(reference);
      const response = guid && (found === 'undecided' ? found : found(guid));
      if (!response) responses.push(await this.locate(reference));
      else if (typeof response === 'object') responses.push(known({ finder: response.finder, address: reference }));
      else responses.push({ outcome: isGone(response) ? 'unknown' : response });
    }
    return responses;
  }

  /** Binds the address of a mailbox to its GUID, if the list has one. */
  referenceTo({ address, storageGroup }: RecipientMailbox): string {
    return referenceOrAddress(address, this.#finderOf(storageGroup)?.addresses.guidOf(address));
  }

  /**
   * The GUID of the mailbox or group for this address, from the lists alone. A catch-all is ignored, because the user
   * directory may know the address and takes precedence.
   */
  guidFor(recipient: string): string | undefined {
    const [found] = this.namesFor(recipient).flatMap((name) => (isCatchAll(name) ? [] : (this.#recall(name) ?? [])));
    return found?.finder.addresses.guidOf(found.address);
  }

  /** As `guidFor`, but also for an alias in the user directory. */
  async identify(address: string): Promise<string | undefined> {
    let guid = this.guidFor(address);
    for (const name of guid === undefined ? this.namesFor(address) : []) guid ??= await this.aliasOwner(name);
    return guid;
  }

  /** The GUID of the mailbox that has exactly this address in the user directory, and only there. */
  async aliasOwner(address: string): Promise<string | undefined> {
    const isFree = this.namesFor(address).length > 0 && !isCatchAll(address) && this.#recall(address) === undefined;
    return isFree ? await this.#aliases?.guidOf(address) : undefined;
  }

  /**
   * Throttles lookups of unknown names, each of which makes every storage group confirm its list. They would wait for
   * the pause of `catchUp` anyway, so they wait first and share one confirmation per pause.
   */
  #pauseLookups(): void {
    if (this.#options.catchUp === undefined) return;
    this.#pause ??= sleep(this.#options.clock, directoryLimits.catchUpPauseMs).then(() => {
      this.#pause = undefined;
    });
  }

  /** Updates `namesFor`. False: the recipient may mean the configured postmaster, who cannot be found now. */
  async refreshPostmasterFor(recipient: string): Promise<boolean> {
    const parsed = parseAddress(this.#withDomain(recipient));
    if (parsed === undefined || automaticPostmaster(parsed, this.#rules) === undefined) return true;
    const domain = canonicalDomain(parsed.domain);
    if (!this.#isOurs(domain) || this.#recall(postmasterOf(domain)) !== undefined) return true;
    return await this.#postmaster.refresh();
  }

  /** The candidate mailboxes for this address; the first that exists takes the mail. Empty for other domains. */
  namesFor(recipient: string): readonly string[] {
    const parsed = parseAddress(this.#withDomain(recipient));
    return parsed !== undefined && this.#isOurs(canonicalDomain(parsed.domain)) ? this.#namesOf(parsed) : [];
  }

  get #groups(): KnownGroups {
    return { finders: this.#finders, catchUp: this.#options.catchUp, place: this.#options.place };
  }

  async #find(recipient: string): Promise<RecipientLookup> {
    const parsed = parseAddress(this.#withDomain(recipient));
    if (parsed === undefined) return { outcome: 'unknown' };
    if (!this.#isOurs(canonicalDomain(parsed.domain))) return { outcome: 'not-local' };
    const names = this.#namesOf(parsed);
    const rank = names.findIndex((name) => this.#recall(name) !== undefined);
    const remembered = this.#recall(names[rank] ?? '');
    if (remembered === undefined) return this.#lookUpNew(names, automaticPostmaster(parsed, this.#rules));
    const untold = this.#finders.filter(({ addresses }) => !addresses.isFollowed);
    const preferred = rank === 0 ? 'unknown' : await this.#lookUp(untold, names.slice(0, rank), 0);
    return known(typeof preferred === 'object' ? preferred : remembered);
  }

  /** Whether the user directory has reassigned this mailbox's address. */
  async #isGone(response: RecipientLookup): Promise<boolean> {
    if (response.outcome !== 'known' || isCatchAll(response.address)) return false;
    const { address, storageGroup } = response;
    const finder = this.#finderOf(storageGroup);
    if (finder === undefined || !(await this.#watch?.isGone({ finder, address }))) return false;
    this.#correct(finder, { added: [], removed: [address] });
    return true;
  }

  /** Undefined if the user directory does not know the address either. */
  async #findInUserDirectory(recipient: string): Promise<RecipientLookup | undefined> {
    const { people } = this.#options;
    if (people === undefined) return undefined;
    if (this.#openLookups >= directoryLimits.maxOpenLookups) return { outcome: 'undecided' };
    this.#openLookups += 1;
    try {
      for (const name of this.namesFor(recipient).filter((each) => !isCatchAll(each))) {
        const found = await people.resolve(name);
        if (found === undefined) continue;
        const members = found.kind === 'group' ? found.members : [found.person];
        const response = await this.#mailboxesOf(people, members, name);
        const hasFault = found.kind === 'group' && found.leftOut?.some(({ isError }) => isError);
        return hasFault && response.outcome === 'unknown' ? { outcome: 'undecided' } : response;
      }
      return undefined;
    } catch (error) {
      if (!isProblem(error)) throw error;
      return { outcome: 'undecided' };
    } finally {
      this.#openLookups -= 1;
    }
  }

  async #mailboxesOf(
    people: UserDirectory,
    members: readonly DirectoryUser[],
    wanted: string,
  ): Promise<RecipientLookup> {
    const places = await destinationsOfUsers(this.#partsFor(people), members, wanted);
    if (places === 'undecided') return { outcome: places };
    if (places.length > deliveryLimits.maxRecipients) {
      people.tell?.(wanted, `a group of ${places.length} members is too large. Split it.`);
      return { outcome: 'undecided' };
    }
    for (const place of places) if (!place.isOutgoing && this.#recall(place.address) === undefined) this.#add(place);
    const [first, ...others] = places.map(({ finder, ...place }) => ({ ...place, storageGroup: finder.storageGroup }));
    if (first === undefined) return { outcome: 'unknown' };
    return { outcome: 'known', ...first, ...(others.length > 0 && { others }) };
  }

  #partsFor(people: UserDirectory): MailboxOfUserParts {
    const { acceptedDomains, domainLimits } = this.#options;
    const recall = (address: string): FoundMailbox | undefined => this.#recall(address);
    return { purpose: 'mail', people, ...this.#groups, acceptedDomains, domainLimits, recall };
  }

  #isOurs(domain: string): boolean {
    return this.#options.acceptedDomains.some((each) => canonicalDomain(each) === domain);
  }

  /** Looks up names that are on no list. */
  async #lookUpNew(names: readonly string[], postmaster: string | undefined): Promise<RecipientLookup> {
    const isForPostmaster = postmaster !== undefined;
    const { lookupWaitMs, postmasterWaitMs } = directoryLimits;
    if (this.#pause !== undefined) await this.#pause;
    const found = await this.#lookUp(this.#finders, names, isForPostmaster ? postmasterWaitMs : lookupWaitMs);
    if (typeof found === 'object') return known(found);
    return found === 'unknown' && isForPostmaster ? this.#newPostmaster(postmaster) : { outcome: found };
  }

  /** Call only after every storage group has reported that it has no such mailbox. */
  async #newPostmaster(address: string): Promise<RecipientLookup> {
    const [finder] = this.#finders;
    if (finder === undefined) return { outcome: 'unknown' };
    const making = this.#makingPostmaster.run(address, () =>
      makePostmaster(finder, address, this.#options.domainLimits?.()),
    );
    if (!(await making)) return { outcome: 'undecided' };
    this.#add({ finder, address });
    return known({ finder, address });
  }

  get #mainPostmaster(): string {
    return postmasterOf(this.#options.acceptedDomains[0] ?? '');
  }

  #withDomain(recipient: string): string {
    return recipient.toLowerCase() === POSTMASTER ? this.#mainPostmaster : recipient;
  }

  #namesOf(address: Address): readonly string[] {
    return recipientNames(address, this.#rules);
  }

  get #rules(): NamingRules {
    const { tagSeparator = DEFAULT_TAG_SEPARATOR, customers, acceptedDomains: domains } = this.#options;
    return {
      tagSeparator,
      postmaster: () => this.#postmaster.address(),
      customers,
      domains,
    };
  }

  #recall(name: string): FoundMailbox | undefined {
    return listedMailbox(this.#finders, name);
  }

  async #lookUp(
    finders: readonly CopyFinder[],
    names: readonly string[],
    waitMs: number,
  ): Promise<FoundMailbox | 'unknown' | 'undecided'> {
    if (this.#openLookups >= directoryLimits.maxOpenLookups) return 'undecided';
    this.#openLookups += 1;
    try {
      const found = await askForMailbox(finders, names, waitMs);
      if (typeof found === 'object') this.#add(found);
      return found;
    } finally {
      this.#openLookups -= 1;
    }
  }

  #finderOf(storageGroup: string): CopyFinder | undefined {
    return this.#finders.find((finder) => finder.storageGroup === storageGroup);
  }

  #add({ finder, address }: FoundMailbox): void {
    this.#correct(finder, { added: [address], removed: [] });
  }

  /** Applies a response to the list, unless the copy pushes its changes: the list may then be newer already. */
  #correct({ addresses }: CopyFinder, change: { added: string[]; removed: string[] }): void {
    if (!addresses.isFollowed) addresses.change(change);
  }

  #follow({ addresses }: CopyFinder): void {
    addresses.onNews = () => this.#save();
  }

  async #load(): Promise<void> {
    try {
      const bytes = await this.#options.cache.load();
      if (bytes === undefined) return;
      const remembered = decodeDirectory(bytes);
      for (const [storageGroup, addresses] of remembered) this.#finderOf(storageGroup)?.addresses.remember(addresses);
    } catch (error) {
      // The cache is optional: without it, mail is deferred until a copy responds.
      this.#options.logger.warn({ error: messageOf(error) }, 'directory: the recipient cache cannot be used');
    }
  }

  /** Runs one save at a time. Changes made meanwhile go into the next. */
  #save(): void {
    this.#unsaved = true;
    if (this.#saving !== undefined || this.#closed) return;
    this.#saving = this.#saveAll().finally(() => {
      this.#saving = undefined;
    });
  }

  async #saveAll(): Promise<void> {
    while (this.#unsaved) {
      this.#unsaved = false;
      const lists = new Map<string, readonly string[]>();
      for (const { storageGroup, addresses } of this.#finders) {
        const all = addresses.all();
        if (all !== undefined) lists.set(storageGroup, all);
      }
      try {
        await this.#options.cache.save(encodeDirectory(lists));
      } catch (error) {
        this.#options.logger.warn({ error: messageOf(error) }, 'directory: the recipient cache cannot be saved');
        return;
      }
    }
  }
}

/** Whether the result is final without the user directory, which takes precedence over a catch-all. */
function isSettled(response: RecipientLookup): boolean {
  if (response.outcome === 'known') return !isCatchAll(response.address);
  return response.outcome === 'not-local';
}

function known({ finder, address }: FoundMailbox): RecipientLookup {
  return { outcome: 'known', address, storageGroup: finder.storageGroup };
}
