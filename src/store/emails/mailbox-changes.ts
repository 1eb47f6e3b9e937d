/**
 * The states and changes of JMAP Mailboxes. Their properties have many sources and differ by user, so they are not
 * logged: a state names a stored list of them by its hash, and two lists are compared. Counts follow the change log.
 *
 *   state         HASH_LOGSTATE, or LIST_LOGSTATE if the list could not be stored (outline-entries.ts)
 *   within pages  FROM.TO.OFFSET, where FROM and TO are states, and OFFSET counts the changes already reported
 */
import { mapInTurns } from '../../base/async/turns.ts';
import { type ChangeLog, classify, type Existence, IMPACT_OF, type Scope, shortHash } from './change-log.ts';
import type { EmailIndex } from './email-index.ts';
import type { MailboxChanges, OutlineEntry } from './emails.ts';
import { emailLimits } from './limits.ts';
import { decodeInline, encodeInline, type SavedEntry } from './outline-entries.ts';

export class MailboxStates {
  readonly #index: EmailIndex;
  readonly #log: ChangeLog;
  readonly #mailboxId: number;
  readonly #pacer: Scope['pacer'];

  constructor(index: EmailIndex, log: ChangeLog, { mailboxId, pacer }: Scope) {
    this.#pacer = pacer;
    this.#index = index;
    this.#log = log;
    this.#mailboxId = mailboxId;
  }

  async state(outline: readonly OutlineEntry[] | string): Promise<string> {
    if (typeof outline === 'string') return `${outline.split('_', 1)[0]}_${this.#log.state('Mailbox')}`;
    const saved = await mapInTurns(
      outline,
      emailLimits.outlineEntriesPerStep,
      this.#pacer.step,
      ({ id, folderId = 0, properties }): SavedEntry => [id, [folderId, shortHash(JSON.stringify(properties))]],
    );
    const entries = JSON.stringify(saved);
    const [hash, logState] = [shortHash(entries), this.#log.state('Mailbox')];
    const isStored = await this.#index.saveOutline(this.#mailboxId, hash, entries);
    return `${isStored ? hash : (encodeInline(entries) ?? hash)}_${logState}`;
  }

  async changes(current: string, sinceState: string, maxChanges: number): Promise<MailboxChanges | undefined> {
    const [, from = sinceState, to = current, offset = 0] = /^([\w-]+)\.([\w-]+)\.(\d+)$/.exec(sinceState) ?? [];
    const all = from === current && to === current ? [] : await this.#between(from, to);
    if (all === undefined) return undefined;
    const end = Number(offset) + maxChanges;
    const page = all.slice(Number(offset), end);
    const newState = end < all.length ? `${from}.${to}.${end}` : to;
    return {
      newState,
      hasMoreChanges: newState !== current,
      hasOnlyCounts: page.length > 0 && page.every(({ isSame }) => isSame),
      ...classify(page.map(({ id, existence }) => [id, existence])),
    };
  }

  async #between(from: string, to: string) {
    const [before, after] = [this.#load(from), this.#load(to)];
    if (before === undefined || after === undefined || !this.#log.hasSameFolders(to)) return undefined;
    if (this.#log.isFromBeforeLoss(from)) return undefined;
    const counted = new Set<number>();
    // After a change of rights, any count may differ.
    const hasNewRights = !this.#log.hasSameFolders(from);
    const isKnown =
      hasNewRights ||
      (await this.#log.read(before.logState, after.logState, ({ impact, email }) => {
        if (impact >= IMPACT_OF.Mailbox) for (const id of email.flat()) if (this.#log.isReadable(id)) counted.add(id);
        return true;
      }));
    if (!isKnown) return undefined;
    return [...new Set([...before.entries.keys(), ...after.entries.keys()])].flatMap((id) => {
      const [old, now] = [before.entries.get(id), after.entries.get(id)];
      const isSame = old?.join() === now?.join();
      const existence: Existence = [old !== undefined, now !== undefined];
      return isSame && !hasNewRights && !counted.has(now?.[0] ?? 0) ? [] : { id, isSame, existence };
    });
  }

  #load(state: string) {
    const [, list = '', logState = ''] = /^([^_]+)_(.+)$/.exec(state) ?? [];
    const text = this.#index.queries.emails.outline(this.#mailboxId, list);
    const entries = text === undefined ? decodeInline(list) : (JSON.parse(text) as SavedEntry[]);
    return entries && { logState, entries: new Map(entries) };
  }
}
