/**
 * One person's view of the mail in a storage group, whichever protocol he speaks. A protocol finds folders here and
 * changes nothing but through here, so three rules stand in one place:
 *
 *   rights       everything in one's own folders, elsewhere what was given (RFC 4314). They are looked up at each step,
 *                so one that is taken away is gone at once
 *   commit rule  nothing is told before `settled`
 *   turns        long work goes by `slice`, in which people take turns
 *
 * There is one for each session. Beside it stand the folder that is open (folder-view.ts), the list of folders
 * (folder-list.ts), search (folder-search.ts), and sorting and threading (folder-order.ts).
 */
import type { Clock } from '../../base/clock.ts';
import { Problem } from '../../base/problem.ts';
import { areSeparated, type DomainAdministrators } from '../../mail/customers.ts';
import { INBOX, isOthers, normaliseMailboxName, parentNames } from '../../mail/mailbox-name.ts';
import type { UidSet } from '../../mail/uid-set.ts';
import type {
  AppendResult,
  CopyResult,
  FlagChange,
  FlagMask,
  Folder,
  MailStore,
  MessagePlace,
  MessageRow,
  NewMessage,
  SpecialUse,
} from '../../store/mail-store.ts';
import {
  ALL_RIGHTS,
  type Annotation,
  DELEGATE_RIGHTS,
  type FolderRights,
  type MailboxSettings,
  SHARED,
  WHOLE_MAILBOX,
} from '../../store/mailbox-state.ts';
import type { IdempotencyKey } from '../../store/messages/command-history.ts';
import { type FolderPlace, nameOfFolder, placeOfName } from '../../store/sharing/other-users.ts';
import { hasAll, notPermitted, settableFlags } from '../../store/sharing/rights.ts';
import type { SearchReader } from './large-message-search.ts';
import { AccountScripts } from './scripts.ts';
import type { SessionScheduler } from './session-scheduler.ts';
import { TimeSlice } from './time-slice.ts';

/** The questions to the store that go by the ids of what an account has found. They change nothing. */
export type MailQueries = Pick<
  MailStore,
  | 'mailboxById'
  | 'folderById'
  | 'uids'
  | 'keywords'
  | 'deletedSum'
  | 'message'
  | 'messages'
  | 'changes'
  | 'listen'
  | 'listenToOutline'
  | 'structure'
  | 'keptStructure'
  | 'body'
  | 'stored'
  | 'searchTexts'
  | 'messageIdentities'
  | 'formatLevel'
  | 'commandsRecordedAt'
  | 'responseTo'
> & {
  readonly settings: Pick<MailboxSettings, 'quota' | 'rights' | 'inactiveRights'>;
  readonly imported: Pick<MailStore['imported'], 'rows'>;
};

/** Hears of each copy and move. It waits for nothing, and never throws. */
export interface FilingListener {
  onFiled(store: MailStore, sourceId: number, target: Folder, result: CopyResult): void;
}

export interface AccountOptions {
  readonly store: MailStore;
  readonly mailboxId: number;
  /** Somebody else has opened it, who has full access: what others have shared with its owner is not for him. */
  readonly isDelegate?: boolean | undefined;
  readonly clock: Clock;
  /** One each for all accounts of the process. */
  readonly turns: SessionScheduler;
  readonly searchReader: SearchReader;
  readonly teacher?: FilingListener | undefined;
  /** As they are now. Absent: there are none. */
  readonly domainAdministrators?: (() => DomainAdministrators) | undefined;
}

/** Private values belong to whoever is logged in, shared ones to the folder (RFC 5464 3.2). */
export type AnnotationScope = 'private' | 'shared';

export interface ScopedAnnotations {
  readonly scope: AnnotationScope;
  /** null takes one away. */
  readonly values: readonly { readonly name: string; readonly value: Buffer | null }[];
}

type FolderRef = Pick<Folder, 'id' | 'mailboxId'>;
type Filing = { source: FolderRef; uids: UidSet; target: Folder; once: IdempotencyKey | undefined };

/** Whatever needs a right fails with Problem('NotPermitted'); changes also as MailStore has it. */
export class Account {
  readonly mailboxId: number;
  readonly store: MailQueries;
  readonly slice: TimeSlice;
  readonly scripts: AccountScripts;
  readonly searchReader: SearchReader;
  readonly #store: MailStore;
  readonly #teacher: FilingListener | undefined;
  readonly #isDelegate: boolean;
  readonly #domainAdministrators: AccountOptions['domainAdministrators'];
  /** What is told may depend on folders of other mailboxes. */
  #hasSeenOthers = false;

  constructor(options: AccountOptions) {
    const { store, mailboxId, isDelegate = false, clock, turns, searchReader, teacher } = options;
    this.mailboxId = mailboxId;
    this.store = store;
    this.slice = new TimeSlice(clock, turns, mailboxId);
    this.scripts = new AccountScripts(store, mailboxId);
    this.searchReader = searchReader;
    this.#store = store;
    this.#teacher = teacher;
    this.#isDelegate = isDelegate;
    this.#domainAdministrators = options.domainAdministrators;
  }

  /** Before any byte leaves that depends on what was read or changed. Problem('NotActive'): then none may. */
  settled(): Promise<void> {
    return this.#store.settled(this.#hasSeenOthers ? undefined : this.mailboxId);
  }

  // ── rights ───────────────────────────────────────────────────────────────────────────────────────────────────────

  rightsIn(folder: FolderRef): string {
    if (folder.mailboxId === this.mailboxId) return this.#isDelegate ? DELEGATE_RIGHTS : ALL_RIGHTS;
    if (this.#isDelegate) return '';
    this.#hasSeenOthers = true;
    return this.#store.settings.rightsOf(folder.id, this.mailboxId, !this.#isSeparatedFrom(folder.mailboxId));
  }

  /** That mailbox is another customer's. */
  #isSeparatedFrom(mailboxId: number): boolean {
    const administrators = this.#domainAdministrators?.() ?? {};
    if (Object.keys(administrators).length === 0) return false;
    const addressOf = (id: number): string => this.#store.mailboxById(id)?.address ?? '';
    return areSeparated(administrators, addressOf(this.mailboxId), addressOf(mailboxId));
  }

  demand(folder: FolderRef, needed: string): void {
    if (!hasAll(this.rightsIn(folder), needed)) throw notPermitted();
  }

  settableFlags(folder: FolderRef): FlagMask {
    return settableFlags(this.rightsIn(folder));
  }

  /** The mailbox that rights can be given to under this address. Another customer's: only where it has some already. */
  granteeId(folder: FolderRef, address: string): number | undefined {
    const id = this.#store.mailboxByAddress(address)?.id;
    if (id === undefined || this.#store.recipients.isGroup(id)) return undefined;
    const hasRights = this.#store.settings.rights(folder.id).some(({ granteeId }) => granteeId === id);
    return hasRights || !this.#isSeparatedFrom(id) ? id : undefined;
  }

  /** Problem('OwnerHasAllRights') */
  async setRights(folder: FolderRef, rights: FolderRights): Promise<void> {
    this.demand(folder, 'a');
    if (rights.granteeId === folder.mailboxId)
      throw new Problem('OwnerHasAllRights', "Cannot change the owner's rights: the owner always has all rights.");
    await this.#store.settings.setRights(folder.id, rights);
  }

  /** Removes an entry that is not in effect. */
  async removeRights(folder: FolderRef, guid: string): Promise<void> {
    this.demand(folder, 'a');
    await this.#store.settings.removeRights(folder.id, guid);
  }

  // ── folders ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Those of others that may be listed, then one's own. */
  folders(): readonly Folder[] {
    const shared = this.#isDelegate ? [] : this.#store.settings.sharedFolders(this.mailboxId);
    if (shared.length > 0) this.#hasSeenOthers = true;
    const listed = [...Map.groupBy(shared, ({ mailboxId }) => mailboxId)].flatMap(([ownerId, folders]) =>
      this.#isSeparatedFrom(ownerId) ? folders.filter((folder) => this.rightsIn(folder).includes('l')) : folders,
    );
    return [...listed, ...this.#store.folders(this.mailboxId)];
  }

  nameOf(folder: Folder): string {
    return nameOfFolder(this.#store, this.mailboxId, folder);
  }

  /** Undefined also to whom may not list it: it looks as if it were not there (RFC 4314 4). */
  findFolder(name: string, needed: string): Folder | undefined {
    const place = placeOfName(this.#store, this.mailboxId, name);
    const folder = place && this.#store.folderByName(place.mailboxId, place.name);
    const rights = folder === undefined ? '' : this.rightsIn(folder);
    if (folder !== undefined && hasAll(rights, needed)) return folder;
    if (rights.includes('l')) throw notPermitted();
    return undefined;
  }

  /**
   * Where a folder of that name would come into being. In another mailbox the right to create is asked of the folder
   * above it that is there; at the top it takes full access. Problem('FolderNameInvalid' | 'FolderNameReserved')
   */
  newFolderPlace(name: string): FolderPlace {
    const place = placeOfName(this.#store, this.mailboxId, name);
    if (place === undefined)
      throw new Problem('FolderNameInvalid', 'Cannot use this folder name: it is invalid. Choose another name.');
    if (place.mailboxId === this.mailboxId) {
      if (!isOthers(place.name)) return place;
      throw new Problem(
        'FolderNameReserved',
        'Cannot use this folder name: it is reserved for other users. Choose another name.',
      );
    }
    const above = parentNames(place.name).map((each) => this.#store.folderByName(place.mailboxId, each));
    const parent = above.findLast((folder) => folder !== undefined);
    if (parent !== undefined) this.demand(parent, 'k');
    else if (!this.#hasFullAccess(place.mailboxId) || isOthers(place.name)) throw notPermitted();
    return place;
  }

  #hasFullAccess(mailboxId: number): boolean {
    this.#hasSeenOthers = true;
    const guid = this.#store.mailboxById(this.mailboxId)?.guid ?? '';
    return !this.#isDelegate && this.#store.recipients.access.isDelegate(mailboxId, guid);
  }

  /** What a folder is used for is its owner's affair. */
  async createFolder(name: string, once?: IdempotencyKey, use?: SpecialUse): Promise<Folder> {
    const place = this.newFolderPlace(name);
    if (use !== undefined && place.mailboxId !== this.mailboxId) throw notPermitted();
    return await this.#store.createFolder(place.mailboxId, place.name, once, use);
  }

  /** In one's own mailbox `from` may be a name without a folder, which takes those below it along. */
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
    // What is in another one's INBOX is not moved away by renaming it.
    if (source.name === INBOX && source.mailboxId !== this.mailboxId) throw notPermitted();
    await this.#store.renameFolder(source.mailboxId, source.name, place.name, once);
  }

  async deleteFolder(folder: Folder, once?: IdempotencyKey): Promise<void> {
    this.demand(folder, 'x');
    await this.#store.deleteFolder(folder.mailboxId, folder.name, once);
  }

  /** Also names whose folder is gone. */
  subscriptions(): readonly string[] {
    return [...new Set(this.#store.subscriptions(this.mailboxId).map((name) => this.#currentName(name)))];
  }

  /** A subscription holds the address that the folder's owner had then, which is an alias after a rename. */
  #currentName(name: string): string {
    const place = isOthers(name) ? placeOfName(this.#store, this.mailboxId, name) : undefined;
    const folder = place && this.#store.folderByName(place.mailboxId, place.name);
    return folder !== undefined && this.rightsIn(folder).includes('l') ? this.nameOf(folder) : name;
  }

  subscribe(folder: Folder): Promise<void> {
    return this.#store.setSubscribed(this.mailboxId, this.nameOf(folder), true);
  }

  async unsubscribe(name: string): Promise<void> {
    const normal = normaliseMailboxName(name);
    if (normal === undefined) return;
    const stored = isOthers(normal) ? this.#store.subscriptions(this.mailboxId) : [];
    const former = stored.filter((each) => normaliseMailboxName(this.#currentName(each)) === normal);
    for (const each of new Set([normal, ...former])) await this.#store.setSubscribed(this.mailboxId, each, false);
  }

  /** Without a folder: of the mailbox as a whole. */
  annotations(folder: FolderRef | undefined, scope: AnnotationScope): readonly Annotation[] {
    return this.#store.settings.annotations(this.#annotationPlace(folder, scope, 'l'));
  }

  /** All of them or none. Shared values are everybody's, so they need the right to write (RFC 5464 3.3). */
  async setAnnotations(folder: FolderRef | undefined, changes: readonly ScopedAnnotations[]): Promise<void> {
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

  /** Flags that may not be set are left out (RFC 4314 4), here and in all that follows. */
  async append(
    folder: FolderRef,
    messages: readonly NewMessage[],
    once?: IdempotencyKey,
    replaced?: MessagePlace,
  ): Promise<AppendResult> {
    this.demand(folder, 'i');
    if (replaced !== undefined) this.demand(replaced.folder, 'te');
    const { flags, keywords } = this.settableFlags(folder);
    const allowed = messages.map((each) => ({
      ...each,
      flags: each.flags & flags,
      keywords: keywords ? each.keywords : [],
    }));
    return await this.#store.append(folder.id, allowed, once, replaced);
  }

  changeFlags(folder: FolderRef, uids: UidSet, change: Omit<FlagChange, 'only'>): Promise<readonly MessageRow[]> {
    return this.#store.changeFlags(folder.id, uids, { ...change, only: this.settableFlags(folder) });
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
    const result = await this.#store[how](source.id, uids, target.id, { keeps: this.settableFlags(target), once });
    this.#teacher?.onFiled(this.#store, source.id, target, result);
    return result;
  }

  async expunge(folder: FolderRef, uids?: UidSet): Promise<readonly number[]> {
    this.demand(folder, 'e');
    return await this.#store.expunge(folder.id, uids);
  }
}
