/**
 * Declares a binary layout as one value, from which its type, writer and reader are derived, so that they cannot drift
 * apart. A struct's fields are written in declaration order: **that order is the format**. Invalid input throws
 * Problem('Malformed'). Buffers that are read are views of the source, not copies.
 */
import { ByteReader, ByteWriter } from './bytes.ts';
import { Problem } from './problem.ts';

export interface Layout<T> {
  write(this: void, writer: ByteWriter, value: T): unknown;
  read(this: void, reader: ByteReader): T;
}

export type ValueOf<L> = L extends { read(reader: ByteReader): infer T } ? T : never;
export type Fields = Readonly<Record<string, Layout<unknown>>>;
export type ValuesOf<F extends Fields> = { readonly [K in keyof F]: ValueOf<F[K]> };

export const u8: Layout<number> = { write: (to, value) => to.u8(value), read: (from) => from.u8() };
export const u32: Layout<number> = { write: (to, value) => to.u32(value), read: (from) => from.u32() };
export const u64: Layout<number> = { write: (to, value) => to.u64(value), read: (from) => from.u64() };
export const varint: Layout<number> = { write: (to, value) => to.varint(value), read: (from) => from.varint() };
export const string: Layout<string> = { write: (to, text) => to.string(text), read: (from) => from.string() };
export const bytes: Layout<Buffer> = { write: (to, run) => to.bytes(run), read: (from) => from.bytes() };
/** All bytes up to the end, without a length. */
export const rest: Layout<Buffer> = { write: (to, run) => to.raw(run), read: (from) => from.raw(from.remaining) };
export const boolean = oneOf('a boolean', [false, true]);

/** A fixed number of bytes, without a length. */
export function raw(length: number): Layout<Buffer> {
  return { write: (to, run) => to.raw(run), read: (from) => from.raw(length) };
}

export function malformed(what: string, state: string): Problem {
  return new Problem('Malformed', `Cannot read ${what}: ${state}`);
}

/** One byte: the value's index in `values`. New values may only be appended. */
export function oneOf<const T>(what: string, values: readonly T[]): Layout<T> {
  const valueAt = (code: number): T => {
    if (code >= values.length) throw malformed(what, `${code} is unknown here`);
    return values[code] as T;
  };
  return mapped(u8, (value: T) => values.indexOf(value), valueAt);
}

/** Stores a value as another type. `loaded` may throw to reject it. */
export function mapped<S, T>(inner: Layout<S>, stored: (value: T) => S, loaded: (value: S) => T): Layout<T> {
  return { write: (to, value) => inner.write(to, stored(value)), read: (from) => loaded(inner.read(from)) };
}

/** Validates what is read. `faultOf` returns the error text, or false. */
export function checked<T>(what: string, inner: Layout<T>, faultOf: (value: T) => string | false): Layout<T> {
  const read = (from: ByteReader): T => {
    const value = inner.read(from);
    const fault = faultOf(value);
    if (fault !== false) throw malformed(what, fault);
    return value;
  };
  return { write: inner.write, read };
}

/** A boolean, and the value if it is not `absent`. */
export function optional<T, A extends null | undefined>(inner: Layout<T>, absent: A): Layout<T | A> {
  return {
    write: (to, value) => (value === absent ? to.u8(0) : inner.write(to.u8(1), value as T)),
    read: (from) => (boolean.read(from) ? inner.read(from) : absent),
  };
}

/** A last field that earlier versions do not write. `before` is its value when it is missing. */
export function added<T>(inner: Layout<T>, before: T): Layout<T> {
  return { write: inner.write, read: (from) => (from.remaining > 0 ? inner.read(from) : before) };
}

export function list<T>(item: Layout<T>, maxCount = Number.POSITIVE_INFINITY): Layout<readonly T[]> {
  const write = (to: ByteWriter, items: readonly T[]): void => {
    to.varint(items.length);
    for (const each of items) item.write(to, each);
  };
  const read = (from: ByteReader): T[] => {
    const [count, items] = [from.count(), [] as T[]];
    if (count > maxCount) throw malformed('a list', `${count} items exceed ${maxCount}`);
    while (items.length < count) items.push(item.read(from));
    return items;
  };
  return { write, read };
}

/** `given` holds constant properties that each value gets. They take no bytes. */
export function struct<F extends Fields, const G extends object = object>(
  fields: F,
  given?: G,
): Layout<ValuesOf<F> & G> {
  const entries = Object.entries(fields).map(([name, field]) => ({ name, field }));
  const write = (to: ByteWriter, value: Readonly<Record<string, unknown>>): void => {
    for (const { name, field } of entries) field.write(to, value[name]);
  };
  const read = (from: ByteReader): ValuesOf<F> & G => {
    const value: Record<string, unknown> = { ...given };
    for (const { name, field } of entries) value[name] = field.read(from);
    return value as ValuesOf<F> & G;
  };
  return { write, read };
}

/** One byte that numbers the cases from `first`, then the struct of the case that `value[tag]` names. */
export function union<const Tag extends string, C extends Readonly<Record<string, Fields>>>(
  what: string,
  { tag, first = 0 }: { readonly tag: Tag; readonly first?: number },
  cases: C,
): Layout<{ [N in keyof C]: Readonly<Record<Tag, N>> & ValuesOf<C[N]> }[keyof C]> {
  const names: unknown[] = Object.keys(cases);
  const structs: Layout<unknown>[] = Object.entries(cases).map(([name, fields]) => struct(fields, { [tag]: name }));
  const structAt = (code: number): Layout<unknown> => {
    const known = structs[code - first];
    if (known === undefined) throw malformed(what, `its ${tag} ${code} is unknown here`);
    return known;
  };
  return {
    write(to, value) {
      const code = first + names.indexOf(value[tag]);
      structAt(code).write(to.u8(code), value);
    },
    read: (from) => structAt(from.u8()).read(from) as never,
  };
}

/** `capacityBytes` is the expected size. A good estimate saves copying a long value. */
export function encode<T>(of: Layout<T>, value: NoInfer<T>, capacityBytes = 64): Buffer {
  const writer = new ByteWriter(capacityBytes);
  of.write(writer, value);
  return writer.finish();
}

/** Refuses bytes that follow the last field. */
export function decode<T>(of: Layout<T>, encoded: Uint8Array): T {
  const reader = new ByteReader(encoded);
  const value = of.read(reader);
  reader.end();
  return value;
}

/** Ignores trailing bytes, such as fields that a later version has added. */
export function decodeStart<T>(of: Layout<T>, encoded: Uint8Array): T {
  return of.read(new ByteReader(encoded));
}
