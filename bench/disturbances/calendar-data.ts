/** Events and contacts for the disturbances, and the users who have the largest collections. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { collectionLimits } from '../../src/store/collections/limits.ts';
import { type Place, run, times, userWith } from './place.ts';

const HOUR_MS = 3_600_000;
const TODAY_MS = Math.floor(Date.now() / (24 * HOUR_MS)) * 24 * HOUR_MS;

/** So many hours after the start of today, in iCalendar's format. */
export function hour(hours: number): string {
  return new Date(TODAY_MS + hours * HOUR_MS).toISOString().replace(/[-:]|\.\d+/g, '');
}

export function event(uid: string, hours: number, lines: readonly string[] = []): string {
  const own = [`UID:${uid}`, `DTSTAMP:${hour(0)}`, `DTSTART:${hour(hours)}`, 'DURATION:PT10M', `SUMMARY:About ${uid}`];
  return ['BEGIN:VEVENT', ...own, ...lines, 'END:VEVENT', ''].join('\r\n');
}

export function calendar(events: readonly string[]): string {
  return `BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Holdfast//Benchmark//EN\r\n${events.join('')}END:VCALENDAR\r\n`;
}

export function card(uid: string, lines: readonly string[] = []): string {
  const own = [`UID:${uid}`, `FN:Person ${uid}`, `N:${uid};Person;;;`, `EMAIL:${uid}@bench.test`];
  return ['BEGIN:VCARD', 'VERSION:3.0', ...own, ...lines, 'END:VCARD', ''].join('\r\n');
}

/** Throws unless all is imported. */
export async function importFile(
  own: Place,
  name: string,
  content: string | Buffer,
  begin?: () => void,
): Promise<void> {
  const From = join(mkdtempSync(join(own.folder, 'import-')), name);
  writeFileSync(From, content);
  begin?.();
  const [row] = await run(own, 'Import-Mailbox', { Identity: own.user, From });
  if (row?.['NotTaken'] !== 0) throw new Error(`The import is incomplete: ${JSON.stringify(row).slice(0, 500)}`);
}

const NOTE = 'Something that is worth a note. '.repeat(22);

/** A full calendar of 45 MB, with a weekly series in every hundred events. */
export function eventsFile(): string {
  const eventOf = (n: number) =>
    event(`event${n}`, n / 4, [`DESCRIPTION:${NOTE}`, ...(n % 100 === 0 ? ['RRULE:FREQ=WEEKLY'] : [])]);
  return calendar(times(collectionLimits.objects, eventOf));
}

export function contactsFile(): string {
  return times(collectionLimits.objects, (number) => card(`card${number}`, [`NOTE:${NOTE}`])).join('');
}

/** `begin` is called before the import. */
export function manyEvents(place: Place, begin?: () => void): Promise<Place> {
  return userWith(place, 'events', (own) => importFile(own, 'Calendar.ics', eventsFile(), begin));
}

export function manyContacts(place: Place, begin?: () => void): Promise<Place> {
  return userWith(place, 'contacts', (own) => importFile(own, 'Contacts.vcf', contactsFile(), begin));
}
