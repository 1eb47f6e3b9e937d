/**
 * Finds the end of DATA and takes the doubled dots back (RFC 5321 4.5.2), in bytes that are cut anywhere. smtp-server
 * does so byte by byte, which is a quarter of a hub's work for large mail, and makes a chunk of every line with a dot.
 *
 * Only CR LF . CR LF ends a message. A single dot in front of a line stays: its sender forgot to double it.
 */
const [CR, LF, DOT] = [0x0d, 0x0a, 0x2e];
const LF_DOT = Buffer.from('\n.');
/** To go through so many by hand is quicker than a call into Node, and a message may have millions of such lines. */
const FEW_BYTES = 16;
const NOTHING: Buffer = Buffer.alloc(0);

export interface DecodedChunk {
  readonly content: Buffer;
  /** What stands behind the end of the message; undefined while it goes on. */
  readonly rest: Buffer | undefined;
  /** Lines that began with a dot: the work is in them. */
  readonly dots: number;
}

export class DotDecoder {
  /** The last two bytes of content. A message begins like a line. */
  #before: readonly (number | undefined)[] = [CR, LF];
  /** A dot, perhaps with a CR, whose meaning the next chunk tells. */
  #held = NOTHING;

  /** Changes `chunk`, and returns views of it. */
  decode(chunk: Buffer): DecodedChunk {
    const bytes = this.#held.length === 0 ? chunk : Buffer.concat([this.#held, chunk]);
    const { doubled, dots, end, isLast } = this.#scan(bytes);
    this.#before = [this.#byteAt(bytes, end - 2), this.#byteAt(bytes, end - 1)];
    this.#held = isLast || end === bytes.length ? NOTHING : bytes.subarray(end);
    const rest = isLast ? bytes.subarray(end + 3) : undefined;
    return { content: without(bytes.subarray(0, end), doubled), rest, dots };
  }

  #scan(bytes: Buffer): { doubled: number[]; dots: number; end: number; isLast: boolean } {
    const doubled: number[] = [];
    let dots = 0;
    for (
      let at = this.#before[1] === LF && bytes[0] === DOT ? 0 : nextDot(bytes, 0);
      at >= 0;
      at = nextDot(bytes, at)
    ) {
      dots += 1;
      const mayEnd = bytes[at + 1] === CR && this.#byteAt(bytes, at - 2) === CR;
      const isLast = mayEnd && bytes[at + 2] === LF;
      if (isLast || at + (mayEnd ? 2 : 1) === bytes.length) return { doubled, dots, end: at, isLast };
      if (bytes[at + 1] === DOT) doubled.push(at);
    }
    return { doubled, dots, end: bytes.length, isLast: false };
  }

  #byteAt(bytes: Buffer, at: number): number | undefined {
    return at < 0 ? this.#before[2 + at] : bytes[at];
  }
}

function nextDot(bytes: Buffer, from: number): number {
  const near = Math.min(bytes.length, from + FEW_BYTES);
  for (let at = from + 1; at < near; at++) if (bytes[at] === DOT && bytes[at - 1] === LF) return at;
  const found = bytes.indexOf(LF_DOT, from);
  return found < 0 ? found : found + 1;
}

function without(bytes: Buffer, places: readonly number[]): Buffer {
  places.forEach((dot, index) => {
    const end = places[index + 1] ?? bytes.length;
    if (end - dot > FEW_BYTES) bytes.copyWithin(dot - index, dot + 1, end);
    else for (let at = dot + 1; at < end; at++) bytes[at - index - 1] = bytes[at] as number;
  });
  return bytes.subarray(0, bytes.length - places.length);
}
