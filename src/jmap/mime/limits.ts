/** The bounds of header fields, and of the content of a new email. */
import { KIB, MIB } from '../../base/units.ts';

/** The part of a structured header field that is parsed, and the size of a field in a new email. */
export const MAX_FIELD_BYTES = 128 * KIB;
export const MAX_FIELD_ADDRESSES = 4_000;
export const MAX_FIELD_CHARSETS = 16;

export const draftLimits = {
  parts: 1_000,
  depth: 20,
  /** The header fields of the email and of all its parts. */
  fields: 5_000,
  headerBytes: MIB,
  /** Addresses, ids or URLs in one field. */
  listItems: 2_000,
  /** An address, id, URL or parameter, which cannot be folded and must fit a line of 998 bytes. */
  wordBytes: 900,
} as const;
