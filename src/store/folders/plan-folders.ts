/**
 * Plans changes to mailboxes and folders as facts. It runs on the active copy, in the same step that applies them.
 *
 * Folders follow RFC 3501 section 6.3. A missing parent is created with its child. A deleted folder that has children
 * remains as a name (\Noselect). INBOX cannot be deleted, and renaming it moves its messages.
 */

import { Problem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { isCollectionFolder, isMailFolder } from '../../mail/collection-names.ts';
import { MAX_UID } from '../../mail/limits.ts';
import {
  INBOX,
  isAscii,
  normaliseMailboxName,
  parentNames,
  spelledLike,
  writtenMailboxName,
} from '../../mail/mailbox-name.ts';
import type { NewFolder } from '../database/fact-fields.ts';
import type { Fact, FactOf } from '../facts.ts';
import { MAX_FOLDERS_PER_MAILBOX, MAX_MAILBOX_TEXT_BYTES, MAX_SUBSCRIPTIONS_PER_MAILBOX } from '../limits.ts';
import type { Folder, Mailbox, SpecialUse } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';

const GUID_BYTES = 16;

const DEFAULT_FOLDERS: readonly { name: string; specialUse: SpecialUse | null }[] = [
  { name: INBOX, specialUse: null },
  { name: 'Drafts', specialUse: '\\Drafts' },
  { name: 'Sent', specialUse: '\\Sent' },
  { name: 'Trash', specialUse: '\\Trash' },
  { name: 'Junk', specialUse: '\\Junk' },
  { name: 'Archive', specialUse: '\\Archive' },
];

export function planMailbox(
  state: PlanContext,
  random: Random,
  request: { address: string; displayName: string; credential: string | null },
): FactOf<'MailboxCreated'> {
  const { address, displayName, credential } = request;
  checkTexts(address, displayName, credential ?? '');
  const existing = state.queries.mailboxByAddress(address);
  if (existing !== undefined) {
    const name = existing.address === address ? '' : ` as ${existing.address}`;
    throw new Problem('MailboxExists', `Cannot create ${address}: this mailbox exists${name}. Choose another address.`);
  }
  return {
    type: 'MailboxCreated',
    id: state.tally.nextMailboxId,
    guid: random.bytes(GUID_BYTES).toString('hex'),
    address,
    addressKey: canonicalAddress(address),
    displayName,
    credential,
    createdMs: state.wallMs,
    folders: newFolders(state, state.tally.nextMailboxId, DEFAULT_FOLDERS),
  };
}

export function planCredential(
  state: PlanContext,
  mailboxId: number,
  credential: string | null,
  isShared = state.queries.access.isShared(mailboxId),
): FactOf<'CredentialSet'> {
  mailboxOrProblem(state, mailboxId);
  checkTexts(credential ?? '');
  if (credential !== null && isShared)
    throw new Problem('MailboxIsShared', 'Cannot set a password: the mailbox is shared. Make it a regular one first.');
  return { type: 'CredentialSet', mailboxId, credential };
}

export function planFolder(
  state: PlanContext,
  mailboxId: number,
  wanted: string,
  use?: SpecialUse,
): FactOf<'FoldersCreated'> {
  const name = nameToKeep(state, mailboxId, wanted);
  mailboxOrProblem(state, mailboxId);
  if (state.queries.folderByName(mailboxId, name) !== undefined) throw folderExists(name);
  const fact = planMissing(state, mailboxId, name);
  return use === undefined ? fact : withUse(state, fact, use);
}

/** Gives the last folder the special use. It must be unique, or deliveries and clients could pick different ones. */
function withUse({ queries }: PlanContext, fact: FactOf<'FoldersCreated'>, use: SpecialUse): FactOf<'FoldersCreated'> {
  if (queries.folders(fact.mailboxId).some(({ specialUse }) => specialUse === use))
    throw new Problem('SpecialUseTaken', `Cannot create the folder: another one is for ${use}. Rename that one.`);
  const above = fact.folders
    .slice(0, -1)
    .map((each) => (each.specialUse === use ? { ...each, specialUse: null } : each));
  return { ...fact, folders: [...above, ...fact.folders.slice(-1).map((each) => ({ ...each, specialUse: use }))] };
}

export function planSpecialUse(state: PlanContext, folderId: number, use: SpecialUse | null): FactOf<'SpecialUseSet'> {
  const { id: mailboxId } = mailboxOrProblem(state, folderOrProblem(state, folderId).mailboxId);
  if (
    use !== null &&
    state.queries.folders(mailboxId).some(({ id, specialUse }) => specialUse === use && id !== folderId)
  )
    throw new Problem('SpecialUseTaken', `Cannot change the folder: another one is for ${use}. Change that one first.`);
  return { type: 'SpecialUseSet', mailboxId, folderId, specialUse: use };
}

interface RenamePlan {
  readonly facts: readonly Fact[];
  /** For an INBOX that is not empty: the highest UID that is still to be moved. */
  readonly lastUid?: number | undefined;
}

/** A rename is one record, preceded by another if parents are missing. For INBOX it is a new folder and a move. */
export function planRename(state: PlanContext, mailboxId: number, fromName: string, toName: string): RenamePlan {
  const from = state.queries.folderByName(mailboxId, validName(fromName));
  const fromPrefix = from?.name ?? spelledLike(state.queries.folderNames(mailboxId), validName(fromName));
  const subtree = [...(from === undefined ? [] : [from]), ...state.queries.foldersBelow(mailboxId, fromPrefix)];
  if (subtree.length === 0) throw folderNotFound(fromName);
  const to = nameToKeep(state, mailboxId, toName, new Set(subtree.map(({ name }) => name)));
  const there = state.queries.folderByName(mailboxId, to);
  // The existing folder may be the one being renamed, if only its spelling changes.
  if (there !== undefined && (there.id !== from?.id || there.name === to)) throw folderExists(to);
  if (from?.name === INBOX)
    return { facts: [planMissing(state, mailboxId, to)], lastUid: state.queries.uids(from.id).at(-1) };
  if (to.startsWith(`${fromPrefix}/`)) throw invalidName(to);
  const renamed = subtree.map(({ id, name }) => ({ id, name: checkedName(to + name.slice(fromPrefix.length)) }));
  // A deleted folder named `to` may have left subfolders, whose names could collide.
  const taken = new Set(state.queries.foldersBelow(mailboxId, to).map(({ name }) => normalName(name)));
  for (const { name } of renamed) if (taken.has(normalName(name))) throw folderExists(name);
  const missing = planParents(state, mailboxId, to);
  const rename: Fact = { type: 'FoldersRenamed', mailboxId, folders: renamed };
  return {
    facts: [...(missing.folders.length === 0 ? [] : [missing]), ...planUnshared(state, subtree, missing), rename],
  };
}

export function planDelete(state: PlanContext, mailboxId: number, wanted: string): FactOf<'FoldersDeleted'> {
  const folder = folderNamed(state, mailboxId, wanted);
  if (folder.name === INBOX) throw invalidName(folder.name);
  return { type: 'FoldersDeleted', folderIds: [folder.id] };
}

/** Undefined if nothing changes. A name without a folder may be subscribed (RFC 3501 section 6.3.6). */
export function planSubscription(
  state: PlanContext,
  mailboxId: number,
  wanted: string,
  subscribed: boolean,
): FactOf<'SubscriptionSet'> | undefined {
  const checked = validName(wanted);
  mailboxOrProblem(state, mailboxId);
  const known = state.queries.subscription(mailboxId, checked);
  if ((known !== undefined) === subscribed) return undefined;
  const name = known ?? state.queries.folderByName(mailboxId, checked)?.name ?? normalName(checked);
  if (subscribed && state.queries.subscriptionCount(mailboxId) >= MAX_SUBSCRIPTIONS_PER_MAILBOX)
    throw tooMany('subscriptions');
  return { type: 'SubscriptionSet', mailboxId, name, subscribed };
}

function checkTexts(...texts: readonly string[]): void {
  if (texts.every((text) => Buffer.byteLength(text) <= MAX_MAILBOX_TEXT_BYTES)) return;
  throw new Problem('MailboxInvalid', 'Cannot change the mailbox: a text is too long. Shorten it.');
}

/** A group does not count as a mailbox: it could not be removed if it had a folder. */
export function mailboxOrProblem({ queries }: Pick<PlanContext, 'queries'>, mailboxId: number): Mailbox {
  const mailbox = queries.mailboxById(mailboxId);
  if (mailbox === undefined || queries.recipients.isGroup(mailboxId)) throw mailboxNotFound(mailboxId);
  return mailbox;
}

export function mailboxNotFound(mailboxId: number): Problem {
  return new Problem('MailboxNotFound', `Cannot find mailbox ${mailboxId}: it does not exist.`);
}

export function folderOrProblem(state: PlanContext, folderId: number): Folder {
  const folder = state.queries.folderById(folderId);
  if (folder === undefined) throw folderNotFound(String(folderId));
  return folder;
}

/** Plans the folder `name` and its missing parents. */
export function planMissing(state: PlanContext, mailboxId: number, name: string): FactOf<'FoldersCreated'> {
  const parents = planParents(state, mailboxId, name);
  return planFolders(state, mailboxId, [...parents.folders.map((folder) => folder.name), name]);
}

/** Plans the missing parents. A deleted one that remains as a name is not recreated (RFC 3501 6.3.4). */
function planParents(state: PlanContext, mailboxId: number, name: string): FactOf<'FoldersCreated'> {
  const absent = parentNames(name).filter((each) => state.queries.folderByName(mailboxId, each) === undefined);
  const names = absent.length === 0 ? [] : state.queries.folderNames(mailboxId);
  const missing = absent.filter((each) => !names.some((known) => known.startsWith(`${each}/`)));
  return planFolders(state, mailboxId, missing);
}

export function planFolders(
  state: PlanContext,
  mailboxId: number,
  missing: readonly string[],
): FactOf<'FoldersCreated'> {
  // Collections have their own limit.
  const isLimited = missing.some((name) => !isCollectionFolder(name));
  if (
    isLimited &&
    state.queries.folderCount(mailboxId) + missing.length > MAX_FOLDERS_PER_MAILBOX &&
    state.queries.folders(mailboxId).filter(isMailFolder).length + missing.length > MAX_FOLDERS_PER_MAILBOX
  ) {
    throw tooMany('folders');
  }
  const folders = newFolders(
    state,
    mailboxId,
    missing.map((name) => ({ name, specialUse: freeUseOf(state, mailboxId, name) })),
  );
  return { type: 'FoldersCreated', mailboxId, folders };
}

/** A default folder, such as Trash, that is deleted and recreated gets its special use back. */
function freeUseOf(state: PlanContext, mailboxId: number, name: string): SpecialUse | null {
  const use = DEFAULT_FOLDERS.find((folder) => folder.name === name)?.specialUse ?? null;
  const isTaken = use === null || state.queries.folders(mailboxId).some(({ specialUse }) => specialUse === use);
  return isTaken ? null : use;
}

/** The year 2097 in seconds. A clock that is further ahead would use up the remaining values for good. */
const LAST_DATED_UIDVALIDITY = 0xf000_0000;

/** The last UIDVALIDITY after data loss. It can be ahead of the clock, so the time alone would not leave a gap. */
export function validityAfterGap(last: number, timeMs: number, jump: number): number {
  const seconds = Math.floor(timeMs / 1000);
  const known = Math.max(last, seconds < LAST_DATED_UIDVALIDITY ? seconds : 0);
  return Math.max(last, Math.min(known + jump, LAST_DATED_UIDVALIDITY));
}

/**
 * UIDVALIDITY is the time in seconds, but grows with every new folder, so that no pair of name and value repeats. It
 * skips the values that the mailbox had on another server, and those of `avoided`.
 */
function nextValidities(
  state: PlanContext,
  mailboxId: number,
  count: number,
  avoided: readonly number[] = [],
): number[] {
  const { queries, tally, wallMs } = state;
  const seconds = Math.floor(wallMs / 1000);
  const values: number[] = [];
  const first = Math.max(seconds < LAST_DATED_UIDVALIDITY ? seconds : 1, tally.lastUidValidity + 1);
  for (let value = first; values.length < count; value++) {
    if (value >= MAX_UID) throw tooMany('folders');
    if (!avoided.includes(value) && queries.imported.withValidity(mailboxId, value).length === 0) values.push(value);
  }
  return values;
}

export function planRenewal(state: PlanContext, folder: Folder, avoided?: number[]): FactOf<'UidValidityRenewed'> {
  const [uidValidity = 0] = nextValidities(state, folder.mailboxId, 1, avoided);
  return { type: 'UidValidityRenewed', folderId: folder.id, uidValidity };
}

/**
 * Imported folders may share a UIDVALIDITY with each other or with one of ours. Such a folder gets a new one with its
 * new name: clients may know that name and value from the other folder. An imported one returns to its own value, which
 * keeps its MAILBOXID. `parents`: what the same change creates.
 */
function planUnshared(state: PlanContext, renamed: readonly Folder[], parents: FactOf<'FoldersCreated'>): Fact[] {
  const { queries } = state;
  const { mailboxId } = parents;
  const imports = Map.groupBy(queries.imported.ofMailbox(mailboxId), ({ oldValidity }) => oldValidity);
  if (imports.size === 0) return [];
  const folders = Map.groupBy(queries.folders(mailboxId), ({ uidValidity }) => uidValidity);
  const sharing = renamed.filter(({ id, uidValidity }) => {
    const others = imports.get(uidValidity)?.filter(({ folderId }) => folderId !== id) ?? [];
    return others.length > 0 || (folders.get(uidValidity)?.length ?? 0) > 1;
  });
  const taken = parents.folders.map(({ uidValidity }) => uidValidity);
  const values = nextValidities(state, mailboxId, sharing.length, taken);
  return sharing.map((folder, index): Fact => {
    const row = queries.imported.shownBy(folder);
    if (row !== undefined && !imports.has(row.ownValidity))
      return { type: 'FolderImported', mailboxId, ...row, isEnded: true };
    return { type: 'UidValidityRenewed', folderId: folder.id, uidValidity: values[index] ?? 0 };
  });
}

function newFolders(
  state: PlanContext,
  mailboxId: number,
  folders: readonly { name: string; specialUse: SpecialUse | null }[],
): NewFolder[] {
  const validities = nextValidities(state, mailboxId, folders.length);
  return folders.map(({ name, specialUse }, index) => ({
    id: state.tally.nextFolderId + index,
    name,
    uidValidity: validities[index] ?? 0,
    specialUse,
  }));
}

export function folderNamed(state: PlanContext, mailboxId: number, wanted: string): Folder {
  const folder = state.queries.folderByName(mailboxId, validName(wanted));
  if (folder === undefined) throw folderNotFound(wanted);
  return folder;
}

/**
 * The name to store: as the client wrote it, with the spelling of parents that exist and are not `leaving`.
 * Problem('FolderNameInvalid')
 */
function nameToKeep(state: PlanContext, mailboxId: number, wanted: string, leaving = new Set<string>()): string {
  const name = checkedName(wanted);
  if (isAscii(name)) return validName(name);
  const staying = state.queries.folderNames(mailboxId).filter((known) => !leaving.has(known));
  return spelledLike(staying, name);
}

/** Validates a name and keeps its spelling. Problem('FolderNameInvalid') */
function checkedName(wanted: string): string {
  const name = writtenMailboxName(wanted);
  if (name === undefined) throw invalidName(wanted);
  return name;
}

function normalName(name: string): string {
  return name.normalize('NFC');
}

/** Validates a name and normalises it for comparison. Problem('FolderNameInvalid') */
export function validName(wanted: string): string {
  const name = normaliseMailboxName(wanted);
  if (name === undefined) throw invalidName(wanted);
  return name;
}

function invalidName(name: string): Problem {
  return new Problem(
    'FolderNameInvalid',
    `Cannot use ${JSON.stringify(name)} as a folder's name here. Choose another.`,
  );
}

function folderExists(name: string): Problem {
  return new Problem('FolderExists', `Cannot create ${JSON.stringify(name)}: a folder of this name exists.`);
}

function folderNotFound(name: string): Problem {
  return new Problem('FolderNotFound', `Cannot find folder ${JSON.stringify(name)}: it does not exist.`);
}

function tooMany(what: string): Problem {
  return new Problem('TooManyFolders', `Cannot add to the mailbox: it has too many ${what}. Delete some first.`);
}
