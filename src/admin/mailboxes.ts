/** Mailboxes as administration shows them, and the questions about them to an active copy. */
import { z } from 'zod';
import { Problem } from '../base/problem.ts';
import { canonicalAddress } from '../mail/address.ts';
import type { Column, Row } from './command.ts';
import type { AdminContext } from './context.ts';
import { askEach } from './each-storage-group.ts';
import { type GivenLimits, limitCells, limitColumns, limitStatus, printSize } from './mailbox-limits.ts';
import { isoTime, type StorageGroup, storageGroupsOf } from './objects.ts';

const quotaSchema = z.object({
  retentionMs: z.number(),
  warningBytes: z.number(),
  storageBytes: z.number(),
  messages: z.number(),
  usedBytes: z.number(),
  usedMessages: z.number(),
});
export type MailboxLimitsRow = z.infer<typeof quotaSchema>;

const mailboxSchema = z.object({
  guid: z.string(),
  address: z.string(),
  displayName: z.string(),
  createdMs: z.number(),
  /** Not told by a copy of the first release. */
  otherAddresses: z.array(z.string()).optional(),
  forwarding: z.object({ to: z.string(), keepsCopy: z.boolean() }).nullish(),
  /** Not told of a mailbox that was just made. */
  quota: quotaSchema.optional(),
});
export type ListedMailbox = z.infer<typeof mailboxSchema> & {
  /** Of one that was removed. */
  readonly removedMs?: number;
};

/** The copy's method `mailboxes`: body {}, answer a list of store/mail-store.ts Mailbox, without the credential. */
export async function listMailboxes(context: AdminContext, group: StorageGroup): Promise<readonly ListedMailbox[]> {
  return understood('mailboxes', z.array(mailboxSchema), await context.askActiveCopy(group.name, 'mailboxes', {}));
}

/** The copy's method `create-mailbox`: body { address, displayName, credential }, answer the Mailbox. */
export async function createMailbox(
  context: AdminContext,
  group: StorageGroup,
  mailbox: { address: string; displayName: string; credential: string | null },
): Promise<ListedMailbox> {
  return understood(
    'create-mailbox',
    mailboxSchema,
    await context.askActiveCopy(group.name, 'create-mailbox', mailbox),
  );
}

const credentialSchema = z.object({ found: z.object({ phc: z.string().nullable() }).nullable() });

/** Whether the mailbox of this address has a password; undefined when there is no such mailbox here. */
export async function mayLogIn(
  context: AdminContext,
  group: StorageGroup,
  address: string,
): Promise<boolean | undefined> {
  const answer = await context.askActiveCopy(group.name, 'credential', { address });
  const { found } = understood('credential', credentialSchema, answer);
  return found === null ? undefined : found.phc !== null;
}

const limitsSchema = z.object({
  retentionMs: z.number().nullable(),
  warningBytes: z.number().nullable(),
  storageBytes: z.number().nullable(),
  messages: z.number().nullable(),
});

/** As set for the storage group as a whole. */
export async function defaultLimits(context: AdminContext, group: StorageGroup) {
  return understood(
    'get-limits',
    limitsSchema,
    await context.askActiveCopy(group.name, 'get-limits', { address: null }),
  );
}

/** `address` null: the storage group's defaults. */
export async function setLimits(
  context: AdminContext,
  group: StorageGroup,
  request: { address: string | null; limits: GivenLimits },
): Promise<void> {
  if (Object.keys(request.limits).length === 0) {
    throw new Problem('NothingToSet', 'Cannot change limits: nothing was given. Give at least one limit.');
  }
  await context.askActiveCopy(group.name, 'set-limits', request);
}

/** `credential`: the hash of a password; null: it has none. */
export async function setCredential(
  context: AdminContext,
  { group, mailbox }: FoundMailbox,
  credential: string | null,
): Promise<void> {
  await context.askActiveCopy(group.name, 'set-credential', { address: mailbox.address, credential });
}

const deletedItemSchema = z.object({
  folderId: z.number(),
  uid: z.number(),
  folderName: z.string(),
  internalDateMs: z.number(),
  sizeBytes: z.number(),
  removedMs: z.number(),
  subject: z.string().nullable(),
});
export type ListedItem = z.infer<typeof deletedItemSchema>;

export async function listDeletedItems(
  context: AdminContext,
  { group, mailbox }: FoundMailbox,
  limit: number,
): Promise<readonly ListedItem[]> {
  const question = { address: mailbox.address, limit };
  return understood(
    'deleted-items',
    z.array(deletedItemSchema),
    await context.askActiveCopy(group.name, 'deleted-items', question),
  );
}

/** `items` null: all of them. Returns how many came back. */
export async function restoreDeletedItems(
  context: AdminContext,
  { group, mailbox }: FoundMailbox,
  request: { items: readonly { folderId: number; uid: number }[] | null; folderName: string | null },
): Promise<number> {
  const question = { address: mailbox.address, ...request };
  const answer = await context.askActiveCopy(group.name, 'restore-items', question);
  return understood('restore-items', z.object({ restored: z.number() }), answer).restored;
}

export interface FoundMailbox {
  readonly group: StorageGroup;
  readonly mailbox: ListedMailbox;
}

export async function mailboxesIn(
  context: AdminContext,
  groups: readonly StorageGroup[],
): Promise<readonly FoundMailbox[]> {
  const lists = await Promise.all(
    groups.map(async (group) => (await listMailboxes(context, group)).map((mailbox) => ({ group, mailbox }))),
  );
  return lists.flat();
}

/** One mailbox by its address, alias, display name or GUID. Problem('MailboxNotFound' | 'ParameterInvalid') */
export function findMailbox(context: AdminContext, identity: string): Promise<FoundMailbox> {
  return findOne(context, identity, { word: 'mailbox', listIn: mailboxesIn, notFound: noMailbox });
}

interface Kind<T> {
  readonly word: string;
  readonly listIn: (context: AdminContext, groups: readonly StorageGroup[]) => Promise<readonly T[]>;
  readonly notFound: (identity: string) => Problem;
}

/** In whichever storage group it is. Problem('ParameterInvalid') when several are called so. */
export async function findOne<T extends FoundMailbox>(
  context: AdminContext,
  identity: string,
  { word, listIn, notFound }: Kind<T>,
): Promise<T> {
  const groups = storageGroupsOf(await context.register());
  const { answers, silent } = await askEach(groups, (group) => listIn(context, [group]));
  const found = selectNamed(answers.flat(), identity);
  // Only addresses and GUIDs are unique: the storage group that is silent may have another Anna.
  const isSure = silent.length === 0 || identity.includes('@') || found[0]?.mailbox.guid === identity;
  if (found.length === 1 && found[0] !== undefined && isSure) return found[0];
  if (found.length === 0) throw silent[0]?.problem ?? notFound(identity);
  throw new Problem('ParameterInvalid', `Cannot tell which ${word} ${identity} is: give the mail address.`);
}

export function noMailbox(identity: string): Problem {
  return new Problem('MailboxNotFound', `Cannot find mailbox ${identity}: there is none. Get-Mailbox lists all.`);
}

/**
 * By address, alias, display name or GUID; then by a further address. An address in the other form of its domain counts
 * where none has the form that was given: the first release let both be made.
 */
export function selectNamed<T extends FoundMailbox>(mailboxes: readonly T[], identity: string): readonly T[] {
  const wanted = folded(identity);
  const exact = mailboxes.filter(({ mailbox: { address, displayName, guid } }) =>
    [address, aliasOf(address), displayName, guid].some((name) => folded(name) === wanted),
  );
  if (exact.length > 0 || !identity.includes('@')) return exact;
  const key = canonicalAddress(identity);
  return mailboxes.filter(({ mailbox }) => addressesOf(mailbox).some((each) => canonicalAddress(each) === key));
}

/** Its own one first. */
export function addressesOf({ address, otherAddresses = [] }: FoundMailbox['mailbox']): readonly string[] {
  return [address, ...otherAddresses];
}

/** Blanks cannot be counted in a table. */
function folded(text: string): string {
  return text.normalize('NFC').toLowerCase().replace(/\s+/g, ' ').trim();
}

function aliasOf(address: string): string {
  return address.slice(0, Math.max(0, address.lastIndexOf('@')));
}

/** Hosts may run different versions: what another one answered is checked like any input. */
export function understood<T>(method: string, schema: z.ZodType<T>, answer: unknown): T {
  const result = schema.safeParse(answer);
  if (result.success) return result.data;
  throw new Problem(
    'AnswerInvalid',
    `Cannot understand the answer to ${method}: ${result.error.issues[0]?.message ?? ''}. The hosts may run different versions.`,
  );
}

/** Of mailboxes and groups. */
export const recipientColumns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'The mail address.' },
  { name: 'Name', type: 'text', description: 'The display name, or the alias where there is none.' },
  { name: 'Alias', type: 'text', description: 'What stands before the @.' },
  { name: 'DisplayName', type: 'text', description: 'The name that people see.' },
  { name: 'PrimarySmtpAddress', type: 'text', description: 'The mail address.' },
  { name: 'EmailAddresses', type: 'list', description: 'All mail addresses, the primary one first.' },
  { name: 'ServerName', type: 'text', description: 'The clustered mailbox server.' },
  { name: 'StorageGroup', type: 'text', description: 'The storage group that holds it.' },
  { name: 'Guid', type: 'text', description: 'The same on every copy, for ever.' },
  { name: 'WhenCreated', type: 'time', description: 'When it was made.' },
];

export const mailboxColumns: readonly Column[] = [
  ...recipientColumns,
  { name: 'WhenSoftDeleted', type: 'time', description: 'When it was removed; null for one that is in use.' },
  { name: 'ForwardingAddress', type: 'text', description: 'Who gets its mail.' },
  {
    name: 'DeliverToMailboxAndForward',
    type: 'boolean',
    description: 'Whether its own inbox gets what is forwarded, too; null when nothing is.',
  },
  { name: 'TotalItemSize', type: 'text', description: 'What its messages have together, deleted items not counted.' },
  { name: 'ItemCount', type: 'number', description: 'Its messages, deleted items not counted.' },
  ...limitColumns,
  { name: 'StorageLimitStatus', type: 'text', description: 'BelowLimit, IssueWarning or MailboxDisabled.' },
];

export function mailboxRow(group: StorageGroup, mailbox: ListedMailbox): Row {
  return {
    ...recipientRow(group, mailbox),
    WhenSoftDeleted: mailbox.removedMs === undefined ? null : isoTime(mailbox.removedMs),
    ForwardingAddress: mailbox.forwarding?.to ?? null,
    DeliverToMailboxAndForward: mailbox.forwarding?.keepsCopy ?? null,
    ...quotaCells(mailbox.quota),
  };
}

export function recipientRow(group: StorageGroup, mailbox: ListedMailbox): Row {
  const alias = aliasOf(mailbox.address);
  return {
    Identity: mailbox.address,
    Name: mailbox.displayName === '' ? alias : mailbox.displayName,
    Alias: alias,
    DisplayName: mailbox.displayName,
    PrimarySmtpAddress: mailbox.address,
    EmailAddresses: addressesOf(mailbox),
    ServerName: group.server,
    StorageGroup: group.identity,
    Guid: mailbox.guid,
    WhenCreated: isoTime(mailbox.createdMs),
  };
}

function quotaCells(quota: MailboxLimitsRow | undefined): Row {
  return {
    TotalItemSize: printSize(quota?.usedBytes ?? null),
    ItemCount: quota?.usedMessages ?? null,
    ...limitCells(quota),
    StorageLimitStatus: quota === undefined ? null : limitStatus(quota),
  };
}
