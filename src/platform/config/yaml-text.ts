/**
 * Reads YAML as users really save it: Windows editors write a byte-order mark or UTF-16, chat programs add a Markdown
 * fence, and web pages bring tabs and no-break spaces. A file that declares its encoding is read. Anything else is
 * refused with the line and the cause, which the parser's own message does not name.
 */
import { isUtf8 } from 'node:buffer';
import { parse } from 'yaml';
import { messageOf } from '../../base/problem.ts';

/** What is wrong with the file, as the middle of a sentence: "it is empty". */
export class YamlUnreadable extends Error {}

/** Decodes what the file's first bytes mark. YamlUnreadable */
export function textOf(bytes: Buffer): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return bytes.toString('utf16le', 2);
  if (first === 0xfe && second === 0xff) return swapped(bytes.subarray(2)).toString('utf16le');
  if (second === 0 && first !== 0) return bytes.toString('utf16le');
  if (first === 0 && second !== 0) return swapped(bytes).toString('utf16le');
  if (isUtf8(bytes)) return bytes.toString('utf8').replace(/^\uFEFF/, '');
  const line = bytes
    .toString('latin1')
    .split('\n')
    .findIndex((each) => !isUtf8(Buffer.from(each, 'latin1')));
  throw new YamlUnreadable(`line ${line + 1} has letters that are not UTF-8. Save the file as UTF-8`);
}

/** The value of a YAML text. YamlUnreadable */
export function parseYaml(text: string): unknown {
  const lines = text.split(/\r\n|\r|\n/);
  refuseLine(lines, /^\s*(```|~~~)/, 'is a Markdown fence. Delete such lines');
  // To YAML it is a letter, so the line would silently go on with the value above it.
  refuseLine(lines, /^ *[^\S \t]\s*\S/, 'is indented with a character that only looks like a space. Use spaces');
  let value: unknown;
  try {
    value = parse(text);
  } catch (error) {
    // Within brackets and quotes a tab does no harm, so the parser is asked first.
    refuseLine(lines, /^ *\t\s*\S/, 'is indented with a tab. Use spaces');
    throw new YamlUnreadable(`it is not YAML (${messageOf(error).split('\n')[0]?.replace(/:$/, '')})`, {
      cause: error,
    });
  }
  if (value === null || value === undefined) throw new YamlUnreadable('it is empty');
  return value;
}

function refuseLine(lines: readonly string[], bad: RegExp, why: string): void {
  const index = lines.findIndex((line) => bad.test(line));
  if (index !== -1) throw new YamlUnreadable(`line ${index + 1} ${why}`);
}

/** UTF-16 with the other byte first; an odd last byte belongs to no letter. */
function swapped(bytes: Buffer): Buffer {
  return Buffer.from(bytes.subarray(0, bytes.length - (bytes.length % 2))).swap16();
}
