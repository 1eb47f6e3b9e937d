/**
 * Reusable buffers for data in transit. Allocating is cheap, but V8 counts buffer memory and runs a full garbage
 * collection after about every 30 MB, which would be half of a front end's work for large responses.
 */
export class BufferPool {
  readonly blockBytes: number;
  readonly #maxFree: number;
  readonly #free: Buffer[] = [];
  readonly #own = new WeakMap<ArrayBufferLike, Buffer>();

  /** Keeps at most `maxFree` unused blocks. */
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

  /** Takes an unused block, or any view of it. Other memory is ignored. Returning a block is optional. */
  giveBack({ buffer }: Uint8Array): void {
    const block = this.#own.get(buffer);
    if (block !== undefined && this.#free.length < this.#maxFree) this.#free.push(block);
  }
}
