/**
 * Parses the MIME structure of a message into a tree of byte ranges, in one scan. Open parts are on a stack, and a line
 * that starts with `--` is looked up among their boundaries. Nothing is copied, decoded or revisited, so the time is
 * linear for any input. The scan reads one window at a time, and rereads only a header that spans windows, so a message
 * in a file is never in memory as a whole.
 *
 * A message is parsed once, on acceptance, and its structure is stored permanently. A newer parser must not replace it:
 * RFC 3501 2.3.1.1 lets only the flags of a UID change, and clients have cached the part numbers. Search parses the
 * bytes again (search/decoded-text.ts), so it also finds what an older parser missed.
 */
import { assert, present } from '../../base/assert.ts';
import { BYTES_PER_TURN, type YieldTurn } from '../../base/async/turns.ts';
import { type Pieces, piecesOf } from '../../base/pieces.ts';
import { MAX_BOUNDARY_BYTES, MAX_HEADER_BYTES, MAX_PART_DEPTH, MAX_PARTS } from '../limits.ts';
import { OpenBoundaries } from './boundaries.ts';
import { ControlBytes } from './control-bytes.ts';
import { ENVELOPE_FIELDS, type Envelope, readEnvelope } from './header/envelope.ts';
import { FieldNames } from './header/field-names.ts';
import { findFieldsInSteps } from './header/header.ts';
import { type ContentType, parameterBytes } from './header/parameters.ts';
import { EMBEDDED_MESSAGE, MIME_FIELDS, type PartFields, PLAIN_TEXT, readPartFields } from './header/part-fields.ts';
import type { MessageBytes } from './message-bytes.ts';

export interface MessageStructure {
  readonly envelope: Envelope;
  /** The message itself: its header is the message's header. */
  readonly root: Part;
}

/** Offsets count from the first byte of the outermost message. headerStart <= headerEnd = bodyStart <= bodyEnd. */
export interface Part extends PartFields {
  readonly headerStart: number;
  /** The offset after the empty line, if there is one. */
  readonly headerEnd: number;
  readonly bodyStart: number;
  /** The offset before the line end that belongs to the next delimiter. */
  readonly bodyEnd: number;
  /** Octets of the body, transfer encoding included. */
  readonly sizeBytes: number;
  /** Line ends in the body. */
  readonly lines: number;
  /** The parts of a multipart, at least one; otherwise empty. */
  readonly children: readonly Part[];
  /** The message in a message/rfc822, otherwise null. */
  readonly message: MessageStructure | null;
}

/** Never throws. Beyond 100 levels or 10,000 parts everything is application/octet-stream. */
export function parseMessage(bytes: MessageBytes): MessageStructure {
  const isHere = Buffer.isBuffer(bytes);
  const memory = isHere ? undefined : Buffer.allocUnsafeSlow(BYTES_PER_TURN + MARGIN_BYTES);
  const scan = new StructureScanner(bytes.length, isHere ? bytes : NOTHING, BYTES_PER_TURN).scan();
  for (let step = scan.next(); ;) {
    if (step.done === true) return step.value;
    const wanted = step.value;
    if (!wanted) step = scan.next();
    else step = scan.next(bytes.subarray(wanted.start, wanted.end, wanted.isWindow ? memory : undefined));
  }
}

/**
 * Like `parseMessage`, but yields to other work. `windowBytes` is for tests. With `opensGlobal`, the message inside a
 * message/global (RFC 6532 3.7) is parsed too. Throws the Problems of Pieces.
 */
export async function parseMessageInTurns(
  message: Buffer | Pieces,
  yieldTurn: YieldTurn,
  windowBytes = BYTES_PER_TURN,
  { opensGlobal = false } = {},
): Promise<MessageStructure> {
  const isHere = Buffer.isBuffer(message);
  const { sizeBytes, read } = isHere ? piecesOf(message) : message;
  const first = isHere ? message.subarray(0, windowBytes + MARGIN_BYTES) : NOTHING;
  const memory = isHere ? undefined : Buffer.allocUnsafeSlow(Math.min(sizeBytes, windowBytes + MARGIN_BYTES));
  const scan = new StructureScanner(sizeBytes, first, windowBytes, opensGlobal).scan();
  for (let step = scan.next(); ;) {
    if (step.done === true) return step.value;
    await yieldTurn();
    const wanted = step.value;
    if (!wanted) step = scan.next();
    else step = scan.next(await read(wanted.start, wanted.end - wanted.start, wanted.isWindow ? memory : undefined));
  }
}

export function hasGlobalPart({ root }: MessageStructure): boolean {
  const pending = [root];
  for (let part = pending.pop(); part !== undefined; part = pending.pop()) {
    if (isGlobal(part)) return true;
    pending.push(...(part.message === null ? part.children : [part.message.root]));
  }
  return false;
}

/** A range that the scan needs. With `isWindow`, it replaces the previous window, which is not read again. */
interface Wanted {
  readonly start: number;
  readonly end: number;
  readonly isWindow: boolean;
}

/** The scan yields to request bytes, or yields undefined to let other work run. */
type Scan<T> = Generator<Wanted | undefined, T, Buffer>;

type PartDraft = { -readonly [Key in keyof Part]: Part[Key] } & { children: Part[] };

/** A part whose header has been read, but whose end has not been reached. */
interface Frame {
  readonly part: PartDraft;
  /** Set while the scan looks for delimiters with this boundary. */
  boundary: Buffer | undefined;
  lineFeedsBeforeBody: number;
}

/** A part whose header is being read. */
interface Pending {
  readonly headerStart: number;
  /** The type of a part that states none. */
  readonly fallback: ContentType;
  /** Receives the part. */
  readonly attach: (part: Part, envelope: () => Envelope) => void;
}

interface Delimiter {
  readonly frame: Frame;
  readonly close: boolean;
  readonly lineStart: number;
  /** The offset before the preceding line end, which belongs to the delimiter. */
  readonly contentEnd: number;
  readonly boundaryEnd: number;
}

const LF = 0x0a;
const CR = 0x0d;
const DASH = 0x2d;
const TWO_DASHES = Buffer.from('--');
/**
 * The scan skips through a body to its next dashes. A skip costs three calls, so this much is read between two skips.
 */
const NO_LEAP_BYTES = 512;
/** Lines per turn: about as much work as BYTES_PER_TURN of typical lines. */
const LINES_A_TURN = 16_384;
const PARTS_A_TURN = 128;
const READ_FIELDS = new FieldNames([...MIME_FIELDS, ...ENVELOPE_FIELDS]);
/** For each line, the scan needs the preceding line end and the length of the longest closing delimiter. */
const BEFORE_LINE_BYTES = 2;
const DELIMITER_BYTES = 2 + MAX_BOUNDARY_BYTES + 2;
const MARGIN_BYTES = BEFORE_LINE_BYTES + DELIMITER_BYTES;
const NOTHING = Buffer.alloc(0);

class StructureScanner {
  readonly #sizeBytes: number;
  readonly #windowBytes: number;
  readonly #opensGlobal: boolean;
  /** The bytes of the message from `#windowStart` on. */
  #window: Buffer;
  #windowStart = 0;
  #position = 0;
  /** Line ends before `#position`. */
  #lineFeeds = 0;
  #partCount = 0;
  readonly #frames: Frame[] = [];
  #pending: Pending | undefined;
  readonly #boundaries = new OpenBoundaries<Frame>();

  #structure: MessageStructure | undefined;

  /** `first`: as much of the message's beginning as is available. */
  constructor(sizeBytes: number, first: Buffer, windowBytes: number, opensGlobal = false) {
    this.#opensGlobal = opensGlobal;
    this.#sizeBytes = sizeBytes;
    this.#window = first;
    this.#windowBytes = windowBytes;
    this.#openMessage((message) => {
      this.#structure = message;
    });
  }

  *scan(): Scan<MessageStructure> {
    let [lastLine, lastPart] = [LINES_A_TURN, PARTS_A_TURN];
    while (this.#position < this.#sizeBytes) {
      if (this.#lineFeeds >= lastLine || this.#partCount >= lastPart) {
        [lastLine, lastPart] = [this.#lineFeeds + LINES_A_TURN, this.#partCount + PARTS_A_TURN];
        yield;
      }
      if (this.#position >= this.#lastLineStart) yield* this.#moveWindow();
      const found = this.#scanLines(lastLine);
      if (found === 'empty line') yield* this.#finishHeader(this.#position);
      else if (found === 'long line') yield* this.#passLine();
      else if (found !== undefined) yield* this.#takeDelimiter(found);
    }
    yield* this.#finishPending(this.#sizeBytes);
    while (this.#frames.length > 0) this.#closePart(this.#sizeBytes, this.#sizeBytes);
    return present(this.#structure, 'The scan ends with the root part attached');
  }

  get #windowEnd(): number {
    return this.#windowStart + this.#window.length;
  }

  /** A line that starts here or later may not be sufficiently inside the window. */
  get #lastLineStart(): number {
    return this.#windowEnd === this.#sizeBytes ? this.#sizeBytes : this.#windowEnd - DELIMITER_BYTES;
  }

  *#moveWindow(): Scan<void> {
    const start = Math.max(0, this.#position - BEFORE_LINE_BYTES);
    const end = Math.min(this.#sizeBytes, start + this.#windowBytes + MARGIN_BYTES);
    this.#window = yield { start, end, isWindow: true };
    this.#windowStart = start;
    assert(this.#windowEnd === end, 'The window has the requested length');
  }

  /**
   * Advances to the next delimiter, or to the empty line after a header. It stops after an empty line, before a
   * delimiter, and inside a line that does not end in the window. Undefined if it has stopped at any other line.
   */
  #scanLines(lastLine: number): Delimiter | 'empty line' | 'long line' | undefined {
    const [bytes, start] = [this.#window, this.#windowStart];
    const controls = new ControlBytes(bytes);
    const inHeader = this.#pending !== undefined;
    const inMultipart = !this.#boundaries.isEmpty;
    const stop = this.#lastLineStart - start;
    let index = this.#position - start;
    let nextLeap = inHeader ? stop : index + NO_LEAP_BYTES;
    while (index < stop && this.#lineFeeds < lastLine) {
      if (index >= nextLeap) {
        const lineStart = lineWithDashes(
          bytes.subarray(index, Math.min(stop - 1, index + this.#windowBytes)),
          inMultipart,
        );
        this.#lineFeeds += controls.countLineFeeds(index, index + lineStart);
        index += lineStart;
        nextLeap = index + NO_LEAP_BYTES;
      }
      const first = bytes[index];
      if (inHeader && (first === LF || (first === CR && bytes[index + 1] === LF))) {
        this.#position = start + index + (first === LF ? 1 : 2);
        this.#lineFeeds += 1;
        return 'empty line';
      }
      if (inMultipart && first === DASH && bytes[index + 1] === DASH) {
        const delimiter = this.#delimiterAt(index);
        if (delimiter !== undefined) return delimiter;
      }
      const lineFeed = first === LF ? index : controls.nextLineFeed(index + 1);
      if (lineFeed === -1) {
        this.#position = this.#windowEnd;
        return 'long line';
      }
      this.#lineFeeds += 1;
      index = lineFeed + 1;
    }
    this.#position = start + index;
    return undefined;
  }

  /** Advances from the middle of a line to the next line, through as many windows as needed. */
  *#passLine(): Scan<void> {
    while (this.#position < this.#sizeBytes) {
      if (this.#position >= this.#windowEnd) yield* this.#moveWindow();
      const lineFeed = this.#window.indexOf(LF, this.#position - this.#windowStart);
      this.#position = lineFeed === -1 ? this.#windowEnd : this.#windowStart + lineFeed + 1;
      if (lineFeed === -1) continue;
      this.#lineFeeds += 1;
      return;
    }
  }

  /** `index` is an offset in the window. */
  #delimiterAt(index: number): Delimiter | undefined {
    const [bytes, start] = [this.#window, this.#windowStart];
    const found = this.#boundaries.find(bytes, index + 2);
    if (found === undefined) return undefined;
    const close = bytes[found.end] === DASH && bytes[found.end + 1] === DASH;
    const lineStart = start + index;
    // A delimiter at the very start of a message has no line end before it.
    const contentEnd = Math.max(0, lineStart - (bytes[index - 2] === CR ? 2 : 1));
    return { frame: found.owner, close, lineStart, contentEnd, boundaryEnd: start + found.end };
  }

  *#takeDelimiter({ frame, close, lineStart, contentEnd, boundaryEnd }: Delimiter): Scan<void> {
    this.#position = lineStart;
    yield* this.#finishPending(lineStart);
    while (this.#frames.at(-1) !== frame) this.#closePart(contentEnd, lineStart);
    this.#position = boundaryEnd;
    yield* this.#passLine();
    if (close) this.#forgetBoundary(frame);
    else this.#openChild(frame, this.#position);
  }

  #openMessage(attach: (structure: MessageStructure) => void): void {
    this.#partCount += 1;
    this.#pending = {
      headerStart: this.#position,
      fallback: PLAIN_TEXT,
      attach: (root, envelope) => attach({ envelope: envelope(), root }),
    };
  }

  #openChild(frame: Frame, headerStart: number): void {
    const { children, subtype } = frame.part;
    // The first child was counted with its multipart.
    if (children.length > 0) this.#partCount += 1;
    // The last part within the limit takes the rest of the message, so that every byte is in the tree.
    if (this.#partCount === MAX_PARTS) this.#boundaries.clear();
    this.#pending = {
      headerStart,
      fallback: subtype === 'digest' ? EMBEDDED_MESSAGE : PLAIN_TEXT,
      attach: (part) => children.push(part),
    };
  }

  /** Ends a header that lacks its empty line, because a delimiter or the end of the message came first. */
  *#finishPending(headerEnd: number): Scan<void> {
    while (this.#pending !== undefined) yield* this.#finishHeader(headerEnd);
  }

  *#finishHeader(headerEnd: number): Scan<void> {
    const { headerStart: start, fallback, attach } = present(this.#pending, 'A header is being read');
    this.#pending = undefined;
    const end = Math.min(headerEnd, start + MAX_HEADER_BYTES);
    const header =
      start >= this.#windowStart
        ? this.#window.subarray(start - this.#windowStart, end - this.#windowStart)
        : yield { start, end, isWindow: false };
    const fields = yield* findFieldsInSteps(header, READ_FIELDS);
    const part = newPart(readPartFields(header, fields, fallback), start, headerEnd);
    const frame: Frame = { part, boundary: undefined, lineFeedsBeforeBody: this.#lineFeeds };
    this.#frames.push(frame);
    attach(part, () => readEnvelope(header, fields));
    if (this.#partCount === MAX_PARTS) makeOpaque(part);
    else if (isContainer(part) || (this.#opensGlobal && isGlobal(part))) this.#enterContainer(frame);
  }

  #enterContainer(frame: Frame): void {
    const { part } = frame;
    // Two more parts must fit: the inner one and, if it is the last within the limit, one for the rest of the message.
    if (this.#frames.length >= MAX_PART_DEPTH || this.#partCount + 2 > MAX_PARTS) makeOpaque(part);
    else if (part.type === 'multipart') {
      this.#partCount += 1;
      this.#rememberBoundary(frame);
    } else {
      this.#openMessage((message) => {
        part.message = message;
      });
    }
  }

  #rememberBoundary(frame: Frame): void {
    const boundary = withoutBlanksBehind(parameterBytes(frame.part.parameters, 'boundary'));
    if (boundary.length === 0 || boundary.length > MAX_BOUNDARY_BYTES) return;
    frame.boundary = boundary;
    this.#boundaries.open(boundary, frame);
  }

  /** Frames end from the top of the stack, so of equal boundaries the last one is this frame's. */
  #forgetBoundary(frame: Frame): void {
    if (frame.boundary !== undefined) this.#boundaries.close(frame.boundary);
    frame.boundary = undefined;
  }

  /**
   * Closes the innermost part. `lineStart` is the start of the line that ends it, and `contentEnd` is before the
   * preceding line end.
   */
  #closePart(contentEnd: number, lineStart: number): void {
    const frame = present(this.#frames.pop(), 'A part is open');
    const { part } = frame;
    this.#forgetBoundary(frame);
    const innermost = part.message?.root ?? part.children.at(-1);
    // An empty line directly before the delimiter belongs to the header, so no line end is left to subtract.
    part.bodyEnd = Math.max(part.bodyStart, contentEnd, innermost?.bodyEnd ?? 0);
    part.sizeBytes = part.bodyEnd - part.bodyStart;
    part.lines = this.#lineFeeds - frame.lineFeedsBeforeBody - (part.bodyEnd < lineStart ? 1 : 0);
    if (part.type === 'multipart' && part.children.length === 0) part.children.push(impliedChild(part));
  }
}

/** The start of the first line in `lines` that may be a delimiter, or else of the last line. */
function lineWithDashes(lines: Buffer, inMultipart: boolean): number {
  const dashes = inMultipart ? lines.indexOf(TWO_DASHES) : -1;
  return lines.lastIndexOf(LF, dashes) + 1;
}

/** RFC 2046 5.1.1: a boundary does not end in a blank, whatever its parameter says. */
function withoutBlanksBehind(boundary: Buffer): Buffer {
  let end = boundary.length;
  while (end > 0 && (boundary[end - 1] as number) <= 0x20) end -= 1;
  return boundary.subarray(0, end);
}

function isContainer(part: Part): boolean {
  return part.type === 'multipart' || (part.type === 'message' && part.subtype === 'rfc822');
}

function isGlobal(part: Part): boolean {
  return part.type === 'message' && part.subtype === 'global';
}

function makeOpaque(part: PartDraft): void {
  part.type = 'application';
  part.subtype = 'octet-stream';
  part.parameters = [];
}

function newPart(fields: PartFields, headerStart: number, headerEnd: number): PartDraft {
  return {
    type: fields.type,
    subtype: fields.subtype,
    parameters: fields.parameters,
    id: fields.id,
    description: fields.description,
    encoding: fields.encoding,
    disposition: fields.disposition,
    languages: fields.languages,
    location: fields.location,
    md5: fields.md5,
    headerStart,
    headerEnd,
    bodyStart: headerEnd,
    bodyEnd: headerEnd,
    sizeBytes: 0,
    lines: 0,
    children: [],
    message: null,
  };
}

/**
 * A multipart without any delimiter gets its whole body as one text part. IMAP's grammar has no multipart without
 * parts, and the reader still sees what the sender wrote.
 */
function impliedChild(multipart: Part): Part {
  const { bodyStart, bodyEnd, sizeBytes, lines } = multipart;
  const child = newPart({ ...NO_FIELDS, ...PLAIN_TEXT }, bodyStart, bodyStart);
  return { ...child, bodyEnd, sizeBytes, lines };
}

const NO_FIELDS = {
  id: null,
  description: null,
  encoding: '7bit',
  disposition: null,
  languages: [],
  location: null,
  md5: null,
};
