/**
 * Converts between a message's HTML and the editor's DOM. Unlike the reader, the editor is part of the page, so
 * sanitised HTML is rebuilt from short lists of tags, attributes and styles: nothing in it can load or be positioned.
 */
import { sanitize } from '../../html/sanitize.ts';
import { contentIdOf } from '../../html/urls.ts';
import type { Body, Identity } from '../draft/draft.ts';
import { replaceTextSignature, textToHtml, toPlainText } from '../draft/plain-text.ts';
import { inlineStyleSheets } from './inline-styles.ts';

const TAGS =
  /^(a|b|big|blockquote|br|caption|code|col|colgroup|d[dlt]|del|div|em|font|h[1-6r]|i|img|ins|li|[ou]l|p|pre|s|small|span|strike|strong|su[bp]|table|tbody|t[dhrt]|tfoot|thead|u)$/;
const OTHER_BLOCKS = /^(address|article|aside|center|details|fieldset|fig.*|footer|header|main|nav|section|summary)$/;
const ATTRIBUTES = /^(alt|v?align|(bg)?color|border|cell.*|(col|row)span|dir|face|height|href|size|start|type|width)$/;
const STYLES =
  /^((background-)?color|border-(collapse|.*-(color|style|radius)|(top|right|bottom|left)-width)|font-(family|size|style|weight)|(line-)?height|list-style-type|(margin|padding)-.*|(max-)?width|text-(align|decoration-line)|vertical-align|white-space(-collapse)?)$/;
/** A transparent pixel. */
const PLACEHOLDER = 'data:image/gif;base64,R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7';

/** The URL of each picture moves to `data-source`. */
export function toFragment(html: string): DocumentFragment {
  const fragment = document.createDocumentFragment();
  const root = sanitize(html);
  inlineStyleSheets(root);
  const body = root.querySelector('body')!;
  copyChildren(body, wrapperFor(body, fragment));
  return fragment;
}

/** The text inherits the font and colours of `body`, which is not copied. */
function wrapperFor({ style }: HTMLElement, fragment: DocumentFragment): ParentNode {
  const wrapper = document.createElement('div');
  copyStyles(style, wrapper, /^(font-|(background-)?color)/);
  return wrapper.style.length === 0 ? fragment : fragment.appendChild(wrapper);
}

function copyChildren(source: Node, target: ParentNode): void {
  for (const child of source.childNodes) {
    if (child instanceof Text) target.append(child.data);
    if (!(child instanceof HTMLElement) || child.localName === 'style') continue;
    if (child.hidden || child.style.display === 'none') continue;
    const copy = copyElement(child);
    copyChildren(child, copy);
    target.append(copy);
  }
}

function copyElement(source: HTMLElement): HTMLElement {
  const { localName, attributes, style } = source;
  const tag = TAGS.test(localName) ? localName : OTHER_BLOCKS.test(localName) ? 'div' : 'span';
  const copy = tag === 'img' ? createPicture(source.getAttribute('src') ?? '') : document.createElement(tag);
  for (const { name, value } of attributes) if (ATTRIBUTES.test(name)) copy.setAttribute(name, value);
  copyStyles(style, copy);
  if (source.matches('blockquote.gmail_quote')) copy.setAttribute('type', 'cite');
  // Squire finds the colours that the toolbar replaces by these classes.
  const onlyStyle = tag === 'span' && copy.style.length === 1 ? copy.style[0] : undefined;
  if (onlyStyle === 'color' || onlyStyle === 'background-color')
    copy.className = onlyStyle === 'color' ? 'color' : 'highlight';
  return copy;
}

function copyStyles(style: CSSStyleDeclaration, target: HTMLElement, wanted = STYLES): void {
  for (const name of style) {
    // Office means black by this, but it is white in a dark theme.
    const value = style.getPropertyValue(name).replace(/^windowtext$/, 'black');
    // With a negative margin a quote could cover the reply.
    const isSafe = STYLES.test(name) && !/^-\d|(?<!rgba?)\(/.test(value);
    if (isSafe && wanted.test(name)) target.style.setProperty(name, value);
  }
}

export function createPicture(url: string): HTMLImageElement {
  const picture = document.createElement('img');
  const cid = contentIdOf(url);
  picture.src = url.startsWith('data:') ? url : PLACEHOLDER;
  picture.dataset['source'] = cid === undefined ? url : `cid:${cid}`;
  picture.alt = '';
  return picture;
}

/** For serialised editor content, in which every picture starts with the attributes of `createPicture`. */
export function restoreSources(html: string): string {
  return html.replace(/<img src="[^"]*" data-source="/g, '<img src="');
}

function bodyOf(fragment: DocumentFragment): Body & { html: string } {
  const root = document.createElement('div');
  root.append(fragment);
  return { html: restoreSources(root.innerHTML), text: toPlainText(root) };
}

/** The result is well-formed, so it can be embedded in other HTML. */
export function cleanBody(html: string): Body & { html: string } {
  return bodyOf(toFragment(html));
}

export function signatureOf({ htmlSignature, textSignature }: Identity): Body & { html: string } {
  return cleanBody(htmlSignature || (textSignature && textToHtml(textSignature)));
}

/** Replaces an unchanged signature, or else adds the new one above the quote. Edited text is never removed. */
export function replaceSignature({ text, html }: Body, from: Identity | undefined, to: Identity): Body {
  const [old, next] = [from ? signatureOf(from) : { text: '', html: '' }, signatureOf(to)];
  if (old.html === next.html) return { text, html };
  if (html === null) return { html, text: replaceTextSignature(text, old.text, next.text) };
  const fragment = toFragment(html);
  const blocks = [...fragment.children];
  const logo = toFragment(old.html).querySelector('img')?.dataset['source'];
  const isOld = (block: Element): boolean =>
    old.text.trim() === ''
      ? logo !== undefined && block.textContent.trim() === '' && block.querySelector('img')?.dataset['source'] === logo
      : toPlainText(block) === `\n${old.text}`;
  const found = blocks.findLast((block) => block.localName !== 'blockquote' && isOld(block));
  const quoteAt = blocks.findIndex(({ localName }) => localName === 'blockquote');
  const signature = toFragment(next.html && `<div><div><br></div>${next.html}</div>`);
  // An empty line and the attribution precede the quote.
  fragment.insertBefore(signature, found ?? blocks[quoteAt - 2] ?? null);
  found?.remove();
  return bodyOf(fragment);
}
