/** Collects the text of one attachment, and holds the budgets that the files inside it share. */
import { Problem } from '../../base/problem.ts';
import type { DocumentLimits } from './limits.ts';

export type FileLimits = Pick<DocumentLimits, 'characters' | 'unpackedBytes' | 'depth'>;

/** Reads a file inside another one. It throws nothing: a failure clears `FoundText.isWhole`. */
export type ReadInner = (open: () => Buffer | Promise<Buffer>) => Promise<void>;

export class FoundText {
  text = '';
  isWhole = true;
  readonly #characters: number;
  #unpackedBytes: number;

  constructor({ characters, unpackedBytes }: FileLimits) {
    this.#characters = characters;
    this.#unpackedBytes = unpackedBytes;
  }

  /** Keeps what fits. Problem('TooLarge') */
  add(text: string): void {
    const room = this.#characters - this.text.length;
    this.text += text.slice(0, room);
    if (text.length > room) throw new Problem('TooLarge', 'Cannot read a file: it has too much text.');
  }

  /** Call it before unpacking. Problem('TooLarge') */
  reserve(sizeBytes: number): void {
    if (sizeBytes > this.#unpackedBytes) throw new Problem('TooLarge', 'Cannot read a file: it unpacks to too much.');
    this.#unpackedBytes -= sizeBytes;
  }
}

export function unreadable(reason: string): Problem {
  return new Problem('SourceDamaged', `Cannot read a file: ${reason}.`);
}
