/** Events, tasks and cards with spellings that a server would change if it parsed and rewrote them. */
import { DAY_MS } from '../../../src/base/units.ts';

const AWKWARD = ['x-Kept;x-Quoted="a":Grüße & <b>]]> 🗓', 'X-FOLDED:after a few', '\t words'];

const crlf = (lines: readonly string[]): string => lines.map((line) => `${line}\r\n`).join('');

function calendarText(component: string, uid: string, properties: readonly string[]): string {
  return crlf([
    'BEGIN:VCALENDAR',
    'VERSION:2.0',
    'PRODID:-//Holdfast//Tests//EN',
    `BEGIN:${component}`,
    `UID:${uid}`,
    'DTSTAMP:20270101T080000Z',
    ...properties,
    `END:${component}`,
    'END:VCALENDAR',
  ]);
}

export function eventText(uid: string, summary: string): string {
  const times = ['DTSTART:20270301T090000Z', 'DURATION:PT60M', 'RRULE:COUNT=3;FREQ=WEEKLY'];
  return calendarText('VEVENT', uid, [`SUMMARY:${summary}`, ...times, ...AWKWARD]);
}

export function taskText(uid: string, summary: string): string {
  return calendarText('VTODO', uid, [`SUMMARY:${summary}`, 'DUE;VALUE=DATE:20270305', ...AWKWARD]);
}

export function cardText(uid: string, name: string): string {
  return crlf(['BEGIN:VCARD', 'VERSION:3.0', `UID:${uid}`, `FN:${name}`, `N:${name};;;;`, ...AWKWARD, 'END:VCARD']);
}

export interface Meeting {
  readonly uid: string;
  /** In UTC, as iCalendar writes it. */
  readonly start: string;
  readonly end: string;
}

/** A day on which meetings are still ahead, so that a room accepts them. */
export const MEETING_DAY = new Date(Date.now() + 7 * DAY_MS).toISOString().slice(0, 10).replaceAll('-', '');

/** It lasts an hour. `hour` has two digits. */
export function meetingAt(uid: string, hour: number): Meeting {
  return { uid, start: `${MEETING_DAY}T${hour}0000Z`, end: `${MEETING_DAY}T${hour + 1}0000Z` };
}

/** The client adds the organiser and the attendees. */
export function meetingText({ uid, start, end }: Meeting): string {
  return calendarText('VEVENT', uid, [`SUMMARY:${uid}`, `DTSTART:${start}`, `DTEND:${end}`]);
}
