/**
 * One user's view of a mailbox's change log, and the states that point into it. A state is a position in the log and a
 * tag for the last possible loss and the set of readable folders. It is valid only while the log has an entry with that
 * position's random nonce, which rules out states from a lost tail, a fork or another storage group.
 */

import type { Pacer } from '../../base/async/turns.ts';
import { sha256 } from '../../base/checksum.ts';
import type { Reader } from '../../mail/read-marks.ts';
import { ALL_FOLDERS, type EmailRows, IMPACT, type LoggedChange, sequenceOf, type Transition } from './email-rows.ts';
import type { Changes } from './emails.ts';

export const IMPACT_OF = {
  Email: IMPACT.keywords,
  Mailbox: IMPACT.counts,
  Thread: IMPACT.membership,
  EmailDelivery: IMPACT.arrival,
};

export interface Scope {
  readonly mailboxId: number;
  /** The readable folders. Undefined: all. */
  readonly folderIds: ReadonlySet<number> | undefined;
  /** The user, in a mailbox with read marks for each user. */
  readonly reader?: Reader | undefined;
  readonly pacer: Pacer;
}

/** Whether an object existed at the old state, and whether it exists at the new one. */
export type Existence = readonly [was: boolean, is: boolean];

export class ChangeLog {
  readonly #rows: EmailRows;
  readonly #scope: Scope;
  #cachedTag: string | undefined;

  constructor(rows: EmailRows, scope: Scope) {
    this.#rows = rows;
    this.#scope = scope;
  }

  get tag(): string {
    const { mailboxId, folderIds } = this.#scope;
    const scope = () => (folderIds ? shortHash([...folderIds].sort((one, other) => one - other).join()) : 'all');
    this.#cachedTag ??= `-${this.#rows.lossEpoch(mailboxId)}-${scope()}`;
    return this.#cachedTag;
  }

  state(type: keyof typeof IMPACT_OF): string {
    const { mailboxId, folderIds = [ALL_FOLDERS] } = this.#scope;
    const positions = [...folderIds].flatMap(
      (id) => this.#rows.folder(mailboxId, id)?.positions[IMPACT_OF[type]] ?? [],
    );
    return positions.reduce((last, each) => (sequenceOf(each) > sequenceOf(last) ? each : last), '0') + this.tag;
  }

  isReadable(folderId: number): boolean {
    return this.#scope.folderIds?.has(folderId) ?? true;
  }

  /** Whether the state was issued for the folders that are readable now. */
  hasSameFolders(state: string): boolean {
    return state.endsWith(this.tag);
  }

  isFromBeforeLoss(state: string): boolean {
    return state.split('-').at(-2) !== this.tag.split('-').at(-2);
  }

  /** Passes the visible changes between two states to `visit`, until it returns false. False if they are unknown. */
  async read(from: string, to: string, visit: (change: LoggedChange) => boolean): Promise<boolean> {
    const { mailboxId, pacer } = this.#scope;
    const last = sequenceOf(to);
    if (from === to) return true;
    if (!this.#has(from) || !this.#has(to) || sequenceOf(from) > last) return false;
    for (let next = sequenceOf(from) + 1; next <= last; await pacer.step()) {
      const page = this.#rows.changes(mailboxId, next, last);
      // The log may have been trimmed during a yield.
      if (sequenceOf(page[0]?.position ?? '') !== next) return false;
      if (!page.every((change) => !this.isReadable(change.folderId) || visit(change))) break;
      next += page.length;
    }
    return true;
  }

  async changes(type: 'Email' | 'Thread', sinceState: string, maxChanges: number): Promise<Changes | undefined> {
    const current = this.state(type);
    const objects = new Map<string, Existence>();
    let reached = sinceState;
    let hasMoreChanges = false;
    const isKnown = await this.read(sinceState, current, (change) => {
      const email = this.existence(change.email);
      if (type === 'Thread' && email[0] === email[1]) return true;
      const id = type === 'Email' ? change.emailId : change.threadId;
      hasMoreChanges = objects.size >= maxChanges && !objects.has(id);
      if (hasMoreChanges) return false;
      const [was, is] = type === 'Email' ? email : this.existence(change.thread);
      objects.set(id, [objects.get(id)?.[0] ?? was, is]);
      reached = change.position + this.tag;
      return true;
    });
    if (!isKnown) return undefined;
    return { newState: hasMoreChanges ? reached : current, hasMoreChanges, ...classify([...objects]) };
  }

  existence([before, after]: Transition): Existence {
    return [before.some((id) => this.isReadable(id)), after.some((id) => this.isReadable(id))];
  }

  #has(state: string): boolean {
    const [entry] = this.#rows.changes(this.#scope.mailboxId, sequenceOf(state), sequenceOf(state));
    return entry !== undefined && entry.position + this.tag === state;
  }
}

/** An object that was created and destroyed again is in no list (RFC 8620 5.2). */
export function classify(objects: readonly (readonly [string, Existence])[]) {
  const having = (was: boolean, is: boolean): string[] =>
    objects.filter(([, existence]) => existence[0] === was && existence[1] === is).map(([id]) => id);
  return { created: having(false, true), updated: having(true, true), destroyed: having(true, false) };
}

/** 64 bits, as hex. */
export function shortHash(text: string): string {
  return sha256(Buffer.from(text)).toString('hex', 0, 8);
}
