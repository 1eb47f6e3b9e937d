/**
 * Folds text for searching, ignoring case, accents, width, ligatures, kinds of quotes and dashes, and line breaks. The
 * message scan and the index share it, so that they always agree. RFC 3501 6.4.4 requires a case-insensitive substring
 * match. That `cafe` finds `café` is what RFC 5051's casemap does too, and what users expect.
 *
 * Accents and word characters are listed by block, not by Unicode property or locale, because the index outlives the
 * program and a newer table must not change the result. Accents are the marks of Latin, Greek and Cyrillic, and the
 * usually omitted vowel points of Hebrew and Arabic. The marks of other scripts are letters, and stay.
 *
 * If you change the result for any text, raise INDEX_VERSION in store/index/index-file.ts.
 */

const ASCII = /^\p{ASCII}*$/u;
const ACCENT_BLOCKS = [
  '\\u0300-\\u036f',
  '\\u1ab0-\\u1aff',
  '\\u1dc0-\\u1dff',
  '\\u20d0-\\u20ff',
  '\\ufe20-\\ufe2f',
  // Hebrew points and accents.
  '\\u0591-\\u05bd\\u05bf\\u05c1\\u05c2\\u05c4\\u05c5\\u05c7',
  // Arabic vowel marks, signs of the Koran, and the stroke that makes a word longer.
  '\\u0610-\\u061a\\u0640\\u064b-\\u065f\\u0670\\u06d6-\\u06dc\\u06df-\\u06e4\\u06e7\\u06e8\\u06ea-\\u06ed\\u08d3-\\u08e1\\u08e3-\\u08ff',
  // Invisible characters: soft hyphens, joiners, direction marks, variation selectors and byte order marks.
  '\\u00ad\\u061c\\u180b-\\u180e\\u200b-\\u200f\\u202a-\\u202e\\u2060-\\u206f\\ufe00-\\ufe0f\\ufeff',
];
const ACCENTS = new RegExp(`[${ACCENT_BLOCKS.join('')}]`, 'g');

/**
 * Characters that Arabic, Persian and Urdu keyboards write differently for the same word or number, by their
 * replacement. They are written as escapes, because they look alike and reverse the line's direction. Letters with
 * hamza or madda are decomposed earlier.
 */
const ARABIC_VARIANTS: ReadonlyMap<string, string> = new Map([
  ...variantsOf('\u064a', '\u0649\u06cc\u06d2'), // yeh: alef maksura, Farsi yeh, yeh barree
  ...variantsOf('\u0643', '\u06a9\u06aa'), // kaf: keheh, swash kaf
  ...variantsOf('\u0647', '\u0629\u06be\u06c1\u06c3\u06d5'), // heh: teh marbuta, doachashmee, both goal forms, ae
  ...variantsOf('\u0627', '\u0671\u0672\u0673'), // alef: with wasla, with wavy hamza
  ...variantsOf(',', '\u060c\u066c'),
  ...variantsOf('.', '\u066b\u06d4'),
  ...variantsOf(';', '\u061b'),
  ...variantsOf('?', '\u061f'),
  ...variantsOf('%', '\u066a'),
  ...Array.from({ length: 10 }, (_, digit) =>
    variantsOf(String(digit), String.fromCharCode(0x660 + digit, 0x6f0 + digit)),
  ).flat(),
]);

function variantsOf(plain: string, variants: string): (readonly [variant: string, plain: string])[] {
  return Array.from(variants, (variant) => [variant, plain]);
}

/** Letters that have no Unicode decomposition. */
const LETTERS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(ARABIC_VARIANTS),
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  ø: 'o',
  đ: 'd',
  ð: 'd',
  ħ: 'h',
  ı: 'i',
  ł: 'l',
  þ: 'th',
  ς: 'σ',
};
const SPECIAL_LETTERS = new RegExp(`[${Object.keys(LETTERS).join('')}]`, 'g');

/** Typographic marks, and the plain ones that a keyboard has. */
const APOSTROPHES = /[\u00b4\u02b9\u02bb-\u02bd\u02c8\u05f3\u2018-\u201b\u2032\u2035\u2039\u203a]/g;
const QUOTES = /[\u00ab\u00bb\u02ba\u05f4\u201c-\u201f\u2033\u2036\u301d-\u301f]/g;
const DASHES = /[\u05be\u2010-\u2015\u2043\u2212]/g;

/**
 * Scripts that write no blanks between words (Chinese, Japanese, Thai, Lao,
 * Burmese, Khmer), with their wide punctuation.
 */
const UNSPACED =
  '\\u0e00-\\u0eff\\u1000-\\u109f\\u1780-\\u17ff\\u2e80-\\u2fdf\\u3001-\\u303f\\u3040-\\u312f\\u31a0-\\u31ff\\u3400-\\u4dbf' +
  '\\u4e00-\\u9fff\\uf900-\\ufaff\\uff01-\\uff0f\\uff1a-\\uff20\\uff3b-\\uff40\\uff5b-\\uff9f';
const BLANKS_IN_UNSPACED = new RegExp(`(^|[${UNSPACED}])\\s+(?=[${UNSPACED}])|([${UNSPACED}])\\s+$`, 'g');
/** Every run of white space other than a single space, which replaces it. */
const BLANKS = / \s+|[^\S ]\s*/g;

/** One character can expand to this many: U+FDFA (UAX #15, on the expansion of NFKD). */
const MOST_GROWTH = 18;
const SLICE_CHARACTERS = 4_096;

/** Idempotent: folding twice gives the same result as folding once. */
export function foldForSearch(text: string): string {
  if (ASCII.test(text)) return text.replace(BLANKS, ' ').toLowerCase();
  // White space is normalised first, because wide punctuation becomes ASCII, and again last, because the characters
  // between two spaces may be gone.
  const joined = withoutLineEnds(text);
  const plain = decomposed(decomposed(withPlainMarks(joined)).toLowerCase());
  const letters = withPlainMarks(plain).replace(SPECIAL_LETTERS, (letter) => LETTERS[letter] ?? letter);
  return withoutLineEnds(letters.normalize('NFC'));
}

/** Whether `text` has at most `limit` characters at any time while it is folded. */
export function foldsWithin(text: string, limit: number): boolean {
  if (text.length * MOST_GROWTH <= limit) return true;
  let length = 0;
  for (let at = 0; at < text.length && length <= limit; at += SLICE_CHARACTERS)
    length += text.slice(at, at + SLICE_CHARACTERS).normalize('NFKD').length;
  return length <= limit;
}

function decomposed(text: string): string {
  return text.normalize('NFKD').replace(ACCENTS, '');
}

function withPlainMarks(text: string): string {
  return text.replace(APOSTROPHES, "'").replace(QUOTES, '"').replace(DASHES, '-');
}

/** A line break stands for a space, except in a script without spaces, where it falls inside a word. */
function withoutLineEnds(text: string): string {
  return text.replace(BLANKS_IN_UNSPACED, '$1$2').replace(BLANKS, ' ');
}
