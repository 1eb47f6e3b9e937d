/**
 * A small file that nobody should wait for: a front end goes on serving while its disk hangs. The newest text is
 * written, whole or not at all, one write at a time.
 */
import { basename, dirname } from 'node:path';
import { FileSystemDisk } from './disk.ts';

export class WriteBehind {
  readonly #path: string;
  readonly #onError: (error: unknown) => void;
  #next: string | undefined;
  #writing: Promise<void> = Promise.resolve();

  constructor(path: string, onError: (error: unknown) => void) {
    this.#path = path;
    this.#onError = onError;
  }

  write(text: string): void {
    if (this.#next === undefined) this.#writing = this.#writing.then(() => this.#writeNext()).catch(this.#onError);
    this.#next = text;
  }

  /** Resolves when all so far is written, or has failed. */
  written(): Promise<void> {
    return this.#writing;
  }

  #writeNext(): Promise<void> {
    const bytes = Buffer.from(this.#next ?? '');
    this.#next = undefined;
    return new FileSystemDisk(dirname(this.#path)).writeAtomically(basename(this.#path), bytes);
  }
}
