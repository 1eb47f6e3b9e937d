/**
 * Reads bodies outside the serving thread, which is safe because a committed row only names synced data. Only the
 * requested ranges of a large body are read, since most of it is attachments, which are not searched.
 */

import { closeSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { BYTES_PER_TURN, runToEnd } from '../../base/async/turns.ts';
import { crc32 } from '../../base/checksum.ts';
import { isProblem } from '../../base/problem.ts';
import { KIB } from '../../base/units.ts';
import type { MessageBytes } from '../../mail/message/message-bytes.ts';
import type { ByteRange } from '../../mail/message/section.ts';
import { decodeEntry, FrameReader } from '../../store/bodies/frame-reader.ts';
import { type BodyPlace, entryBytes, isFramed, PACK_HEAD_BYTES } from '../../store/bodies/pack-entry.ts';
import { FRAME_BYTES } from '../../store/limits.ts';

/** Larger buffers are freed explicitly after use, because an idle thread collects no garbage. */
const LARGE_BYTES = 256 * KIB;

export class PackReader {
  readonly #folder: string;
  #pack = 0;
  #descriptor: number | undefined;
  readonly #given: ArrayBuffer[] = [];

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Undefined for a damaged body, which is repaired elsewhere. The bytes are valid until the next call. */
  body(place: BodyPlace): MessageBytes | undefined {
    const descriptor = this.#open(place.pack);
    if (descriptor === undefined) return undefined;
    this.letGo();
    if (isFramed(place)) return this.#framedBody(descriptor, place);
    const { sizeBytes } = place;
    const subarray: MessageBytes['subarray'] = (start, end, memory) => {
      const length = Math.max(0, Math.min(end, sizeBytes) - start);
      const position = place.position + PACK_HEAD_BYTES + start;
      return filled(descriptor, position, memory?.subarray(0, length) ?? this.#memory(length));
    };
    const first = subarray(0, BYTES_PER_TURN);
    let [checksum, seenBytes] = [crc32(first), first.length];
    for (let at = BYTES_PER_TURN; at < sizeBytes && seenBytes === at; at += BYTES_PER_TURN) {
      const piece = subarray(at, at + BYTES_PER_TURN, first);
      checksum = crc32(piece, checksum);
      seenBytes += piece.length;
    }
    if (seenBytes !== sizeBytes || checksum !== place.crc32) return undefined;
    return sizeBytes === first.length ? first : { length: sizeBytes, subarray };
  }

  /** A long body is verified without decompressing it, and only the frames of requested ranges are decompressed. */
  #framedBody(descriptor: number, place: BodyPlace): MessageBytes | undefined {
    const read = ({ start, end }: ByteRange): Buffer =>
      filled(descriptor, place.position + start, Buffer.allocUnsafe(end - start));
    if (place.sizeBytes <= FRAME_BYTES) return runToEnd(decodeEntry(place, read({ start: 0, end: entryBytes(place) })));
    const frames = new FrameReader((_place, range) => read(range));
    const subarray: MessageBytes['subarray'] = (start, end) => {
      const last = Math.min(end, place.sizeBytes);
      return (start < last ? unlessDamaged(() => frames.read(place, start, last)) : undefined) ?? Buffer.alloc(0);
    };
    return unlessDamaged(() => {
      for (let at = 0; at < place.sizeBytes;) at = frames.verifyAt(place, at);
      return { length: place.sizeBytes, subarray };
    });
  }

  /** Releases the last body. */
  letGo(): void {
    for (const memory of this.#given.splice(0)) memory.transfer(0);
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
    this.#pack = 0;
  }

  #memory(length: number): Buffer {
    const bytes = Buffer.allocUnsafeSlow(length);
    if (length > LARGE_BYTES) this.#given.push(bytes.buffer);
    return bytes;
  }

  #open(pack: number): number | undefined {
    if (this.#pack === pack) return this.#descriptor;
    this.close();
    try {
      this.#descriptor = openSync(join(this.#folder, `${String(pack).padStart(8, '0')}.pack`), 'r');
      this.#pack = pack;
    } catch (error) {
      // The pack was just deleted, together with its last body.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
    return this.#descriptor;
  }
}

function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isProblem(error, 'BodyDamaged')) return undefined;
    throw error;
  }
}

/** Reads into `memory`, and returns the part that the file could fill. */
function filled(descriptor: number, position: number, memory: Buffer): Buffer {
  for (let at = 0; at < memory.length;) {
    const count = readSync(descriptor, memory, at, memory.length - at, position + at);
    if (count === 0) return memory.subarray(0, at);
    at += count;
  }
  return memory;
}
