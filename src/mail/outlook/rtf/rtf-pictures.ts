/** The pictures of an RTF body (RTF 1.9.1, "Pictures"). */
import { MAX_RTF_PICTURES } from '../limits.ts';
import { hexValue } from './rtf-tokens.ts';

export interface Picture {
  readonly format: string;
  readonly content: Buffer;
}

/** The format, the picture's other control words, and then its length in bytes or its hexadecimal digits. */
const PICTURE =
  /\\(png|jpeg)blip(?:\\(?!bin\d)[a-z]{1,32}-?\d{0,10}|\{\\\*\\blipuid \w{32}\}|\s){1,64}(?:\\bin(\d{1,9}) |([\da-f][\da-f\s]*))/gi;

const FORMATS: ReadonlyMap<string, string> = new Map(
  Object.entries({ pngblip: 'png', jpegblip: 'jpeg', dibitmap: 'bmp', emfblip: 'emf', wmetafile: 'wmf' }),
);
const BITMAP_FILE_HEADER_BYTES = 14;
const BITMAP_INFO_BYTES = 40;
const BIT_FIELDS = 3;

/** Reads one `\pict` group after the other. */
export class PictureReader {
  readonly #rtfBytes: number;
  /** The data of all pictures, which cannot be longer than the RTF. */
  #data: Buffer | undefined;
  #start = 0;
  #end = 0;
  #highDigit = -1;
  #format: string | undefined;
  #widthTwips = 0;
  #scalePercent = 100;

  constructor(rtfBytes: number) {
    this.#rtfBytes = rtfBytes;
  }

  control(name: string, parameter = 0): void {
    if (name === 'picwgoal') this.#widthTwips = parameter;
    else if (name === 'picscalex') this.#scalePercent = parameter;
    else this.#format ??= FORMATS.get(name);
  }

  digit(byte: number): void {
    const value = hexValue(byte);
    if (value < 0) return;
    if (this.#highDigit >= 0) this.#memory()[this.#end++] = this.#highDigit * 16 + value;
    this.#highDigit = this.#highDigit < 0 ? value : -1;
  }

  binary(data: Buffer): void {
    this.#end += data.copy(this.#memory(), this.#end);
  }

  /** Undefined if the picture is empty or has an unknown format. The width is 0 if it is not given. */
  take(): (Picture & { readonly widthTwips: number }) | undefined {
    const [format, data] = [this.#format, this.#memory().subarray(this.#start, this.#end)];
    const widthTwips = (this.#widthTwips * this.#scalePercent) / 100;
    [this.#start, this.#highDigit, this.#format, this.#widthTwips, this.#scalePercent] = [
      this.#end,
      -1,
      undefined,
      0,
      100,
    ];
    const content = format === 'bmp' ? bitmapFile(data) : data;
    return format !== undefined && content?.length ? { format, content, widthTwips } : undefined;
  }

  #memory(): Buffer {
    this.#data ??= Buffer.alloc(this.#rtfBytes);
    return this.#data;
  }
}

/** Adds the file header, which has the position of the pixels after the palette (MS-WMF 2.2.2.9). */
function bitmapFile(bitmap: Buffer): Buffer | undefined {
  if (bitmap.length < BITMAP_INFO_BYTES) return undefined;
  const [infoBytes, bits] = [bitmap.readUInt16LE(0), bitmap.readUInt16LE(14)];
  const masks = infoBytes === BITMAP_INFO_BYTES && bitmap[16] === BIT_FIELDS ? 3 : 0;
  const colours = bitmap.readUInt16LE(32) || (bits <= 8 ? 2 ** bits : 0);
  const file = Buffer.concat([Buffer.from('BM'.padEnd(BITMAP_FILE_HEADER_BYTES, '\0')), bitmap]);
  file.writeUInt32LE(file.length, 2);
  file.writeUInt32LE(BITMAP_FILE_HEADER_BYTES + infoBytes + 4 * (masks + colours), 10);
  return file;
}

/** The PNG and JPEG pictures, for a body that becomes plain text. Undefined if there are too many. */
export function picturesIn(rtf: Buffer): Picture[] | undefined {
  const [text, pattern] = [rtf.toString('latin1'), new RegExp(PICTURE)];
  const pictures: Picture[] = [];
  for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
    if (pictures.length === MAX_RTF_PICTURES) return undefined;
    const [, format = '', sizeBytes = 0, digits] = match;
    const start = pattern.lastIndex;
    pattern.lastIndex += Number(sizeBytes);
    const content = digits ? Buffer.from(digits.replace(/\s+/g, ''), 'hex') : rtf.subarray(start, pattern.lastIndex);
    pictures.push({ format: format.toLowerCase(), content });
  }
  return pictures;
}
