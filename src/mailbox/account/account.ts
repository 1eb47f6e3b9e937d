/**
 * One user's view of the mail in a storage group, for any protocol. Protocols find folders and make all changes through
 * it, so three rules are enforced in one place:
 *
 *   rights       all rights in the user's own folders, and the granted ones elsewhere (RFC 4314). They are checked at
 *                each step, so a revocation takes effect at once
 *   commit rule  no response is sent before `settled` resolves
 *   fairness     long work yields through `slice`, so that users take turns
 *
 * Each session has its own. The open folder (folder-view.ts), the folder list (folder-list.ts), search
 * (folder-search.ts), and sorting and threading (folder-order.ts) build on it.
 */

import type { Clock } from '../../base/clock.ts';
import { Problem } from '../../base/problem.ts';
import { areSeparated, type Customers } from '../../mail/customers.ts';
import { INBOX, isOthers, normaliseMailboxName, parentNames } from '../../mail/mailbox-name.ts';
import { storedFor } from '../../mail/read-marks.ts';
import type { UidSet } from '../../mail/uid-set.ts';
import type { MailStore } from '../../store/mail-store.ts';
import type {
  AppendResult,
  CopyResult,
  FlagChange,
  FlagMask,
  Folder,
  IdempotencyKey,
  MessagePlace,
  MessageRow,
  NewMessage,
  SpecialUse,
} from '../../store/mail-types.ts';
import {
  ALL_RIGHTS,
  type Annotation,
  DELEGATE_RIGHTS,
  EVERYONE,
  type FolderGrant,
  type Grantee,
  READER_RIGHTS,
  type RightsHolder,
  SHARED,
  WHOLE_MAILBOX,
} from '../../store/mailbox-state.ts';
import type { MessageEdit } from '../../store/messages/edit-messages.ts';
import { type FolderPlace, nameOfFolder, placeOfName } from '../../store/sharing/other-users.ts';
import { hasAll, notPermitted, settableFlags } from '../../store/sharing/rights.ts';
import { AccountMessages } from './account-messages.ts';
import type { MailQueries } from './mail-queries.ts';
import { updateRuleFolders } from './rule-folders.ts';
import { AccountScripts } from './scripts.ts';
import type { SearchReader } from './search-reader.ts';
import type { SessionScheduler } from './session-scheduler.ts';
import { TimeSlice } from './time-slice.ts';

/** The user: one whose mailbox is in this storage group, or a visitor, whose mailbox is in another. */
export type AccountUser =
  | { readonly mailboxId: number; readonly visitor?: undefined }
  | { readonly visitor: Grantee; readonly mailboxId?: undefined };

export interface AccountOptions {
  readonly store: MailStore;
  /** A delegate has opened the mailbox. Folders that others have shared with its owner are then hidden. */
  readonly isDelegate?: boolean | undefined;
  /** That delegate's GUID. A front end of the last release does not send it. */
  readonly delegateGuid?: string | undefined;
  /** That delegate may change nothing. */
  readonly isReadOnly?: boolean | undefined;
  readonly clock: Clock;
  /** `turns` and `searchReader` are shared by all accounts of the process. */
  readonly turns: SessionScheduler;
  readonly searchReader: SearchReader;
  /** Returns the current customers. Absent if there are none. */
  readonly customers?: (() => Customers) | undefined;
}

/** Private values belong to the logged-in user, and shared ones to the folder (RFC 5464 3.2). */
export type AnnotationScope = 'private' | 'shared';

export interface ScopedAnnotations {
  readonly scope: AnnotationScope;
  /** A null value removes the annotation. */
  readonly values: readonly { readonly name: string; readonly value: Buffer | null }[];
}

type FolderRef = Pick<Folder, 'id' | 'mailboxId'>;
type Filing = { source: FolderRef; uids: UidSet; target: Folder; once: IdempotencyKey | undefined };

/** A missing right throws Problem('NotPermitted'). Changes also throw MailStore's Problems. */
export class Account {
  /** A visitor's is negative, and matches no folder. */
  readonly mailboxId: number;
  /** The GUIDs of the groups that contain the user, as the caller has found them in all storage groups. */
  groups: readonly string[] = [];
  readonly store: MailQueries;
  readonly messages: AccountMessages;
  readonly clock: Clock;
  readonly slice: TimeSlice;
  readonly scripts: AccountScripts;
  readonly searchReader: SearchReader;
  readonly #store: MailStore;
  readonly #visitor: Grantee | undefined;
  readonly #isDelegate: boolean;
  readonly #ownRights: string;
  readonly #customers: AccountOptions['customers'];
  /** Whether responses may depend on folders of other mailboxes. */
  #hasSeenOthers: boolean;

  constructor(options: AccountOptions & AccountUser) {
    const { store, isDelegate = false, clock, turns, searchReader } = options;
    const mailboxId = options.visitor === undefined ? options.mailboxId : visitorId(options.visitor);
    this.#visitor = options.visitor;
    this.#hasSeenOthers = this.isVisitor;
    this.mailboxId = mailboxId;
    this.store = store;
    this.clock = clock;
    this.slice = new TimeSlice(clock, turns, mailboxId);
    this.messages = new AccountMessages(store, this, options.delegateGuid);
    this.scripts = new AccountScripts(store, mailboxId, this.slice, options.isReadOnly);
    this.searchReader = searchReader;
    this.#store = store;
    this.#isDelegate = isDelegate;
    this.#ownRights = options.isReadOnly ? READER_RIGHTS : isDelegate ? DELEGATE_RIGHTS : ALL_RIGHTS;
    this.#customers = options.customers;
  }

  /** A visitor has no folders, subscriptions or private annotations here. */
  get isVisitor(): boolean {
    return this.#visitor !== undefined;
  }

  /** Both are empty once the user's mailbox has been removed or has moved away. */
  get user(): Grantee {
    const { guid = '', address = '' } = this.#visitor ?? this.#store.mailboxById(this.mailboxId) ?? {};
    return { guid, address };
  }

  /** Await this before sending anything that depends on a read or change. After Problem('NotActive'), send nothing. */
  settled(): Promise<void> {
    return this.#store.settled(this.#hasSeenOthers ? undefined : this.mailboxId);
  }

  /** For a session that can change scripts. A delegate's does not end with the owner's password. */
  tieScriptsToLogin(): void {
    if (!this.#isDelegate) this.scripts.tieToLogin();
  }

  // ── rights ───────────────────────────────────────────────────────────────────────────────────────────────────────

  rightsIn(folder: FolderRef): string {
    return this.messages.withSeenRight(folder, this.#grantedRights(folder));
  }

  #grantedRights(folder: FolderRef): string {
    if (folder.mailboxId === this.mailboxId) return this.#ownRights;
    if (this.#isDelegate) return '';
    this.#hasSeenOthers = true;
    const { guid, address } = this.user;
    if (guid === '') return '';
    const isColleague = !this.#isSeparatedFrom(folder.mailboxId, address);
    return this.#store.settings.rightsOf(folder.id, { guid, groups: this.groups }, isColleague);
  }

  /** What an administrator has granted the user on another mailbox as a whole. */
  mailboxRightsIn(mailboxId: number): string {
    this.#hasSeenOthers = true;
    if (this.#isDelegate) return '';
    const isColleague = !this.#isSeparatedFrom(mailboxId, this.user.address);
    return this.#store.settings.mailboxRightsOf(mailboxId, this.#holder(), isColleague);
  }

  #holder(): RightsHolder {
    return { guid: this.user.guid, groups: this.groups };
  }

  /** Whether that mailbox belongs to another customer than the address. */
  #isSeparatedFrom(mailboxId: number, address: string): boolean {
    return areSeparated(this.#customers?.() ?? {}, address, this.#store.mailboxById(mailboxId)?.address ?? '');
  }

  demand(folder: FolderRef, needed: string): void {
    if (!hasAll(this.rightsIn(folder), needed)) throw notPermitted();
  }

  settableFlags(folder: FolderRef): FlagMask {
    return this.messages.asReader(settableFlags(this.rightsIn(folder)), folder);
  }

  /** The granted rights, those of EVERYONE first. The owner has all rights and is not listed. */
  grants(folder: FolderRef): readonly FolderGrant[] {
    this.demand(folder, 'a');
    return this.#store.settings.grants(folder.id);
  }

  /** The user or group of this storage group with this address. */
  findGrantee(address: string): Grantee | undefined {
    const found = this.#store.mailboxByAddress(address) ?? this.#store.recipients.directoryAliases.ownersOf(address)[0];
    return found && { guid: found.guid, address: found.address };
  }

  /** Another customer's user or group can be named only while it has rights on the folder. */
  mayGrantTo(folder: FolderRef, { guid, address }: Grantee): boolean {
    if (guid === EVERYONE.guid || !this.#isSeparatedFrom(folder.mailboxId, address)) return true;
    return this.grants(folder).some((grant) => grant.guid === guid);
  }

  /**
   * The caller has resolved the grantee, who may be in any storage group. Empty rights remove the entry.
   * Problem('OwnerHasAllRights' | 'GranteeNotFound' | 'RightsInvalid' | 'TooManyRights')
   */
  async setRights(folder: FolderRef, grant: FolderGrant): Promise<void> {
    this.demand(folder, 'a');
    if (grant.guid === this.#store.mailboxById(folder.mailboxId)?.guid)
      throw new Problem('OwnerHasAllRights', "Cannot change the owner's rights: the owner always has all rights.");
    if (grant.rights !== '' && !this.mayGrantTo(folder, grant))
      throw new Problem('GranteeNotFound', 'Cannot share the folder: no user or group has that address. Check it.');
    await this.#store.settings.setRights(folder.id, grant);
  }

  // ── folders ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** The shared folders that the user may list, followed by the user's own. */
  folders(): readonly Folder[] {
    const { guid, address } = this.user;
    const shared = this.#isDelegate || guid === '' ? [] : this.#store.settings.sharedFolders(this.#holder());
    if (shared.length > 0) this.#hasSeenOthers = true;
    const listed = [...Map.groupBy(shared, ({ mailboxId }) => mailboxId)].flatMap(([ownerId, folders]) =>
      this.#isSeparatedFrom(ownerId, address)
        ? folders.filter((folder) => this.rightsIn(folder).includes('l'))
        : folders,
    );
    return [...listed, ...this.#store.folders(this.mailboxId)];
  }

  nameOf(folder: Folder): string {
    return nameOfFolder(this.#store, this.mailboxId, folder);
  }

  /** Also returns undefined if the user may not list the folder, to hide that it exists (RFC 4314 4). */
  findFolder(name: string, needed: string): Folder | undefined {
    const place = placeOfName(this.#store, this.mailboxId, name);
    const folder = place && this.#store.folderByName(place.mailboxId, place.name);
    const rights = folder === undefined ? '' : this.rightsIn(folder);
    if (folder !== undefined && hasAll(rights, needed)) return folder;
    if (rights.includes('l')) throw notPermitted();
    return undefined;
  }

  /**
   * Where a folder of this name would be created. In another mailbox, that requires the create right on the nearest
   * existing parent, or full access at the top level. Problem('FolderNameInvalid' | 'FolderNameReserved')
   */
  newFolderPlace(name: string): FolderPlace {
    const place = placeOfName(this.#store, this.mailboxId, name);
    if (place === undefined)
      throw new Problem('FolderNameInvalid', 'Cannot use this folder name: it is invalid. Choose another name.');
    if (place.mailboxId === this.mailboxId) {
      this.#demandOwnMailbox();
      if (!isOthers(place.name)) return place;
      throw new Problem(
        'FolderNameReserved',
        'Cannot use this folder name: it is reserved for other users. Choose another name.',
      );
    }
    const above = parentNames(place.name).map((each) => this.#store.folderByName(place.mailboxId, each));
    const parent = above.findLast((folder) => folder !== undefined);
    if (parent !== undefined) this.demand(parent, 'k');
    else if (this.mailboxRightsIn(place.mailboxId) !== DELEGATE_RIGHTS || isOthers(place.name)) throw notPermitted();
    return place;
  }

  /** Before a change of the user's own folder list, subscriptions or annotations. */
  #demandOwnMailbox(): void {
    if (this.#ownRights === READER_RIGHTS) throw notPermitted();
    if (this.isVisitor)
      throw new Problem('MailboxElsewhere', 'Cannot store that here: your mailbox is in another storage group.');
  }

  /** Only the owner may assign a special use. */
  async createFolder(name: string, once?: IdempotencyKey, use?: SpecialUse): Promise<Folder> {
    const place = this.newFolderPlace(name);
    if (use !== undefined && place.mailboxId !== this.mailboxId) throw notPermitted();
    return await this.#store.createFolder(place.mailboxId, place.name, once, use);
  }

  /** In the user's own mailbox, `from` need not exist itself: the folders below that name are renamed. */
  async renameFolder(from: string, to: string, once?: IdempotencyKey): Promise<void> {
    const named = placeOfName(this.#store, this.mailboxId, from);
    const source = named?.mailboxId === this.mailboxId ? named : this.findFolder(from, 'x');
    if (source === undefined) throw new Problem('FolderNotFound', 'Cannot rename the folder: it does not exist.');
    const place = this.newFolderPlace(to);
    if (place.mailboxId !== source.mailboxId)
      throw new Problem(
        'FolderOfOtherMailbox',
        'Cannot rename the folder: it cannot change mailboxes. Move its messages.',
      );
    // Renaming INBOX moves its messages away, which only the owner may do.
    if (source.name === INBOX && source.mailboxId !== this.mailboxId) throw notPermitted();
    await updateRuleFolders(this.#store, source.mailboxId);
    await this.#store.renameFolder(source.mailboxId, source.name, place.name, once);
    await updateRuleFolders(this.#store, source.mailboxId);
  }

  async deleteFolder(folder: Folder, once?: IdempotencyKey): Promise<void> {
    this.demand(folder, 'x');
    await this.#store.deleteFolder(folder.mailboxId, folder.name, once);
  }

  /** Includes names whose folder no longer exists. */
  subscriptions(): readonly string[] {
    return [...new Set(this.#store.subscriptions(this.mailboxId).map((name) => this.currentName(name)))];
  }

  /** A subscription stores the owner's address at that time, which is an alias after the mailbox is renamed. */
  currentName(name: string): string {
    const place = isOthers(name) ? placeOfName(this.#store, this.mailboxId, name) : undefined;
    const folder = place && this.#store.folderByName(place.mailboxId, place.name);
    return folder !== undefined && this.rightsIn(folder).includes('l') ? this.nameOf(folder) : name;
  }

  /** `name` is that of a listed folder, which may be in another storage group. */
  async subscribe(name: string): Promise<void> {
    this.#demandOwnMailbox();
    await this.#store.setSubscribed(this.mailboxId, name, true);
  }

  /** `renamed` has what `currentName` gives in the other storage groups. */
  async unsubscribe(name: string, renamed?: ReadonlyMap<string, string>): Promise<void> {
    this.#demandOwnMailbox();
    const normal = normaliseMailboxName(name);
    if (normal === undefined) return;
    const stored = isOthers(normal) ? this.#store.subscriptions(this.mailboxId) : [];
    const former = stored.filter(
      (each) => normaliseMailboxName(renamed?.get(each) ?? this.currentName(each)) === normal,
    );
    for (const each of new Set([normal, ...former])) await this.#store.setSubscribed(this.mailboxId, each, false);
  }

  /** Without a folder, returns the annotations of the mailbox as a whole. */
  annotations(folder: FolderRef | undefined, scope: AnnotationScope): readonly Annotation[] {
    return this.#store.settings.annotations(this.#annotationPlace(folder, scope, 'l'));
  }

  /** The change is atomic. Shared values require the write right (RFC 5464 3.3). */
  async setAnnotations(folder: FolderRef | undefined, changes: readonly ScopedAnnotations[]): Promise<void> {
    if (folder === undefined || changes.some(({ scope, values }) => scope === 'private' && values.length > 0))
      this.#demandOwnMailbox();
    const placed = changes.map(({ scope, values }) => ({
      place: this.#annotationPlace(folder, scope, scope === 'shared' ? 'lw' : 'lr'),
      values,
    }));
    await this.#store.settings.setAnnotations(placed);
  }

  #annotationPlace(folder: FolderRef | undefined, scope: AnnotationScope, needed: string) {
    const { id: folderId, mailboxId } = folder ?? { id: WHOLE_MAILBOX, mailboxId: this.mailboxId };
    this.demand({ id: folderId, mailboxId }, needed);
    return { mailboxId, folderId, owner: scope === 'private' ? this.mailboxId : SHARED };
  }

  // ── messages ─────────────────────────────────────────────────────────────────────────────────────────────────────

  /** This method and the following ones drop the flags that the user may not set (RFC 4314 4). */
  async append(
    folder: FolderRef,
    messages: readonly NewMessage[],
    once?: IdempotencyKey,
    replaced?: MessagePlace,
  ): Promise<AppendResult> {
    this.demand(folder, 'i');
    if (replaced !== undefined) this.demand(replaced.folder, 'te');
    const { flags, keywords } = this.settableFlags(folder);
    if (this.#needsPlace(folder)) await this.messages.enrol(folder);
    const reader = this.messages.readerIn(folder.mailboxId);
    const allowed = messages.map((each) => ({
      ...each,
      ...storedFor({ flags: each.flags & flags, keywords: keywords ? each.keywords : [] }, reader),
    }));
    return await this.#store.append(folder.id, allowed, once, replaced);
  }

  async changeFlags(folder: FolderRef, uids: UidSet, change: Omit<FlagChange, 'only'>): Promise<readonly MessageRow[]> {
    if (this.#needsPlace(folder)) await this.messages.enrol(folder);
    const rows = await this.#store.changeFlags(folder.id, uids, { ...change, only: this.settableFlags(folder) });
    return this.messages.shown(folder.id, rows);
  }

  /** Whether a change in the folder could set the user's first read mark of her own in that mailbox. */
  #needsPlace(folder: FolderRef): boolean {
    const reader = this.messages.readerIn(folder.mailboxId);
    return reader?.isPrivate === true && reader.place === undefined && this.rightsIn(folder).includes('s');
  }

  copy(source: FolderRef, uids: UidSet, target: Folder, once?: IdempotencyKey): Promise<CopyResult> {
    return this.#file('copy', { source, uids, target, once });
  }

  move(source: FolderRef, uids: UidSet, target: Folder, once?: IdempotencyKey): Promise<CopyResult> {
    return this.#file('move', { source, uids, target, once });
  }

  async #file(how: 'copy' | 'move', { source, uids, target, once }: Filing): Promise<CopyResult> {
    this.demand(source, how === 'move' ? 'rte' : 'r');
    this.demand(target, 'i');
    if (this.#needsPlace(target)) await this.messages.enrol(target);
    const keeps = this.messages.asReader(this.settableFlags(target), source);
    return await this.#store[how](source.id, uids, target.id, { keeps, once, teaches: true });
  }

  /** Changes flags and folders within one mailbox, all or nothing. Problem('MessageChanged') */
  async editMessages(edits: readonly MessageEdit[]): Promise<void> {
    for (const { folder, targets, isLeaving } of edits) {
      this.demand(folder, isLeaving ? 'rte' : 'r');
      for (const target of targets) this.demand(target, 'i');
      if (this.#needsPlace(folder)) await this.messages.enrol(folder);
    }
    await this.#store.editMessages(edits, (folder) => this.settableFlags(folder));
  }

  async expunge(folder: FolderRef, uids?: UidSet): Promise<readonly number[]> {
    this.demand(folder, 'e');
    return await this.#store.expunge(folder.id, uids);
  }
}

/** The same for all sessions of one visitor, so that users take turns. 48 bits of a GUID make a safe integer. */
function visitorId({ guid }: Grantee): number {
  return -1 - Number.parseInt(guid.slice(0, 12), 16);
}
