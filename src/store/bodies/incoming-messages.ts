/**
 * Stores large messages while their pieces arrive (piece-facts.ts). Each must end up contiguous, so they have a pack of
 * their own, filled one message at a time. The progress is in the database's counters, so a copy can continue from any
 * commit. An abandoned message stays at the end of that pack, and the next one starts a new pack.
 */
import type { Database, Tally } from '../database/database.ts';
import { impossible } from '../database/record-problem.ts';
import { SCHEMA_VERSION_WITH_PIECES } from '../database/schema.ts';
import type { FactOf } from '../facts.ts';
import { frameHeadOf } from './frames.ts';
import { type BodyPlace, entryBytes, PACK_HEAD_BYTES } from './pack-entry.ts';
import { type Packs, takePackBelow } from './packs.ts';

export class IncomingMessages {
  readonly #database: Database;
  readonly #packs: Packs;
  /** Behind the one that was settled last: a record brings in up to a thousand, in the order in which they came. */
  #settled: { readonly bodyId: number; readonly end: number } | undefined;
  /**
   * By position: the framed entries that this transfer has completed. Finding their length in the pack takes a read for
   * each frame, and large writes bypass the page cache. Only a copy that restarted during the transfer has to do that.
   */
  readonly #completed = new Map<number, BodyPlace>();

  constructor(database: Database, packs: Packs) {
    this.#database = database;
    this.#packs = packs;
  }

  add(piece: FactOf<'MessagePiece'>): void {
    this.#settled = undefined;
    this.#database.takeSchemaStep(SCHEMA_VERSION_WITH_PIECES);
    const { tally } = this.#database;
    if (piece.isFirst) this.#begin(tally);
    else if (tally.longPack === 0) throw impossible(`the data before message ${piece.bodyId} is missing`);
    const { bodyId, sizeBytes, crc32, offset, storedOffset = offset, bytes } = piece;
    const position = tally.comingEnd - (offset === 0 ? 0 : PACK_HEAD_BYTES + storedOffset);
    const place: BodyPlace = { ...piece, pack: tally.longPack, position };
    if (offset > 0 && !this.#isBegun(place)) throw impossible(`message ${bodyId} lacks the bytes before ${offset}`);
    if (piece.storedOffset === undefined) this.#packs.appendPiece(place, offset, bytes);
    else this.#packs.appendFrame(place, storedOffset, bytes);
    tally.comingEnd = position + PACK_HEAD_BYTES + storedOffset + bytes.length;
    tally.comingBodyId = bodyId;
    if (piece.storedOffset === undefined || offset + (frameHeadOf(bytes)?.logicalBytes ?? 0) < sizeBytes) return;
    const framedBytes = storedOffset + bytes.length;
    this.#completed.set(position, { bodyId, pack: place.pack, position, sizeBytes, crc32, framedBytes });
  }

  /** A record brings it in: from now on it is a message like every other. */
  settle(bodyId: number): BodyPlace {
    const { tally } = this.#database;
    const before = this.#settled;
    let position = before !== undefined && before.bodyId < bodyId ? before.end : tally.longEnd;
    while (position < tally.comingEnd) {
      const known = this.#completed.get(position);
      const place = known?.pack === tally.longPack ? known : this.#packs.placeAt(tally.longPack, position);
      if (place === undefined) break;
      const end = position + entryBytes(place);
      if (end > tally.comingEnd) break;
      if (place.bodyId === bodyId) {
        if (end === tally.comingEnd) tally.longEnd = end;
        this.#settled = { bodyId, end };
        return place;
      }
      position = end;
    }
    throw impossible(`message ${bodyId} did not arrive completely`);
  }

  /** Ids that were meant for what does not come any more are not given out again. */
  giveUp(): void {
    const { tally } = this.#database;
    if (tally.comingEnd === tally.longEnd) return;
    tally.nextBodyId = Math.max(tally.nextBodyId, tally.comingBodyId + 1);
    // A pack that was never counted would never be found empty.
    this.#database.countBodies(tally.longPack, 0);
    tally.longPack = 0;
    tally.longEnd = 0;
    tally.comingEnd = 0;
  }

  #begin(tally: Tally): void {
    this.giveUp();
    this.#completed.clear();
    if (tally.longPack > 0 && tally.longEnd < this.#packs.packBytes) return;
    tally.longPack = takePackBelow(tally);
    tally.longEnd = 0;
    tally.comingEnd = 0;
  }

  #isBegun({ pack, position, bodyId, sizeBytes, crc32 }: BodyPlace): boolean {
    const head = position < this.#database.tally.longEnd ? undefined : this.#packs.headAt(pack, position);
    return head?.bodyId === bodyId && head.sizeBytes === sizeBytes && head.crc32 === crc32;
  }
}
