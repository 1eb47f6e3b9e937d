/**
 * The MIME structure of a message as a tree of byte ranges. One scan from the first byte to the last: the parts that
 * are open stand on a stack, a line that starts with `--` is looked up among their boundaries, and whatever it ends is
 * closed. Nothing is copied or decoded, and no line is visited again, so a message costs time in proportion to its
 * length whatever its author intended.
 *
 * A message is parsed once, when it is accepted, and its structure is stored with it for good. A better parser
 * does not touch what an older one has stored: RFC 3501 2.3.1.1 lets nothing but the flags of a UID change,
 * and clients have kept the old numbers of its parts. Searching reads the bytes anew (search-text.ts), so what
 * a person looks for is found there, too.
 */
import { present } from '../base/assert.ts';
import { BYTES_A_TURN, type GiveWay } from '../base/turns.ts';
import { OpenBoundaries } from './boundaries.ts';
import { ControlBytes } from './control-bytes.ts';
import { ENVELOPE_FIELDS, type Envelope, readEnvelope } from './envelope.ts';
import { FieldNames } from './field-names.ts';
import { findFields } from './header.ts';
import { MAX_BOUNDARY_BYTES, MAX_PART_DEPTH, MAX_PARTS } from './limits.ts';
import { type ContentType, parameterBytes } from './parameters.ts';
import { EMBEDDED_MESSAGE, MIME_FIELDS, type PartFields, PLAIN_TEXT, readPartFields } from './part-fields.ts';

export interface MessageStructure {
  readonly envelope: Envelope;
  /** The message itself: its header is the message's header. */
  readonly root: Part;
}

/** Offsets count from the first byte of the outermost message. headerStart <= headerEnd = bodyStart <= bodyEnd. */
export interface Part extends PartFields {
  readonly headerStart: number;
  /** Behind the empty line, if there is one. */
  readonly headerEnd: number;
  readonly bodyStart: number;
  /** Before the line end that belongs to the delimiter behind the part. */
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
export function parseMessage(bytes: Buffer): MessageStructure {
  const scanner = new StructureScanner(bytes);
  for (;;) {
    const structure = scanner.scanOn();
    if (structure !== undefined) return structure;
  }
}

/** The same, with turns for others in it. */
export async function parseMessageInTurns(bytes: Buffer, giveWay: GiveWay): Promise<MessageStructure> {
  const scanner = new StructureScanner(bytes);
  for (;;) {
    const structure = scanner.scanOn();
    if (structure !== undefined) return structure;
    await giveWay();
  }
}

type PartDraft = { -readonly [Key in keyof Part]: Part[Key] } & { children: Part[] };

/** A part whose header was read and whose end was not. */
interface Frame {
  readonly part: PartDraft;
  /** While delimiters with it are looked for. */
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
  readonly lineEnd: number;
}

const LF = 0x0a;
const CR = 0x0d;
const DASH = 0x2d;
/** As much work as BYTES_A_TURN of usual lines. */
const LINES_A_TURN = 16_384;
const PARTS_A_TURN = 128;
const READ_FIELDS = new FieldNames([...MIME_FIELDS, ...ENVELOPE_FIELDS]);

class StructureScanner {
  readonly #bytes: Buffer;
  readonly #controls: ControlBytes;
  #position = 0;
  /** Line ends before `#position`. */
  #lineFeeds = 0;
  #partCount = 0;
  readonly #frames: Frame[] = [];
  #pending: Pending | undefined;
  readonly #boundaries = new OpenBoundaries<Frame>();

  #structure: MessageStructure | undefined;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#controls = new ControlBytes(bytes);
    this.#openMessage((message) => {
      this.#structure = message;
    });
  }

  /** Goes on for one turn, to the end of a line. Undefined: there is more. */
  scanOn(): MessageStructure | undefined {
    const [turnEnd, lastLine] = [this.#position + BYTES_A_TURN, this.#lineFeeds + LINES_A_TURN];
    const lastPart = this.#partCount + PARTS_A_TURN;
    for (;;) {
      const found = this.#partCount < lastPart ? this.#scanLines(turnEnd, lastLine) : 'turn';
      if (found === 'turn') return undefined;
      if (found === 'end') break;
      if (found === 'empty line') this.#finishHeader(this.#position);
      else this.#takeDelimiter(found);
    }
    this.#finishPending(this.#bytes.length);
    while (this.#frames.length > 0) this.#closePart(this.#bytes.length, this.#bytes.length);
    return present(this.#structure, 'The scan ends with the root part attached');
  }

  /**
   * Moves to the next line that means something: a delimiter, or the empty line behind a header. Stops behind an empty
   * line and before a delimiter.
   */
  #scanLines(turnEnd: number, lastLine: number): Delimiter | 'empty line' | 'turn' | 'end' {
    const bytes = this.#bytes;
    const length = bytes.length;
    const inHeader = this.#pending !== undefined;
    const inMultipart = !this.#boundaries.isEmpty;
    let index = this.#position;
    const stop = Math.min(length, turnEnd);
    while (index < stop && this.#lineFeeds < lastLine) {
      const first = bytes[index];
      if (inHeader && (first === LF || (first === CR && bytes[index + 1] === LF))) {
        this.#position = index + (first === LF ? 1 : 2);
        this.#lineFeeds += 1;
        return 'empty line';
      }
      if (inMultipart && first === DASH && bytes[index + 1] === DASH) {
        const delimiter = this.#delimiterAt(index);
        if (delimiter !== undefined) return delimiter;
      }
      const lineFeed = first === LF ? index : this.#controls.nextLineFeed(index + 1);
      if (lineFeed !== -1) this.#lineFeeds += 1;
      index = lineFeed === -1 ? length : lineFeed + 1;
    }
    this.#position = Math.min(index, length);
    return index < length ? 'turn' : 'end';
  }

  #delimiterAt(lineStart: number): Delimiter | undefined {
    const bytes = this.#bytes;
    const found = this.#boundaries.find(bytes, lineStart + 2);
    if (found === undefined) return undefined;
    const lineFeed = bytes.indexOf(LF, found.end);
    const lineEnd = lineFeed === -1 ? bytes.length : lineFeed + 1;
    const close = bytes[found.end] === DASH && bytes[found.end + 1] === DASH;
    return { frame: found.owner, close, lineStart, lineEnd };
  }

  #takeDelimiter(delimiter: Delimiter): void {
    const { frame, close, lineStart, lineEnd } = delimiter;
    this.#finishPending(lineStart);
    let contentEnd = lineStart;
    // The line end before a delimiter belongs to it. A delimiter at the very start of a message has none.
    if (contentEnd > 0) contentEnd -= this.#bytes[lineStart - 2] === CR ? 2 : 1;
    while (this.#frames.at(-1) !== frame) this.#closePart(contentEnd, lineStart);
    this.#position = lineEnd;
    if (this.#bytes[lineEnd - 1] === LF) this.#lineFeeds += 1;
    if (close) this.#forgetBoundary(frame);
    else this.#openChild(frame, lineEnd);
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
    // The first one was counted with its multipart.
    if (children.length > 0) this.#partCount += 1;
    // The last part that may be takes all that follows, so that every byte of the message is in the tree.
    if (this.#partCount === MAX_PARTS) this.#boundaries.clear();
    this.#pending = {
      headerStart,
      fallback: subtype === 'digest' ? EMBEDDED_MESSAGE : PLAIN_TEXT,
      attach: (part) => children.push(part),
    };
  }

  /** Ends a header that has no empty line behind it: a delimiter or the end of the message came first. */
  #finishPending(headerEnd: number): void {
    while (this.#pending !== undefined) this.#finishHeader(headerEnd);
  }

  #finishHeader(headerEnd: number): void {
    const { headerStart, fallback, attach } = present(this.#pending, 'A header is being read');
    this.#pending = undefined;
    const fields = findFields(this.#bytes, READ_FIELDS, headerStart, headerEnd);
    const part = newPart(readPartFields(this.#bytes, fields, fallback), headerStart, headerEnd);
    const frame: Frame = { part, boundary: undefined, lineFeedsBeforeBody: this.#lineFeeds };
    this.#frames.push(frame);
    attach(part, () => readEnvelope(this.#bytes, fields));
    if (this.#partCount === MAX_PARTS) makeOpaque(part);
    else if (isContainer(part)) this.#enterContainer(frame);
  }

  #enterContainer(frame: Frame): void {
    const { part } = frame;
    // Two are needed: the part inside, and one for the rest of the message if that is the last.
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

  /** Closes the innermost part. `lineStart`: of the line that ended it; `contentEnd`: the same without the line end. */
  #closePart(contentEnd: number, lineStart: number): void {
    const frame = present(this.#frames.pop(), 'A part is open');
    const { part } = frame;
    this.#forgetBoundary(frame);
    const innermost = part.message?.root ?? part.children.at(-1);
    // An empty line right before the delimiter belongs to the header; then nothing is left to take away.
    part.bodyEnd = Math.max(part.bodyStart, contentEnd, innermost?.bodyEnd ?? 0);
    part.sizeBytes = part.bodyEnd - part.bodyStart;
    part.lines = this.#lineFeeds - frame.lineFeedsBeforeBody - (part.bodyEnd < lineStart ? 1 : 0);
    if (part.type === 'multipart' && part.children.length === 0) part.children.push(impliedChild(part));
  }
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
 * A multipart in which no delimiter was found holds its whole body as one text: IMAP's grammar knows no multipart
 * without parts, and a reader sees what the sender wrote.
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
