/** What administrators see of a quarantined message: bounded plain text that cannot act on a browser or a terminal. */

import { KIB } from '../../base/units.ts';
import { decodedWords } from '../message/encoding/encoded-word.ts';
import { FieldNames } from '../message/header/field-names.ts';
import { findField, findFields, headerText } from '../message/header/header.ts';
import { decodedParameter } from '../message/header/parameters.ts';
import { headerOf, type MessageBytes } from '../message/message-bytes.ts';
import type { MessageStructure, Part } from '../message/mime.ts';
import { hasTnefPart } from '../outlook/tnef/tnef-part.ts';
import { unpackedView } from '../outlook/tnef/unpacked-view.ts';
import { textUpTo } from '../search/decoded-text.ts';
import { shownHtmlText } from '../search/html-text.ts';
import { shownTexts } from '../search/preview.ts';

const FIELDS = new FieldNames(['from', 'to', 'reply-to']);
const MAX_LINE_CHARACTERS = 500;
const MAX_TEXT_BYTES = 64 * KIB;
const MAX_ATTACHMENTS = 50;
/** A winmail.dat is unpacked in one step, on the thread that serves clients. A larger one is listed as a file. */
const MAX_UNPACKED_BYTES = 2_048 * KIB;
const UNSAFE = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;
const noCharset = (): undefined => undefined;

export function inertLine(text: string): string {
  return inert(text.slice(0, MAX_LINE_CHARACTERS));
}

export function inertField(value: string | null): string {
  return inertLine(decodedWords((value ?? '').slice(0, 4 * MAX_LINE_CHARACTERS), noCharset));
}

export function inertPreview(message: MessageBytes, structure: MessageStructure) {
  const { bytes, root } = withTnefUnpacked(message, structure);
  const header = headerOf(bytes);
  const fields = findFields(header, FIELDS);
  const textOf = (name: string): string => {
    const field = findField(fields, name);
    return inertField(field === undefined ? null : headerText(header, field, 4 * MAX_LINE_CHARACTERS));
  };
  const texts = [...shownTexts(root)];
  // Mail programs show the HTML, and phishing mail can have a harmless plain alternative.
  const shown = texts.find(({ subtype }) => subtype === 'html') ?? texts[0];
  return {
    from: textOf('from'),
    to: textOf('to'),
    replyTo: textOf('reply-to'),
    attachments: attachmentsOf(root, new Set(texts)),
    lines: shown === undefined ? [] : linesOf(bytes, shown),
  };
}

function withTnefUnpacked(message: MessageBytes, structure: MessageStructure): { bytes: MessageBytes; root: Part } {
  if (message.length > MAX_UNPACKED_BYTES || !hasTnefPart(structure.root))
    return { bytes: message, root: structure.root };
  const stored = message.subarray(0, message.length);
  const { root, addedBytes } = unpackedView(stored, structure, () => false);
  return { bytes: Buffer.concat([stored, addedBytes]), root };
}

function linesOf(bytes: MessageBytes, part: Part): readonly string[] {
  const end = Math.min(part.bodyEnd, part.bodyStart + MAX_TEXT_BYTES);
  const text = textUpTo(bytes, part, end);
  const lines = (part.subtype === 'html' ? shownHtmlText(text) : text).trim().split('\n');
  return [...lines.map((line) => inert(line).trimEnd()), ...(end < part.bodyEnd ? ['[The rest is not shown.]'] : [])];
}

function attachmentsOf(root: Part, texts: ReadonlySet<Part>): readonly string[] {
  const parts = [root];
  for (const { children } of parts) parts.push(...children);
  const attached = parts.filter((part) => part.children.length === 0 && !texts.has(part));
  return attached.slice(0, MAX_ATTACHMENTS).map(({ disposition, parameters, type, subtype }) => {
    const name =
      decodedParameter(disposition?.parameters ?? [], 'filename', noCharset) ??
      decodedParameter(parameters, 'name', noCharset);
    return inertLine(`${name ?? 'unnamed'} (${type}/${subtype})`);
  });
}

function inert(text: string): string {
  return text.replace(UNSAFE, ' ').toWellFormed();
}
