/** Converts between plain text and the editor's HTML. */

/** The part of a DOM node that is needed. */
export interface TextNode {
  readonly nodeName: string;
  readonly nodeValue: string | null;
  readonly childNodes: Iterable<TextNode>;
  getAttribute?(name: string): string | null;
}

const BLOCK = /^(ADDRESS|BLOCKQUOTE|CAPTION|D[DLT]|DIV|H[1-6R]|LI|[OU]L|P|PRE|TABLE|TR)$/;
const NO_MARGIN = /margin-bottom: 0(\.0\d*)?[a-z]*(;|$)|margin: 0[a-z]*( [\w.]+( 0(\.0\d*)?[a-z]*( [\w.]+)?)?)?(;|$)/;
export const QUOTE_STYLE = 'margin: 0 0 0 0.8ex; border-left: 2px solid #9aa7b8; padding-left: 1ex';

export function escapeHtml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
}

export function textToHtml(text: string): string {
  const toBlock = (line: string) => escapeHtml(line.replaceAll('\t', '    ')).replace(/^ | (?= |$)/g, '&nbsp;');
  return text
    .split(/\r\n?|\n/)
    .map((line) => `<div>${toBlock(line) || '<br>'}</div>`)
    .join('');
}

/** Keeps lines, quotes, lists and the targets of links. Browsers bound the depth of a parsed document. */
export function toPlainText(root: TextNode): string {
  return linesOf(root, false).join('\n').replaceAll('\u00a0', ' ').replaceAll('\u200b', '');
}

function linesOf(block: TextNode, isPreformatted: boolean): string[] {
  if (block.nodeName === 'TR') return rowLines(block);
  const lines: string[] = [];
  let pieces: string[] = [];
  let items = Number(block.getAttribute?.('start') ?? 1) - 1 || 0;
  const endLine = (keepsEmpty: boolean): void => {
    const text = isPreformatted ? pieces.join('') : pieces.join('').replace(/ +/g, ' ').replace(/^ | $/g, '');
    if (text !== '' || keepsEmpty) for (const line of text.split('\n')) lines.push(line);
    pieces = [];
  };
  const visit = (node: TextNode): void => {
    const { nodeName, nodeValue } = node;
    if (nodeName === '#text') pieces.push(isPreformatted ? nodeValue! : nodeValue!.replace(/[\t\r\n]/g, ' '));
    else if (nodeName === 'BR') endLine(true);
    else if (BLOCK.test(nodeName)) {
      endLine(false);
      const marker = block.nodeName === 'OL' && nodeName === 'LI' ? `${++items}. ` : '- ';
      for (const line of decorate(node, linesOf(node, isPreformatted || nodeName === 'PRE'), marker)) lines.push(line);
    } else {
      const start = pieces.length;
      for (const child of node.childNodes) visit(child);
      if (nodeName === 'A' || nodeName === 'IMG') pieces.push(annotation(node, pieces.slice(start).join('')));
    }
  };
  for (const child of block.childNodes) visit(child);
  endLine(false);
  return lines;
}

/** Cells with several lines are layout, not data, and follow each other. */
function rowLines(row: TextNode): string[] {
  const cells = [...row.childNodes].filter(({ nodeName }) => nodeName !== '#text').map((cell) => linesOf(cell, false));
  return cells.some((lines) => lines.length > 1)
    ? cells.flat()
    : [
        cells
          .map(([line]) => line)
          .join('\t')
          .trimEnd(),
      ];
}

function decorate(node: TextNode, lines: string[], marker: string): string[] {
  const { nodeName } = node;
  if (nodeName === 'BLOCKQUOTE') return lines.map((line) => (/^(>|$)/.test(line) ? `>${line}` : `> ${line}`));
  if (nodeName === 'LI') return lines.map((line, index) => (index === 0 ? marker : ' '.repeat(marker.length)) + line);
  if (nodeName === 'HR') return ['---'];
  // Outlook writes each line as a paragraph without margins.
  const isSpaced = nodeName === 'P' && !NO_MARGIN.test(node.getAttribute?.('style') ?? '');
  return isSpaced && lines.some((line) => line.trim()) ? [...lines, ''] : lines;
}

function annotation(node: TextNode, text: string): string {
  const [href, alt] = [node.getAttribute?.('href'), node.getAttribute?.('alt')];
  const short = (url: string) => url.trim().replace(/^(https?:\/\/|mailto:)|\/$/g, '');
  if (href) return short(href) === short(text) ? '' : ` <${href}>`;
  return alt ? `[${alt}]` : '';
}

/** Replaces an unchanged signature, or else adds the new one above the quote. Edited text is never removed. */
export function replaceTextSignature(text: string, old: string, next: string): string {
  const quoteAt = text.search(/\n\n(.+\n)?>/);
  const [own, quote] = quoteAt < 0 ? [text, ''] : [text.slice(0, quoteAt), text.slice(quoteAt)];
  const kept = old !== '' && own.endsWith(`\n\n${old}`) ? own.slice(0, -old.length - 2) : own;
  return kept + (next && `\n\n${next}`) + quote;
}

/**
 * What Enter inserts at the cursor of a plain text, and where the cursor goes within that. In a quoted line it opens an
 * unquoted one, and the rest of the line stays quoted. Undefined where an ordinary line break does the same.
 */
export function breakInQuote(text: string, start: number, end: number): { text: string; cursor: number } | undefined {
  const lineStart = text.slice(0, start).lastIndexOf('\n') + 1;
  const marks = /^>[> ]*/.exec(text.slice(lineStart, start))?.[0];
  if (marks === undefined || /^(\n|$)/.test(text.slice(end, end + 1))) return undefined;
  return { text: `\n\n${marks.trimEnd()}${text[end] === ' ' ? '' : ' '}`, cursor: 1 };
}
