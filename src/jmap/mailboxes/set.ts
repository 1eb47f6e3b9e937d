/** Mailbox/set (RFC 8621 2.5). */
import * as v from 'valibot';
import { isProblem } from '../../base/problem.ts';
import { HIERARCHY_SEPARATOR, isOthers, normaliseMailboxName, specialUseCalled } from '../../mail/mailbox-name.ts';
import { openEmails } from '../../mailbox/account/emails.ts';
import { folderObjectId } from '../../mailbox/account/object-ids.ts';
import { NO_COUNTS } from '../../store/emails/emails.ts';
import type { Folder, SpecialUse } from '../../store/mail-store.ts';
import { nameOfFolder } from '../../store/sharing/other-users.ts';
import { mailCapability } from '../core/capabilities.ts';
import { invalidProperties, notFound, SetError } from '../core/errors.ts';
import { id, type JsonObject, unsignedInt } from '../core/json.ts';
import { type ArgumentsOf, defineJmapMethod, MAIL, type MethodContext, resolveId } from '../core/method.ts';
import { differingFrom, parsePatch, parseProperties } from '../core/properties.ts';
import { setArguments, standardSet } from '../core/set.ts';
import { MAX_SORT_ORDER, type MailboxEntry, mailboxOutline, SORT_ORDER_ENTRY } from './outline.ts';

const settable = {
  name: v.pipe(v.string(), v.nonEmpty(), v.maxBytes(mailCapability.maxSizeMailboxName)),
  parentId: v.nullish(id, null),
  role: v.nullish(v.string(), null),
  sortOrder: v.nullish(v.pipe(unsignedInt, v.maxValue(MAX_SORT_ORDER)), 0),
  isSubscribed: v.nullish(v.boolean(), true),
};
type Settable = ArgumentsOf<typeof settable>;

export const mailboxSet = defineJmapMethod('Mailbox/set', {
  capability: MAIL,
  writes: true,
  arguments: { ...setArguments, onDestroyRemoveEmails: v.nullish(v.boolean(), false) },
  run(args, context) {
    const outline = args.destroy === null ? [] : mailboxOutline(context);
    // A placeholder disappears with its last child.
    const isGonePlaceholder = (mailboxId: string): boolean =>
      outline.some((each) => each.id === mailboxId && each.folder === undefined) &&
      !mailboxOutline(context).some((each) => each.id === mailboxId);
    return standardSet({ ...args, destroy: args.destroy && childrenFirst(context, outline, args.destroy) }, context, {
      state: async () => (await openEmails(context.account, context.mailbox.id)).mailboxState(mailboxOutline(context)),
      parentProperty: 'parentId',
      create: (record, creationId) => create(context, record, creationId).catch(explainRefusal),
      update: (mailboxId, patch) => update(context, mailboxId, patch).catch(explainRefusal),
      destroy: async (mailboxId) => {
        if (!isGonePlaceholder(mailboxId)) await destroy(context, mailboxId, args.onDestroyRemoveEmails);
      },
    });
  },
});

async function create(context: MethodContext, record: JsonObject, creationId: string) {
  const { account, store, mailbox } = context;
  const wanted = parseProperties(settable, record);
  const once = context.once(`folder ${creationId}`);
  let uidValidity = store.responseTo(once)?.uidValidity;
  if (uidValidity === undefined) {
    const outline = mailboxOutline(context);
    const [name, use] = [freeName(context, outline, wanted), freeUse(outline, wanted.role)];
    ({ uidValidity } = await account.createFolder(name, once, use));
  }
  const mailboxId = folderObjectId(store, { mailboxId: mailbox.id, uidValidity });
  const folder = context.folders().find((each) => each.uidValidity === uidValidity);
  if (folder !== undefined) await setPreferences(context, folder, wanted);
  const { properties } = entryOf(mailboxOutline(context), mailboxId);
  return { id: mailboxId, ...differingFrom(record, properties), ...NO_COUNTS };
}

async function update(context: MethodContext, mailboxId: string, patch: JsonObject): Promise<JsonObject | null> {
  const { account, store } = context;
  // A patch may repeat the counts.
  const counts = Object.keys(NO_COUNTS).some((name) => name in patch) && (await countsOf(context, mailboxId));
  const outline = mailboxOutline(context);
  const entry = entryOf(outline, mailboxId);
  const { folder, properties } = entry;
  const changes = parsePatch(settable, { id: mailboxId, ...properties, ...counts }, patch);
  if (Object.keys(changes).length === 0) return null;
  if (folder === undefined) throw forbidden('it only stands above other mailboxes. Create one with its name first');
  const name = (changes.name ?? properties.name).normalize();
  const { parentId = properties.parentId, role } = changes;
  const isMoved = name !== properties.name || (parentId && resolveId(context, parentId)) !== properties.parentId;
  if (properties.role === 'inbox' && (isMoved || role !== undefined)) throw forbidden('it is the inbox');
  if (role !== undefined && context.role === 'grantee') throw forbidden('only its owner may change its role');
  // Everything is checked before the first change, because an update applies completely or not at all.
  const use = freeUse(outline, role ?? null);
  if (changes.sortOrder !== undefined) account.demand(folder, 'r');
  if (isMoved)
    await account.renameFolder(account.nameOf(folder), freeName(context, outline, { name, parentId }, entry));
  if (role !== undefined) await store.setSpecialUse(folder.id, use ?? null);
  // A subscription follows a rename only in the owner's mailbox.
  const { isSubscribed } = properties;
  await setPreferences(context, store.folderById(folder.id) ?? folder, { isSubscribed, ...changes });
  return name === (changes.name ?? name) ? null : { name };
}

async function destroy(context: MethodContext, mailboxId: string, removesEmails: boolean): Promise<void> {
  const { account } = context;
  const { totalEmails } = await countsOf(context, mailboxId);
  const outline = mailboxOutline(context);
  const { folder, properties } = entryOf(outline, mailboxId);
  if (properties.role === 'inbox') throw forbidden('it is the inbox');
  if (folder === undefined || outline.some((each) => each.properties.parentId === mailboxId))
    throw new SetError('mailboxHasChild', 'Cannot delete the mailbox: it has children. Delete or move them first.');
  account.demand(folder, 'x');
  if (!removesEmails && (properties.myRights.mayReadItems ? totalEmails : folder.messageCount) > 0)
    throw new SetError('mailboxHasEmail', 'Cannot delete the mailbox: it has messages. Delete or move them first.');
  await account.deleteFolder(folder);
  await account.unsubscribe(account.nameOf(folder));
}

function childrenFirst(context: MethodContext, outline: readonly MailboxEntry[], ids: readonly string[]): string[] {
  const places = new Map(outline.map((entry, index) => [entry.id, index]));
  const placeOf = (given: string): number => places.get(resolveId(context, given)) ?? places.size;
  return ids.toSorted((one, other) => placeOf(other) - placeOf(one));
}

function entryOf(outline: readonly MailboxEntry[], mailboxId: string): MailboxEntry {
  const entry = outline.find((each) => each.id === mailboxId);
  if (entry === undefined) throw notFound();
  return entry;
}

async function countsOf(context: MethodContext, mailboxId: string) {
  const emails = await openEmails(context.account, context.mailbox.id);
  const { folderId } = entryOf(mailboxOutline(context), mailboxId);
  return folderId === undefined ? NO_COUNTS : await emails.counts(folderId);
}

/** The full name for a new or `moved` folder, as `Account` takes it. */
function freeName(
  context: MethodContext,
  outline: readonly MailboxEntry[],
  { name, parentId }: Pick<Settable, 'name' | 'parentId'>,
  moved?: MailboxEntry,
): string {
  const parent = outline.find((each) => each.id === resolveId(context, parentId ?? ''));
  if (parentId !== null && parent === undefined) throw invalid('parentId', 'its parent does not exist');
  const prefix = parent === undefined ? '' : parent.path + HIERARCHY_SEPARATOR;
  if (moved !== undefined && prefix.startsWith(moved.path + HIERARCHY_SEPARATOR))
    throw invalid('parentId', 'it would be inside itself. Choose another parent');
  if (name.includes(HIERARCHY_SEPARATOR)) throw invalid('name', 'a name cannot contain a slash. Choose another name');
  const path = normaliseMailboxName(prefix + name);
  if (path === undefined || isOthers(path))
    throw invalid('name', 'the name is reserved, invalid or nested too deeply. Choose another name or parent');
  const existingId = outline.find((each) => each.folder?.name.normalize() === path)?.id;
  if (existingId !== undefined)
    throw new SetError('alreadyExists', 'Cannot save the mailbox: its name is in use. Choose another.', { existingId });
  return nameOfFolder(context.store, context.account.mailboxId, { mailboxId: context.mailbox.id, name: path });
}

function freeUse(outline: readonly MailboxEntry[], role: string | null): SpecialUse | undefined {
  if (role === null) return undefined;
  if (outline.some(({ properties }) => properties.role === role)) throw invalid('role', 'another one has this role');
  const use = specialUseCalled(`\\${role}`);
  if (use !== undefined && role === role.toLowerCase()) return use;
  throw invalid('role', 'the role must be archive, drafts, junk, sent or trash');
}

async function setPreferences({ account }: MethodContext, folder: Folder, wanted: Partial<Settable>): Promise<void> {
  await (wanted.isSubscribed ? account.subscribe(folder) : account.unsubscribe(account.nameOf(folder)));
  if (wanted.sortOrder === undefined || !account.rightsIn(folder).includes('r')) return;
  const value = wanted.sortOrder === 0 ? null : Buffer.from(String(wanted.sortOrder));
  await account.setAnnotations(folder, [{ scope: 'private', values: [{ name: SORT_ORDER_ENTRY, value }] }]);
}

/** The store also knows folders that the user cannot see, and the names that a move gives to descendants. */
function explainRefusal(error: unknown): never {
  if (!isProblem(error)) throw error;
  if (['FolderExists', 'FolderNameInvalid'].includes(error.code)) throw invalidProperties(['name'], error.message);
  if (error.code === 'SpecialUseTaken') throw invalidProperties(['role'], error.message);
  throw error.code === 'TooManyAnnotations' ? new SetError('overQuota', error.message) : error;
}

function invalid(property: string, reason: string): SetError {
  return invalidProperties([property], `Cannot save the mailbox: ${reason}.`);
}

function forbidden(reason: string): SetError {
  return new SetError('forbidden', `Cannot change the mailbox: ${reason}.`);
}
