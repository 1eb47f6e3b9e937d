/** A file whose text is the value of a parameter, as an administrator has it on his own machine. */
import { readFileSync } from 'node:fs';
import { messageOf, Problem } from '../../base/problem.ts';
import { textOf } from '../../host/yaml-text.ts';

/** As .xlsx and .ods begin, and .xls. */
const WORKBOOKS = [Buffer.from('PK\x03\x04'), Buffer.from('d0cf11e0', 'hex')];

/** In whatever form of Unicode it says it is. Problem('FileUnreadable') */
export function fileParameter(name: string, path: string): string {
  try {
    const bytes = readFileSync(path);
    if (WORKBOOKS.some((beginning) => bytes.subarray(0, beginning.length).equals(beginning)))
      throw new Error('it is a workbook. Save the sheet as CSV from your spreadsheet program');
    return textOf(bytes);
  } catch (error) {
    const isMissing = error instanceof Error && 'code' in error && error.code === 'ENOENT';
    const why = isMissing ? 'there is no such file' : messageOf(error);
    throw new Problem('FileUnreadable', `Cannot read ${path} for -${name}: ${why}.`, { cause: error });
  }
}
