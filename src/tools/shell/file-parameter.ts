/** Reads a local file whose text, or whose bytes in Base64, are the value of a parameter. */
import { readFileSync } from 'node:fs';
import { isMissing, messageOf, Problem } from '../../base/problem.ts';
import { textOf } from '../../base/text/file-text.ts';

/** Problem('FileUnreadable') */
export function fileParameter(name: string, path: string, isBinary = false): string {
  try {
    return isBinary ? readFileSync(path, 'base64') : textOf(readFileSync(path));
  } catch (error) {
    const why = isMissing(error) ? 'there is no such file' : messageOf(error);
    throw new Problem('FileUnreadable', `Cannot read ${path} for -${name}: ${why}.`, { cause: error });
  }
}
