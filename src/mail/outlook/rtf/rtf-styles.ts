/** The control words that format characters and paragraphs, and their HTML. No value reaches a tag unchecked. */
import { type Block, escapeHtml, styleOf, type Tags } from './html-page.ts';
import type { Font } from './rtf-words.ts';

/** The parameters of the words in effect, by the property that they set. */
export type Settings = Readonly<Record<string, number>>;
/** By their number in the colour table. Undefined is the reader's own colour. */
type Colours = readonly (string | undefined)[];

/** A word sets a property to a fixed value, or else to its parameter. */
type Word = readonly [word: string, readonly [property: string, value?: number | undefined]];

const setting = (property: string, words: string, value?: number) =>
  words.split(' ').map((word): Word => [word, [property, value]]);
const themselves = (words: string) => words.split(' ').flatMap((word) => setting(word, word));

export const CHARACTER_WORDS = new Map([
  ...themselves('b i cf fs caps scaps highlight up dn'),
  ...setting('u', 'ul uld uldash uldashd uldashdd uldb ulhwave ulldash ulth ulthd ulthdash ululdbwave ulw ulwave'),
  ...setting('u', 'ulnone', 0),
  ...setting('s', 'strike striked'),
  ...setting('del', 'deleted'),
  ...setting('ins', 'revised'),
  ...setting('shading', 'cb chcbpat'),
  ...setting('script', 'super', 1),
  ...setting('script', 'sub', -1),
  ...setting('script', 'nosupersub', 0),
]);

const ALIGNMENTS = [undefined, 'center', 'right', 'justify'];

export const PARAGRAPH_WORDS = new Map([
  ...themselves('li fi sb sa cbpat intbl itap ilvl ls rtlpar'),
  ...setting('rtlpar', 'ltrpar', 0),
  ...['ql', 'qc', 'qr', 'qj'].flatMap((word, index) => setting('align', word, index)),
]);

const ELEMENTS = ['b', 'i', 'u', 's', 'ins', 'del'];
const TWIPS_PER_POINT = 20;
/** More would leave no room for the text on a phone. */
const MAX_SPACE_POINTS = 144;
const MAX_FONT_POINTS = 200;
const MAX_LIST_DEPTH = 8;

export function clamp(value: number, lowest: number, highest: number): number {
  return Math.min(Math.max(value, lowest), highest);
}

export function runTags(settings: Settings, font: Font | undefined, colours: Colours): Tags {
  const { cf = -1, highlight, shading, fs, caps, scaps, script, up = 0, dn = 0 } = settings;
  const name = font?.name.replace(/[^\p{L}\p{N} -]/gu, '').trim();
  const style = styleOf({
    'font-family': [name && `'${name}'`, font?.family].filter(Boolean).join(),
    'font-size': fs !== undefined && `${clamp(fs / 2, 1, MAX_FONT_POINTS)}pt`,
    color: colours[cf],
    'background-color': colours[highlight || shading || -1],
    'text-transform': Boolean(caps) && 'uppercase',
    'font-variant': Boolean(scaps) && 'small-caps',
  });
  let [start, end] = style === '' ? ['', ''] : [`<span${style}>`, '</span>'];
  const height = script || up - dn;
  const elements = ELEMENTS.filter((element) => settings[element]);
  if (height !== 0) elements.push(height > 0 ? 'sup' : 'sub');
  for (const element of elements) [start, end] = [`${start}<${element}>`, `</${element}>${end}`];
  return [start, end];
}

/** Undefined for a scheme that could run a script or open a local file. */
export function linkTags(target: string): Tags | undefined {
  const address = /^www\./i.test(target) ? `http://${target}` : target;
  const isSafe = /^(?:https?|ftp|mailto|tel|sms):/i.test(address);
  return isSafe ? [`<a href="${escapeHtml(address)}">`, '</a>'] : undefined;
}

/**
 * `marker` is the bullet or number that the writer has added for readers without lists. A number other than "1.", "2."
 * and so on stays text, in `prefix`, because the message may refer to "3.1" or "(b)".
 */
export function blockOf(settings: Settings, marker: string | undefined, colours: Colours): Block {
  const { li = 0, fi = 0, sb = 0, sa = 0, cbpat, align = 0, ilvl = 0, rtlpar } = settings;
  const points = (twips: number, lowest = 0) => clamp(twips / TWIPS_PER_POINT, lowest, MAX_SPACE_POINTS);
  const length = (twips: number, lowest = 0) => points(twips, lowest) !== 0 && `${points(twips, lowest)}pt`;
  const number = /^(\d{1,9})\.$/.exec(marker ?? '')?.[1];
  const isBullet = /^(?:o|[^\p{L}\p{N}]*|[^\0-\x7f])$/u.test(marker ?? '');
  const prefix = isBullet || number !== undefined ? '' : `${escapeHtml(marker ?? '')} `;
  const style = styleOf({
    'text-align': ALIGNMENTS[align],
    'margin-top': length(sb),
    'margin-bottom': length(sa),
    [rtlpar ? 'margin-right' : 'margin-left']: marker === undefined && length(li),
    'text-indent': marker === undefined ? length(fi, -points(li)) : prefix !== '' && '-1.2em',
    'list-style-type': prefix !== '' && 'none',
    'background-color': colours[cbpat || -1],
  });
  return {
    attributes: (rtlpar ? ' dir="rtl"' : '') + (number === undefined ? '' : ` value="${number}"`) + style,
    depth: depthOf(settings),
    item: marker === undefined ? undefined : { list: isBullet ? 'ul' : 'ol', level: clamp(ilvl, 0, MAX_LIST_DEPTH) },
    prefix,
  };
}

export function depthOf({ itap = 0, intbl }: Settings): number {
  return Math.max(itap, intbl ? 1 : 0);
}
