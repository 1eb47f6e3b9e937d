/**
 * The messages of the APPEND that a session is reading. Short ones stay in memory. The others come into one file, and
 * the storage group takes them from there: a client that is slow, or stops in the middle, holds no memory.
 */

import { isProblem, type Problem } from '../../base/problem.ts';
import type { TempFile } from '../../base/temp-file.ts';
import { SessionEnded } from './output.ts';
import { type Uploader, type UploadSpace, uploadLimits } from './upload-space.ts';

/** The pieces that have come, behind each other. More may be appended. */
export interface UploadFile extends Pick<TempFile, 'read' | 'append'> {
  readonly uploadedBytes: number;
}

export class Upload {
  readonly #space: UploadSpace;
  readonly #uploader: Uploader;
  #inMemoryBytes = 0;
  #file: TempFile | undefined;
  #inFileBytes = 0;
  /** The rest of the command is read all the same, and dropped: none of it may be taken for commands. */
  #problem: Problem | undefined;
  #isClosed = false;

  constructor(room: UploadSpace, uploader: Uploader) {
    this.#space = room;
    this.#uploader = uploader;
  }

  /** Resolves when a literal of that size may come. True: it is to come in pieces, for `add`. */
  async announce(sizeBytes: number): Promise<boolean> {
    const fits = this.#inMemoryBytes + sizeBytes <= uploadLimits.inMemoryBytes;
    if (fits) this.#inMemoryBytes += sizeBytes;
    else await this.#space.reserve(sizeBytes, this.#uploader);
    return !fits;
  }

  /** Its client is not silent. */
  onActivity(): void {
    this.#space.onActivity(this.#uploader);
  }

  /** One piece after the other. What goes wrong with the disk is told by `withFile`. */
  async add(piece: Buffer): Promise<void> {
    if (this.#problem !== undefined) return;
    try {
      this.#file ??= await this.#space.openFile();
      this.#inFileBytes += piece.length;
      if (this.#isClosed) this.end();
      else await this.#file.append([piece]);
    } catch (error) {
      if (!isProblem(error)) throw error;
      this.end();
      this.#problem = error;
    }
  }

  /** `work` gets the file, if there is one, when it is its turn. Problems as of TempFile. */
  async withFile<T>(work: (file: UploadFile | undefined) => Promise<T>): Promise<T> {
    if (this.#problem !== undefined) throw this.#problem;
    if (this.#file === undefined && !this.#isClosed) return work(undefined);
    this.#space.markComplete(this.#uploader);
    try {
      return await this.#space.withMemory(this.#inFileBytes, async () => {
        const file = this.#file;
        if (file === undefined) throw new SessionEnded('The client is gone');
        // What has begun is finished, also when the client leaves.
        this.#file = undefined;
        try {
          return await work({ read: file.read, append: file.append, uploadedBytes: this.#inFileBytes });
        } finally {
          void file.close();
        }
      });
    } finally {
      // Not behind the answer: that may wait for a client who does not read.
      this.end();
    }
  }

  /** The command is over, carried out or not. */
  end(): void {
    void this.#file?.close();
    this.#file = this.#problem = undefined;
    this.#inMemoryBytes = this.#inFileBytes = 0;
    this.#space.release(this.#uploader);
  }

  /** No further command comes. */
  close(): void {
    this.#isClosed = true;
    this.end();
  }
}
