/** The strings, numbers and comments of an Excel workbook from 97 to 2003 (MS-XLS). Numbers lose their format. */
import { type FoundText, unreadable } from './found-text.ts';

const RECORD = {
  formula: 0x06,
  password: 0x2f,
  continued: 0x3c,
  shortNumbers: 0xbd,
  strings: 0xfc,
  textBox: 0x1_b6,
  number: 0x2_03,
  label: 0x2_04,
  formulaString: 0x2_07,
  shortNumber: 0x2_7e,
};
const [WIDE, HAS_PHONETICS, HAS_RUNS] = [1, 4, 8];

export function readWorkbook(stream: Buffer, found: FoundText): void {
  for (let at = 0; at + 4 <= stream.length;) {
    const type = stream.readUInt16LE(at);
    if (type === RECORD.password) throw unreadable('it is encrypted');
    const parts: Buffer[] = [];
    do {
      const end = at + 4 + stream.readUInt16LE(at + 2);
      parts.push(stream.subarray(at + 4, end));
      at = end;
    } while (at + 4 <= stream.length && stream.readUInt16LE(at) === RECORD.continued);
    for (const value of valuesOf(type, new RecordReader(parts))) found.add(`\n${value}`);
  }
}

function* valuesOf(type: number, record: RecordReader): Generator<string | number> {
  const { first } = record;
  switch (type) {
    case RECORD.strings:
      for (let left = record.skip(4).number(4); left > 0 && !record.isAtEnd; left--) yield record.string();
      return;
    case RECORD.label:
      return yield record.skip(6).string();
    case RECORD.formulaString:
      return yield record.string();
    case RECORD.textBox:
      return yield record.skip(first.length).characters(first.readUInt16LE(10), 0);
    case RECORD.number:
    case RECORD.formula:
      // The result of a formula that is no number is coded as NaN.
      if (!Number.isNaN(first.readDoubleLE(6))) yield first.readDoubleLE(6);
      return;
    case RECORD.shortNumber:
    case RECORD.shortNumbers:
      for (let at = 6; at + 4 <= first.length; at += 6) yield shortNumber(first.readInt32LE(at));
  }
}

/** RkNumber (MS-XLS 2.5.217): an integer or the top of a double, in hundredths if the lowest bit is set. */
function shortNumber(bits: number): number {
  const double = Buffer.alloc(8);
  double.writeInt32LE(bits & ~3, 4);
  return (bits & 2 ? bits >> 2 : double.readDoubleLE()) / (bits & 1 ? 100 : 1);
}

/** Reads across a record and its continuations. */
class RecordReader {
  readonly first: Buffer;
  readonly #rest: Buffer[];
  #part: Buffer;

  constructor([first = Buffer.alloc(0), ...rest]: readonly Buffer[]) {
    this.first = first;
    this.#part = first;
    this.#rest = rest.reverse();
  }

  get isAtEnd(): boolean {
    return this.#part.length === 0 && this.#rest.length === 0;
  }

  skip(length: number): this {
    for (let left = length; left > 0;) left -= this.#take(left).length;
    return this;
  }

  number(length: number): number {
    return this.#take(length).readUIntLE(0, length);
  }

  /** XLUnicodeRichExtendedString (MS-XLS 2.5.293). */
  string(): string {
    const [count, flags] = [this.number(2), this.number(1)];
    const trailingBytes = (flags & HAS_RUNS ? 4 * this.number(2) : 0) + (flags & HAS_PHONETICS ? this.number(4) : 0);
    const text = this.characters(count, flags);
    this.skip(trailingBytes);
    return text;
  }

  /** Each continuation inside a string begins with the width of its characters. */
  characters(count: number, flags: number): string {
    let text = '';
    for (let isWide = flags & WIDE; text.length < count;) {
      if (this.#part.length === 0) isWide = this.number(1) & WIDE;
      text += this.#take((count - text.length) * (isWide ? 2 : 1)).toString(isWide ? 'utf16le' : 'latin1');
    }
    return text;
  }

  /** Returns fewer bytes at the end of a part. */
  #take(length: number): Buffer {
    if (this.isAtEnd) throw unreadable('a record is cut');
    const part = this.#part.length > 0 ? this.#part : (this.#rest.pop() ?? this.#part);
    this.#part = part.subarray(length);
    return part.subarray(0, length);
  }
}
