/** Mailbox/set (RFC 8621 2.5). */
import * as v from 'valibot';
import { isProblem } from '../../base/problem.ts';
import { HIERARCHY_SEPARATOR, isOthers, normaliseMailboxName, specialUseCalled } from '../../mail/mailbox-name.ts';
import { openEmails } from '../../mailbox/account/emails.ts';
import { folderObjectId } from '../../mailbox/account/object-ids.ts';
import { type Emails, NO_COUNTS } from '../../store/emails/emails.ts';
import type { Folder, SpecialUse } from '../../store/mail-types.ts';
import { nameOfFolder } from '../../store/sharing/other-users.ts';
import { mailCapability } from '../core/capabilities.ts';
import { checkAll, invalidProperties, notFound, SetError } from '../core/errors.ts';
import { id, type JsonObject, unsignedInt } from '../core/json.ts';
import { type ArgumentsOf, defineJmapMethod, MAIL, type MethodContext, resolveId } from '../core/method.ts';
import { differingFrom, parsePatch, parseProperties } from '../core/properties.ts';
import { setArguments, standardSet } from '../core/set.ts';
import { MailboxTree } from './mailbox-tree.ts';
import {
  FURTHER_ROLES,
  MAX_SORT_ORDER,
  type MailboxEntry,
  mailboxOutline,
  ROLE_ENTRY,
  SORT_ORDER_ENTRY,
} from './outline.ts';

const settable = {
  name: v.pipe(v.string(), v.nonEmpty(), v.maxBytes(mailCapability.maxSizeMailboxName)),
  parentId: v.nullish(id, null),
  role: v.nullish(v.pipe(v.string(), v.transform(registeredRole)), null),
  sortOrder: v.nullish(v.pipe(unsignedInt, v.maxValue(MAX_SORT_ORDER)), 0),
  isSubscribed: v.nullish(v.boolean(), true),
};
type Settable = ArgumentsOf<typeof settable>;
type Call = MethodContext & { readonly tree: MailboxTree; readonly emails: Emails };

export const mailboxSet = defineJmapMethod('Mailbox/set', {
  capability: MAIL,
  writes: true,
  arguments: { ...setArguments, onDestroyRemoveEmails: v.nullish(v.boolean(), false) },
  async run(args, context) {
    const emails = await openEmails(context.account, context.mailbox.id, args.ifInState === null ? 'recent' : 'all');
    const tree = new MailboxTree(context, await mailboxOutline(context));
    const call = { ...context, tree, emails };
    let hasStarted = false;
    const placeholderIds = new Set(tree.outline.flatMap(({ id, folder }) => (folder === undefined ? id : [])));
    return await standardSet({ ...args, destroy: args.destroy && childrenFirst(call, args.destroy) }, context, {
      state: async () => {
        await emails.refresh();
        const isCurrent = !hasStarted;
        hasStarted = true;
        return await emails.mailboxState(isCurrent ? tree.outline : await mailboxOutline(context));
      },
      parentProperty: 'parentId',
      create: (record, creationId) => create(call, record, creationId).catch(explainRefusal),
      update: (mailboxId, patch) => update(call, mailboxId, patch).catch(explainRefusal),
      destroy: async (mailboxId) => {
        const isGonePlaceholder = placeholderIds.has(mailboxId) && tree.entry(mailboxId) === undefined;
        if (!isGonePlaceholder) await destroy(call, mailboxId, args.onDestroyRemoveEmails);
      },
    });
  },
});

async function create(call: Call, record: JsonObject, creationId: string) {
  const { account, store, mailbox, tree } = call;
  const once = call.once(`folder ${creationId}`);
  const uidValidity = store.responseTo(once)?.uidValidity;
  const name = uidValidity === undefined ? freeNameOfNew(call, record) : '';
  const wanted = parseProperties(settable, record);
  const folder =
    uidValidity === undefined
      ? await account.createFolder(name, once, specialUseOf(wanted.role))
      : tree.entry(folderObjectId(store, { mailboxId: mailbox.id, uidValidity }))?.folder;
  if (folder === undefined) throw notFound();
  await setPreferences(call, folder, wanted);
  const { id, properties } = tree.put(folder, { ...wanted, parentId: parentOf(call, wanted.parentId)?.id ?? null });
  return { id, ...differingFrom(record, properties), ...NO_COUNTS };
}

/** Checks every property that has the right type, so that one error names all invalid ones. */
function freeNameOfNew(call: Call, record: JsonObject): string {
  const given = <K extends keyof Settable>(key: K) => {
    const parsed = v.safeParse(settable[key], record[key]);
    return parsed.success ? (parsed.output as Settable[K]) : undefined;
  };
  const [, name] = checkAll(
    () => parseProperties(settable, record),
    () => freeName(call, { name: given('name'), parentId: given('parentId') ?? null }),
    () => checkRole(call, given('role')),
    () => checkPreferences(call, { isSubscribed: given('isSubscribed'), sortOrder: given('sortOrder') }),
  );
  return name;
}

async function update(call: Call, mailboxId: string, patch: JsonObject): Promise<JsonObject | null> {
  const { account, store, tree } = call;
  // A patch may repeat the counts.
  const counts = Object.keys(NO_COUNTS).some((name) => name in patch) && (await countsOf(call, mailboxId));
  const entry = existing(tree, mailboxId);
  const { folder, properties } = entry;
  const changes = parsePatch(settable, { id: mailboxId, ...properties, ...counts }, patch);
  if (Object.keys(changes).length === 0) return null;
  if (folder === undefined)
    throw forbidden('it is only a placeholder for the parent of other mailboxes. Create a mailbox with its name first');
  const name = (changes.name ?? properties.name).normalize();
  const { parentId: givenParentId = properties.parentId, role = properties.role } = changes;
  const parentId = givenParentId && resolveId(call, givenParentId);
  const [isMoved, hasNewRole] = [
    name !== properties.name || parentId !== properties.parentId,
    role !== properties.role,
  ];
  if (properties.role === 'inbox' && (isMoved || hasNewRole)) throw forbidden('it is the inbox');
  if (hasNewRole && call.role === 'grantee') throw forbidden('only its owner may change its role');
  // Everything is checked before the first change, because an update applies completely or not at all.
  const [newName] = checkAll(
    () => isMoved && freeName(call, { name, parentId }, entry),
    () => hasNewRole && checkRole(call, role),
    () => checkPreferences(call, changes),
  );
  if (changes.sortOrder !== undefined) account.demand(folder, 'r');
  if (newName !== false) await account.renameFolder(account.nameOf(folder), newName);
  if (hasNewRole) await store.setSpecialUse(folder.id, specialUseOf(role) ?? null);
  // A subscription follows a rename only in the owner's mailbox.
  const wanted = { isSubscribed: properties.isSubscribed, ...changes };
  const changed = store.folderById(folder.id) ?? folder;
  await setPreferences(call, changed, wanted);
  const saved = tree.put(changed, { parentId, isSubscribed: wanted.isSubscribed }).properties;
  const corrected = (['name', 'role'] as const).filter((key) => key in changes && patch[key] !== saved[key]);
  return corrected.length === 0 ? null : Object.fromEntries(corrected.map((key) => [key, saved[key]]));
}

async function destroy({ account, store, tree }: Call, mailboxId: string, removesEmails: boolean): Promise<void> {
  const { folder, properties } = existing(tree, mailboxId);
  if (properties.role === 'inbox') throw forbidden('it is the inbox');
  if (folder === undefined || tree.hasChildren(mailboxId))
    throw new SetError('mailboxHasChild', 'Cannot delete the mailbox: it has children. Delete or move them first.');
  account.demand(folder, 'x');
  // JMAP does not show the messages that have \Deleted.
  const hiddenCount = (): number => (properties.myRights.mayReadItems ? store.deletedSum(folder.id).messages : 0);
  if (!removesEmails && folder.messageCount > hiddenCount())
    throw new SetError('mailboxHasEmail', 'Cannot delete the mailbox: it has messages. Delete or move them first.');
  await account.deleteFolder(folder);
  tree.remove(mailboxId);
  if (!account.isVisitor) await account.unsubscribe(account.nameOf(folder));
}

function childrenFirst(call: Call, ids: readonly string[]): string[] {
  const places = new Map(call.tree.outline.map((entry, index) => [entry.id, index]));
  const placeOf = (given: string): number => places.get(resolveId(call, given)) ?? places.size;
  return ids.toSorted((one, other) => placeOf(other) - placeOf(one));
}

function existing(tree: MailboxTree, mailboxId: string): MailboxEntry {
  const entry = tree.entry(mailboxId);
  if (entry === undefined) throw notFound();
  return entry;
}

async function countsOf({ tree, emails }: Call, mailboxId: string) {
  const { folderId } = existing(tree, mailboxId);
  await emails.complete();
  return folderId === undefined ? NO_COUNTS : await emails.counts(folderId);
}

function parentOf(call: Call, parentId: string | null): MailboxEntry | undefined {
  return parentId === null ? undefined : call.tree.entry(resolveId(call, parentId));
}

/** The full name for a new or `moved` folder, as `Account` takes it. Without `name`, only the parent is checked. */
function freeName(
  call: Call,
  { name, parentId }: { name: string | undefined; parentId: string | null },
  moved?: MailboxEntry,
): string {
  const { store, account, mailbox } = call;
  const parent = parentOf(call, parentId);
  const prefix = parent === undefined ? '' : parent.path + HIERARCHY_SEPARATOR;
  const [, path] = checkAll(
    () => {
      if (parentId !== null && parent === undefined) throw invalid('parentId', 'its parent does not exist');
      if (moved !== undefined && prefix.startsWith(moved.path + HIERARCHY_SEPARATOR))
        throw invalid('parentId', 'it would be inside itself. Choose another parent');
    },
    () => (name === undefined ? undefined : pathOf(prefix, name)),
  );
  if (path === undefined) return '';
  const other = store.folderByName(mailbox.id, path);
  if (other !== undefined && account.rightsIn(other).includes('l'))
    throw new SetError('alreadyExists', 'Cannot save the mailbox: its name is in use. Choose another.', {
      existingId: folderObjectId(store, other),
    });
  return nameOfFolder(store, account.mailboxId, { mailboxId: mailbox.id, name: path });
}

function pathOf(prefix: string, name: string): string {
  if (name.includes(HIERARCHY_SEPARATOR)) throw invalid('name', 'a name cannot contain a slash. Choose another name');
  const path = normaliseMailboxName(prefix + name);
  if (path !== undefined && !isOthers(path)) return path;
  throw invalid('name', 'the name is reserved, invalid or nested too deeply. Choose another name or parent');
}

/** Twake Mail calls the junk folder `spam`. */
function registeredRole(given: string): string {
  const role = given.toLowerCase();
  return role === 'spam' ? 'junk' : role;
}

function specialUseOf(role: string | null): SpecialUse | undefined {
  return role === null ? undefined : specialUseCalled(`\\${role}`);
}

function checkRole({ tree, role: userRole }: Call, role: string | null = null): void {
  if (role === null) return;
  if (tree.hasRole(role)) throw invalid('role', 'another one has this role');
  const further = userRole === 'grantee' ? [] : FURTHER_ROLES;
  if (specialUseOf(role) === undefined && !further.includes(role))
    throw invalid(
      'role',
      `the role must be one of ${['archive', 'drafts', 'junk', 'sent', 'trash', ...further].join(', ')}`,
    );
}

/** A visitor can store none of her own. */
function checkPreferences(
  { account }: Call,
  wanted: { isSubscribed?: boolean | undefined; sortOrder?: number | undefined },
): void {
  if (!account.isVisitor) return;
  if (wanted.isSubscribed === false) throw invalid('isSubscribed', 'this shared mailbox is always subscribed');
  if (wanted.sortOrder) throw invalid('sortOrder', 'this shared mailbox has no sort order');
}

async function setPreferences({ account }: Call, folder: Folder, wanted: Partial<Settable>): Promise<void> {
  if (account.isVisitor) return;
  const { isSubscribed, sortOrder, role } = wanted;
  await (isSubscribed ? account.subscribe(account.nameOf(folder)) : account.unsubscribe(account.nameOf(folder)));
  const values = [
    ...(sortOrder === undefined
      ? []
      : [{ name: SORT_ORDER_ENTRY, text: sortOrder === 0 ? undefined : `${sortOrder}` }]),
    ...(role === undefined ? [] : [{ name: ROLE_ENTRY, text: FURTHER_ROLES.find((each) => each === role) }]),
  ].map(({ name, text }) => ({ name, value: text === undefined ? null : Buffer.from(text) }));
  if (values.length > 0 && account.rightsIn(folder).includes('r'))
    await account.setAnnotations(folder, [{ scope: 'private', values }]);
}

/**
 * Turns the store's errors into SetErrors. The store can refuse what the checks above allow, because it also checks
 * folders that the user cannot see, and the new names of a moved folder's descendants.
 */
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
