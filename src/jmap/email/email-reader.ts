/** Turns the emails of one account into Email objects. The content that lists show never changes, and is cached. */
import { BoundedMap } from '../../base/bounded-map.ts';
import { isProblem } from '../../base/problem.ts';
import { folderObjectId } from '../../mailbox/account/object-ids.ts';
import type { Email } from '../../store/emails/emails.ts';
import type { MailStore } from '../../store/mail-store.ts';
import { blobIdOf, shownEmail } from '../content/stored-email.ts';
import { isObject, type JsonObject, printUtcDate } from '../core/json.ts';
import type { AccountContext } from '../core/method.ts';
import { printAhead } from '../core/printed-json.ts';
import { type ContentRequest, isBodyProperty, JUNK_REASON, SUMMARY_PROPERTIES } from './content-request.ts';
import { EmailContent } from './email-content.ts';
import { storedJunkReason } from './junk-reason.ts';
import { MAX_SUMMARY_BYTES, SUMMARY_CACHE_BYTES } from './limits.ts';

interface Summary {
  readonly values: JsonObject;
  readonly sizeBytes: number;
}

const ENTRY_OVERHEAD_BYTES = 128;

/** By body id, which is unique for as long as a store is mounted. */
const summaryCaches = new WeakMap<MailStore, BoundedMap<number, Summary>>();

export class EmailReader {
  readonly #context: AccountContext;
  readonly #summaries: BoundedMap<number, Summary>;
  readonly #mailboxIds = new Map<number, string>();

  constructor(context: AccountContext) {
    this.#context = context;
    this.#summaries =
      summaryCaches.get(context.store) ?? new BoundedMap(SUMMARY_CACHE_BYTES, { weightOf: (each) => each.sizeBytes });
    summaryCaches.set(context.store, this.#summaries);
  }

  metadata(email: Email) {
    return {
      id: email.id,
      blobId: blobIdOf(email.id),
      threadId: email.threadId,
      mailboxIds: asSet(email.folderIds.flatMap((folderId) => this.#mailboxId(folderId) ?? [])),
      keywords: asSet(email.keywords),
      size: email.sizeBytes,
      receivedAt: printUtcDate(email.receivedMs),
    };
  }

  /** The result may have further properties. Problem('BodyDamaged' | 'BodyNotFound') */
  async read(email: Email, properties: readonly string[], request: ContentRequest): Promise<JsonObject> {
    const result: Record<string, unknown> = this.metadata(email);
    Object.assign(result, this.#summaries.get(email.bodyId)?.values);
    if (properties.includes(JUNK_REASON)) result[JUNK_REASON] = await storedJunkReason(this.#context, email.bodyId);
    const missing = properties.filter((name) => result[name] === undefined);
    if (missing.length === 0) return result;
    const { account } = this.#context;
    const message = await shownEmail(this.#context, email, { needsBody: missing.some(isBodyProperty) });
    const content = new EmailContent(message, request, account.slice.step);
    for (const name of missing) result[name] = await content.property(name);
    if (isObject(result['bodyValues'])) await account.slice.through(printAhead(result['bodyValues']));
    if (missing.some((name) => SUMMARY_PROPERTIES.includes(name))) this.#cache(email, result);
    return result;
  }

  #cache({ bodyId }: Email, result: JsonObject): void {
    const values: Record<string, unknown> = {};
    for (const name of SUMMARY_PROPERTIES) values[name] = result[name];
    const json = JSON.stringify(values);
    if (json.length > MAX_SUMMARY_BYTES) return;
    // Parsing makes new strings. A slice would keep the whole text that it was cut from in memory.
    this.#summaries.set(bodyId, { values: JSON.parse(json), sizeBytes: json.length + ENTRY_OVERHEAD_BYTES });
  }

  #mailboxId(folderId: number): string | undefined {
    const { store } = this.#context.account;
    const folder = this.#mailboxIds.has(folderId) ? undefined : store.folderById(folderId);
    if (folder !== undefined) this.#mailboxIds.set(folderId, folderObjectId(store, folder));
    return this.#mailboxIds.get(folderId);
  }
}

/** Another session may expunge a message while it is read. */
export function ignoreExpunged(error: unknown): undefined {
  if (!isProblem(error, 'BodyNotFound')) throw error;
}

function asSet(keys: readonly string[]): Record<string, true> {
  return Object.fromEntries(keys.map((key) => [key, true]));
}
