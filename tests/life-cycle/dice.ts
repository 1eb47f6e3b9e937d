/**
 * Draws the arguments of a step. They are mostly valid for the model as it stands, and always plain names. A step
 * therefore still makes sense when shrinking has removed the steps before it.
 */
import { present } from '../../src/base/assert.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { type Model, manages, type Recipient } from './model.ts';
import type { Scene } from './scene.ts';
import { ADDRESSES, CUSTOMERS, OPERATOR } from './world/names.ts';

/** Acts on the product, and changes the model as the manual says. */
export type Step = ((scene: Scene) => Promise<void>) & Pick<Operation, 'changesOnlyPolicy'>;

export interface Operation {
  /** How often it is drawn, relative to the others. */
  readonly weight: number;
  /** Only the mail policy is checked after it, which halves the time of its step. */
  readonly changesOnlyPolicy?: boolean | undefined;
  /** Undefined: it makes no sense now. The step must not keep an object of this model. */
  readonly draw: (dice: Dice, model: Model) => Step | undefined;
}

const RECENT_RECIPIENTS = 3;

export class Dice {
  readonly #random: SeededRandom;
  readonly #model: Model;
  #recent: readonly Recipient[] = [];
  #serial = 0;

  constructor(seed: number, model: Model) {
    this.#random = new SeededRandom(seed);
    this.#model = model;
  }

  chance(percent: number): boolean {
    return this.#random.below(100) < percent;
  }

  oneOf<T>(choices: readonly T[]): T {
    return present(choices[this.#random.below(choices.length)], 'There is a choice');
  }

  /** Undefined when there is none. */
  anyOf<T>(choices: readonly T[]): T | undefined {
    return choices.length === 0 ? undefined : this.oneOf(choices);
  }

  /** Often one that was drawn lately: most faults need several steps on the same recipient. */
  recipient(candidates: readonly Recipient[]): Recipient | undefined {
    const recent = this.chance(50) ? this.#recent.filter((each) => candidates.includes(each)) : [];
    const recipient = this.anyOf(recent) ?? this.anyOf(candidates);
    if (recipient !== undefined) this.#recent = [recipient, ...this.#recent].slice(0, RECENT_RECIPIENTS);
    return recipient;
  }

  /** For labels, passwords and paths: no two are the same. */
  serial(): number {
    this.#serial += 1;
    return this.#serial;
  }

  /** Mostly an administrator who manages the address. */
  caller(address: string): string {
    if (this.chance(50)) return OPERATOR;
    const domain = this.oneOf(this.chance(8) ? CUSTOMERS : CUSTOMERS.filter((each) => manages(each, address)));
    return this.#model.policy.hasAdministrator(domain) ? domain : OPERATOR;
  }

  /** One of its addresses, one that it once had, or its GUID. */
  nameOf({ label, addresses, everAddresses }: Recipient): string {
    if (this.chance(15)) return label;
    const imitated = addresses.find((address) => this.#model.live.some(({ displayName }) => displayName === address));
    if (imitated !== undefined && this.chance(70)) return imitated;
    return this.oneOf(this.chance(5) ? [...everAddresses] : addresses);
  }

  /** Who runs a command, and on which of the candidates. */
  subject(candidates: readonly Recipient[]): { caller: string; Identity: string } | undefined {
    const recipient = this.recipient(candidates);
    return recipient && { caller: this.caller(recipient.address), Identity: this.nameOf(recipient) };
  }

  /** A second party: mostly one that the caller manages, and not the first. */
  other({ caller, Identity }: { caller: string; Identity: string }, candidates: readonly Recipient[]): string {
    const first = this.#model.find(caller, Identity);
    const likely = candidates.filter((each) => each !== first && manages(caller, each.address));
    const recipient = this.recipient(this.chance(8) || likely.length === 0 ? candidates : likely);
    return recipient === undefined ? this.oneOf(ADDRESSES) : this.nameOf(recipient);
  }

  /** Mostly a free address, and by preference one that has had an owner. `near`: mostly of that address's customer. */
  newAddress(near?: string): string {
    if (this.chance(10)) return this.oneOf(ADDRESSES);
    const isFar = near === undefined || this.chance(this.#model.policy.isUsed ? 40 : 15);
    const free = ADDRESSES.filter(
      (each) => !this.#model.ownerOf(each) && (isFar || manages(near.split('@')[1] ?? '', each)),
    );
    const reused = free.filter((each) => this.#model.recipients.some(({ everAddresses }) => everAddresses.has(each)));
    return (this.chance(80) ? this.anyOf(reused) : undefined) ?? this.anyOf(free) ?? this.oneOf(ADDRESSES);
  }
}
