/** The bounds of the Email methods. */
import { KIB, MIB } from '../../base/units.ts';

/** The part of a structured header field that is parsed, and the size of a field in a new email. */
export const MAX_FIELD_BYTES = 128 * KIB;
export const MAX_FIELD_ADDRESSES = 4_000;
export const MAX_FIELD_CHARSETS = 16;
/** A longer text is reported as truncated. Its blob has all of it. */
export const MAX_BODY_VALUE_BYTES = 8 * MIB;
export const MAX_BODY_PROPERTIES = 64;
/** Attached messages within one another that a blob id can name. */
export const MAX_BLOB_DEPTH = 8;

/** Per storage group, counted as JSON: the list properties of about 5,000 emails. */
export const SUMMARY_CACHE_BYTES = 3 * MIB;
export const MAX_SUMMARY_BYTES = 16 * KIB;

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

/** A call that destroys more emails is no autosave. */
export const MAX_REPLACED_DRAFTS = 16;
/** The newest emails of a thread that are searched for a later version of a draft. */
export const MAX_VERSION_CANDIDATES = 32;

/** How often an update is planned while other sessions keep changing the same email. */
export const MAX_EDIT_ATTEMPTS = 5;
/** How often a change is repeated for identical messages that the email index had no room for. */
export const MAX_DUPLICATE_ROUNDS = 8;

/** The text of one email that is searched for a snippet. */
export const MAX_SNIPPET_SOURCE_BYTES = 256 * KIB;
/** RFC 8621 5. */
export const MAX_SNIPPET_BYTES = 255;

/** The paths in the update of one email. */
export const MAX_PATCH_PATHS = 1_000;
