/**
 * Reads and writes the content lines of a vCard (RFC 6350 3.3). ical.js is not used, because it throws on a parameter
 * without a name (`TEL;CELL:`, `PHOTO;BASE64:`), which phones also write in version 3.0, and prints values that it does
 * not expect as something else: `TZ:Europe/Berlin` as `TZ:Europe/`, `GEO:geo:1,2` as `GEO:0`.
 */
import { contactLimits } from './limits.ts';

export interface Parameter {
  /** In upper case. */
  readonly name: string;
  readonly values: readonly string[];
}

export interface Property {
  /** In upper case: `ITEM1` for `item1.EMAIL`. Empty without a group. */
  readonly group: string;
  /** In upper case. */
  readonly name: string;
  readonly parameters: readonly Parameter[];
  /** The line as it was written, up to the colon. */
  readonly head: string;
  /** With its escapes. */
  readonly value: string;
}

const NAME = /^(?:([\w-]+)\.)?([^\s;:"]+)(?=[;:])/;
const PARAMETER = /;([^;:="]*)(?:=((?:"[^"]*"|[^;:"]+|"){0,200}))?/y;
const ENCODINGS = /^(?:base64|quoted-printable|[78]bit)$/i;
const LINE_BYTES = 75;

/** `line` is unfolded. Returns undefined if it is not a content line. */
export function parseProperty(line: string): Property | undefined {
  const [prefix, group = '', name = ''] = NAME.exec(line) ?? [];
  if (prefix === undefined) return undefined;
  const parameters: Parameter[] = [];
  let position = prefix.length;
  while (line[position] === ';' && parameters.length < contactLimits.propertyParameters) {
    PARAMETER.lastIndex = position;
    const [whole = ';', key = '', text] = PARAMETER.exec(line) ?? [];
    parameters.push(parameter(key.trim(), text));
    position += whole.length;
  }
  if (line[position] !== ':') return undefined;
  const [head, value] = [line.slice(0, position), line.slice(position + 1)];
  return { group: group.toUpperCase(), name: name.toUpperCase(), parameters, head, value };
}

function parameter(key: string, text: string | undefined): Parameter {
  if (text === undefined) return { name: ENCODINGS.test(key) ? 'ENCODING' : 'TYPE', values: [key] };
  const name = key.toUpperCase();
  const unquoted = text.replaceAll('"', '');
  // RFC 6350 itself writes a list of types as TYPE="work,voice".
  return { name, values: name === 'TYPE' || unquoted === text ? unquoted.split(',') : [unquoted] };
}

/** `head` is a name with its parameters, and `value` is escaped. */
export function newProperty(head: string, value: string): Property {
  return { group: '', name: head, parameters: [], ...parseProperty(`${head}:`), head, value };
}

export function parameterValues(property: Property, name: string): readonly string[] {
  return property.parameters.flatMap((candidate) => (candidate.name === name ? candidate.values : []));
}

/** The folded line with its line end. A character is never split. */
export function printProperty({ head, value }: Pick<Property, 'head' | 'value'>): string {
  const bytes = Buffer.from(`${head}:${value}`);
  const lines: string[] = [];
  for (let start = 0; start < bytes.length;) {
    let end = start + LINE_BYTES - (start === 0 ? 0 : 1);
    while (((bytes[end] ?? 0) & 0xc0) === 0x80) end -= 1;
    lines.push(bytes.toString('utf8', start, end));
    start = end;
  }
  return `${lines.join('\r\n ')}\r\n`;
}

/** The size of what `printProperty` makes of an ASCII line of this length. */
export function foldedBytes(lineBytes: number): number {
  return lineBytes + 3 * Math.max(1, Math.ceil((lineBytes - 1) / (LINE_BYTES - 1))) - 1;
}

/** A vCard cannot hold control characters other than the tab. */
export function withoutControls(text: string): string {
  return text.replace(/[^\P{Cc}\t]/gu, ' ');
}

export function escapeText(text: string): string {
  return withoutControls(text.replace(/[\\;,]/g, '\\$&').replace(/\r\n?|\n/g, '\\n'));
}

/** Apple and Google also escape colons and quotes. Any other backslash is text, as in a Windows path. */
export function unescapeText(value: string): string {
  return value.replace(/\\([\\;,:"nN])/g, (_, escaped: string) => (escaped.toLowerCase() === 'n' ? '\n' : escaped));
}

/** The components of a structured value or the items of a list, with their escapes. */
export function splitValue(value: string, separator: ';' | ','): string[] {
  const parts: string[] = [];
  let start = 0;
  for (let position = 0; position < value.length; position += value[position] === '\\' ? 2 : 1) {
    if (value[position] !== separator) continue;
    parts.push(value.slice(start, position));
    start = position + 1;
  }
  return [...parts, value.slice(start)];
}
