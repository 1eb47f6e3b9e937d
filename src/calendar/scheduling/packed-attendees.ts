/**
 * Parses a meeting without parsing its attendee list again. Every attendee's copy has the whole list, so otherwise the
 * work for a meeting would grow with the square of its attendees. Consecutive ATTENDEE lines become one property
 * (`PackedLines`), and parts.ts unpacks only the lines that a caller asks for. Caches have the lists that were read
 * last, and their lines, because the lists of two copies differ in few answers.
 */
import { BoundedMap } from '../../base/bounded-map.ts';
import { type CalendarObject, parseCalendarObject } from '../calendar-object.ts';
import {
  CONTROL_CHARACTERS,
  countSeparators,
  type PackedRun,
  type Packer,
  parseProperty,
  printProperties,
  unfoldedLines,
} from '../content-lines.ts';
import { deepCopy, type JcalProperty, type PackedLine, PackedLines, parameterOf } from '../jcal.ts';
import { calendarLimits } from '../limits.ts';
import { meetingLimits as limits } from './limits.ts';
import { addressOf, removeLocalParameters } from './parts.ts';

const RUN_START = /ATTENDEE[;:]/iy;
const RUN_END = /\n(?![ \t]|ATTENDEE[;:])/gi;

const knownRuns = new BoundedMap<string, PackedRun>(limits.cachedCharacters, {
  weightOf: ({ characters, packed }) => characters + packed.lines.length * limits.cacheEntryCharacters,
});
const knownLines = new BoundedMap<string, PackedLine>(limits.cachedCharacters, {
  weightOf: ({ text }) => text.length + limits.cacheEntryCharacters,
});

/** Like `parseCalendarObject`. Read the result's attendees only through parts.ts. */
export function parsePacked(text: string, { allowMethod = false } = {}): CalendarObject {
  return parseCalendarObject(text, { allowMethod, packer: packerOf(text) });
}

function packerOf(text: string): Packer {
  let [end, run] = [0, ''];
  return (position) => {
    RUN_START.lastIndex = position;
    // A run that could not be packed is not tried again from its next line.
    if (position < end || !RUN_START.test(text)) return undefined;
    // The parts of a series mostly have the same list, and comparing is faster than searching.
    RUN_END.lastIndex =
      position + (text.slice(position, position + run.length) === run ? Math.max(0, run.length - 1) : 0);
    end = RUN_END.test(text) ? RUN_END.lastIndex : text.length;
    run = text.slice(position, end);
    return knownRuns.get(run) ?? readRun(run);
  };
}

/** Undefined if a line is unusual or a limit is passed. The parser then reads the lines, and reports any error. */
function readRun(run: string): PackedRun | undefined {
  const lines: PackedLine[] = [];
  let separators = 0;
  for (const { text } of unfoldedLines(run)) {
    separators += countSeparators(text);
    const isAllowed = separators <= calendarLimits.separators && lines.length < calendarLimits.attendees;
    const line = isAllowed ? (knownLines.get(text) ?? readLine(detached(text))) : undefined;
    if (line === undefined) return undefined;
    lines.push(line);
  }
  const physicalLines = run.split('\n').length - 1;
  const read = { packed: new PackedLines(lines), characters: run.length, physicalLines, separators };
  knownRuns.set(detached(run), read);
  return read;
}

function readLine(text: string): PackedLine | undefined {
  const property = text.search(CONTROL_CHARACTERS) < 0 ? parseProperty(text) : undefined;
  // The checks of times and zones must see such a line.
  if (property?.[2] !== 'cal-address' || parameterOf(property, 'tzid') !== undefined) return undefined;
  const shown = deepCopy(property);
  const line = { ...lineOf(property), shown: removeLocalParameters(shown) ? lineOf(shown) : undefined };
  knownLines.set(text, line);
  return line;
}

function lineOf(property: JcalProperty): PackedLine {
  return { property, address: addressOf(property), text: printProperties([property]) };
}

/** A slice of a string would keep the whole string in the cache. */
function detached(slice: string): string {
  return structuredClone(slice);
}
