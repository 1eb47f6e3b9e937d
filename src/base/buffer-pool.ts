/**
 * Memory for bytes that pass through, used again and again. A new buffer each time would be cheap by itself, but V8
 * counts them, and goes through the whole heap after every 30 MB or so: half of a front end's work for large answers.
 */
export class BufferPool {
  readonly blockBytes: number;
  readonly #maxFree: number;
  readonly #free: Buffer[] = [];
  readonly #own = new WeakMap<ArrayBufferLike, Buffer>();

  /** Keeps at most `maxFree` blocks that nobody uses. */
  constructor(blockBytes: number, maxFree: number) {
    this.blockBytes = blockBytes;
    this.#maxFree = maxFree;
  }

  take(): Buffer {
    return this.#free.pop() ?? this.#make();
  }

  #make(): Buffer {
    const block = Buffer.allocUnsafeSlow(this.blockBytes);
    this.#own.set(block.buffer, block);
    return block;
  }

  /**
   * A block, or a part that stands for it: nobody looks at it any more. Other memory is nothing to us, and a block that
   * never comes back is the garbage collector's.
   */
  giveBack({ buffer }: Uint8Array): void {
    const block = this.#own.get(buffer);
    if (block !== undefined && this.#free.length < this.#maxFree) this.#free.push(block);
  }
}
