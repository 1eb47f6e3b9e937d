/** Finds where Outlook's quoted history starts in a rendered message. */
import { historyStart } from './quoted-headers.ts';

/** Outlook on the web and on phones, and Outlook for Mac. Each reply prefixes the ids of its quote with x_. */
const MARKED = '[id$=divRplyFwdMsg], [id$=OLK_SRC_BODY_SECTION], [id$=mail-editor-reference-message-container]';
const LINE_BREAKING = /^(blockquote|br|div|h[1-6r]|li|p|pre|tr)$/;

interface Line {
  text: string;
  readonly node: Text;
  readonly offset: number;
}

/** From there to the end of the message. Headers within the elements that match `quotes` do not count. */
export function outlookHistory(root: Element, quotes: string): Range | undefined {
  const body = root.querySelector('body') ?? root;
  const marked = [...body.querySelectorAll<HTMLElement>(`${MARKED}, div[style*="border-top"]`)].find(
    (element) => !element.closest(quotes) && (element.matches(MARKED) || hasBoldLabels(element)),
  );
  const lines = linesOf(body, quotes);
  const line = lines[historyStart(lines.map(({ text }) => text))];
  const range = body.ownerDocument.createRange();
  range.selectNodeContents(body);
  if (line) range.setStart(line.node, line.offset);
  if (marked && (!line || range.comparePoint(marked, 0) < 0)) range.setStartBefore(marked);
  if (!line && !marked) return undefined;
  widen(range, body);
  return range;
}

/** Outlook for Windows, in a language whose labels are not listed. */
function hasBoldLabels({ style, firstElementChild, childElementCount }: HTMLElement): boolean {
  if (childElementCount !== 1 || !/^rgb\((225, 225, 225|181, 196, 223)\)$/.test(style.borderTopColor)) return false;
  const labels = [...firstElementChild!.querySelectorAll('b')];
  return labels.filter(({ textContent }) => /[:：]$/.test(textContent.trim())).length >= 3;
}

function linesOf(body: Element, quotes: string): Line[] {
  const isPlain = body.matches('.plain-text');
  const walker = body.ownerDocument.createTreeWalker(body, NodeFilter.SHOW_ELEMENT | NodeFilter.SHOW_TEXT, (node) =>
    node instanceof Element && node.matches(`style, ${quotes}`) ? NodeFilter.FILTER_REJECT : NodeFilter.FILTER_ACCEPT,
  );
  const lines: Line[] = [];
  let isNewLine = true;
  for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
    if (!(node instanceof Text)) {
      isNewLine ||= LINE_BREAKING.test((node as Element).localName);
      continue;
    }
    if (!isPlain && isNewLine && /^[ \t\r\n]*$/.test(node.data)) continue;
    let offset = 0;
    for (const text of isPlain ? node.data.split('\n') : [node.data]) {
      if (isNewLine || offset > 0) lines.push({ text, node, offset });
      else lines.at(-1)!.text += text;
      offset += text.length + 1;
    }
    isNewLine = false;
  }
  return lines;
}

/** Takes in the elements that start here, and a rule above, so that no border stays behind. */
function widen(range: Range, body: Element): void {
  if (range.startContainer instanceof Text && range.startOffset > 0) return;
  let first =
    range.startContainer instanceof Text ? range.startContainer : range.startContainer.childNodes[range.startOffset]!;
  for (;;) {
    const before = first.previousSibling;
    if (before === null && first.parentElement !== body) first = first.parentElement!;
    else if (before && isEmpty(before)) first = before;
    else return range.setStartBefore(first);
  }
}

function isEmpty(node: Node): boolean {
  const hasPicture = node instanceof Element && (node.matches('img') || node.querySelector('img') !== null);
  return !hasPicture && node.textContent?.trim() === '';
}
