/**
 * Writes a small file in the background, so that a front end keeps serving while its disk hangs. The newest text is
 * written atomically, one write at a time.
 */
import { basename, dirname } from 'node:path';
import { Coalescer } from '../../base/async/coalescer.ts';
import { FileSystemDisk } from './disk.ts';

export class WriteBehind {
  readonly #writer: Coalescer<void>;
  #text = '';

  constructor(path: string, onError: (error: unknown) => void) {
    const write = async () =>
      new FileSystemDisk(dirname(path)).writeAtomically(basename(path), Buffer.from(this.#text));
    this.#writer = new Coalescer(() => write().catch(onError));
  }

  write(text: string): void {
    this.#text = text;
    void this.#writer.run();
  }

  /** Resolves when everything so far is written, or has failed. */
  written(): Promise<void> {
    return this.#writer.idle;
  }
}
