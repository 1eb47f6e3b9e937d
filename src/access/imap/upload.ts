/**
 * Holds the messages of the APPEND that a session is reading. Short ones stay in memory. The others go into one
 * temporary file, from which the storage group reads them, so that a slow or stalled client holds no memory.
 */

import { isProblem, type Problem } from '../../base/problem.ts';
import type { TempFile } from '../../base/temp-file.ts';
import { SessionEnded } from './output.ts';
import { type Uploader, type UploadSpace, uploadLimits } from './upload-space.ts';

/** The uploaded pieces in order. More may be appended. */
export interface UploadFile extends Pick<TempFile, 'read' | 'append'> {
  readonly uploadedBytes: number;
}

export class Upload {
  readonly #space: UploadSpace;
  readonly #uploader: Uploader;
  #inMemoryBytes = 0;
  #file: TempFile | undefined;
  #inFileBytes = 0;
  /** After a disk error the rest of the upload is still read and dropped, so that it is not parsed as commands. */
  #problem: Problem | undefined;
  #isClosed = false;

  constructor(room: UploadSpace, uploader: Uploader) {
    this.#space = room;
    this.#uploader = uploader;
  }

  /** Resolves when a literal of this size may be received. If true, the caller passes it to `add` in pieces. */
  async announce(sizeBytes: number): Promise<boolean> {
    const fits = this.#inMemoryBytes + sizeBytes <= uploadLimits.inMemoryBytes;
    if (fits) this.#inMemoryBytes += sizeBytes;
    else await this.#space.reserve(sizeBytes, this.#uploader);
    return !fits;
  }

  onActivity(): void {
    this.#space.onActivity(this.#uploader);
  }

  /** One call at a time. Disk errors are thrown later, by `withFile`. */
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

  /** Runs `work` with the file, if there is one, once the memory limit allows it. Throws TempFile's Problems. */
  async withFile<T>(work: (file: UploadFile | undefined) => Promise<T>): Promise<T> {
    if (this.#problem !== undefined) throw this.#problem;
    if (this.#file === undefined && !this.#isClosed) return work(undefined);
    this.#space.markComplete(this.#uploader);
    try {
      return await this.#space.withMemory(this.#inFileBytes, async () => {
        const file = this.#file;
        if (file === undefined) throw new SessionEnded('The client is gone');
        // Taking the file lets the work finish even if the client disconnects.
        this.#file = undefined;
        try {
          return await work({ read: file.read, append: file.append, uploadedBytes: this.#inFileBytes });
        } finally {
          void file.close();
        }
      });
    } finally {
      // Release the space before the response, which may wait for a client that does not read.
      this.end();
    }
  }

  /** The file for another storage group to fetch. It stays until `end`. Throws TempFile's Problems. */
  completed(): Pick<TempFile, 'read'> {
    if (this.#problem !== undefined) throw this.#problem;
    if (this.#file === undefined) throw new SessionEnded('The client is gone');
    this.#space.markComplete(this.#uploader);
    return this.#file;
  }

  /** Call this after each command, whether it was executed or not. */
  end(): void {
    void this.#file?.close();
    this.#file = this.#problem = undefined;
    this.#inMemoryBytes = this.#inFileBytes = 0;
    this.#space.release(this.#uploader);
  }

  close(): void {
    this.#isClosed = true;
    this.end();
  }
}
