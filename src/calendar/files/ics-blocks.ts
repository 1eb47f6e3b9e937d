/** Cuts an .ics file into its components by their lines alone, and repairs the lines that exporters break. */
import ICAL from 'ical.js';
import { boundaryOf, CONTROL_CHARACTERS, type Line, parseProperty, unfoldedLines } from '../content-lines.ts';
import { calendarLimits } from '../limits.ts';

export interface Block {
  /** In lower case. */
  readonly name: string;
  readonly line: number;
  /** The number of the VCALENDAR in the file that contains the block. */
  readonly calendar: number;
  /** Unfolded, without its own BEGIN and END. */
  readonly lines: string[];
  /** By name: the first line of each property that an import reads. Nested components do not count. */
  readonly keys: Map<string, string>;
  characters: number;
  fault?: string;
  hasLostLine?: boolean;
}

export type BlockEvent =
  { kind: 'block'; block: Block } | { kind: 'header'; line: string; calendar: number } | { kind: 'progress' };

/** These never nest, so each begins a new block even if the previous one lacks its END. */
const TOP_LEVEL = new Set(['vevent', 'vtodo', 'vjournal', 'vtimezone', 'vfreebusy', 'vcalendar']);
const KEY = /^(UID|SUMMARY|LOCATION|SEQUENCE|RECURRENCE-ID|DTSTART|TZID)[;:]/i;
/** A blank after one of these values would make it invalid or unknown. */
const NOT_TEXT = /^(?:DT\w+|DUE|DURATION|EXDATE|RDATE|RECURRENCE-ID|TRIGGER|TZ\w+|STATUS|TRANSP)[;:]/i;
/** Exchange omits the quotes around a name such as "(UTC+01:00) Amsterdam". */
const UNQUOTED_ZONE = /^((?:DTSTART|DTEND|DUE|EXDATE|RDATE|RECURRENCE-ID);TZID=)([^";:]*:[^";:]*)(?=:\d{8}[\dTZ,]*$)/i;
/** Exporters fold at or a little before 75 octets. */
const FULL_LINE_CHARACTERS = 70;

function startsProperty(text: string): boolean {
  const name = /^([\w.-]{1,200})(?::|;[\w-]+=)/.exec(text)?.[1];
  if (name === undefined) return false;
  return /^(x-.*|begin|end)$/i.test(name) || /^[A-Z][A-Z-]+$/.test(name) || isKnown(name);
}

const isKnown = (name: string): boolean => Object.hasOwn(ICAL.design.icalendar.property as object, name.toLowerCase());

/**
 * Joins a line that is not a property to the previous line. Such a line has lost its leading space, or follows a raw
 * line break in a text.
 */
function* repairedLines(text: string): Generator<Line | undefined> {
  let pending: (Line & { start: string }) | undefined;
  let [work, wasFull] = [0, false];
  for (const { text: raw, number, startsBlank } of unfoldedLines(text)) {
    work += 1 + (raw.length >> 7);
    if (work >= calendarLimits.fileLinesPerStep) {
      work = 0;
      yield undefined;
    }
    // Files that were joined with `cat` have byte order marks inside.
    const cut = raw.slice(0, calendarLimits.objectBytes + 1);
    const line = cut.replace(/^\ufeff|\r$/g, '').replace(CONTROL_CHARACTERS, ' ');
    if (line.trim() === '') continue;
    if (pending === undefined || (!startsBlank && startsProperty(line)) || /^(BEGIN|END):/i.test(pending.start)) {
      if (pending !== undefined) yield pending;
      pending = { text: line, number, start: line };
    } else if (pending.text.length <= calendarLimits.objectBytes) {
      const isText = /^(DESCRIPTION|SUMMARY|LOCATION|COMMENT)[;:]/i.test(pending.start);
      pending = { ...pending, text: pending.text + (isText && !wasFull && !startsBlank ? '\\n' : '') + line };
    }
    wasFull = line.length >= FULL_LINE_CHARACTERS;
  }
  if (pending !== undefined) yield pending;
}

export function append(block: Block, line: string, isOwn: boolean): void {
  const text = (NOT_TEXT.test(line) ? line.trimEnd() : line).replace(UNQUOTED_ZONE, '$1"$2"');
  const key = isOwn ? KEY.exec(text)?.[1]?.toLowerCase() : undefined;
  block.characters += text.length + 2;
  if (block.characters > calendarLimits.objectBytes || block.lines.length >= calendarLimits.lines) {
    block.fault = 'it is too large';
    return;
  }
  // Apple writes raw line breaks into the parameters of its structured location.
  if (/^X-[\w-]+;/i.test(text) && parseProperty(text) === undefined) block.hasLostLine = true;
  else block.lines.push(text);
  if (key !== undefined && !block.keys.has(key)) block.keys.set(key, text);
}

export function* readBlocks(text: string): Generator<BlockEvent> {
  let block: Block | undefined;
  let [calendar, depth] = [0, 0];
  for (const line of repairedLines(text)) {
    if (line === undefined) {
      yield { kind: 'progress' };
      continue;
    }
    const boundary = boundaryOf(line.text);
    if (block !== undefined) {
      const isOwnEnd = boundary?.isBegin === false && boundary.name === block.name;
      if (!isOwnEnd && !TOP_LEVEL.has(boundary?.name ?? '')) {
        if (boundary !== undefined) depth += boundary.isBegin ? 1 : -1;
        append(block, line.text, depth === 0);
        continue;
      }
      if (!isOwnEnd) block.fault = `END:${block.name.toUpperCase()} is missing`;
      yield { kind: 'block', block };
      block = undefined;
    }
    if (boundary === undefined) yield { kind: 'header', line: line.text, calendar };
    if (!boundary?.isBegin) continue;
    if (boundary.name === 'vcalendar') calendar++;
    else block = { name: boundary.name, line: line.number, calendar, lines: [], keys: new Map(), characters: 0 };
    depth = 0;
  }
  if (block !== undefined) yield { kind: 'block', block: { ...block, fault: 'the file ends inside it' } };
}
