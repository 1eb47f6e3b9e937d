/** Builds the text of one object from a file's blocks, with unambiguous times and the VTIMEZONEs that it uses. */
import { printCalendar } from '../calendar-object.ts';
import { CALENDAR_HEADER, foldLine, parseProperty, printProperties, wrap } from '../content-lines.ts';
import { type JcalProperty, parameterOf } from '../jcal.ts';
import { calendarLimits } from '../limits.ts';
import { ianaNameOf, labelledZoneOf, vtimezoneOf } from '../zones.ts';
import { append, type Block } from './ics-blocks.ts';
import { doubtAbout, withClearTimes } from './ics-times.ts';

/** Only as much of a line as any key needs is parsed. */
function readLine(line: string | undefined): JcalProperty | undefined {
  return line === undefined ? undefined : parseProperty(line.slice(0, 4 * calendarLimits.uidCharacters));
}

export function valueIn(line: string | undefined): string {
  const value = readLine(line)?.[3] ?? '';
  // A recurrence rule is parsed into an object without a prototype, for which `String` throws.
  return typeof value === 'string' ? value : JSON.stringify(value);
}

const printBlock = (block: Block): string => wrap(block.name, block.lines.map(foldLine).join(''));

export const isFromOutlook = (headerLine: string): boolean => /^PRODID:.*MIMEDIR/i.test(headerLine);

/**
 * Outlook omits from an override what it shares with its series, and other programs would then show it without a title.
 * Adds those properties, and returns whether any were missing.
 */
export function completeOverrides(blocks: readonly Block[]): boolean {
  const series = blocks.find(({ keys }) => !keys.has('recurrence-id'));
  let isChanged = false;
  for (const key of ['summary', 'location']) {
    const line = series?.keys.get(key);
    if (line === undefined || line.length > calendarLimits.inheritedCharacters) continue;
    for (const block of blocks.filter(({ keys }) => !keys.has(key))) {
      append(block, line, true);
      isChanged = true;
    }
  }
  return isChanged;
}

export interface PrintedObject {
  readonly text: string;
  /** Reasons why the object's times may not be the intended ones. */
  readonly doubts: readonly string[];
  /** A time was repaired, or a VTIMEZONE was added for a zone label. */
  readonly isRewritten: boolean;
}

/** A file's VTIMEZONEs, and the X-WR-TIMEZONE of each VCALENDAR. */
export class FileZoneTable {
  readonly #definitions = new Map<string, string>();
  readonly #usual = new Map<number, string>();

  add(block: Block): void {
    if (block.fault !== undefined || block.characters > calendarLimits.fileZoneCharacters) return;
    const [tzid, text] = [valueIn(block.keys.get('tzid')), printBlock(block)];
    // "Customized Time Zone" can mean another zone in each VCALENDAR.
    this.#definitions.set(`${block.calendar} ${tzid}`, text).set(`any ${tzid}`, text);
  }

  addHeader({ line, calendar }: { readonly line: string; readonly calendar: number }): void {
    const tzid = /^X-WR-TIMEZONE[;:]/i.test(line) ? valueIn(line).replace(/["\\]/g, '').trim() : '';
    if (tzid !== '') this.#usual.set(calendar, tzid);
  }

  /** The series comes first in `given`. `header`: the VCALENDAR's lines. */
  print(
    given: readonly Block[],
    { header, prefersOwnZones = false }: { readonly header?: readonly string[]; readonly prefersOwnZones?: boolean },
  ): PrintedObject {
    const calendar = given[0]?.calendar ?? 0;
    const defines = (tzid: string): boolean => this.#definitionOf(tzid, calendar) !== undefined;
    const { blocks, doubts } = withClearTimes(given, { usual: this.#usual.get(calendar), defines });
    let isRewritten = blocks.some(({ lines }, at) => lines.some((line, index) => line !== given[at]?.lines[index]));
    const zones = new Map<string, string>();
    for (const block of blocks) {
      for (const line of block.lines.filter((candidate) => /^[^:]*;TZID=/i.test(candidate))) {
        const property = readLine(line);
        const tzid = parameterOf(property, 'tzid');
        if (tzid === undefined || zones.has(tzid) || zones.size > calendarLimits.zones) continue;
        const defined = this.#definitionOf(tzid, block.calendar);
        const name = defined && !prefersOwnZones ? undefined : (ianaNameOf(tzid) ?? labelledZoneOf(tzid));
        const own = name && vtimezoneOf(tzid, name);
        zones.set(tzid, own ? printCalendar(own) : (defined ?? ''));
        isRewritten ||= Boolean(own) && ianaNameOf(tzid) === undefined;
        const isUsed = property?.[2] === 'date-time' && !String(property[3]).endsWith('Z');
        const doubt = isUsed && !/^BEGIN:(STANDARD|DAYLIGHT)/im.test(defined ?? '') ? doubtAbout(tzid) : undefined;
        if (doubt !== undefined) doubts.push(doubt);
      }
    }
    const start = header?.map(foldLine).join('') ?? printProperties(CALENDAR_HEADER);
    return {
      text: wrap('vcalendar', [start, ...zones.values(), ...blocks.map(printBlock)].join('')),
      doubts,
      isRewritten,
    };
  }

  #definitionOf(tzid: string, calendar: number): string | undefined {
    return this.#definitions.get(`${calendar} ${tzid}`) ?? this.#definitions.get(`any ${tzid}`);
  }
}
