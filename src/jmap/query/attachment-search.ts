/**
 * Finds a query's texts in the attachments of a folder's messages. The content index answers for nearly all. The newest
 * of the others are read while the query waits, and the rest are counted, so that the client can say what is missing.
 */
import { isProblem } from '../../base/problem.ts';
import { attachmentLimits as limits } from '../../copy-api/limits.ts';
import { type AttachmentText, matchesIn, mayHaveAttachedFiles } from '../../mail/search/attachment-text.ts';
import type { SearchKey } from '../../mail/search/search.ts';
import { UidSet } from '../../mail/uid-set.ts';
import type { FolderView } from '../../mailbox/account/folder-view.ts';
import { messageRows } from '../../mailbox/account/message-rows.ts';
import type { TextQuery } from '../../store/index/content-index.ts';
import type { AccountContext } from '../core/method.ts';

/** Messages in the searched folders whose attachments were not searched. */
export interface Unsearched {
  /** A later query will search them. */
  pending: number;
  unreadable: number;
}

/** By search text. */
export type AttachmentHits = ReadonlyMap<string, UidSet>;

export class AttachmentSearch {
  readonly unsearched: Unsearched = { pending: 0, unreadable: 0 };
  readonly #context: AccountContext;
  readonly #texts: readonly string[];
  #messagesLeft: number = limits.messagesPerQuery;
  #endMs: number | undefined;

  constructor(context: AccountContext, keys: readonly SearchKey[]) {
    this.#context = context;
    this.#texts = [...new Set(keys.flatMap(bodyTexts))];
  }

  async inFolder(view: FolderView): Promise<AttachmentHits> {
    if (this.#texts.length === 0) return new Map();
    const { store, slice } = this.#context.account;
    const queries: TextQuery[] = this.#texts.map((text) => ({ field: 'attachment', text }));
    const indexed = await store.searchTexts(view.folder.id, [...queries, { field: 'unreadAttachment', text: '' }]);
    slice.begin();
    const found = queries.map((_, index) => [...(indexed?.answers[index]?.found ?? [])]);
    const unread = indexed?.answers.at(-1);
    this.unsearched.unreadable += unread?.found.length ?? 0;
    const late = view.uids.subarray(view.uids.findLastIndex((uid) => uid < (indexed?.uidNext ?? 0)) + 1);
    const withFiles = [...(await this.#withFiles(view, unread?.open)), ...(await this.#withFiles(view, late))];
    for (const { uid, bodyId } of withFiles.reverse()) {
      const text = await this.#read(bodyId).catch(ifGone);
      if (text === undefined) continue;
      if (!text.isWhole) this.unsearched.unreadable += 1;
      for (const [index, isFound] of matchesIn(text, this.#texts).found.entries()) if (isFound) found[index]?.push(uid);
    }
    return new Map(this.#texts.map((text, index) => [text, UidSet.of(found[index] ?? [])]));
  }

  async #withFiles(view: FolderView, uids: Uint32Array = new Uint32Array()) {
    const { store, slice } = this.#context.account;
    const rows: { readonly uid: number; readonly bodyId: number }[] = [];
    for (const { uid, bodyId } of messageRows(this.#context.account, view, uids)) {
      try {
        if (mayHaveAttachedFiles(store.structure(bodyId).root)) rows.push({ uid, bodyId });
      } catch (error) {
        ifGone(error);
      }
      if (slice.isOver()) await slice.step();
    }
    return rows;
  }

  /** Undefined if the message is left to the index. */
  async #read(bodyId: number): Promise<AttachmentText | undefined> {
    const { account, store, ports } = this.#context;
    const nowMs = ports.clock.monotonicMs();
    this.#endMs ??= nowMs + limits.waitMs;
    const waitMs = this.#messagesLeft-- > 0 ? this.#endMs - nowMs : 0;
    const text = await ports.attachments?.ofBody(store.discovery, { bodyId, userId: account.mailboxId, waitMs });
    if (account.slice.isOver()) await account.slice.step();
    if (text === undefined) this.unsearched.pending += 1;
    return text;
  }
}

/** Lets each search in the body also match the messages that have its text in an attachment. */
export function withAttachments(key: SearchKey, hits: AttachmentHits): SearchKey {
  if ('children' in key) return { ...key, children: key.children.map((child) => withAttachments(child, hits)) };
  const set = key.key === 'body' ? hits.get(key.text) : undefined;
  return set === undefined || set.isEmpty ? key : { key: 'or', children: [{ key: 'uid', set }, key] };
}

function bodyTexts(key: SearchKey): string[] {
  if ('children' in key) return key.children.flatMap(bodyTexts);
  return key.key === 'body' ? [key.text] : [];
}

/** A search skips a message that is damaged or has just been removed. */
function ifGone(error: unknown): undefined {
  if (isProblem(error, 'BodyNotFound') || isProblem(error, 'BodyDamaged')) return undefined;
  throw error;
}
