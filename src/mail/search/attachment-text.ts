/**
 * The text of a message's attached files, as searches use it. IMAP's SEARCH never does. The formats are read in a
 * separate process (integrations/documents), because any sender chooses their bytes.
 */
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import type { Pieces } from '../../base/pieces.ts';
import { LONG_TEXT_FILE_BYTES } from '../limits.ts';
import { fileNameOf } from '../message/body-parts.ts';
import type { Part } from '../message/mime.ts';
import { foldForSearch } from './search-fold.ts';

export interface AttachmentText {
  /** The folded text in UTF-8, compressed. */
  readonly packed: Uint8Array;
  /** False if a file is damaged, encrypted, too large, only a scan, or in an unknown format. */
  readonly isWhole: boolean;
}

/** What a search has learnt from a message's attachments. */
export interface AttachmentMatches {
  /** For each search text. */
  readonly found: readonly boolean[];
  readonly isWhole: boolean;
}

/**
 * Extracts the text of a whole message's attachments. Throws Problem('SearchFailed') if the extractor cannot be
 * started, and any error from reading the message.
 */
export type Extractor = (message: Pieces) => Promise<AttachmentText>;

export const UNREADABLE: AttachmentText = { packed: new Uint8Array(), isWhole: false };

const TYPES_WITHOUT_TEXT = ['image', 'audio', 'video', 'font'];
/** Signatures, keys, and the part that only announces PGP. */
const SUBTYPES_WITHOUT_TEXT = /-signature$|^pgp-(?:keys|encrypted)$|^applefile$/;
/** Some programs send such files under the type of a text or a picture. */
const DOCUMENT_NAME = /\.(?:pdf|rtf|zip|od[tspg]|(?:doc|xls|ppt)[xm]?)$/i;

/** Whether the part, which is no multipart, may have text that decoded-text.ts does not see. */
export function isAttachedFile(part: Part): boolean {
  const { type, subtype, sizeBytes } = part;
  if (sizeBytes === 0 || type === 'message' || SUBTYPES_WITHOUT_TEXT.test(subtype)) return false;
  if (type !== 'text' && !TYPES_WITHOUT_TEXT.includes(type)) return true;
  const name = fileNameOf(part, () => undefined);
  if (name === undefined) return false;
  return DOCUMENT_NAME.test(name) || (type === 'text' && sizeBytes > LONG_TEXT_FILE_BYTES);
}

/** Decides by the structure alone. The parser's MAX_PART_DEPTH bounds the recursion. */
export function mayHaveAttachedFiles(part: Part): boolean {
  if (part.children.length > 0) return part.children.some(mayHaveAttachedFiles);
  if (part.type !== 'message' || !['rfc822', 'global'].includes(part.subtype)) return isAttachedFile(part);
  const isEncoded = part.encoding === 'base64' || part.encoding === 'quoted-printable';
  return part.message === null || isEncoded || mayHaveAttachedFiles(part.message.root);
}

/** No search text has a NUL, so no phrase matches across two files. */
export function packTexts(foldedTexts: readonly string[]): Uint8Array {
  return foldedTexts.length === 0 ? new Uint8Array() : zstdCompressSync(foldedTexts.join('\0'));
}

export function matchesIn({ packed, isWhole }: AttachmentText, texts: readonly string[]): AttachmentMatches {
  if (packed.length === 0 || texts.length === 0) return { found: texts.map(() => false), isWhole };
  const folded = zstdDecompressSync(packed);
  return { found: texts.map((text) => folded.includes(foldForSearch(text))), isWhole };
}
