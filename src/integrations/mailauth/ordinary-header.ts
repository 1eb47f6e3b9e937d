/**
 * Which messages mailauth is given. Its time grows faster than the lines of a header and the addresses of its authors:
 * 250 KB of them take it seconds, while all mail that is to be signed waits for the same thread.
 */
import { findHeaderEnd, parseHeader } from '../../mail/message/header.ts';

const MAX_HEADER_BYTES = 128 * 1024;
const MAX_HEADER_LINES = 4_000;
/** Of all fields together that it reads as addresses. */
const MAX_SENDERS_BYTES = 4 * 1024;
const SENDER_FIELDS: ReadonlySet<string> = new Set(['from', 'return-path']);

export function hasOrdinaryHeader(message: Buffer): boolean {
  const beginning = message.subarray(0, MAX_HEADER_BYTES + 1);
  const header = beginning.subarray(0, findHeaderEnd(beginning));
  if (header.length > MAX_HEADER_BYTES || header.toString('latin1').split('\n').length > MAX_HEADER_LINES) return false;
  const senders = parseHeader(header).filter(({ lowerName }) => SENDER_FIELDS.has(lowerName));
  return senders.reduce((sum, { start, end }) => sum + end - start, 0) <= MAX_SENDERS_BYTES;
}
