/** Finds the quotes, flowed paragraphs (RFC 3676), links and search terms in plain text, in linear time. */
import { htmlLimits } from './limits.ts';

/** Consecutive lines with the same quote depth, without their quote marks. */
export interface TextBlock {
  readonly depth: number;
  text: string;
}

export function textBlocks(text: string, contentType: string): TextBlock[] {
  const isFlowed = /;\s*format\s*=\s*"?flowed/i.test(contentType);
  const deletesSpace = /;\s*delsp\s*=\s*"?yes/i.test(contentType);
  const blocks: TextBlock[] = [];
  let followsSoftBreak = false;
  for (const line of text.trimEnd().split(/\r?\n/)) {
    const { depth, content } = withoutQuoteMarks(line, isFlowed);
    const isSignatureMark = content === '-- ';
    const hasSoftBreak = isFlowed && content.endsWith(' ') && !isSignatureMark;
    const shown = hasSoftBreak && deletesSpace ? content.slice(0, -1) : content;
    const last = blocks.at(-1);
    if (last?.depth === depth) last.text += followsSoftBreak && !isSignatureMark ? shown : `\n${shown}`;
    else blocks.push({ depth, text: shown });
    followsSoftBreak = hasSoftBreak;
  }
  return blocks;
}

const FLOWED_MARKS = new RegExp(`^>{0,${htmlLimits.quoteDepth}} ?`);
const FIXED_MARKS = new RegExp(`^(> ?){0,${htmlLimits.quoteDepth}}`);

function withoutQuoteMarks(line: string, isFlowed: boolean) {
  const marks = (isFlowed ? FLOWED_MARKS : FIXED_MARKS).exec(line)?.[0] ?? '';
  return { depth: marks.replaceAll(' ', '').length, content: line.slice(marks.length) };
}

export interface TextRange {
  readonly start: number;
  readonly end: number;
}

const LINK = /\b(https?:\/\/|mailto:|www\.)[^\s<>"]+|(?<![\w.+-])[\w.+-]{1,64}@[a-z\d-]{1,63}\.[a-z\d.-]{2,190}/gi;

export function* findLinks(text: string): Generator<TextRange & { readonly url: string }> {
  for (const { 0: match, 1: prefix, index: start } of text.matchAll(LINK)) {
    const shown = withoutPunctuation(match);
    const scheme = prefix === undefined ? 'mailto:' : prefix.endsWith('.') ? 'https://' : '';
    if (shown.length > (prefix?.length ?? 0)) yield { start, end: start + shown.length, url: scheme + shown };
  }
}

/** A closing parenthesis belongs to the URL only if the URL has opened it. */
function withoutPunctuation(url: string): string {
  let unopened = url.split(')').length - url.split('(').length;
  let end = url.length;
  while (/[.,;:!?'*\]»”“’]/.test(url.charAt(end - 1)) || (url[end - 1] === ')' && unopened-- > 0)) end--;
  return url.slice(0, end);
}

/** Returns a function that finds the terms, in any case and with any white space between a phrase's words. */
export function termFinder(terms: readonly string[]): (text: string) => Iterable<TextRange> {
  const longestFirst = terms.map((term) => term.trim()).sort((a, b) => b.length - a.length);
  const choices = longestFirst.filter(Boolean).map((term) => term.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
  if (choices.length === 0) return () => [];
  const pattern = new RegExp(choices.join('|').replace(/\s+/g, '\\s+'), 'giu');
  return function* (text) {
    for (const { 0: match, index } of text.matchAll(pattern)) yield { start: index, end: index + match.length };
  };
}
