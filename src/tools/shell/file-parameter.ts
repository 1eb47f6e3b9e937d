/** Reads a local file whose text is the value of a parameter. */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { isMissing, messageOf, Problem } from '../../base/problem.ts';
import { textOf } from '../../base/text/file-text.ts';

/** The first bytes of .xlsx and .ods files, and of .xls files. */
const WORKBOOKS = [Buffer.from('PK\x03\x04'), Buffer.from('d0cf11e0', 'hex')];

/** Accepts the Unicode encodings and Windows-1252. Problem('FileUnreadable') */
export function fileParameter(name: string, path: string): string {
  try {
    const bytes = readFileSync(path);
    if (WORKBOOKS.some((beginning) => bytes.subarray(0, beginning.length).equals(beginning)))
      throw new Error('it is a workbook. Save the sheet as CSV from your spreadsheet program');
    return westernText(bytes) ?? textOf(bytes);
  } catch (error) {
    const why = isMissing(error) ? 'there is no such file' : messageOf(error);
    throw new Problem('FileUnreadable', `Cannot read ${path} for -${name}: ${why}.`, { cause: error });
  }
}

/**
 * Excel's plain CSV is in the code page of its machine, and does not say which. Read as Windows-1252, other scripts
 * become rows of accented letters, and most other Latin code pages put signs into words: undefined for those.
 */
function westernText(bytes: Buffer): string | undefined {
  if (isUtf8(bytes) || bytes.includes(0)) return undefined;
  const text = new TextDecoder('windows-1252').decode(bytes);
  const isOther = /[^\p{ASCII}À-ÖØ-öø-ÿŠšŽžŸºª\u00a0’´–—€§°]|[À-ÿ]{4}|[ÂÃ][^\p{ASCII}]|[a-z][ŠŽ]/u.test(text);
  return isOther ? undefined : text;
}
