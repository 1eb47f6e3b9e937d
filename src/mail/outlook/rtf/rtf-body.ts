/**
 * Reads an RTF body. Outlook wraps HTML and plain text in RTF, and they are unwrapped (MS-OXRTFEX). Any other RTF
 * becomes plain text, with a tab between table cells and each link's target in angle brackets. A formatter
 * can follow the reading, to make HTML of it.
 *
 * A repeated import recognises the messages of version 0.5.0 by the text without options. Do not change it.
 */

import { Problem } from '../../../base/problem.ts';
import { decodeCharset } from '../../message/encoding/charset.ts';
import { charsetOf } from '../code-pages.ts';
import { linkSuffix } from '../html-as-text.ts';
import { MAX_LINK_CHARACTERS, MAX_RTF_DEPTH, MAX_RTF_FONTS } from '../limits.ts';
import { TextBuilder } from '../text-builder.ts';
import type { RtfFormatter } from './rtf-formatter.ts';
import { type RtfListener, readRtfTokens } from './rtf-tokens.ts';
import {
  CHARACTERS,
  DOCUMENT_CODE_PAGES,
  FONT_CODE_PAGES,
  FONT_FAMILIES,
  type Font,
  READ_OPTIONAL_GROUPS,
  SKIPPED_GROUPS,
  SYMBOL_FONTS,
} from './rtf-words.ts';

export interface RtfBody {
  /** What the RTF was made from. `content` is HTML for 'html', and plain text otherwise. */
  readonly source: 'html' | 'text' | 'rtf';
  readonly content: string;
  /** The RTF itself has pictures, which `content` lacks. */
  readonly hasPictures: boolean;
  /** It has hidden text, or text that is deleted by a tracked change. */
  readonly hasUnshownText: boolean;
  /** The number of places that are marked for attachments. */
  readonly placeholders: number;
}

interface ReadOptions {
  readonly omitsDeleted?: boolean;
  readonly formatter?: RtfFormatter | undefined;
}

/**
 * Once the content is longer than `maxCharacters`, nothing more is added. Throws Problem('SourceDamaged' | 'TooLarge'),
 * whose message is a clause about the RTF.
 */
export function readRtf(rtf: Buffer, maxCharacters = Infinity, options: ReadOptions = {}): RtfBody {
  if (rtf.toString('latin1', 0, 5) !== '{\\rtf') throw new Problem('SourceDamaged', 'it is not RTF');
  const reader = new RtfReader(rtf.length, maxCharacters, options);
  readRtfTokens(rtf, reader);
  return reader.finish();
}

interface Field {
  instruction: string;
  hasResult?: boolean;
  /** The start of the text that the field shows. */
  shown: string;
}

/** A group inherits all of this from the enclosing one. */
interface Group {
  destination: 'body' | 'tag' | 'fonts' | 'instruction' | 'none';
  font: Font | undefined;
  /** The characters that follow `\u` for readers without Unicode. */
  fallbackCount: number;
  /** After `\htmlrtf`: added for RTF readers, and not part of the wrapped HTML. */
  isRtfOnly: boolean;
  isHidden: boolean;
  isDeleted: boolean;
  field: Field | undefined;
}

/** Text without any control word between is decoded in pieces of this size. */
const MAX_RUN_BYTES = 262_144;
const MAX_FONT_NAME_CHARACTERS = 64;
/** Word also writes the characters of a symbol font as code points from here. */
const SYMBOLS_START = 0xf000;
/** A link to a file or a share. HTML cannot have it as a link, so it shows the target as the plain text does. */
const PATH = /^(?:file:|\\\\|[a-z]:[\\/])/i;

class RtfReader implements RtfListener {
  readonly #enclosing: Group[] = [];
  readonly #fonts = new Map<number, Font>();
  /** Bytes of text that wait to be decoded together, because a character can have several. */
  readonly #pending: Buffer;
  readonly #content = new TextBuilder();
  readonly #maxCharacters: number;
  readonly #omitsDeleted: boolean;
  readonly #formatter: RtfFormatter | undefined;
  #pendingBytes = 0;
  #isPendingAscii = true;
  #group: Group = {
    destination: 'body',
    font: undefined,
    fallbackCount: 1,
    isRtfOnly: false,
    isHidden: false,
    isDeleted: false,
    field: undefined,
  };
  #source: RtfBody['source'] = 'rtf';
  #hasPictures = false;
  #hasUnshownText = false;
  #placeholders = 0;
  #codePage = 1252;
  #defaultFont = 0;
  #fallbackLeft = 0;
  #isOptional = false;
  /** The tabs of finished cells, which are dropped at the end of a row. */
  #cellEnds = 0;

  constructor(sizeBytes: number, maxCharacters: number, { omitsDeleted = false, formatter }: ReadOptions) {
    this.#omitsDeleted = omitsDeleted;
    this.#formatter = formatter;
    this.#maxCharacters = maxCharacters;
    this.#pending = Buffer.allocUnsafe(Math.min(sizeBytes, MAX_RUN_BYTES));
  }

  finish(): RtfBody {
    this.#flush();
    const content = this.#content.toString().replaceAll('\0', '').toWellFormed();
    const [source, hasUnshownText, placeholders] = [this.#source, this.#hasUnshownText, this.#placeholders];
    return { source, content, hasPictures: this.#hasPictures && source === 'rtf', hasUnshownText, placeholders };
  }

  open(): void {
    this.#endRun();
    if (this.#enclosing.length === MAX_RTF_DEPTH) throw new Problem('TooLarge', 'it is nested too deeply');
    this.#enclosing.push(this.#group);
    this.#group = { ...this.#group };
    this.#formatter?.open();
  }

  close(): boolean {
    this.#endRun();
    const { field } = this.#group;
    this.#group = this.#enclosing.pop() ?? this.#group;
    this.#formatter?.close();
    if (field !== undefined && field !== this.#group.field && this.#source === 'rtf') {
      const target = targetOf(field);
      this.#write(linkSuffix(field.shown, target), PATH.test(target) && field.shown !== '');
    }
    return this.#enclosing.length > 0 && this.#content.length <= this.#maxCharacters;
  }

  byte(value: number): void {
    if (this.#fallbackLeft > 0) this.#fallbackLeft--;
    else if (this.#group.destination !== 'none') {
      if (this.#pendingBytes === this.#pending.length) this.#flush();
      this.#pending[this.#pendingBytes++] = value;
      if (value > 0x7f) this.#isPendingAscii = false;
    } else this.#formatter?.skippedByte(value);
  }

  binary(data: Buffer): void {
    this.#formatter?.binary(data);
  }

  control(name: string, parameter: number | undefined): void {
    if (name === 'pict') this.#hasPictures = true;
    else if (name === 'objattph') this.#placeholders++;
    if (this.#group.destination === 'none') return this.#formatter?.skippedControl(name, parameter);
    if (this.#fallbackLeft > 0) {
      this.#fallbackLeft--;
      return;
    }
    this.#flush();
    const isOptional = this.#isOptional;
    this.#isOptional = name === '*';
    const group = this.#group;
    const isShown = group.destination === 'body' && !group.isHidden;
    if (name === 'htmltag' && this.#source === 'html') group.destination = 'tag';
    else if (name === 'fldinst') group.destination = 'instruction';
    else if (isOptional ? !READ_OPTIONAL_GROUPS.has(name) : SKIPPED_GROUPS.has(name)) {
      group.destination = 'none';
      this.#formatter?.skip(name, isShown && !group.isDeleted);
    } else if (group.destination === 'fonts') this.#defineFont(name, parameter ?? 0);
    else this.#apply(name, parameter);
    if (group.destination !== 'body' || this.#formatter === undefined) return;
    if (name === 'objattph' && isShown && !group.isDeleted) this.#formatter.placeholder(this.#placeholders - 1);
    else if (name === 'fldrslt' && group.field && !group.field.hasResult) {
      group.field.hasResult = true;
      this.#formatter.link(targetOf(group.field) + anchorOf(group.field));
    } else this.#formatter.control(name, parameter, group.isHidden);
  }

  #defineFont(name: string, parameter: number): void {
    const group = this.#group;
    if (name === 'f') {
      group.font = { name: '', codePage: undefined };
      if (this.#fonts.size < MAX_RTF_FONTS) this.#fonts.set(parameter, group.font);
    } else if (group.font !== undefined && name === 'fcharset') group.font.codePage = FONT_CODE_PAGES.get(parameter);
    else if (group.font !== undefined && name === 'cpg') group.font.codePage ??= parameter;
    else if (group.font !== undefined) group.font.family ??= FONT_FAMILIES.get(name);
  }

  #apply(name: string, parameter: number | undefined): void {
    const group = this.#group;
    const character = CHARACTERS.get(name);
    if (character !== undefined) this.#write(character, character !== '\n');
    else if (name === 'f') group.font = this.#fonts.get(parameter ?? 0);
    else if (name === 'htmlrtf') group.isRtfOnly = parameter !== 0 && this.#source === 'html';
    else if (name === 'u') this.#writeCodeUnit((parameter ?? 0) & 0xffff);
    else if (name === 'uc') group.fallbackCount = parameter ?? 1;
    else if (name === 'v') group.isHidden = parameter !== 0 && this.#source === 'rtf';
    else if (name === 'deleted') group.isDeleted = parameter !== 0;
    else if (name === 'plain') [group.font, group.isHidden, group.isDeleted] = [undefined, false, false];
    else if (name === 'field') group.field = { instruction: '', shown: '' };
    else if (name === 'fonttbl') group.destination = 'fonts';
    else if (this.#source === 'rtf' && (name === 'cell' || name === 'nestcell')) this.#cellEnds++;
    else if (this.#source === 'rtf' && (name === 'row' || name === 'nestrow')) {
      this.#cellEnds = 0;
      this.#write('\n', false);
    } else if (this.#enclosing.length === 1 && this.#content.length === 0) this.#readHeader(name, parameter);
  }

  #readHeader(name: string, parameter: number | undefined): void {
    if (name === 'fromhtml') this.#source = 'html';
    else if (name === 'fromtext') this.#source = 'text';
    else if (name === 'deff') this.#defaultFont = parameter ?? 0;
    else if (name === 'ansicpg') this.#codePage = parameter || this.#codePage;
    else this.#codePage = DOCUMENT_CODE_PAGES.get(name) ?? this.#codePage;
  }

  #writeCodeUnit(unit: number): void {
    this.#write(this.#symbols()?.[unit - SYMBOLS_START] ?? String.fromCharCode(unit));
    this.#fallbackLeft = this.#group.fallbackCount;
  }

  #endRun(): void {
    this.#flush();
    this.#fallbackLeft = 0;
    this.#isOptional = false;
  }

  #flush(): void {
    if (this.#pendingBytes === 0) return;
    const symbols = this.#symbols();
    // Tags are in the document's code page, whatever the font (MS-OXRTFEX 2.2.3.2).
    const codePage = (this.#group.destination === 'tag' ? undefined : this.#font()?.codePage) ?? this.#codePage;
    const text =
      this.#isPendingAscii || symbols !== undefined
        ? this.#pending.toString('latin1', 0, this.#pendingBytes)
        : decodeCharset(this.#pending.subarray(0, this.#pendingBytes), charsetOf(codePage));
    this.#pendingBytes = 0;
    this.#isPendingAscii = true;
    this.#write(symbols === undefined ? text : Array.from(text, (own) => symbols[own.charCodeAt(0)] ?? own).join(''));
  }

  #font(): Font | undefined {
    return this.#group.font ?? this.#fonts.get(this.#defaultFont);
  }

  /** Wrapped HTML names its fonts itself. */
  #symbols(): Readonly<Record<number, string>> | undefined {
    const isRead = this.#source === 'rtf' && this.#group.destination === 'body';
    return isRead ? SYMBOL_FONTS.get(this.#font()?.name ?? '') : undefined;
  }

  #write(text: string, isForFormatter = true): void {
    if (this.#content.length > this.#maxCharacters) return;
    const { destination, font, field, isRtfOnly, isHidden, isDeleted } = this.#group;
    if (destination === 'tag') this.#content.add(text);
    else if (destination === 'fonts' && font !== undefined) {
      font.name = (font.name + text.replace(';', '').toLowerCase()).slice(0, MAX_FONT_NAME_CHARACTERS);
    } else if (destination === 'instruction' && field !== undefined) {
      field.instruction = extended(field.instruction, text);
    } else if (destination === 'body' && !isRtfOnly) {
      this.#hasUnshownText ||= isHidden || isDeleted;
      if (isForFormatter && !isHidden) this.#formatter?.text(text, this.#font());
      if (isHidden || (isDeleted && this.#omitsDeleted)) return;
      if (field !== undefined) field.shown = extended(field.shown, text);
      const escaped = this.#source === 'html' ? text.replaceAll('<', '&lt;').replaceAll('>', '&gt;') : text;
      this.#content.add('\t'.repeat(this.#cellEnds) + escaped);
      this.#cellEnds = 0;
    }
  }
}

function targetOf({ instruction }: Field): string {
  const target = /^\s*HYPERLINK\s+(?:"([^"]*)"|([^\s\\]\S*))/i.exec(instruction);
  return target?.[1] ?? target?.[2] ?? '';
}

/** Word writes the part after "#" as an argument of its own. */
function anchorOf({ instruction }: Field): string {
  const anchor = /\\l "([^"]+)"/.exec(instruction)?.[1];
  return anchor === undefined ? '' : `#${anchor}`;
}

function extended(start: string, text: string): string {
  return start + text.slice(0, MAX_LINK_CHARACTERS - start.length);
}
