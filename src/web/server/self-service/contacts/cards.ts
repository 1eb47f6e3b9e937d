/** Reads and writes the cards of an address book for the webmail. Their photos never leave the server. */
import { Problem } from '../../../../base/problem.ts';
import type { Checked } from '../../../../base/wire/method.ts';
import { type Card, parseCard, withRevision } from '../../../../contacts/card.ts';
import { contactOf, displayName, printCard } from '../../../../contacts/contact.ts';
import type { Contact, contactSchema } from '../../../../contacts/contact-schema.ts';
import { categoriesOf, GROUP_PROPERTIES, type GroupEdit, membersOf, printGroup } from '../../../../contacts/group.ts';
import type { DavClient } from '../../../../dav/front/dav-client.ts';
import type { Target } from '../../../../dav/protocol.ts';
import type { Profile } from '../../../../mail/profile.ts';
import { contactActionLimits as limits } from './limits.ts';

/** What the list shows and searches. */
export interface ContactRow {
  /** The object's name, or the GUID of an entry of the global address list. */
  readonly name: string;
  readonly etag: string;
  readonly label: string;
  readonly organisation: string;
  readonly emails: readonly string[];
  readonly phones: readonly string[];
  /** The global address list has none of these. */
  readonly uid?: string;
  readonly categories?: readonly string[];
  /** Only for a group. */
  readonly members?: readonly string[];
  /** Only in the global address list. */
  readonly profile?: Profile | undefined;
}

/** The changes since a token. `isReset`: they start from an empty list. */
export interface ContactPage {
  readonly isReset: boolean;
  readonly rows: readonly ContactRow[];
  readonly removed: readonly string[];
  readonly token: string;
  readonly hasMore: boolean;
}

const ROW_DATA = {
  card: {
    properties: ['UID', 'FN', 'N', 'NICKNAME', 'ORG', 'EMAIL', 'TEL', ...GROUP_PROPERTIES].map((name) => ({ name })),
  },
};

/** Problem('SyncTokenInvalid') */
export async function readPage(dav: DavClient, target: Target, since: string | undefined): Promise<ContactPage> {
  const request = { ...target, token: since, limit: limits.pageRows };
  const { changed, removed, token, hasMore } = await dav.call('changes', request);
  const rows: ContactRow[] = [];
  // An object that was removed meanwhile is reported by the next page.
  for await (const objects of dav.get({ ...target, data: ROW_DATA, names: changed.map(({ name }) => name) }))
    for (const { name, etag, text = '' } of objects.filter((object) => object !== null))
      rows.push({ name, etag, ...summaryOf(parseCard(text)) });
  return { isReset: since === undefined, rows, removed, token, hasMore };
}

function summaryOf(card: Card): Omit<ContactRow, 'name' | 'etag'> {
  const contact = contactOf(card);
  const short = (text: string): string => text.slice(0, limits.rowCharacters).toWellFormed();
  const values = (entries: Contact['emails']) => entries.slice(0, limits.rowValues).map(({ value }) => short(value));
  const { organisation, emails, phones } = contact;
  const label = short(displayName(contact));
  const categories = categoriesOf(card).slice(0, limits.rowValues).map(short);
  const members = membersOf(card)?.slice(0, limits.groupMembers);
  const grouping = { uid: card.uid, categories, ...(members && { members }) };
  return { label, organisation: short(organisation), emails: values(emails), phones: values(phones), ...grouping };
}

export async function readContact(dav: DavClient, target: Target, name: string) {
  const { etag, card } = await readCard(dav, target, name);
  return { etag, contact: contactOf(card) };
}

async function readCard(dav: DavClient, target: Target, name: string) {
  const [object] = await dav.call('get', { ...target, data: {}, names: [name] });
  if (object?.text === undefined) throw new Problem('ObjectNotFound', 'Cannot open the contact: it has been deleted.');
  return { etag: object.etag, card: parseCard(object.text) };
}

interface CardWrite {
  readonly name: string;
  /** Null for a new contact, whose UID is the key. */
  readonly etag: string | null;
  readonly key: string;
  readonly nowMs: number;
}

export async function writeContact(
  dav: DavClient,
  target: Target,
  write: CardWrite & { readonly contact: Checked<typeof contactSchema> },
) {
  const contact = write.contact as Contact;
  if (displayName(contact) === '')
    throw new Problem('ContactEmpty', 'Cannot save the contact: it is empty. Enter a name, an address or a number.');
  await writeCard(dav, target, write, (uid, previous) => printCard(contact, uid, previous));
}

export async function writeGroup(dav: DavClient, target: Target, write: CardWrite & GroupEdit) {
  await writeCard(dav, target, write, (uid, previous) => printGroup(write, uid, previous));
}

/** The copy compares the ETag, because only it can tell a repeated request from a conflict. */
async function writeCard(
  dav: DavClient,
  target: Target,
  { name, etag, key, nowMs }: CardWrite,
  print: (uid: string, previous: Card | undefined) => string,
) {
  const previous = etag === null ? undefined : (await readCard(dav, target, name)).card;
  const text = withRevision(print(previous?.uid ?? key, previous), nowMs);
  const condition = etag === null ? { ifNoneMatch: ['*'] } : { ifMatch: [etag] };
  const result = await dav.call('put', { ...target, ...condition, key, name, text });
  if ('conflictsWith' in result)
    throw new Problem('PreconditionFailed', 'Cannot save the contact: another one has its UID. Save it again.');
}
