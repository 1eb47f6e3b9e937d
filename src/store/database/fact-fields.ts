/** The fields that facts are made of, as bytes: what every kind of record writes and reads the same way. */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts';
import { Problem } from '../../base/problem.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { MAX_FLAGS } from '../limits.ts';

export function writeList<T>(writer: ByteWriter, items: readonly T[], write: (item: T) => unknown): void {
  writer.varint(items.length);
  for (const item of items) write(item);
}

export function readList<T>(reader: ByteReader, read: () => T): T[] {
  const items: T[] = [];
  for (let left = reader.count(); left > 0; left--) items.push(read());
  return items;
}

/** A message may be dated before 1970: the sign is in the lowest bit. */
export function writeDate(writer: ByteWriter, dateMs: number): ByteWriter {
  return writer.varint(dateMs < 0 ? -dateMs * 2 - 1 : dateMs * 2);
}

export function readDate(reader: ByteReader): number {
  const code = reader.varint();
  return code % 2 === 0 ? code / 2 : -(code + 1) / 2;
}

export function writeBoolean(writer: ByteWriter, value: boolean): void {
  writer.u8(value ? 1 : 0);
}

export function readBoolean(reader: ByteReader): boolean {
  const value = reader.u8();
  if (value > 1) throw new Problem('Malformed', `Cannot read a yes or no: ${value}`);
  return value === 1;
}

export function writeOptionalString(writer: ByteWriter, text: string | null): void {
  writeBoolean(writer, text !== null);
  if (text !== null) writer.string(text);
}

export function readOptionalString(reader: ByteReader): string | null {
  return readBoolean(reader) ? reader.string() : null;
}

export function readUid(reader: ByteReader): number {
  const uid = uidBelowMax(reader.varint());
  if (uid === 0) throw new Problem('Malformed', 'Cannot read a UID: it is 0');
  return uid;
}

export function uidBelowMax(uid: number): number {
  if (uid > MAX_UID) throw new Problem('Malformed', `Cannot read a UID: ${uid} is above 2^32-1`);
  return uid;
}

export function writeFlags(writer: ByteWriter, flags: number, keywords: readonly string[]): void {
  writeList(writer.varint(flags), keywords, (keyword) => writer.string(keyword));
}

export function readFlags(reader: ByteReader): { flags: number; keywords: string[] } {
  const flags = reader.varint();
  if (flags > MAX_FLAGS) throw new Problem('Malformed', `Cannot read flags: ${flags} has bits that do not exist`);
  return { flags, keywords: readList(reader, () => readKeyword(reader)) };
}

/** The database joins keywords with spaces, so none may be empty or hold one. */
function readKeyword(reader: ByteReader): string {
  const keyword = reader.string();
  if (keyword === '' || keyword.includes(' ')) throw new Problem('Malformed', 'Cannot read a keyword: it is no atom');
  return keyword;
}

export interface AppendedMessage {
  readonly uid: number;
  readonly bodyId: number;
  readonly flags: number;
  readonly keywords: readonly string[];
  readonly internalDateMs: number;
  readonly structure: Buffer;
  readonly bytes: Buffer;
}

export function writeAppended(writer: ByteWriter, message: AppendedMessage): void {
  writer.varint(message.uid).varint(message.bodyId);
  writeFlags(writer, message.flags, message.keywords);
  writeDate(writer, message.internalDateMs).bytes(message.structure).bytes(message.bytes);
}

export function readAppended(reader: ByteReader): AppendedMessage {
  return {
    uid: readUid(reader),
    bodyId: reader.varint(),
    ...readFlags(reader),
    internalDateMs: readDate(reader),
    structure: reader.bytes(),
    bytes: reader.bytes(),
  };
}

/** `count` messages with consecutive UIDs from `source` on get consecutive UIDs from `target` on. */
export interface UidPairs {
  readonly source: number;
  readonly target: number;
  readonly count: number;
}

export function writeUidPairs(writer: ByteWriter, pairs: readonly UidPairs[]): void {
  writeList(writer, pairs, (pair) => writer.varint(pair.source).varint(pair.target).varint(pair.count));
}

export function readUidPairs(reader: ByteReader): UidPairs[] {
  return readList(reader, () => {
    const pair = { source: readUid(reader), target: readUid(reader), count: reader.varint() };
    uidBelowMax(pair.source + pair.count);
    uidBelowMax(pair.target + pair.count);
    if (pair.count === 0) throw new Problem('Malformed', 'Cannot read UID pairs: none are there');
    return pair;
  });
}
