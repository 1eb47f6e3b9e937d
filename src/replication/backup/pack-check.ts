/** Verifies the bodies of a streamed pack (packs.ts), so that damage shows during a backup and not at a restore. */

import { Problem } from '../../base/problem.ts';
import { EntryCheck } from '../../store/bodies/entry-check.ts';
import { decodeHead, PACK_HEAD_BYTES } from '../../store/bodies/pack-entry.ts';
import { PIECE_SIZES } from '../../store/limits.ts';

export class PackCheck {
  readonly #name: string;
  readonly #pieceBytes: number;
  #head = Buffer.alloc(0);
  #position = 0;
  /** The entry whose head has been read. */
  #entry: { readonly check: EntryCheck; readonly hasFrames: boolean } | undefined;

  /** `name` is only for error messages. */
  constructor(name: string, pieceBytes = PIECE_SIZES.pieceBytes) {
    this.#name = name;
    this.#pieceBytes = pieceBytes;
  }

  /** Undefined for a file of a copy that is no pack. */
  static of(name: string, pieceBytes?: number): PackCheck | undefined {
    return name.startsWith('packs/') ? new PackCheck(name, pieceBytes) : undefined;
  }

  /** Checks the next bytes of the pack. Problem('BackupSourceDamaged') */
  add(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;)
      at += this.#entry === undefined ? this.#addHead(chunk, at) : this.#addBody(this.#entry.check, chunk.subarray(at));
    this.#position += chunk.length;
  }

  /** A pack may end after any piece of an incoming or abandoned large message (store/bodies/incoming-messages.ts). */
  finish(): void {
    if (this.#head.length > 0 || !this.#isAfterPiece()) throw this.#damaged('it ends inside a message');
  }

  #isAfterPiece(): boolean {
    if (this.#entry === undefined) return true;
    const { check, hasFrames } = this.#entry;
    return hasFrames ? check.isBetweenFrames : check.seenBytes > 0 && check.seenBytes % this.#pieceBytes === 0;
  }

  #addHead(chunk: Buffer, at: number): number {
    const part = chunk.subarray(at, at + PACK_HEAD_BYTES - this.#head.length);
    this.#head = Buffer.concat([this.#head, part]);
    if (this.#head.length < PACK_HEAD_BYTES) return part.length;
    const head = decodeHead(this.#head);
    if (head === undefined) throw this.#damaged('a message does not begin where it should');
    this.#head = Buffer.alloc(0);
    this.#entry = { check: new EntryCheck(head, head.hasFrames), hasFrames: head.hasFrames };
    // An empty message is complete already.
    this.#addBody(this.#entry.check, this.#head);
    return part.length;
  }

  #addBody(check: EntryCheck, bytes: Buffer): number {
    const takenBytes = check.add(bytes);
    if (check.state === 'damaged') throw this.#damaged('a message has a wrong checksum');
    if (check.state === 'intact') this.#entry = undefined;
    return takenBytes;
  }

  #damaged(why: string): Problem {
    return new Problem(
      'BackupSourceDamaged',
      `Cannot back up ${this.#name}: ${why}, near byte ${this.#position}. Back up the other copy, ` +
        'and reseed this one with Update-StorageGroupCopy.',
    );
  }
}
