/** Follows the reader of rtf-body.ts, which decodes the text, and makes HTML of the formatting around it. */
import { MAX_RTF_COLOURS, MAX_RTF_COLUMNS } from '../limits.ts';
import { type CellFormat, escapeHtml, HtmlPage, type Tags, TWIPS_PER_PIXEL } from './html-page.ts';
import { type Picture, PictureReader } from './rtf-pictures.ts';
import {
  blockOf,
  CHARACTER_WORDS,
  clamp,
  depthOf,
  linkTags,
  PARAGRAPH_WORDS,
  runTags,
  type Settings,
} from './rtf-styles.ts';
import type { Font } from './rtf-words.ts';

/** Each method returns the Content-ID by which the HTML shows the picture, if it can. */
export interface PictureStore {
  /** `picture` is undefined if it cannot be read. */
  embedded(picture: Picture | undefined): string | undefined;
  placeholder(index: number): string | undefined;
}

/** A group inherits all of this from the enclosing one. */
interface Group {
  character: Settings;
  paragraph: Settings;
  link?: Tags | undefined;
  /** A 'shape' has a picture among its properties. An 'aside' is a footnote or a text box, inside a paragraph. */
  kind: 'body' | 'aside' | 'marker' | 'colours' | 'shape' | 'picture' | 'skipped';
  /** Row formats in this group belong to a nested table. */
  isNested?: boolean;
}

/** The groups that the reader skips, and that matter here. Word repeats each picture in other groups, as a metafile. */
const PICTURE_GROUPS: ReadonlyMap<string, Group['kind']> = new Map([
  ['pict', 'picture'],
  ['shppict', 'shape'],
  ['sp', 'shape'],
]);
const CHANNELS = ['red', 'green', 'blue'];
const BORDER_STYLE = /^brdr(?:s|th|db|dot|dash\w*|hair|inset|outset|triple)$/;
const ROW_WORD = /^(?:cl|brdr|trowd$|cellx$)/;
const SEMICOLON = 0x3b;
const MAX_MARKER_CHARACTERS = 64;
const MAX_PICTURE_PIXELS = 4_000;

/** Each method can throw Problem('TooLarge'). */
export class RtfFormatter {
  readonly #page: HtmlPage;
  readonly #picture: PictureReader;
  readonly #store: PictureStore;
  readonly #enclosing: Group[] = [];
  readonly #colours: (string | undefined)[] = [];
  #group: Group = { character: {}, paragraph: {}, kind: 'body' };
  #colour: Buffer | undefined;
  #run: { readonly character: Settings; readonly font: Font | undefined; readonly tags: Tags } | undefined;
  /** For a last paragraph without an end mark, whose group is closed by then. */
  #lastParagraph: Settings = {};
  #marker: string | undefined;
  /** The cells of the current outermost row, and of the current nested one. */
  readonly #rows: [CellFormat[], CellFormat[]] = [[], []];
  #cell: CellFormat = {};
  #isCellBorder = false;

  constructor(rtfBytes: number, maxCharacters: number, store: PictureStore) {
    this.#page = new HtmlPage(maxCharacters);
    this.#picture = new PictureReader(rtfBytes);
    this.#store = store;
  }

  finish(): string {
    while (this.#enclosing.length > 0) this.close();
    if (!this.#page.isLineEmpty) this.#endParagraph(this.#lastParagraph);
    return this.#page.finish();
  }

  open(): void {
    this.#enclosing.push(this.#group);
    this.#group = { ...this.#group, kind: this.#group.kind === 'picture' ? 'skipped' : this.#group.kind };
  }

  close(): void {
    const { kind } = this.#group;
    if (kind === 'picture') {
      const picture = this.#picture.take();
      this.#image(this.#store.embedded(picture), picture?.widthTwips);
    }
    this.#group = this.#enclosing.pop() ?? this.#group;
    if (kind === 'aside' && this.#group.kind === 'body') this.#write('] ');
  }

  /** The reader skips the rest of the group that `name` starts. */
  skip(name: string, isShown: boolean): void {
    const kind = isShown ? PICTURE_GROUPS.get(name) : undefined;
    this.#group.kind = name === 'colortbl' ? 'colours' : (kind ?? 'skipped');
  }

  skippedControl(name: string, parameter: number | undefined): void {
    const group = this.#group;
    if (group.kind === 'picture') this.#picture.control(name, parameter);
    else if (group.kind === 'shape' && name === 'pict') group.kind = 'picture';
    else if (group.kind === 'colours' && CHANNELS.includes(name)) {
      this.#colour ??= Buffer.alloc(CHANNELS.length);
      this.#colour[CHANNELS.indexOf(name)] = clamp(parameter ?? 0, 0, 255);
    }
  }

  skippedByte(value: number): void {
    if (this.#group.kind === 'picture') this.#picture.digit(value);
    else if (this.#group.kind === 'colours' && value === SEMICOLON && this.#colours.length < MAX_RTF_COLOURS) {
      this.#colours.push(this.#colour && `#${this.#colour.toString('hex')}`);
      this.#colour = undefined;
    }
  }

  binary(data: Buffer): void {
    if (this.#group.kind === 'picture') this.#picture.binary(data);
  }

  /** The rest of the group is the result of a field. Another field inside a link leaves it a link. */
  link(target: string): void {
    this.#group.link = linkTags(target) ?? this.#group.link;
  }

  placeholder(index: number): void {
    this.#image(this.#store.placeholder(index));
  }

  text(text: string, font: Font | undefined): void {
    const { character, kind } = this.#group;
    if (kind === 'marker') {
      this.#marker = ((this.#marker ?? '') + text).slice(0, MAX_MARKER_CHARACTERS);
      return;
    }
    if (this.#run?.character !== character || this.#run.font !== font)
      this.#run = { character, font, tags: runTags(character, font, this.#colours) };
    if (text !== '') this.#write(escapeHtml(text), this.#run.tags);
  }

  control(name: string, parameter: number | undefined, isHidden: boolean): void {
    const group = this.#group;
    const [property, value = parameter ?? 1] = CHARACTER_WORDS.get(name) ?? PARAGRAPH_WORDS.get(name) ?? [];
    if (property !== undefined) {
      const scope = CHARACTER_WORDS.has(name) ? 'character' : 'paragraph';
      if (group[scope][property] !== value) group[scope] = { ...group[scope], [property]: value };
    } else if (name === 'plain') group.character = {};
    else if (name === 'pard') group.paragraph = {};
    else if (name === 'nesttableprops') group.isNested = true;
    else if (ROW_WORD.test(name)) this.#defineRow(name, parameter ?? 0);
    else if (group.kind === 'body') this.#structure(name, isHidden);
    else if (group.kind === 'aside' && ['par', 'line', 'cell'].includes(name)) this.#write(' ');
  }

  #structure(name: string, isHidden: boolean): void {
    const group = this.#group;
    if (name === 'cell' || name === 'row' || name === 'nestcell' || name === 'nestrow') {
      const depth = name.startsWith('nest') ? Math.max(2, depthOf(group.paragraph)) : 1;
      if (!this.#page.isLineEmpty) this.#endParagraph({ ...group.paragraph, itap: depth });
      if (name.endsWith('cell')) this.#page.endCell(depth);
      else this.#page.endRow(depth, this.#rows[depth === 1 ? 0 : 1]);
      this.#marker = undefined;
    } else if (name === 'listtext' || name === 'pntext') [group.kind, this.#marker] = ['marker', undefined];
    else if (isHidden) return;
    else if (name === 'par' || name === 'sect' || name === 'page') this.#endParagraph(group.paragraph);
    else if (name === 'line') this.#write('<br>', this.#run?.tags);
    else if (name === 'footnote' || name === 'shptxt') {
      this.#write(' [');
      group.kind = 'aside';
    }
  }

  #defineRow(name: string, parameter: number): void {
    const row = this.#rows[this.#group.isNested ? 1 : 0];
    if (name === 'trowd') row.length = 0;
    else if (name === 'cellx' && row.length < MAX_RTF_COLUMNS) row.push({ ...this.#cell, edgeTwips: parameter });
    else if (name === 'clcbpat') this.#cell.background = this.#colours[parameter || -1];
    else if (name === 'clmrg' || name === 'clvmrg') this.#cell.continues = name === 'clmrg' ? 'left' : 'above';
    else if (name.startsWith('clbrdr')) this.#isCellBorder = true;
    else if (this.#isCellBorder && BORDER_STYLE.test(name)) this.#cell.hasBorder = true;
    if (name === 'trowd' || name === 'cellx') [this.#cell, this.#isCellBorder] = [{}, false];
  }

  #endParagraph(paragraph: Settings): void {
    const marker = this.#marker?.trim() ?? (paragraph['ls'] && !this.#page.isLineEmpty ? '' : undefined);
    this.#page.endParagraph(blockOf(paragraph, marker, this.#colours));
    this.#marker = undefined;
  }

  #image(contentId: string | undefined, widthTwips = 0): void {
    if (contentId === undefined) return;
    const pixels = Math.min(Math.round(widthTwips / TWIPS_PER_PIXEL), MAX_PICTURE_PIXELS);
    const width = pixels > 0 ? ` width="${pixels}"` : '';
    this.#write(`<img src="cid:${contentId}"${width} style="max-width:100%">`);
  }

  #write(html: string, run?: Tags): void {
    this.#lastParagraph = this.#group.paragraph;
    this.#page.write(html, run, this.#group.link);
  }
}
