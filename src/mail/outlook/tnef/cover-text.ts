/**
 * Outlook sends a plain text beside winmail.dat that repeats the body inside. The reader should see it once. But
 * gateways and transport rules add their warnings to that text alone, so nothing that only it says may be lost.
 */

import type { Body } from '../body.ts';
import { htmlAsText } from '../html-as-text.ts';
import { hasAllWords, wordsOf } from '../words.ts';

/** Adds the paragraphs of the cover that the body lacks. */
export function withCover(body: Body, cover: string): Body {
  const { text = '', html, rich } = body;
  const [before, after] = lackedBy(text, cover);
  return {
    ...body,
    text: [...before, text, ...after].join('\n\n'),
    html: html && htmlWithCover(html, cover, rich?.text),
  };
}

/** `richText` has the numbers of list items, which are no text in HTML. */
function htmlWithCover(html: string, cover: string, richText = ''): string {
  const [before, after] = lackedBy(`${htmlAsText(html)}\n${richText}`, cover);
  const [start, end] = [before.map(asHtml).join(''), after.map(asHtml).join('')];
  // An unclosed comment or script would swallow what follows it.
  const isEndShown = end === '' || hasAllWords(htmlAsText(html + end), after.join(' '));
  return isEndShown ? start + html + end : start + end + html;
}

/** The cover's paragraphs that `text` lacks: the leading ones, and the later ones. */
function lackedBy(text: string, cover: string): [string[], string[]] {
  const known = new Set(wordsOf(text));
  const [before, after]: [string[], string[]] = [[], []];
  let added = before;
  for (const paragraph of cover.replaceAll('\r\n', '\n').split(/\n[ \t]*\n/)) {
    const words = wordsOf(paragraph).toArray();
    if (!words.every((word) => known.has(word))) added.push(paragraph.trim());
    else if (words.length > 0) added = after;
  }
  return [before, after];
}

function asHtml(paragraph: string): string {
  return `<p>${paragraph.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('\n', '<br>')}</p>\n`;
}
