/**
 * Every client's writes, and so the values that each field may have. A write takes effect at some time between its
 * first request and its response. Its value is ruled out once a write that began later has been acknowledged.
 */
import type { Fields } from './items.ts';

export type Rule = 'copies' | 'ids' | 'duplicate' | 'lost' | 'echo' | 'resync' | 'status' | 'ping';

export class Violation extends Error {
  readonly rule: Rule;

  constructor(rule: Rule, message: string) {
    super(message);
    this.rule = rule;
  }
}

export function demand(isKept: boolean, rule: Rule, message: string): asserts isKept {
  if (!isKept) throw new Violation(rule, message);
}

/** The `place` of an item or folder that is deleted. Any other place is the label of a folder. */
export const GONE = 'gone';
export const isFolderLabel = (label: string): boolean => label.startsWith('f');

export interface Write {
  readonly label: string;
  readonly by: string;
  readonly values: Fields;
  /** A move or deletion does nothing if the item has left this place. */
  readonly from?: string | undefined;
  readonly beganAt: number;
  endedAt: number;
  /** MoveItems gives an event, task or contact a new id, also if it returns to an earlier folder. */
  isMoveItems?: boolean;
  readonly ruledOut: Set<string>;
}

export class Ledger {
  /** When the server last lost records, or a restore brought data back. */
  setBackAt = 0;
  readonly #writes: Write[] = [];
  /** A restore or a copy has put them into several folders, so a label no longer names one item. */
  readonly #ambiguous = new Set<string>();
  /** Messages that a loss has left with \Deleted. Devices do not see them, so their deletion has no effect. */
  readonly #hidden = new Set<string>();
  #time = 0;

  now(): number {
    return ++this.#time;
  }

  begin(by: string, label: string, values: Fields, from?: string): Write {
    const isNew = values['place'] !== GONE && !this.#writes.some((each) => each.label === label);
    if (isNew) this.end(this.begin(by, label, { place: GONE }), true);
    const write = { label, by, values, from, beganAt: this.now(), endedAt: Infinity, ruledOut: new Set<string>() };
    this.#writes.push(write);
    return write;
  }

  /** A write that is not acknowledged may have taken effect in an earlier attempt. */
  end(write: Write, isAcknowledged: boolean): void {
    write.endedAt = this.now();
    // A response that is repeated after a loss may be true of the time before it.
    if (!isAcknowledged || write.beganAt < this.setBackAt) return;
    const others = this.#writes.filter((each) => each.label === write.label && each !== write);
    const isEarlier = (each: Write) => each.endedAt < (each.by === write.by ? Infinity : write.beganAt);
    // IMAP answers OK for a message that has just left.
    if (write.by === 'IMAP' && others.some((each) => !isEarlier(each) && 'place' in each.values)) return;
    for (const each of others.filter(isEarlier))
      for (const field of Object.keys(write.values))
        if (field !== 'place' || [undefined, each.values['place']].includes(write.from)) each.ruledOut.add(field);
  }

  /** Whether anybody but `by` may have changed one of these items since then. */
  isDisturbed(by: string, since: number, isMeant: (label: string) => boolean): boolean {
    const disturbs = (each: Write) => each.by !== by && each.endedAt > since && isMeant(each.label);
    return this.setBackAt > since || this.#writes.some(disturbs);
  }

  hasNewId(label: string, since: number): boolean {
    return this.#writes.some((each) => each.label === label && each.isMoveItems && each.endedAt > since);
  }

  isDeletedSince(label: string, since: number): boolean {
    return this.#writes.some((each) => each.label === label && each.values['place'] === GONE && each.endedAt > since);
  }

  allowCopies(label: string): void {
    this.#ambiguous.add(label);
  }

  mayHaveCopies(label: string): boolean {
    return this.#ambiguous.has(label);
  }

  /** After a loss or restore, what the mailbox has is right by definition. Open writes may still take effect. */
  startAgain(found: ReadonlyMap<string, readonly Fields[]>, hidden: readonly string[]): void {
    for (const label of hidden) this.#hidden.add(label);
    for (const label of new Set([...this.#writes.map((each) => each.label), ...found.keys()])) {
      const [values = { place: GONE }, second] = found.get(label) ?? [];
      if (second !== undefined) this.allowCopies(label);
      this.end(this.begin('the loss', label, values), true);
    }
    this.setBackAt = this.now();
  }

  /** `found`: the mailbox's items and folders by label, each with its place. */
  check(found: ReadonlyMap<string, readonly Fields[]>): void {
    for (const [label, writes] of Map.groupBy(this.#writes, (each) => each.label)) {
      if (this.#ambiguous.has(label)) continue;
      const [values = { place: GONE }, second] = found.get(label) ?? [];
      const createdAt = writes[0]?.beganAt ?? 0;
      demand(second === undefined, 'duplicate', `${label} is in ${values['place']} and in ${second?.['place']}`);
      for (const [field, value] of Object.entries(values)) {
        if (field === 'place' && this.#hidden.has(label)) continue;
        const allowed = writes.flatMap((each) => (each.ruledOut.has(field) ? [] : (each.values[field] ?? [])));
        // A calendar with events and tasks is two folders with one label, and one of them can be deleted alone.
        const isHalved = (place: string) => this.#ambiguous.has(place) && this.isDeletedSince(place, createdAt);
        const isGone = (place: string) => isFolderLabel(place) && (!found.has(place) || isHalved(place));
        const wentWithFolder = value === GONE && allowed.some(isGone);
        const isAllowed = allowed.length === 0 || allowed.includes(value) || wentWithFolder;
        demand(isAllowed, 'lost', `The ${field} of ${label} is ${value}, and should be ${allowed.join(' or ')}`);
      }
    }
  }
}
