/**
 * Builds HTML from runs of text and the ends of paragraphs, cells and rows. RTF says what a block is only at its end.
 * The result is balanced for calls in any order.
 */
import { Problem } from '../../../base/problem.ts';
import { MAX_RTF_TABLE_DEPTH } from '../limits.ts';
import { TextBuilder } from '../text-builder.ts';

export type Tags = readonly [start: string, end: string];

export interface Block {
  /** With a leading space, or empty. */
  readonly attributes: string;
  /** HTML that precedes its runs. */
  readonly prefix: string;
  /** The number of tables around it. */
  readonly depth: number;
  readonly item: { readonly list: 'ul' | 'ol'; readonly level: number } | undefined;
}

export interface CellFormat {
  /** The position of its right edge. */
  edgeTwips?: number;
  background?: string | undefined;
  hasBorder?: boolean;
  /** The neighbour with which it is merged. */
  continues?: 'left' | 'above';
}

interface Cell extends CellFormat {
  readonly html: string;
  edgeTwips: number;
  rowSpan: number;
}

/** The body or an open table. `html` and `lists` belong to the table's current cell. */
interface Level {
  html: string;
  readonly lists: NonNullable<Block['item']>[];
  cells: string[];
  readonly rows: Cell[][];
}

export const TWIPS_PER_PIXEL = 15;
const DEFAULT_CELL_TWIPS = 2_000;
const NO_TAGS: Tags = ['', ''];
const REFERENCES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

/** Drops control characters other than tabs and line feeds. */
export function escapeHtml(text: string): string {
  return text.replace(/[&<>"]|[^\P{Cc}\t\n]/gu, (character) => REFERENCES[character] ?? '');
}

/** Leaves out the declarations without a value. The values must be safe in an attribute. */
export function styleOf(declarations: Readonly<Record<string, string | false | undefined>>): string {
  const given = Object.entries(declarations).flatMap(([name, value]) => (value ? `${name}:${value}` : []));
  return given.length === 0 ? '' : ` style="${given.join(';')}"`;
}

/** Each method can throw Problem('TooLarge'). */
export class HtmlPage {
  readonly #levels: Level[] = [{ html: '', lists: [], cells: [], rows: [] }];
  #line = new TextBuilder();
  #link = NO_TAGS;
  #run = NO_TAGS;
  #charactersLeft: number;

  constructor(maxCharacters: number) {
    this.#charactersLeft = maxCharacters;
  }

  get isLineEmpty(): boolean {
    return this.#line.length === 0;
  }

  write(html: string, run = NO_TAGS, link = NO_TAGS): void {
    let tags = '';
    if (link[0] !== this.#link[0]) tags = this.#run[1] + this.#link[1] + link[0] + run[0];
    else if (run[0] !== this.#run[0]) tags = this.#run[1] + run[0];
    [this.#link, this.#run] = [link, run];
    this.#line.add(this.#counted(tags + html));
  }

  endParagraph({ attributes, depth, item, prefix }: Block): void {
    this.write(this.isLineEmpty ? '<br>' : '');
    const level = this.#levelAt(depth);
    const start = item ? `${this.#enterList(level, item)}<li` : `${this.#enterList(level)}<div`;
    level.html += this.#counted(`${start}${attributes}>${prefix}`) + this.#line + this.#counted(item ? '' : '</div>');
    this.#line = new TextBuilder();
  }

  endCell(depth: number): void {
    const level = this.#levelAt(depth);
    level.cells.push(level.html + this.#counted(`${this.#enterList(level)}</td>`));
    level.html = '';
  }

  endRow(depth: number, formats: readonly CellFormat[]): void {
    const level = this.#levelAt(depth);
    if (level.html !== '') this.endCell(depth);
    const row: Cell[] = [];
    for (const [index, html] of level.cells.entries()) {
      const [format, left] = [formats[index], row.at(-1)];
      const leftTwips = left?.edgeTwips ?? 0;
      const edgeTwips = Math.max(leftTwips + 1, format?.edgeTwips ?? leftTwips + DEFAULT_CELL_TWIPS);
      if (left && format?.continues === 'left' && html === '</td>') left.edgeTwips = edgeTwips;
      else row.push({ ...format, html, edgeTwips, rowSpan: 1 });
    }
    if (row.length > 0) level.rows.push(row);
    level.cells = [];
  }

  /** The last paragraph must have ended. Tabs and repeated spaces are layout, so they are kept. */
  finish(): string {
    const body = this.#levelAt(0);
    const start = this.#counted('<div style="white-space:pre-wrap">');
    return (start + body.html + this.#counted(`${this.#enterList(body)}</div>`)).toWellFormed();
  }

  /** Ends the deeper tables, and opens the missing ones. */
  #levelAt(wanted: number): Level {
    const levels = this.#levels;
    const depth = Math.min(wanted, MAX_RTF_TABLE_DEPTH);
    while (levels.length <= depth) levels.push({ html: '', lists: [], cells: [], rows: [] });
    while (levels.length > depth + 1) {
      this.endRow(levels.length - 1, []);
      const { rows } = levels.pop() as Level;
      const outer = levels.at(-1) as Level;
      if (rows.length > 0) outer.html += this.#counted(this.#enterList(outer)) + this.#table(rows);
    }
    return levels[depth] as Level;
  }

  /** The tags that precede a list item or, without `item`, any other block. */
  #enterList({ lists }: Level, item?: Block['item']): string {
    let tags = '';
    for (let open = lists.at(-1); open !== undefined; open = lists.at(-1)) {
      if (item && open.level < item.level) break;
      if (item && open.level === item.level && open.list === item.list) return `${tags}</li>`;
      tags += `</li></${lists.pop()?.list}>`;
    }
    if (item) lists.push(item);
    return item ? `${tags}<${item.list} style="margin:0">` : tags;
  }

  /** RTF has no columns, only the edges of each row's cells. */
  #table(rows: readonly Cell[][]): string {
    const above = new Map<number, { readonly cell: Cell; readonly row: number }>();
    for (const [row, cells] of rows.entries()) {
      for (const cell of cells) {
        const first = above.get(cell.edgeTwips);
        const isMerged = first && first.row + first.cell.rowSpan === row && cell.continues === 'above';
        if (isMerged && cell.html === '</td>') [first.cell.rowSpan, cell.rowSpan] = [first.cell.rowSpan + 1, 0];
        else above.set(cell.edgeTwips, { cell, row });
      }
    }
    const edges = [0, ...above.keys()].sort((one, other) => one - other);
    const columns = new Map(edges.map((edge, index) => [edge, index]));
    const widthTwips = edges.at(-1) as number;
    const size = `width:100%;max-width:${Math.ceil(widthTwips / TWIPS_PER_PIXEL)}px`;
    let html = this.#counted(`<table cellpadding="4" style="border-collapse:collapse;${size}">`);
    for (const cells of rows) {
      html += this.#counted('<tr valign="top">');
      for (const [index, { edgeTwips, rowSpan, background, hasBorder, html: content }] of cells.entries()) {
        const leftTwips = cells[index - 1]?.edgeTwips ?? 0;
        const colSpan = (columns.get(edgeTwips) ?? 0) - (columns.get(leftTwips) ?? 0);
        const spans = (colSpan > 1 ? ` colspan="${colSpan}"` : '') + (rowSpan > 1 ? ` rowspan="${rowSpan}"` : '');
        const width = `${Math.round((100 * (edgeTwips - leftTwips)) / widthTwips)}%`;
        const style = styleOf({ width, 'background-color': background, border: hasBorder && '1px solid' });
        if (rowSpan > 0) html += this.#counted(`<td${spans}${style}>`) + content;
      }
      html += this.#counted('</tr>');
    }
    return html + this.#counted('</table>');
  }

  #counted(html: string): string {
    this.#charactersLeft -= html.length;
    if (this.#charactersLeft < 0) throw new Problem('TooLarge', 'it would be too large as HTML');
    return html;
  }
}
