/** Decodes a file that a person has saved. The console runs this too, so it uses nothing of Node. */

/** What is wrong with the file, as the middle of a sentence: "it is empty". */
export class TextUnreadable extends Error {}

/** The first bytes of .xlsx and .ods files, and of .xls files. */
const WORKBOOKS = ['PK\x03\x04', '\xd0\xcf\x11\xe0'];
/**
 * Excel's plain CSV is in the code page of its machine, and does not say which. Read as Windows-1252, other scripts
 * become rows of accented letters, and most other Latin code pages put signs into words.
 */
const OTHER_CODE_PAGE = /[^\p{ASCII}À-ÖØ-öø-ÿŠšŽžŸºª\u00a0’´–—€§°]|[À-ÿ]{4}|[ÂÃ][^\p{ASCII}]|[a-z][ŠŽ]|\0/u;

/** Accepts UTF-8 and UTF-16, with or without a byte order mark, and Windows-1252. Throws `TextUnreadable`. */
export function textOf(bytes: Uint8Array): string {
  if (WORKBOOKS.includes(String.fromCharCode(...bytes.subarray(0, 4))))
    throw new TextUnreadable('it is a workbook. Save the sheet as CSV from your spreadsheet program');
  try {
    return wideText(bytes) ?? new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch (cause) {
    const western = new TextDecoder('windows-1252').decode(bytes);
    if (!OTHER_CODE_PAGE.test(western)) return western;
    const [readable = ''] = new TextDecoder().decode(bytes).split('\ufffd', 1);
    const line = readable.split('\n').length;
    throw new TextUnreadable(`line ${line} has letters that are not UTF-8. Save the file as UTF-8`, { cause });
  }
}

/** Whether a name looks like "J?rg": an export has written question marks for the letters that its encoding lacks. */
export function hasLostLetters(name: string): boolean {
  return /\?[\p{L}?]/u.test(name) && !name.includes('=');
}

/**
 * For formats that name their own character sets, such as mail: converts UTF-16 to UTF-8, and removes the byte order
 * mark. Other encodings stay as they are.
 */
export function narrowBytes(bytes: Uint8Array): Uint8Array {
  const text = wideText(bytes);
  if (text !== undefined) return new TextEncoder().encode(text);
  return String.fromCharCode(...bytes.subarray(0, 3)) === '\xef\xbb\xbf' ? bytes.subarray(3) : bytes;
}

/** Undefined unless it is UTF-16, which Windows editors write. A character that is cut off at the end is dropped. */
function wideText(bytes: Uint8Array): string | undefined {
  const [first, second] = bytes;
  const isLittle = (first === 0xff && second === 0xfe) || (second === 0 && first !== 0);
  const isBig = (first === 0xfe && second === 0xff) || (first === 0 && second !== 0);
  if (!isLittle && !isBig) return undefined;
  return new TextDecoder(isLittle ? 'utf-16le' : 'utf-16be').decode(bytes, { stream: true });
}
