/** Makes Enter inside quoted mail start the user's own text, so that it is not sent as the other person's words. */
import type { Squire as Editor } from 'squire-rte/dist/types/Editor.d.ts';

/** A quote that the user adds with the toolbar has no type, and Enter continues it. */
const CITED = 'blockquote[type=cite]';

/** The Enter key, Shift+Enter and the input events of on-screen keyboards all call `splitBlock`. */
export function splitQuotesOnEnter(editor: Editor): void {
  const splitBlock = editor.splitBlock.bind(editor);
  editor.splitBlock = (isLineBreak, range = editor.getSelection()) => {
    const quote = outermostQuote(range.startContainer, editor.getRoot());
    if (quote === undefined) return splitBlock(isLineBreak, range);
    editor.saveUndoState(range);
    range.deleteContents();
    const line = editor.createDefaultBlock();
    splitAround(line, quote, range);
    range.setStart(line, 0);
    range.collapse(true);
    editor.setSelection(range);
    editor._updatePath(range, true);
    line.scrollIntoView({ block: 'nearest' });
    return editor;
  };
}

function elementAt(node: Node): Element | null {
  return node instanceof Element ? node : node.parentElement;
}

function outermostQuote(node: Node, root: Element): Element | undefined {
  return [...root.querySelectorAll(CITED)].find((quote) => quote.contains(node));
}

function splitAround(line: Element, quote: Element, { startContainer, startOffset }: Range): void {
  const rest = new Range();
  rest.setStart(startContainer, startOffset);
  // A split within a row would move its later cells into other columns.
  const row = elementAt(startContainer)?.closest('tr');
  if (row && row.cells.length > 1 && quote.contains(row)) rest.setStartAfter(row);
  const list = elementAt(rest.startContainer)?.closest('ol');
  rest.setEndAfter(quote);
  const second = rest.extractContents().firstElementChild!;
  quote.after(line, second);
  trim(quote, 'lastChild');
  trim(second, 'firstChild');
  const continued = second.querySelector('ol');
  if (list?.isConnected && continued && startsWith(second, continued))
    continued.start = list.start + list.querySelectorAll(':scope > li').length;
}

function startsWith(parent: Element, descendant: Element): boolean {
  const before = new Range();
  before.setStart(parent, 0);
  before.setEndBefore(descendant);
  return before.toString().trim() === '';
}

function isBlank(node: Node): boolean {
  if (node instanceof Element && (node.matches('img, hr') || node.querySelector('img, hr'))) return false;
  return !/[^\s\u200b]/.test(node.textContent ?? '');
}

/** Removes the empty lines and the emptied elements that the split has left at one end. */
function trim(half: Element, end: 'firstChild' | 'lastChild'): void {
  if (isBlank(half)) return half.remove();
  for (let node: Node | null = half; node !== null && node.nodeName !== 'TR'; node = node[end])
    while (node[end] && isBlank(node[end])) node[end].remove();
}
