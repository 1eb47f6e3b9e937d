/**
 * The preview text of a message (RFC 8970 3.3). Only the start of its first text parts is read, so it is cheap enough
 * to compute on each request instead of being stored.
 */
import {
  MAX_PREVIEW_CHARACTERS,
  MAX_PREVIEW_HTML_BYTES,
  MAX_PREVIEW_PARTS,
  MAX_PREVIEW_PLAIN_BYTES,
} from '../limits.ts';
import type { MessageBytes } from '../message/message-bytes.ts';
import type { Part } from '../message/mime.ts';
import { isDelSp, textUpTo } from './decoded-text.ts';
import { shownHtmlText } from './html-text.ts';
import { plainText } from './plain-text.ts';

/** Newsletters fill the preview up with characters that have no width. Between letters those have a meaning. */
const BLANKS = /[\s\p{Cc}][\s\p{Cc}\p{Default_Ignorable_Code_Point}]*/gu;
const QUOTED_LINES = /^>.*$/gm;
const ENCRYPTED = '-----BEGIN PGP MESSAGE-----';

/** One line; '' for a message without text. */
export function previewOf(bytes: MessageBytes, root: Part): string {
  for (const part of shownTexts(root).take(MAX_PREVIEW_PARTS)) {
    const text = part.subtype === 'html' ? fromHtml(bytes, part) : fromPlain(bytes, part);
    if (text.startsWith(ENCRYPTED)) return '';
    const characters = Array.from(text.slice(0, 2 * MAX_PREVIEW_CHARACTERS)).slice(0, MAX_PREVIEW_CHARACTERS);
    if (characters.length > 0) return characters.join('').trimEnd().toWellFormed();
  }
  return '';
}

/** In their order, without what is attached. */
export function* shownTexts(root: Part): Generator<Part> {
  const pending = [root];
  for (let part = pending.pop(); part !== undefined; part = pending.pop()) {
    if (part.disposition?.type === 'attachment') continue;
    if (part.type === 'text' && (part.subtype === 'plain' || part.subtype === 'html')) yield part;
    for (const child of part.children.toReversed()) pending.push(child);
  }
}

function fromHtml(bytes: MessageBytes, part: Part): string {
  return oneLine(shownHtmlText(beginning(bytes, part, MAX_PREVIEW_HTML_BYTES)));
}

/** Leaves out quoted lines, unless there is no other text. */
function fromPlain(bytes: MessageBytes, part: Part): string {
  const text = beginning(bytes, part, MAX_PREVIEW_PLAIN_BYTES);
  return oneLine(plainText(text.replace(QUOTED_LINES, ''), isDelSp(part))) || oneLine(plainText(text, isDelSp(part)));
}

function beginning(bytes: MessageBytes, part: Part, maxBytes: number): string {
  return textUpTo(bytes, part, Math.min(part.bodyEnd, part.bodyStart + maxBytes));
}

function oneLine(text: string): string {
  return ` ${text}`.replace(BLANKS, ' ').trim();
}
