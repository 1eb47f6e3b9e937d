/**
 * What has come of a message. A short one stays in memory. A long one goes to a file, so that a sender who is slow, or
 * has stopped in the middle, holds no memory; it comes back as a whole when it is its turn to be delivered.
 */
import { assert } from '../base/assert.ts';
import type { NamelessFile, OpenNamelessFile } from '../base/nameless-file.ts';
import { BYTES_A_TURN, copyInTurns, type GiveWay } from '../base/turns.ts';

export class ReceivedBytes {
  readonly #openFile: OpenNamelessFile;
  #chunks: Buffer[] = [];
  #inMemoryBytes = 0;
  #file: NamelessFile | undefined;
  #sizeBytes = 0;
  #isCleared = false;

  constructor(openFile: OpenNamelessFile) {
    this.#openFile = openFile;
  }

  get isInFile(): boolean {
    return this.#file !== undefined;
  }

  get inMemoryBytes(): number {
    return this.#inMemoryBytes;
  }

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#sizeBytes += chunk.length;
    this.#inMemoryBytes += chunk.length;
  }

  /** Puts what is in memory into the file. Problems as of NamelessFile. */
  async store(): Promise<void> {
    const chunks = this.#chunks;
    this.#chunks = [];
    this.#inMemoryBytes = 0;
    const file = this.#file ?? (await this.#openFile());
    // The client may be gone since.
    if (this.#isCleared) return file.close();
    this.#file = file;
    await file.append(chunks);
  }

  /** Everything that was added, once: all of it is in the file, or none. Problems as of NamelessFile. */
  async whole(giveWay: GiveWay): Promise<Buffer> {
    if (this.#file !== undefined) return this.#file.read(this.#sizeBytes);
    assert(!this.#isCleared && this.#inMemoryBytes === this.#sizeBytes, 'What is in no file is in memory');
    // Kept until the reply, they would grow old, and old garbage is the dear one.
    const chunks = this.#chunks.splice(0);
    const [first] = chunks;
    // The message may be kept for long, and must not hold much more memory than it is.
    if (first?.length === this.#sizeBytes && first.buffer.byteLength <= 2 * first.length) return first;
    if (this.#sizeBytes <= BYTES_A_TURN) return Buffer.concat(chunks);
    const bytes = Buffer.allocUnsafeSlow(this.#sizeBytes);
    await copyInTurns(chunks, bytes, giveWay);
    return bytes;
  }

  /** Nothing is added any more. */
  clear(): void {
    this.#isCleared = true;
    this.#chunks = [];
    this.#inMemoryBytes = 0;
    this.#sizeBytes = 0;
    void this.#file?.close();
    this.#file = undefined;
  }
}
