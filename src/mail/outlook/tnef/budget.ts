/** The budget for reading one message's winmail.dat parts. They share it, so many parts cost no more than one. */
import { tnefLimits } from '../limits.ts';

type Resource =
  'bytes' | 'streams' | 'attachments' | 'values' | 'bodyBytes' | 'htmlCharacters' | 'otherBytes' | 'meetings';

export class TnefBudget {
  readonly #left: Record<Resource, number>;

  constructor(bodyBytes = tnefLimits.bodyBytes) {
    this.#left = { ...tnefLimits, bodyBytes };
  }

  /** Returns false, and spends nothing, if less than `amount` is left. */
  spend(resource: Resource, amount = 1): boolean {
    if (amount > this.#left[resource]) return false;
    this.#left[resource] -= amount;
    return true;
  }

  hasRoomFor(streamBytes: number): boolean {
    return this.#left.streams > 0 && streamBytes <= this.#left.bytes;
  }

  spendStream(sizeBytes: number): boolean {
    return this.spend('streams') && this.spend('bytes', sizeBytes);
  }
}
