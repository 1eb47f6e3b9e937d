/**
 * Caches printed BODYSTRUCTURE texts. Clients request them for whole folders, and loading a structure from the database
 * costs several times as much as the rest of the response. A structure never changes. The texts of neighbouring
 * messages share a block.
 */
import { MIB } from '../../../base/units.ts';
import type { ResponseBuffer } from '../wire/response-buffer.ts';

const IDS_A_BLOCK = 1_024;
/** Enough for 150,000 plain messages, or 40,000 with attachments. */
const MAX_BYTES = 16 * MIB;
/** A longer text is not cached. */
const LONGEST_BYTES = 1_024;
const FIRST_ROOM_BYTES = 80 * IDS_A_BLOCK;

interface Block {
  /** By the body's place in the block: where its text begins and ends. */
  readonly places: Uint32Array;
  texts: Uint8Array;
  usedBytes: number;
}

export class StructureCache {
  /** Oldest first. */
  readonly #blocks = new Map<number, Block>();
  #bytes = 0;

  has(bodyId: number): boolean {
    return (this.#blocks.get(Math.floor(bodyId / IDS_A_BLOCK))?.places[2 * (bodyId % IDS_A_BLOCK) + 1] ?? 0) > 0;
  }

  /** Returns false, and prints nothing, on a cache miss. */
  print(response: ResponseBuffer, bodyId: number): boolean {
    const block = this.#blocks.get(Math.floor(bodyId / IDS_A_BLOCK));
    if (block === undefined) return false;
    const at = 2 * (bodyId % IDS_A_BLOCK);
    const end = block.places[at + 1] ?? 0;
    if (end === 0) return false;
    response.part(block.texts, block.places[at] ?? 0, end);
    return true;
  }

  /** Caches the content of `response` from `start` on as this body's text. */
  keep(bodyId: number, response: ResponseBuffer, start: number): void {
    const length = response.length - start;
    if (length > LONGEST_BYTES) return;
    const block = this.#blockOf(Math.floor(bodyId / IDS_A_BLOCK));
    if (block.usedBytes + length > block.texts.length) this.#grow(block);
    response.copy(start, block.texts, block.usedBytes);
    block.places.set([block.usedBytes, block.usedBytes + length], 2 * (bodyId % IDS_A_BLOCK));
    block.usedBytes += length;
  }

  #blockOf(number: number): Block {
    const known = this.#blocks.get(number);
    if (known !== undefined) return known;
    const texts = new Uint8Array(FIRST_ROOM_BYTES);
    const block = { places: new Uint32Array(2 * IDS_A_BLOCK), texts, usedBytes: 0 };
    this.#blocks.set(number, block);
    this.#bytes += block.places.byteLength + texts.length;
    this.#makeRoom();
    return block;
  }

  #grow(block: Block): void {
    const { texts } = block;
    block.texts = new Uint8Array(texts.length * 1.5);
    block.texts.set(texts);
    this.#bytes += block.texts.length - texts.length;
    this.#makeRoom();
  }

  #makeRoom(): void {
    for (const [number, { places, texts }] of this.#blocks) {
      if (this.#bytes <= MAX_BYTES) return;
      this.#blocks.delete(number);
      this.#bytes -= places.byteLength + texts.length;
    }
  }
}
