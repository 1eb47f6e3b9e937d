/** Bodies that were read together, held as columns instead of objects: many are cached, and few are read twice. */

import type { StoredBody } from './contents.ts';
import { placeOf, positionColumn } from './pack-entry.ts';

/** pack position sizeBytes crc32, and from where to where its structure stands */
const COLUMNS = 6;
const NO_SOURCE = { sender: null, trace: null };

export class BodyBlock {
  readonly #firstId: number;
  readonly #columns: Float64Array;
  readonly #structures: Uint8Array;
  readonly #sources = new Map<number, StoredBody['source']>();

  /** For `count` ids from the first one on. */
  constructor(firstId: number, count: number, structures: Uint8Array) {
    this.#firstId = firstId;
    this.#columns = new Float64Array(count * COLUMNS);
    this.#structures = structures;
  }

  /** Its structure is a part of the ones that the block was made with. */
  add({ place, source }: Omit<StoredBody, 'structure'>, structureStart: number, structureEnd: number): void {
    const { pack, sizeBytes, crc32 } = place;
    const columns = [pack, positionColumn(place), sizeBytes, crc32, structureStart, structureEnd];
    this.#columns.set(columns, (place.bodyId - this.#firstId) * COLUMNS);
    if (source.sender !== null || source.trace !== null) this.#sources.set(place.bodyId, source);
  }

  get(bodyId: number): StoredBody | undefined {
    const at = (bodyId - this.#firstId) * COLUMNS;
    const column = (index: number): number => this.#columns[at + index] ?? 0;
    // Packs are counted from 1.
    if (column(0) === 0) return undefined;
    return {
      place: placeOf([bodyId, column(0), column(1), column(2), column(3)]),
      structure: this.#structures.subarray(column(4), column(5)),
      source: this.#sources.get(bodyId) ?? NO_SOURCE,
    };
  }
}
