/** Works out the folders and keywords that a PatchObject gives an email (RFC 8620 5.3). */
import type { Email } from '../../store/emails/emails.ts';
import { checkAll, invalidProperties, SetError } from '../core/errors.ts';
import { isObject, type JsonObject, ownValue } from '../core/json.ts';
import { resolveId } from '../core/method.ts';
import { applyPatch } from '../core/patch.ts';
import { ContentRequest, isEmailProperty } from './content-request.ts';
import { EmailReader } from './email-reader.ts';
import type { EmailWriter } from './email-writer.ts';
import { MAX_PATCH_PATHS } from './limits.ts';
import { parseKeywords } from './metadata.ts';
import type { EmailTarget } from './plan-edits.ts';

export class EmailPatcher {
  readonly #writer: EmailWriter;
  readonly #reader: EmailReader;
  /** The keywords that each email of a grantee should have afterwards. */
  readonly #expected = new Map<string, readonly string[]>();

  constructor(writer: EmailWriter) {
    this.#writer = writer;
    this.#reader = new EmailReader(writer.context);
  }

  /** Throws SetErrors. */
  async apply(email: Email, patch: unknown): Promise<EmailTarget> {
    if (!isObject(patch) || Object.keys(patch).length > MAX_PATCH_PATHS)
      throw new SetError(
        'invalidPatch',
        `Cannot apply the patch: it must be an object of up to ${MAX_PATCH_PATHS} paths.`,
      );
    const names = new Set(Object.keys(patch).map((path) => path.split('/', 1)[0] ?? ''));
    const immutable = [...names].filter((name) => name !== 'keywords' && name !== 'mailboxIds');
    const current = await this.#read(email, immutable.filter(isEmailProperty));
    const paths = Object.entries(patch).map(([path, value]) => [this.#normalise(path), value] as const);
    const values = applyPatch(current, Object.fromEntries(paths));
    // A client may send a whole record back, with the immutable properties as they are.
    const changed = immutable.filter((name) => !isSameJson(ownValue(current, name), values.get(name) ?? null));
    const { metadata, context } = this.#writer;
    const [, keywords, folders] = checkAll(
      () => refuseChanged(changed),
      () => (values.has('keywords') ? parseKeywords(values.get('keywords'), email.keywords) : email.keywords),
      () => (values.has('mailboxIds') ? metadata.folders(values.get('mailboxIds'), email.folderIds.length) : undefined),
    );
    if (context.role === 'grantee') this.#expected.set(email.id, keywords);
    return folders === undefined ? { keywords } : { keywords, folders };
  }

  /** A move drops the keywords that the user may not set in the target folder (RFC 4314 4). */
  unrequestedChanges(id: string): JsonObject | null {
    const expected = this.#expected.get(id);
    const email = expected && this.#writer.emails.email(id);
    if (email === undefined || isSameJson(email.keywords.toSorted(), expected?.toSorted())) return null;
    return { keywords: this.#reader.metadata(email).keywords };
  }

  async #read(email: Email, properties: readonly string[]): Promise<JsonObject> {
    if (properties.length === 0) return this.#reader.metadata(email);
    return await this.#reader.read(email, properties, new ContentRequest(properties));
  }

  #normalise(path: string): string {
    if (path.startsWith('keywords/')) return path.toLowerCase();
    return path.replace(/(?<=^mailboxIds\/)#.+/, (reference) => resolveId(this.#writer.context, reference));
  }
}

function refuseChanged(names: readonly string[]): void {
  if (names.length > 0)
    throw invalidProperties(names, 'Cannot update the email: only its keywords and mailboxIds can change.');
}

/** The depth of `known`, which is the server's value, bounds the recursion. */
function isSameJson(known: unknown, given: unknown): boolean {
  if (typeof known !== 'object' || typeof given !== 'object' || known === null || given === null)
    return known === given;
  const entries = Object.entries(known);
  if (Array.isArray(known) !== Array.isArray(given) || entries.length !== Object.keys(given).length) return false;
  return entries.every(([key, value]) => isSameJson(value, ownValue(given as JsonObject, key)));
}
