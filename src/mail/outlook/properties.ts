/** Typed access to the properties of an Outlook item (MS-OXCDATA 2.11), whether a PST file or winmail.dat has them. */
import { decodeCharset } from '../message/encoding/charset.ts';
import { ansiCodePage, charsetOf, codePageOfLocale, decodeInferred } from './code-pages.ts';

/** The id of a tagged property, or the result of `named`. */
export type PropertyKey = number | string;

export const propertyTypes = {
  int16: 0x02,
  int32: 0x03,
  float32: 0x04,
  float64: 0x05,
  currency: 0x06,
  floatingTime: 0x07,
  error: 0x0a,
  boolean: 0x0b,
  object: 0x0d,
  int64: 0x14,
  string8: 0x1e,
  unicode: 0x1f,
  time: 0x40,
  guid: 0x48,
  binary: 0x102,
} as const;

/** Added to a type for a property with a list of values. */
export const MULTIPLE_VALUES = 0x1000;

const FIXED_SIZES: ReadonlyMap<number, number> = new Map([
  [propertyTypes.boolean, 1],
  [propertyTypes.int16, 2],
  [propertyTypes.int32, 4],
  [propertyTypes.float32, 4],
  [propertyTypes.error, 4],
  [propertyTypes.float64, 8],
  [propertyTypes.currency, 8],
  [propertyTypes.floatingTime, 8],
  [propertyTypes.int64, 8],
  [propertyTypes.time, 8],
  [propertyTypes.guid, 16],
]);

/** The bytes of one value. Undefined for a type whose values vary in size. */
export function fixedSizeOf(type: number): number | undefined {
  return FIXED_SIZES.get(type);
}

export interface RawProperty {
  /** Without MULTIPLE_VALUES. */
  readonly type: number;
  /** Little-endian, as stored. */
  readonly values: readonly Buffer[];
}

export const propertySets = {
  mapi: '00020328-0000-0000-c000-000000000046',
  publicStrings: '00020329-0000-0000-c000-000000000046',
  internetHeaders: '00020386-0000-0000-c000-000000000046',
  appointment: '00062002-0000-0000-c000-000000000046',
  task: '00062003-0000-0000-c000-000000000046',
  address: '00062004-0000-0000-c000-000000000046',
  common: '00062008-0000-0000-c000-000000000046',
  meeting: '6ed8da90-450b-101b-98da-00aa003f1305',
} as const;

/** The key of a named property. Its id differs from file to file. */
export function named(set: string, name: number | string): string {
  return `${set}/${typeof name === 'number' ? `#${name}` : name}`;
}

/** The text form of a GUID's 16 bytes, whose first three groups are little-endian. */
export function guidText(bytes: Buffer): string {
  const reversed = (start: number, end: number): string =>
    Buffer.from(bytes.subarray(start, end)).reverse().toString('hex');
  return [
    reversed(0, 4),
    reversed(4, 6),
    reversed(6, 8),
    bytes.toString('hex', 8, 10),
    bytes.toString('hex', 10, 16),
  ].join('-');
}

const MESSAGE_CODE_PAGE = 0x3ffd;
const INTERNET_CODE_PAGE = 0x3fde;
const LOCALE = 0x3ff1;
/** From 1601, where a FILETIME begins, to 1970. */
export const FILETIME_EPOCH_MS = 11_644_473_600_000;
/** Outlook stores 1 January 4501, in local time, for "no date". */
const NO_DATE_MS = Date.UTC(4500, 0, 1);

/** A value of another type than the caller expects counts as missing. */
export class Properties {
  readonly #find: (key: PropertyKey) => RawProperty | undefined;
  readonly #inheritedCodePage: () => number | undefined;

  /** `find` may read a file, and throw. `inheritedCodePage` is that of the enclosing item or file. */
  constructor(
    find: (key: PropertyKey) => RawProperty | undefined,
    inheritedCodePage: () => number | undefined = () => undefined,
  ) {
    this.#find = find;
    this.#inheritedCodePage = inheritedCodePage;
  }

  /** The code page of 8-bit strings. */
  codePage(): number | undefined {
    return this.#statedCodePage() ?? codePageOfLocale(this.number(LOCALE)) ?? this.#inheritedCodePage();
  }

  #statedCodePage(): number | undefined {
    return ansiCodePage(this.number(MESSAGE_CODE_PAGE)) ?? ansiCodePage(this.number(INTERNET_CODE_PAGE));
  }

  raw(key: PropertyKey): RawProperty | undefined {
    return this.#find(key);
  }

  /** Undefined also for an empty text. */
  text(key: PropertyKey): string | undefined {
    return this.texts(key)[0] || undefined;
  }

  texts(key: PropertyKey): string[] {
    const { type, values = [] } = this.#find(key) ?? {};
    if (type === propertyTypes.unicode)
      return values.map((value) => beforeNul(value.toString('utf16le')).toWellFormed());
    if (type !== propertyTypes.string8) return [];
    const stated = charsetOf(this.#statedCodePage());
    return values.map((value) =>
      beforeNul(stated === undefined ? decodeInferred(value, this.codePage()) : decodeCharset(value, stated)),
    );
  }

  /** Integers are signed, as in MAPI. */
  number(key: PropertyKey): number | undefined {
    const { type = 0, values: [value] = [] } = this.#find(key) ?? {};
    if (value === undefined || value.length < (fixedSizeOf(type) ?? 0)) return undefined;
    if (type === propertyTypes.boolean) return value.readUInt8();
    if (type === propertyTypes.int16) return value.readInt16LE();
    if (type === propertyTypes.int32) return value.readInt32LE();
    if (type === propertyTypes.int64) return Number(value.readBigInt64LE());
    if (type === propertyTypes.float32) return value.readFloatLE();
    return type === propertyTypes.float64 ? value.readDoubleLE() : undefined;
  }

  flag(key: PropertyKey): boolean {
    return (this.number(key) ?? 0) !== 0;
  }

  /** Since 1970, in UTC. */
  timeMs(key: PropertyKey): number | undefined {
    const { type, values: [value] = [] } = this.#find(key) ?? {};
    if (type !== propertyTypes.time || value === undefined || value.length < 8) return undefined;
    const timeMs = Number(value.readBigUInt64LE() / 10_000n) - FILETIME_EPOCH_MS;
    return timeMs > -FILETIME_EPOCH_MS && timeMs < NO_DATE_MS ? timeMs : undefined;
  }

  bytes(key: PropertyKey): Buffer | undefined {
    return this.bytesList(key)[0];
  }

  bytesList(key: PropertyKey): readonly Buffer[] {
    const property = this.#find(key);
    return property?.type === propertyTypes.binary ? property.values : [];
  }
}

function beforeNul(text: string): string {
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
}
