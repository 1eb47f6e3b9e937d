/** Decides what a user may do with a mailbox's calendars and address books. Every request is checked. */

import type { KeyedSemaphore } from '../../base/async/keyed-semaphore.ts';
import { type Pacer, runInTurns } from '../../base/async/turns.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import type { RequestOf, ResponseOf } from '../../base/wire/method.ts';
import {
  type CollectionName,
  DEFAULT_ADDRESS_BOOK,
  DEFAULT_CALENDAR,
  folderNameOf,
  SCHEDULING_INBOX,
} from '../../mail/collection-names.ts';
import { areSeparated } from '../../mail/customers.ts';
import { EVERYONE_GUID, levelOfRights } from '../../mail/share-levels.ts';
import type { MailSite } from '../../mail/transit/site.ts';
import type { SessionScheduler } from '../../mailbox/account/session-scheduler.ts';
import { TimeSlice } from '../../mailbox/account/time-slice.ts';
import type { CollectionIndex } from '../../store/collections/collection-index.ts';
import type { MailStore } from '../../store/mail-store.ts';
import type { CollectionProperties, Folder, Mailbox } from '../../store/mail-types.ts';
import {
  type Access,
  type AccessLevel,
  type DavMethods,
  type DavUser,
  type Principal,
  SHARE_LEVELS,
} from '../protocol.ts';

export interface DavPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly turns: SessionScheduler;
  readonly site?: MailSite | undefined;
}

/** One activation of a copy. */
export interface Served extends DavPorts {
  readonly store: MailStore;
  /** A lock for each mailbox id. Code that changes a mailbox's objects holds it from the first read to the write. */
  readonly writers: KeyedSemaphore<number>;
  /** Set for a background job, which uses the runner's time budget instead of a session's. */
  readonly pacer?: Pacer;
}

export type Handlers = {
  readonly [K in keyof DavMethods]: (
    served: Served,
    request: RequestOf<DavMethods[K]>,
  ) => ResponseOf<DavMethods[K]> | Promise<ResponseOf<DavMethods[K]>>;
};

export interface OpenCollection extends CollectionName {
  /** Undefined for a default collection in which nothing was ever stored. */
  readonly folder: Folder | undefined;
  readonly properties: CollectionProperties;
  readonly access: AccessLevel;
  /** Which calendar objects the user sees only as times. */
  readonly masked: 'none' | 'private' | 'all';
  readonly isRoom: boolean;
  /** Whose alarms the user sees in a calendar (calendar/user-alarms.ts). Undefined in other collections. */
  readonly alarms: { readonly user: string | undefined } | undefined;
}

const LEVELS: readonly AccessLevel[] = [...SHARE_LEVELS, 'manage'];
const DEFAULTS: readonly CollectionName[] = [DEFAULT_CALENDAR, DEFAULT_ADDRESS_BOOK, SCHEDULING_INBOX];

export function isDefault(name: CollectionName): boolean {
  return DEFAULTS.some((each) => folderNameOf(each) === folderNameOf(name));
}

/** Problem('PreconditionFailed') */
export function checkExpected(
  current: Readonly<Record<string, string>> = {},
  expected: Readonly<Record<string, string | null>> = {},
): void {
  if (Object.entries(expected).some(([name, value]) => (current[name] ?? null) !== value))
    throw new Problem(
      'PreconditionFailed',
      'Cannot save the properties: they were changed elsewhere. Load them again.',
    );
}

export function isSameCustomer({ site }: DavPorts, address: string, otherAddress: string): boolean {
  return !areSeparated(site?.customers?.() ?? {}, address, otherAddress);
}

export function principalOf(
  { recipients, settings }: MailStore,
  { id, guid, address, displayName }: Mailbox,
): Principal {
  const mailboxType = !recipients.access.isShared(id) ? 'user' : settings.of(id).isRoom ? 'room' : 'shared';
  const type = recipients.isGroup(id) ? 'group' : mailboxType;
  return { guid, address, aliases: [...recipients.aliasesOf(id)], name: displayName, type };
}

/** Problem('MailboxMoved'), after which the front end finds out where the mailbox is, or that it was removed. */
export function openMailbox(served: Served, { user, owner }: Access): MailboxContext {
  const mailbox = served.store.recipients.withGuid(owner);
  if (mailbox !== undefined) return new MailboxContext(served, user, mailbox);
  throw temporaryProblem('MailboxMoved', 'Cannot open the mailbox: it is not in this storage group.');
}

/** Runs `work` under the mailbox's writer lock. The user's rights are determined after the lock is acquired. */
export function asWriter<T>(served: Served, access: Access, work: (context: MailboxContext) => Promise<T>): Promise<T> {
  return served.writers.run(openMailbox(served, access).mailbox.id, () => work(openMailbox(served, access)));
}

/** Like `asWriter`, with the owner's rights. It is for work that the server does on its own. */
export function asOwner<T>(served: Served, guid: string, work: (context: MailboxContext) => Promise<T>): Promise<T> {
  const address = served.store.recipients.withGuid(guid)?.address ?? '';
  return asWriter(served, { user: { guid, address }, owner: guid }, work);
}

type Slice = Pick<TimeSlice, 'isOver' | 'step' | 'through'>;

function sliceOf({ clock, turns, pacer }: Served, { id }: Mailbox): Slice {
  if (pacer !== undefined) return { ...pacer, through: (steps) => runInTurns(steps, pacer.step) };
  const slice = new TimeSlice(clock, turns, id);
  slice.begin();
  return slice;
}

/** One user's view of one mailbox. */
export class MailboxContext {
  readonly served: Served;
  readonly store: MailStore;
  readonly user: DavUser;
  readonly mailbox: Mailbox;
  readonly owner: Principal;
  readonly slice: Slice;
  /** A delegate has full access. A colleague sees what is shared, and free/busy. A stranger is of another customer. */
  readonly role: 'owner' | 'delegate' | 'colleague' | 'stranger';
  /** The GUIDs of the user, of her groups and, for a colleague, of everyone. */
  readonly #holders: readonly string[];

  constructor(served: Served, user: DavUser, mailbox: Mailbox) {
    this.served = served;
    this.store = served.store;
    this.user = user;
    this.mailbox = mailbox;
    this.owner = principalOf(served.store, mailbox);
    this.slice = sliceOf(served, mailbox);
    const everyone = isSameCustomer(served, user.address, mailbox.address) ? [EVERYONE_GUID] : [];
    this.#holders = [user.guid, ...(user.groups?.guids ?? []), ...everyone];
    this.role = this.#findRole();
  }

  /** Whether the user may create collections, and manage all. Nobody logs in to a shared mailbox or a room. */
  get isManager(): boolean {
    return this.role === 'owner' || (this.role === 'delegate' && this.owner.type !== 'user');
  }

  /** The default ones first. */
  collections(): OpenCollection[] {
    const others = this.store.collections.of(this.mailbox.id).filter((each) => !isDefault(each));
    return [...DEFAULTS, ...others].flatMap((name) => this.find(name) ?? []);
  }

  /** Undefined also if the user may not see it. */
  find({ kind, name }: CollectionName): OpenCollection | undefined {
    const folder = this.store.collections.find(this.mailbox.id, { kind, name })?.folder;
    const exists =
      this.owner.type !== 'group' && (isDefault({ kind, name }) || (folder !== undefined && kind !== 'scheduling'));
    const access = exists ? this.#accessTo(kind, folder) : undefined;
    if (access === undefined) return undefined;
    const properties = folder === undefined ? {} : this.store.collections.properties(folder);
    // A room's calendar holds other users' meetings, so it is masked for its managers too.
    const isTeamMailbox = this.owner.type === 'shared' && !this.store.settings.of(this.mailbox.id).isConverted;
    const seesPrivate = this.role === 'owner' || (this.role === 'delegate' && isTeamMailbox);
    const masked = kind === 'addressBook' || seesPrivate ? 'none' : access === 'freeBusy' ? 'all' : 'private';
    const alarms = kind === 'calendar' ? { user: this.isManager ? undefined : this.user.guid } : undefined;
    return { kind, name, isRoom: this.owner.type === 'room', folder, properties, access, masked, alarms };
  }

  /** Problem('CollectionNotFound' | 'NotPermitted') */
  open(name: CollectionName, needed: AccessLevel = 'freeBusy'): OpenCollection {
    const collection = this.find(name);
    if (collection !== undefined && LEVELS.indexOf(collection.access) >= LEVELS.indexOf(needed)) return collection;
    // A 404 makes a client delete its copy of the collection, so it is not sent while the user's groups are unknown.
    if (this.user.groups?.isComplete === false)
      throw temporaryProblem('Busy', "Cannot check the user's groups: a storage group does not respond.");
    if (collection !== undefined) throw notPermitted();
    throw new Problem('CollectionNotFound', 'Cannot open the collection: it does not exist, or you have no access.');
  }

  /** Undefined for a collection without a folder. */
  async index({ folder }: Pick<OpenCollection, 'folder'>): Promise<CollectionIndex | undefined> {
    return folder && (await this.slice.through(this.store.collections.index(folder)));
  }

  /** Creates the folder of a default collection. */
  async folderOf(collection: CollectionName & Pick<OpenCollection, 'folder'>): Promise<Folder> {
    return collection.folder ?? (await this.store.collections.create(this.mailbox.id, collection)).folder;
  }

  async writableIndex(collection: CollectionName & Pick<OpenCollection, 'folder'>): Promise<CollectionIndex> {
    return await this.slice.through(this.store.collections.index(await this.folderOf(collection)));
  }

  #findRole(): MailboxContext['role'] {
    const { user, mailbox } = this;
    if (mailbox.guid === user.guid) return 'owner';
    const delegates = this.store.recipients.access.delegates(mailbox.id);
    if (this.#holders.some((guid) => delegates.includes(guid))) return 'delegate';
    return this.#holders.includes(EVERYONE_GUID) || this.#isReader() ? 'colleague' : 'stranger';
  }

  #isReader(): boolean {
    return this.store.recipients.access.readers(this.mailbox.id).some((guid) => this.#holders.includes(guid));
  }

  #accessTo(kind: CollectionName['kind'], folder: Folder | undefined): AccessLevel | undefined {
    if (kind === 'scheduling') return this.role === 'owner' ? 'manage' : undefined;
    if (this.isManager) return 'manage';
    if (this.role === 'delegate') return 'write';
    // A share ends when a rename or a new owner of a domain separates the two users.
    const all =
      folder === undefined || !this.#holders.includes(EVERYONE_GUID) ? [] : this.store.collections.grants(folder);
    const levels = all.filter(({ guid }) => this.#holders.includes(guid)).map(({ rights }) => levelOfRights(rights));
    if (this.#isReader()) levels.push('read');
    return SHARE_LEVELS.findLast((level) => levels.includes(level));
  }
}

export function notPermitted(): Problem {
  return new Problem('NotPermitted', 'Cannot make this change: you lack the right. Ask the owner to share more.');
}
