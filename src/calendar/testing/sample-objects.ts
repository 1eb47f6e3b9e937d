/** Short ways to write iCalendar objects and times in tests. Lines are separated by "|". */
import { type CalendarObject, parseCalendarObject } from '../calendar-object.ts';
import type { TimeRange } from '../filter-schema.ts';

export const at = (time: string): number => Date.parse(time.includes('T') ? `${time}Z` : time);
export const between = (start: string, end: string): TimeRange => ({ startMs: at(start), endMs: at(end) });
export const shown = (ms: number): string => new Date(ms).toISOString().slice(0, 16);

export const event = (lines: string, uid = 'one'): string => `BEGIN:VEVENT|UID:${uid}|${lines}|END:VEVENT`;
export const task = (lines: string): string => `BEGIN:VTODO|UID:one|${lines}|END:VTODO`;

export function calendarText(...parts: readonly string[]): string {
  return ['BEGIN:VCALENDAR|VERSION:2.0|PRODID:test', ...parts, 'END:VCALENDAR|'].join('|').replaceAll('|', '\r\n');
}

export const objectOf = (...parts: readonly string[]): CalendarObject => parseCalendarObject(calendarText(...parts));

/** Europe's rules in the way that Exchange writes them. */
export function exchangeZone(tzid = 'Customized Time Zone', winter = '+0100', summer = '+0200'): string {
  const rule = 'RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=-1SU;BYMONTH=';
  return [
    `BEGIN:VTIMEZONE|TZID:${tzid}`,
    `BEGIN:STANDARD|DTSTART:16010101T030000|TZOFFSETFROM:${summer}|TZOFFSETTO:${winter}|${rule}10|END:STANDARD`,
    `BEGIN:DAYLIGHT|DTSTART:16010101T020000|TZOFFSETFROM:${winter}|TZOFFSETTO:${summer}|${rule}3|END:DAYLIGHT`,
    'END:VTIMEZONE',
  ].join('|');
}
