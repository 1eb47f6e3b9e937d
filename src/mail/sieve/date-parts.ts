/** The parts of a date that the tests `date` and `currentdate` compare (RFC 5260 4.2). */
import { DAY_MS, MINUTE_MS } from '../../base/units.ts';
import { ScriptError, shown } from './script-error.ts';

/** The Modified Julian Day of 1970-01-01. */
const JULIAN_1970 = 40_587;

/** `local`: a date whose UTC fields are those of the zone. `zone`: such as `+0100`. */
type PrintPart = (local: Date, zone: string) => string;

function ofIso(start: number, end: number): PrintPart {
  return (local) => local.toISOString().slice(start, end);
}

const PARTS = new Map<string, PrintPart>([
  ['year', ofIso(0, 4)],
  ['month', ofIso(5, 7)],
  ['day', ofIso(8, 10)],
  ['date', ofIso(0, 10)],
  ['hour', ofIso(11, 13)],
  ['minute', ofIso(14, 16)],
  ['second', ofIso(17, 19)],
  ['time', ofIso(11, 19)],
  ['julian', (local) => String(Math.floor(local.getTime() / DAY_MS) + JULIAN_1970)],
  ['weekday', (local) => String(local.getUTCDay())],
  ['zone', (_, zone) => zone],
  ['std11', (local, zone) => local.toUTCString().replace('GMT', zone)],
  [
    'iso8601',
    (local, zone) => local.toISOString().slice(0, 19) + (zone === '+0000' ? 'Z' : zone.replace(/\d\d$/, ':$&')),
  ],
]);

export function datePartOf(name: string): (timeMs: number, zoneMinutes: number) => string {
  const print = PARTS.get(name.toLowerCase());
  if (print === undefined) throw new ScriptError(`${shown(name)} is not a date part`);
  return (timeMs, zoneMinutes) => print(new Date(timeMs + zoneMinutes * MINUTE_MS), printZone(zoneMinutes));
}

export function zoneMinutesOf(zone: string): number {
  const [, sign, hours, minutes] = /^([+-])(\d\d)([0-5]\d)$/.exec(zone) ?? [];
  if (sign === undefined) throw new ScriptError(`${shown(zone)} is not a time zone, such as "+0100"`);
  return Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes));
}

function printZone(zoneMinutes: number): string {
  const minutes = Math.abs(zoneMinutes);
  return (zoneMinutes < 0 ? '-' : '+') + String(Math.floor(minutes / 60) * 100 + (minutes % 60)).padStart(4, '0');
}
