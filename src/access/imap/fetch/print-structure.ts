/**
 * Prints ENVELOPE and BODYSTRUCTURE (RFC 3501 7.4.2) from the structure that was parsed when the message arrived. The
 * stored fields are copied straight into the response, because clients request them for whole folders.
 *
 * The stored structure has limits that keep records small. An envelope that reached one (an invitation to 1,500
 * recipients) is parsed again from the message, so that "reply to all" misses no recipient.
 */
import { assert } from '../../../base/assert.ts';
import { MAX_ADDRESSES, MAX_PART_DEPTH } from '../../../mail/limits.ts';
import { rawText } from '../../../mail/message/encoding/raw-text.ts';
import { LONG_TEXT_CHARACTERS } from '../../../mail/message/header/envelope.ts';
import type { ByteRange } from '../../../mail/message/section.ts';
import { type PartPlaces, StructureCursor } from '../../../mail/message/structure/structure-cursor.ts';
import { EMPTY_LIST, LIST, SAME_AS_FROM } from '../../../mail/message/structure/structure-words.ts';
import type { KeptStructure } from '../../../store/mail-types.ts';
import type { ResponseBuffer } from '../wire/response-buffer.ts';

/** The encoded envelope of the header in this range. If undefined, the stored one is printed. */
export type WholeEnvelope = (header: ByteRange) => Buffer | undefined;

export function printEnvelope(out: ResponseBuffer, kept: KeptStructure, wholeEnvelope: WholeEnvelope): void {
  new StructurePrinter(out, new StructureCursor(kept.bytes), wholeEnvelope).envelope(0, kept.addedBytes);
  out.cut(out.length - 1);
}

/** `isExtended` = BODYSTRUCTURE, otherwise BODY. */
export function printBody(
  out: ResponseBuffer,
  kept: KeptStructure,
  isExtended: boolean,
  wholeEnvelope: WholeEnvelope,
): void {
  const cursor = new StructureCursor(kept.bytes);
  cursor.skipEnvelope();
  new StructurePrinter(out, cursor, wholeEnvelope, isExtended).part(0, kept.addedBytes);
}

/** A blank follows every value, and a list's last one gives way to its end. */
class StructurePrinter {
  readonly #out: ResponseBuffer;
  readonly #cursor: StructureCursor;
  readonly #wholeEnvelope: WholeEnvelope | undefined;
  readonly #isExtended: boolean;
  /** Something may be missing in the envelope that is printed. */
  #isCutShort = false;
  #depth = 0;

  /** Without `wholeEnvelope`, no envelope counts as cut short. */
  constructor(out: ResponseBuffer, cursor: StructureCursor, wholeEnvelope?: WholeEnvelope, isExtended = false) {
    this.#out = out;
    this.#cursor = cursor;
    this.#wholeEnvelope = wholeEnvelope;
    this.#isExtended = isExtended;
  }

  /** Prints the envelope of the next part, whose header starts at an offset from `origin`. */
  envelope(origin: number, addedBytes: number): void {
    const begin = this.#out.length;
    this.#isCutShort = false;
    this.#out.text('(');
    this.#headerText();
    this.#headerText();
    const ids = this.#cursor.offset;
    this.#cursor.skipTexts(2);
    this.#addressLists();
    const end = this.#cursor.offset;
    this.#cursor.offset = ids;
    this.#headerText();
    this.#headerText();
    this.#cursor.offset = end;
    const whole = this.#isCutShort ? this.#wholeEnvelope?.(this.#headerRange(origin, addedBytes)) : undefined;
    if (whole === undefined) return this.#close();
    this.#out.cut(begin);
    new StructurePrinter(this.#out, new StructureCursor(whole)).envelope(0, 0);
  }

  #headerRange(origin: number, addedBytes: number): ByteRange {
    const { offset } = this.#cursor;
    const start = origin + this.#cursor.varint();
    const end = start + this.#cursor.varint() + addedBytes;
    this.#cursor.offset = offset;
    return { start, end };
  }

  #close(end = ') '): void {
    this.#out.cut(this.#out.length - 1);
    this.#out.text(end);
  }

  #text(isUpper = false): void {
    const { source, start, end } = this.#cursor;
    this.#out.string(source, start, end, isUpper);
    this.#out.text(' ');
  }

  #string(isUpper = false): void {
    assert(this.#cursor.text(), 'A required string is present in the structure');
    this.#text(isUpper);
  }

  #nstring(): void {
    if (this.#cursor.text()) this.#text();
    else this.#out.text('NIL ');
  }

  #headerText(): void {
    if (!this.#cursor.text()) return this.#out.text('NIL ');
    const { source, start, end } = this.#cursor;
    // Bytes are cheaper to count, and there are never more characters.
    if (end - start >= LONG_TEXT_CHARACTERS)
      this.#isCutShort ||= rawText(Buffer.from(source), start, end).length >= LONG_TEXT_CHARACTERS;
    this.#text();
  }

  /** From, Sender, Reply-To, To, Cc, Bcc. The first three are nearly always the same. */
  #addressLists(): void {
    const start = this.#out.length;
    this.#addresses(start, start);
    const end = this.#out.length;
    for (let list = 1; list < 6; list++) this.#addresses(start, end);
  }

  #addresses(authorsStart: number, authorsEnd: number): void {
    const code = this.#cursor.varint();
    if (code === EMPTY_LIST) return this.#out.text('NIL ');
    if (code === SAME_AS_FROM) return this.#out.again(authorsStart, authorsEnd);
    if (code - LIST >= MAX_ADDRESSES) this.#isCutShort = true;
    this.#out.text('(');
    for (let count = code - LIST; count > 0; count--) {
      this.#out.text('(');
      for (let field = 0; field < 4; field++) this.#nstring();
      this.#close(')');
    }
    this.#out.text(') ');
  }

  /** Returns where its body ends. As deep as the message's nesting, which mail/limits.ts bounds. */
  part(origin: number, addedBytes = 0): number {
    assert(this.#depth++ <= MAX_PART_DEPTH, 'A structure is nested at most MAX_PART_DEPTH levels deep');
    const cursor = this.#cursor;
    const bodyStart = origin + cursor.varint() + cursor.varint() + addedBytes;
    const sizeBytes = cursor.varint();
    const lines = cursor.varint();
    const insides = cursor.varint();
    this.#out.text('(');
    if (insides > 1) this.#multipart(insides / 2, bodyStart);
    else this.#leaf({ sizeBytes, lines, bodyStart, isMessage: insides === 1 });
    this.#close(')');
    this.#depth--;
    return bodyStart + sizeBytes;
  }

  #multipart(count: number, bodyStart: number): void {
    const places = this.#cursor.partPlaces();
    for (let [child, origin] = [0, bodyStart]; child < count; child++) origin = this.part(origin);
    this.#out.text(' ');
    this.#from(places.type, () => {
      this.#cursor.skipTexts(1);
      this.#string(true);
      if (this.#isExtended) this.#parameters();
    });
    if (this.#isExtended) this.#commonExtension(places);
  }

  #leaf(part: LeafFacts): void {
    const places = this.#cursor.partPlaces();
    this.#from(places.type, () => {
      this.#string(true);
      this.#string(true);
      this.#parameters();
    });
    this.#from(places.id, () => {
      this.#nstring();
      this.#nstring();
    });
    this.#from(places.encoding, () => this.#encoding());
    this.#number(part.sizeBytes);
    if (part.isMessage) this.#message(part.bodyStart);
    if (part.isMessage || places.isText) this.#number(part.lines);
    if (!this.#isExtended) return;
    this.#from(places.md5, () => this.#nstring());
    this.#commonExtension(places);
  }

  #encoding(): void {
    assert(this.#cursor.text(), 'A part has an encoding');
    if (this.#cursor.start === this.#cursor.end) this.#out.text('"7BIT" ');
    else this.#text(true);
  }

  #message(bodyStart: number): void {
    this.envelope(bodyStart, 0);
    this.part(bodyStart);
    this.#out.text(' ');
  }

  #commonExtension({ disposition, languages, location }: PartPlaces): void {
    this.#from(disposition, () => this.#disposition());
    this.#from(languages, () => this.#languages());
    this.#from(location, () => this.#nstring());
  }

  #disposition(): void {
    if (!this.#cursor.text()) return this.#out.text('NIL ');
    this.#out.text('(');
    this.#text();
    this.#parameters();
    this.#close();
  }

  #languages(): void {
    const count = this.#cursor.count(1);
    if (count === 0) return this.#out.text('NIL ');
    if (count === 1) return this.#string();
    this.#out.text('(');
    for (let index = 0; index < count; index++) this.#string();
    this.#close();
  }

  #parameters(): void {
    const count = this.#cursor.count(2);
    if (count === 0) return this.#out.text('NIL ');
    this.#out.text('(');
    for (let index = 0; index < count; index++) {
      this.#string(true);
      this.#string();
    }
    this.#close();
  }

  #number(value: number): void {
    this.#out.number(value);
    this.#out.text(' ');
  }

  /** The answer has its own order. */
  #from(place: number, print: () => void): void {
    const before = this.#cursor.offset;
    this.#cursor.offset = place;
    print();
    this.#cursor.offset = before;
  }
}

interface LeafFacts {
  readonly sizeBytes: number;
  readonly lines: number;
  readonly bodyStart: number;
  readonly isMessage: boolean;
}
