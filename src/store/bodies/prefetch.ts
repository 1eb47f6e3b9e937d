/**
 * Holds the bodies that downloads will need next (mailbox/account/download.ts). A batch is read and decompressed on
 * other threads. The serving thread only compares the checksums of the stored bytes, and zstd verifies its own output.
 *
 * It is a cache and nothing more. A body that is damaged, has moved or cannot be read is left out, so the ordinary read
 * finds it or reports the damage. Readers look up a body's row first, and ids are never reused, so no stale body is
 * served.
 */
import { crc32 } from '../../base/checksum.ts';
import { discard, discardOutput } from '../../base/discard.ts';
import { PREFETCH } from '../limits.ts';
import { FRAME_HEAD_BYTES, frameLength, tableLength, verifyFrame } from './frames.ts';
import { type BodyPlace, entryBytes, hasHeadOf, isFramed, PACK_HEAD_BYTES } from './pack-entry.ts';
import { joinsFrames } from './zstd.ts';

/** The work of a `PackDevice` that does not occupy the calling thread. Both calls may reject. */
export interface BackgroundReads {
  /** Like `PackDevice.read`. The caller owns the result. */
  read(pack: number, position: number, length: number): Promise<Buffer>;
  /** Like `decompress` in zstd.ts. */
  decompress(data: Buffer, sizeBytes: number): Promise<Buffer | undefined>;
}

export interface Batch {
  /** Undefined once the batch is loaded. It never rejects. */
  readonly loading: Promise<void> | undefined;
  /** Frees its memory. It may be called at any time. */
  release(): void;
}

/** Entries that are fetched with one read. */
interface Span {
  readonly pack: number;
  readonly position: number;
  length: number;
  readonly places: BodyPlace[];
}

/** The verified data of a frame, or of an entry without frames. */
interface Part {
  data: Buffer;
  readonly logicalBytes: number;
}

export class Prefetch {
  readonly #reads: BackgroundReads | undefined;
  readonly #bodies = new Map<number, Buffer>();
  #heldBytes = 0;

  constructor(reads: BackgroundReads | undefined) {
    this.#reads = reads;
  }

  /** The memory that is reserved for all batches. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Without room, readers serve themselves. The last batch may exceed the limit. */
  get hasRoom(): boolean {
    return this.#reads !== undefined && this.#heldBytes < PREFETCH.copyBytes;
  }

  /** The bytes are freed with their batch, so the caller must copy them before it yields. */
  get(bodyId: number): Buffer | undefined {
    return this.#bodies.get(bodyId);
  }

  load(places: readonly BodyPlace[]): Batch {
    const spans = spansOf(places);
    const heldBytes = sum(spans, ({ length }) => length) + sum(places, ({ sizeBytes }) => sizeBytes);
    this.#heldBytes += heldBytes;
    const [bodies, memory] = [new Map<number, Buffer>(), [] as Buffer[]];
    let isReleased = false;
    const free = (): void => {
      // Another batch may have the same body.
      for (const [bodyId, bytes] of bodies) if (this.#bodies.get(bodyId) === bytes) this.#bodies.delete(bodyId);
      for (const bytes of memory) discardOutput(bytes);
      this.#heldBytes -= heldBytes;
    };
    const loaded = (): void => {
      batch.loading = undefined;
      if (isReleased) return free();
      for (const [bodyId, bytes] of bodies) this.#bodies.set(bodyId, bytes);
    };
    const batch: { loading: Promise<void> | undefined; release(): void } = {
      // The ordinary read meets a failure again, and reports it.
      loading: this.#fill(spans, bodies, memory).then(loaded, loaded),
      release: () => {
        if (!isReleased && batch.loading === undefined) free();
        isReleased = true;
      },
    };
    return batch;
  }

  /** `memory` receives the buffers of which `bodies` are views. */
  async #fill(spans: readonly Span[], bodies: Map<number, Buffer>, memory: Buffer[]): Promise<void> {
    const reads = this.#reads;
    if (reads === undefined) return;
    const entries = new Map<number, readonly Part[]>();
    const readSpan = async ({ pack, position, length, places }: Span): Promise<void> => {
      const bytes = await reads.read(pack, position, length);
      memory.push(bytes);
      for (const place of places) {
        const start = place.position - position;
        const parts = partsOf(place, bytes.subarray(start, start + entryBytes(place)));
        if (parts !== undefined) entries.set(place.bodyId, parts);
      }
    };
    await Promise.allSettled(spans.map(readSpan));
    const compressed = [...entries.values()].flat().filter(isCompressed);
    const calls = joinsFrames() && compressed.length > 0 ? [compressed] : compressed.map((part) => [part]);
    for (const parts of calls) await decompressParts(reads, parts, memory);
    for (const [bodyId, parts] of entries) {
      if (parts.some(isCompressed)) continue;
      const whole = parts.length === 1 ? parts[0]?.data : undefined;
      const bytes = whole ?? Buffer.concat(parts.map(({ data }) => data));
      if (whole === undefined) memory.push(bytes);
      bodies.set(bodyId, bytes);
    }
  }
}

/** Replaces the data of all `parts` with one call, or leaves them compressed. */
async function decompressParts(reads: BackgroundReads, parts: readonly Part[], memory: Buffer[]): Promise<void> {
  const input = Buffer.concat(parts.map(({ data }) => data));
  const output = await reads.decompress(
    input,
    sum(parts, ({ logicalBytes }) => logicalBytes),
  );
  discard(input);
  if (output === undefined) return;
  memory.push(output);
  let at = 0;
  for (const part of parts) {
    part.data = output.subarray(at, at + part.logicalBytes);
    at += part.logicalBytes;
  }
}

function isCompressed({ data, logicalBytes }: Part): boolean {
  return data.length < logicalBytes;
}

/** Undefined unless `entry` is the intact entry of `place`. */
function partsOf(place: BodyPlace, entry: Buffer): Part[] | undefined {
  if (entry.length !== entryBytes(place) || !hasHeadOf(place, entry)) return undefined;
  const { sizeBytes } = place;
  let rest = entry.subarray(PACK_HEAD_BYTES);
  if (!isFramed(place)) return crc32(rest) === place.crc32 ? [{ data: rest, logicalBytes: sizeBytes }] : undefined;
  const parts: Part[] = [];
  for (let offset = 0; offset < sizeBytes;) {
    const head = verifyFrame(place, offset, rest);
    if (head === undefined || head.logicalBytes === 0) return undefined;
    const { dataBytes, logicalBytes } = head;
    parts.push({ data: rest.subarray(FRAME_HEAD_BYTES, FRAME_HEAD_BYTES + dataBytes), logicalBytes });
    offset += logicalBytes;
    rest = rest.subarray(frameLength(dataBytes));
  }
  const isTableIntact = parts.length === 1 || verifyFrame(place, sizeBytes, rest) !== undefined;
  return isTableIntact && rest.length === tableLength(parts.length) ? parts : undefined;
}

function spansOf(places: readonly BodyPlace[]): Span[] {
  const spans: Span[] = [];
  for (const place of places.toSorted((one, other) => one.pack - other.pack || one.position - other.position)) {
    const { pack, position } = place;
    const last = spans.at(-1);
    if (last?.pack === pack && position - (last.position + last.length) <= PREFETCH.gapBytes) {
      last.length = position + entryBytes(place) - last.position;
      last.places.push(place);
    } else spans.push({ pack, position, length: entryBytes(place), places: [place] });
  }
  return spans;
}

function sum<T>(items: readonly T[], bytesOf: (item: T) => number): number {
  return items.reduce((total, item) => total + bytesOf(item), 0);
}
