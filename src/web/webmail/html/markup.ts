/** Adds the reader's own elements to a message: quotes, links and search highlights. It never parses text as HTML. */
import { t } from '../../parts/texts/message.ts';
import { htmlLimits } from './limits.ts';
import { outlookHistory } from './outlook-history.ts';
import { findLinks, type TextRange, termFinder, textBlocks } from './plain-text.ts';

export function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties: Partial<HTMLElementTagNameMap[Tag]> = {},
): HTMLElementTagNameMap[Tag] {
  return Object.assign(document.createElement(tag), properties);
}

export function renderPlainText(text: string, contentType: string): HTMLElement {
  const root = element('div', { className: 'plain-text' });
  const parents: HTMLElement[] = [root];
  for (const block of textBlocks(text, contentType)) {
    parents.splice(block.depth + 1);
    while (parents.length <= block.depth) {
      const quote = parents.at(-1)!.appendChild(element('blockquote'));
      quote.setAttribute('type', 'cite');
      parents.push(quote);
    }
    parents.at(-1)!.append(element('div', { textContent: `${block.text}\n`, dir: 'auto' }));
  }
  wrapText(root, htmlLimits.links, findLinks, ({ url }) =>
    element('a', { href: url, target: '_blank', rel: 'noopener noreferrer' }),
  );
  return root;
}

export function highlight(root: Element, terms: readonly string[]): void {
  if (terms.length > 0) wrapText(root, htmlLimits.highlights, termFinder(terms), () => element('mark'));
}

function textNodes(root: Element): Text[] {
  const walker = root.ownerDocument.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  const nodes: Text[] = [];
  while (walker.nextNode()) nodes.push(walker.currentNode as Text);
  return nodes.filter((node) => node.parentElement?.localName !== 'style' && node.data.trim() !== '');
}

function wrapText<Found extends TextRange>(
  root: Element,
  limit: number,
  find: (text: string) => Iterable<Found>,
  wrapperOf: (found: Found) => HTMLElement,
): void {
  let count = 0;
  for (const node of textNodes(root)) {
    const { data } = node;
    let offset = 0;
    for (const found of find(data)) {
      if (count++ >= limit) break;
      const wrapper = wrapperOf(found);
      wrapper.textContent = data.slice(found.start, found.end);
      node.before(data.slice(offset, found.start), wrapper);
      offset = found.end;
    }
    node.deleteData(0, offset);
  }
}

const QUOTE = ':is(blockquote[type=cite], blockquote.gmail_quote, .yahoo_quoted, .outlook-quote)';

/** Outlook marks only the headers of the quoted message. Its text follows them. */
function wrapOutlookQuote(root: Element): void {
  const history = outlookHistory(root, QUOTE);
  if (history === undefined) return;
  // In the page's document, the quote's pictures would start to load.
  const quote = Object.assign(root.ownerDocument.createElement('div'), { className: 'outlook-quote' });
  quote.append(history.extractContents());
  history.insertNode(quote);
}

/** Folds long quotes, and the one that ends a reply. `details` needs no script, so it works in the frame. */
export function foldQuotes(root: Element): void {
  wrapOutlookQuote(root);
  const ownText = textNodes(root).filter((node) => !node.parentElement?.closest(QUOTE));
  const lastText = ownText.at(-1);
  if (lastText === undefined) return;
  const quotes = [...root.querySelectorAll(`${QUOTE}:not(${QUOTE} *)`)];
  for (const quote of quotes) {
    const endsReply =
      quote === quotes.at(-1) && lastText.compareDocumentPosition(quote) === Node.DOCUMENT_POSITION_FOLLOWING;
    if (!endsReply && quote.textContent.length <= htmlLimits.openQuoteCharacters) continue;
    const fold = element('details', { className: 'folded-quote', open: quote.querySelector('mark') !== null });
    // It joins the inert document first: in the page's document, the quote's pictures would start to load.
    quote.before(fold);
    fold.append(element('summary', { textContent: t.quotedText }), quote);
  }
}
