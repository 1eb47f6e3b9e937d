/**
 * Converts between iCalendar text and jCal. ical.js parses and prints each property. Folding and nesting are done here,
 * because ical.js has no bounds, accepts any END for any BEGIN, and folds at 76 octets.
 */
import ICAL from 'ical.js';
import { type Jcal, type JcalProperty, type PackedLines, packedIn, refusal } from './jcal.ts';
import { calendarLimits } from './limits.ts';
import { parseDuration, parseWall } from './wall-time.ts';

/** Characters that neither RFC 5545 nor XML allows inside a line. */
export const CONTROL_CHARACTERS = /[^\t\x20-\ufffd]+/g;
const FOLD_OCTETS = 75;

export interface Line {
  readonly text: string;
  /** The number of its first physical line, from 1. */
  readonly number: number;
  /** The first physical line is empty, so any text is a continuation whose own line was lost. */
  readonly startsBlank?: boolean;
  /** It stands for these lines, and has no text. */
  readonly run?: PackedRun;
}

/** Lines that are parsed already, and their extent in the text. */
export interface PackedRun {
  readonly packed: PackedLines;
  readonly characters: number;
  readonly physicalLines: number;
  readonly separators: number;
}

/** Returns the run that starts at this position of the text, if there is one. */
export type Packer = (position: number) => PackedRun | undefined;

/** Accepts LF and a byte order mark. A line that is longer than any object is cut, which keeps each step short. */
export function* unfoldedLines(text: string, packer?: Packer): Generator<Line> {
  let position = text.startsWith('\ufeff') ? 1 : 0;
  for (let next = 1; position < text.length;) {
    const [number, first] = [next, position];
    const run = packer?.(position);
    if (run !== undefined) {
      [position, next] = [position + run.characters, next + run.physicalLines];
      yield { text: '', number, run };
      continue;
    }
    let line = '';
    do {
      const found = text.indexOf('\n', position);
      const end = found < 0 ? text.length : found;
      line += text.slice(position === first ? position : position + 1, text[end - 1] === '\r' ? end - 1 : end);
      position = end + 1;
      next++;
    } while ((text[position] === ' ' || text[position] === '\t') && position - first <= 2 * calendarLimits.objectBytes);
    yield { text: line, number, startsBlank: text[first] === '\r' || text[first] === '\n' };
  }
}

/** Returns the folded line with its CRLF. */
export function foldLine(line: string): string {
  let [folded, start, octets] = ['', 0, 0];
  for (let index = 0; index < line.length; index++) {
    const code = line.charCodeAt(index);
    if (code >= 0xdc00 && code < 0xe000) continue;
    const size = code < 0x80 ? 1 : code < 0x800 ? 2 : code >= 0xd800 && code < 0xdc00 ? 4 : 3;
    octets += size;
    if (octets <= FOLD_OCTETS) continue;
    folded += `${line.slice(start, index)}\r\n `;
    [start, octets] = [index, 1 + size];
  }
  return `${folded}${line.slice(start)}\r\n`;
}

/** The component that a BEGIN or END line names, in lower case. */
export function boundaryOf(line: string): { isBegin: boolean; name: string } | undefined {
  const match = /^(?:(BEGIN)|END):([\w-]{1,200})\s*$/i.exec(line);
  return match?.[2] === undefined ? undefined : { isBegin: match[1] !== undefined, name: match[2].toLowerCase() };
}

const TIME_TYPES = ['date', 'date-time'];
/** The properties that place a component in time, and the types they may have. They must be valid. */
const ESSENTIAL_TYPES = new Map([
  ...['dtstart', 'dtend', 'due', 'recurrence-id', 'exdate'].map((name) => [name, TIME_TYPES] as const),
  ['rdate', [...TIME_TYPES, 'period']],
  ['duration', ['duration']],
  ['rrule', ['recur']],
]);

function isValidValue(type: string, value: unknown): boolean {
  if (TIME_TYPES.includes(type)) return !Number.isNaN(parseWall(value));
  if (type === 'duration') return parseDuration(value) !== undefined;
  if (type === 'utc-offset') return /^[+-]([01]\d|2[0-3])(:[0-5]\d){1,2}$/.test(String(value));
  if (type !== 'period') return true;
  const [start, end] = value as string[];
  return isValidValue('date-time', start) && (isValidValue('date-time', end) || isValidValue('duration', end));
}

const TIME_OF_DAY = /^:\d{8}T(?!000000|2359)([01]\d|2[0-3])[0-5]\d[0-5]\dZ?$/;
const NAME = /^(?!(?:begin|end)[;:])[\w.-]+/i;
const PARAMETER = /;[\w.-]+=(?:"[^"]*"(?:,"[^";]*")*(?!,")|(?!"))[^;:]*/y;

/** The index of the value's colon, or -1. ical.js searches the rest of the line for each parameter, hence the bound. */
function colonIndex(line: string): number {
  let position = NAME.exec(line)?.[0].length ?? -1;
  for (let count = 0; line[position] === ';' && count < calendarLimits.parametersPerLine; count++) {
    PARAMETER.lastIndex = position;
    position = PARAMETER.test(line) ? PARAMETER.lastIndex : -1;
  }
  return line[position] === ':' ? position : -1;
}

/** ical.js finds no type for a name such as "constructor", and cannot print a rule or period in every property. */
function hasUsableType([name, , type]: JcalProperty): boolean {
  if (type === 'recur') return name === 'rrule' || name === 'exrule';
  return type === 'period' ? name === 'rdate' || name === 'freebusy' : typeof type === 'string';
}

/**
 * ical.js reads backslashes in parameters as escapes, looks for the value too early if the last parameter is a list,
 * and nests the lists of a repeated parameter. Stand-ins for the backslashes and a final parameter avoid that.
 */
function parseWithParameters(head: string, rest: string): JcalProperty {
  const guarded = `${head.replaceAll('\\', '\0')};-=-${rest}`;
  const property = ICAL.parse.property(guarded, ICAL.design.icalendar) as JcalProperty;
  const { '-': _, ...parameters } = property[1];
  for (const [name, value] of Object.entries(parameters)) {
    // Some programs do escape commas in CN and TZID, so those backslashes are dropped.
    const restore = (text: string) =>
      (name === 'cn' || name === 'tzid' ? text.replace(/\0(?=,)/g, '') : text).replaceAll('\0', '\\');
    parameters[name] = Array.isArray(value) ? value.flat().map(restore) : restore(value);
  }
  property[1] = parameters;
  return property;
}

/** Undefined if the line is not a property. */
export function parseProperty(line: string): JcalProperty | undefined {
  const colon = colonIndex(line);
  if (colon < 0) return undefined;
  const head = line.slice(0, colon);
  // Some programs write rules in lower case, with spaces, or with a final semicolon.
  const tidy = /^RRULE$/i.test(head) ? line.toUpperCase().replace(/\s|;(?=;|\s*$)/g, '') : line;
  let property: JcalProperty;
  try {
    property = /\\|",|;(MEMBER|DELEGATED-)/i.test(head)
      ? parseWithParameters(head, line.slice(colon))
      : (ICAL.parse.property(tidy, ICAL.design.icalendar) as JcalProperty);
  } catch {
    return undefined;
  }
  if (!hasUsableType(property)) return undefined;
  // ical.js would cut off a time under VALUE=DATE. Midnight and the minute before it stand for whole days.
  if (property[2] === 'date' && /^(DTSTART|DTEND|DUE);/i.test(head) && TIME_OF_DAY.test(line.slice(colon))) {
    const [name, parameters] = property;
    return [name, parameters, 'date-time', line.slice(colon + 1).replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:')];
  }
  if (property[2] !== 'date-time' || !String(property[3]).endsWith('T::')) return property;
  // A date without VALUE=DATE.
  return [property[0], property[1], 'date', ...property.slice(3).map((value) => String(value).slice(0, 10))];
}

/** An invalid value that does not matter, such as CREATED:0, is left out, so that no reader fails on it. */
function addProperty(component: Jcal, { text, number }: Line): void {
  if (/^(RRULE|EXDATE|RDATE)(;VALUE=[\w-]+)?:$/i.test(text)) return;
  const property = parseProperty(text);
  if (property === undefined) throw refusal(`line ${number} is not a valid property`);
  const [name, , type, ...values] = property;
  const isValid = values.every((value) => isValidValue(type, value));
  const types = ESSENTIAL_TYPES.get(name);
  if (types !== undefined && !(isValid && types.includes(type)))
    throw refusal(`line ${number} has an invalid ${name.toUpperCase()}`);
  if (isValid) component[1].push(property);
}

export function countSeparators(line: string): number {
  let count = 0;
  for (let index = 1; index < line.length; index++)
    if ((line[index] === ',' || line[index] === ';') && line[index - 1] !== '\\') count++;
  return count;
}

function crossBoundary(open: Jcal[], { isBegin, name }: { isBegin: boolean; name: string }, number: number): void {
  if (!isBegin) {
    if (open.length === 1 || open.pop()?.[0] !== name) throw refusal(`the END in line ${number} has no BEGIN`);
    return;
  }
  if (open.length > calendarLimits.nesting) throw refusal(`the component in line ${number} is nested too deeply`);
  const component: Jcal = [name, [], []];
  open.at(-1)?.[2].push(component);
  open.push(component);
}

/** Parses one VCALENDAR. With `replacesControls`, control characters become spaces instead of causing an error. */
export function parseJcal(text: string, replacesControls = false, packer?: Packer): Jcal {
  const tooLarge = (what: string) => refusal(`it has more than ${what}`, 'max-resource-size');
  if (Buffer.byteLength(text) > calendarLimits.objectBytes) throw tooLarge(`${calendarLimits.objectBytes} bytes`);
  const top: Jcal = ['', [], []];
  const open = [top];
  let [lines, separators] = [0, 0];
  // Only the lines of the calendar's own components are packed, and not those of alarms.
  const packerOfParts: Packer = (position) => (open.length === 3 ? packer?.(position) : undefined);
  for (const { text: raw, number, run } of unfoldedLines(text, packerOfParts)) {
    lines += run?.packed.lines.length ?? 1;
    if (lines > calendarLimits.lines) throw tooLarge(`${calendarLimits.lines} lines`);
    const line = { text: raw.replace(CONTROL_CHARACTERS, ' '), number };
    if (line.text !== raw && !replacesControls) throw refusal(`line ${number} has a control character`);
    separators += run?.separators ?? countSeparators(line.text);
    if (separators > calendarLimits.separators) throw tooLarge(`${calendarLimits.separators} parameters and values`);
    const boundary = boundaryOf(line.text);
    if (boundary !== undefined) crossBoundary(open, boundary, number);
    else if (run !== undefined) open.at(-1)?.[1].push(run.packed.asProperty());
    else if (line.text.trim() !== '') addProperty(open.at(-1) ?? top, line);
  }
  if (open.length > 1) throw refusal(`END:${open.at(-1)?.[0].toUpperCase()} is missing`);
  const root = top[2][0];
  if (root?.[0] !== 'vcalendar' || top[2].length + top[1].length > 1) throw refusal('it is not exactly one VCALENDAR');
  return root;
}

/**
 * Prints a property as one unfolded line. No value can inject a line break, although ical.js escapes only LF, and only
 * in text.
 */
export function propertyLine(property: JcalProperty): string {
  return ICAL.stringify.property(property, ICAL.design.icalendar, true).replace(CONTROL_CHARACTERS, '');
}

export function printProperties(properties: readonly JcalProperty[]): string {
  return properties.map((property) => packedIn(property)?.text ?? foldLine(propertyLine(property))).join('');
}

export function printJcal([name, properties, components]: Jcal): string {
  return wrap(name, printProperties(properties) + components.map(printJcal).join(''));
}

export function wrap(name: string, body: string): string {
  return `BEGIN:${name.toUpperCase()}\r\n${body}END:${name.toUpperCase()}\r\n`;
}

export const PRODUCT_ID = '-//Holdfast//Calendar//EN';
/** The first properties of every VCALENDAR that we write. */
export const CALENDAR_HEADER: readonly JcalProperty[] = [
  ['version', {}, 'text', '2.0'],
  ['prodid', {}, 'text', PRODUCT_ID],
];
