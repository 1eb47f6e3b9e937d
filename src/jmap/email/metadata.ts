/** Checks the properties of an Email that a client sets apart from its content (RFC 8621 4.1.1). */
import { isKeyword } from '../../mail/flags.ts';
import { MAX_KEYWORDS } from '../../mail/limits.ts';
import { foldersByObjectId } from '../../mailbox/account/object-ids.ts';
import { SYSTEM_FLAGS } from '../../store/emails/email-keywords.ts';
import type { Folder, MessageRow } from '../../store/mail-types.ts';
import { mailCapability } from '../core/capabilities.ts';
import { checkAll, invalidProperties, PropertyFaults, SetError } from '../core/errors.ts';
import { isObject, type JsonObject, parseDate } from '../core/json.ts';
import { type MethodContext, resolveId } from '../core/method.ts';

export interface Metadata {
  readonly folders: readonly Folder[];
  readonly keywords: readonly string[];
  readonly receivedMs: number | undefined;
}

/** Serves one method call. Invalid values throw a SetError. */
export class MetadataParser {
  readonly #context: MethodContext;
  #folders: ReturnType<typeof foldersByObjectId> | undefined;

  constructor(context: MethodContext) {
    this.#context = context;
  }

  ofNewEmail({ mailboxIds, keywords, receivedAt = null }: JsonObject): Metadata {
    const [folders, parsedKeywords, receivedMs] = checkAll(
      () => this.folders(mailboxIds),
      () => parseKeywords(keywords),
      () => (receivedAt === null ? undefined : (parseDate(receivedAt) ?? refuse('receivedAt', 'is not a date'))),
    );
    return { folders, keywords: parsedKeywords, receivedMs };
  }

  /** IMAP can put an email into more folders than JMAP's limit, so `currentCount` folders are always allowed. */
  folders(mailboxIds: unknown, currentCount = 0): Folder[] {
    const context = this.#context;
    const ids = new Set(keysOf(mailboxIds, 'mailboxIds').map((id) => resolveId(context, id)));
    if (ids.size === 0) refuse('mailboxIds', 'must name a mailbox');
    const limit = mailCapability.maxMailboxesPerEmail;
    if (ids.size > Math.max(limit, currentCount))
      throw new SetError('tooManyMailboxes', `Cannot save the email: it may be in at most ${limit} mailboxes.`);
    this.#folders ??= foldersByObjectId(context.store, context.mailbox, context.folders());
    return [...ids].map((id) => this.#folders?.get(id) ?? refuse('mailboxIds', 'names no mailbox that holds mail'));
  }
}

/** Returns the keywords in lower case. */
export function parseKeywords(value: unknown, current: readonly string[] = []): string[] {
  const given = keysOf(value ?? {}, 'keywords');
  if (!given.every(isKeyword)) refuse('keywords', 'has an invalid keyword');
  const keywords = [...new Set(given.map((keyword) => keyword.toLowerCase()))];
  if (toFlags(keywords).keywords.length <= Math.max(MAX_KEYWORDS, toFlags(current).keywords.length)) return keywords;
  throw new SetError('tooManyKeywords', `Cannot save the email: it may have at most ${MAX_KEYWORDS} keywords.`);
}

/** The store's form of JMAP's keywords. Those among `spellings` keep their letter case. */
export function toFlags(
  keywords: readonly string[],
  spellings: readonly string[] = [],
): Pick<MessageRow, 'flags' | 'keywords'> {
  const spelled = new Map(spellings.map((keyword) => [keyword.toLowerCase(), keyword]));
  return {
    flags: keywords.reduce((flags, keyword) => flags | (SYSTEM_FLAGS.get(keyword) ?? 0), 0),
    keywords: keywords.filter((keyword) => !SYSTEM_FLAGS.has(keyword)).map((each) => spelled.get(each) ?? each),
  };
}

/** The rights of RFC 4314 that setting or clearing these keywords needs. */
export function rightsFor(keywords: Iterable<string>): string {
  return Array.from(keywords, (keyword) => (keyword === '$seen' ? 's' : 'w')).join('');
}

/** For the records of Email/import and Email/copy, which name their content by `sourceProperty`. */
export function sourceIdOf(record: JsonObject, sourceProperty: string): string {
  const allowed = [sourceProperty, 'mailboxIds', 'keywords', 'receivedAt'];
  const unknown = Object.keys(record).filter((name) => !allowed.includes(name) && record[name] !== null);
  const id = record[sourceProperty];
  const faults = new PropertyFaults();
  for (const name of unknown) faults.attempt(() => refuse(name.slice(0, 200), 'cannot be set'));
  if (typeof id !== 'string' || id.length > 256) faults.attempt(() => refuse(sourceProperty, 'is missing or invalid'));
  faults.throwIfAny();
  return String(id);
}

/** Some clients write a set as a list, or remove a member by setting it to false. */
function keysOf(value: unknown, property: string): string[] {
  if (Array.isArray(value) && value.every((each) => typeof each === 'string')) return value;
  if (isObject(value) && Object.values(value).every((each) => typeof each === 'boolean'))
    return Object.keys(value).filter((key) => value[key]);
  return refuse(property, 'must be an object whose values are true');
}

function refuse(property: string, reason: string): never {
  throw invalidProperties([property], `Cannot save the email: ${property} ${reason}.`);
}
