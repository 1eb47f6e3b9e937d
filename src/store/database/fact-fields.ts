/** The field layouts that all kinds of records share. */
import * as b from '../../base/binary.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { MAX_FLAGS } from '../limits.ts';

/** A kind of record. One that the last release lacks has a `level`, below which the journal refuses it. */
export interface Kind {
  readonly kind: number;
  readonly level?: number;
  readonly fields: b.Fields;
}

/** The facts of a table of kinds, by their type. */
export type FactsOf<K extends Readonly<Record<string, Kind>>> = {
  [T in keyof K]: { readonly type: T } & b.ValuesOf<K[T]['fields']>;
}[keyof K];

export const id = b.varint;
export const deliveryId = b.raw(deliveryLimits.idBytes);
export const optionalString = b.optional(b.string, null);
export const optionalNumber = b.optional(b.varint, null);
export const guid = b.mapped(
  b.raw(16),
  (hex: string) => Buffer.from(hex, 'hex'),
  (bytes) => bytes.toString('hex'),
);

/** A message may be dated before 1970: the sign is in the lowest bit. */
export const date = b.mapped(
  b.varint,
  (dateMs: number) => (dateMs < 0 ? -dateMs * 2 - 1 : dateMs * 2),
  (code) => (code % 2 === 0 ? code / 2 : -(code + 1) / 2),
);

export const uidOrZero = b.checked('a UID', b.varint, (value) => value > MAX_UID && `${value} is above 2^32-1`);
export const uid = b.checked('a UID', uidOrZero, (value) => value === 0 && 'it is 0');

/** The database joins keywords with spaces, so none may be empty or hold one. */
export const flagFields = {
  flags: b.checked('flags', b.varint, (flags) => flags > MAX_FLAGS && `${flags} has bits that do not exist`),
  keywords: b.list(b.checked('a keyword', b.string, (word) => (word === '' || word.includes(' ')) && 'it is no atom')),
};

export const envelopeFields = { deliveryId, acceptedMs: b.varint, sender: b.string, trace: b.string };
/** `structure` is encoded by mail/message/structure/structure-codec.ts. */
export const contentFields = { structure: b.bytes, bytes: b.bytes };
/** The envelope of a message that was originally delivered. */
export const sourceFields = { sender: optionalString, trace: optionalString };
export const appendedFields = { uid, bodyId: id, ...flagFields, internalDateMs: date, ...contentFields };
export type AppendedMessage = b.ValuesOf<typeof appendedFields>;

/** `count` messages with consecutive UIDs from `source` on get consecutive UIDs from `target` on. */
export const uidPairs = b.checked('UID pairs', b.struct({ source: uid, target: uid, count: b.varint }), (pairs) =>
  pairs.count === 0
    ? 'none are there'
    : Math.max(pairs.source, pairs.target) + pairs.count > MAX_UID && 'one is above 2^32-1',
);
export type UidPairs = b.ValueOf<typeof uidPairs>;

export const specialUse = b.oneOf("a folder's special use", [
  null,
  '\\Drafts',
  '\\Sent',
  '\\Trash',
  '\\Junk',
  '\\Archive',
]);

export const newFolder = b.struct({ id, name: b.string, uidValidity: b.u32, specialUse });

export type NewFolder = b.ValueOf<typeof newFolder>;
