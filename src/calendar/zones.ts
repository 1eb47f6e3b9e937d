/**
 * Time zones by TZID, and dates and times as instants. A known name wins over the object's VTIMEZONE, because
 * governments change rules after events are written.
 */
import ICAL from 'ical.js';
import { tzlib_get_ical_block, tzlib_get_timezones } from 'timezones-ical-library';
import { WINDOWS_TO_IANA_MAP } from 'windows-iana';
import { BoundedMap } from '../base/bounded-map.ts';
import { DAY_MS } from '../base/units.ts';
import { customOffsets, parseOffset } from './custom-zone.ts';
import { type Jcal, type JcalProperty, jcalOf, parameterOf, propertiesOf, refusal, textOf } from './jcal.ts';
import { calendarLimits } from './limits.ts';
import { parseWall, printWall, wallOfDate } from './wall-time.ts';
import { readLabel } from './zone-labels.ts';

/** Gives the offset from UTC at an instant, in milliseconds. */
export type Zone = (instantMs: number) => number;
export const UTC: Zone = () => 0;

export function toWall(zone: Zone, instantMs: number): number {
  return instantMs + zone(instantMs);
}

/** A time that occurs twice means the first, and a missing time uses the offset before the gap (RFC 5545 3.3.5). */
export function toInstant(zone: Zone, wallMs: number): number {
  const [before, after] = [zone(wallMs - DAY_MS), zone(wallMs + DAY_MS)];
  if (before === after || zone(wallMs - before) === before) return wallMs - before;
  return wallMs - (zone(wallMs - after) === after ? after : before);
}

const ianaNames = new Map<string, string>();
for (const { windowsName, territory, iana } of WINDOWS_TO_IANA_MAP)
  if (territory === '001') ianaNames.set(windowsName.toLowerCase(), iana[0]);
// The mapping table is from 2021. Its cities for these two Windows zones have since moved to other zones.
ianaNames.set('mountain standard time (mexico)', 'America/Mazatlan').set('central asia standard time', 'Asia/Bishkek');
/** The main IANA zone of each Windows zone. */
export const WINDOWS_ZONES: readonly string[] = [...new Set(ianaNames.values())];
/** The zone library's own aliases, which IANA lacks. IST can mean India, Ireland or Israel. */
const ALIAS = /^(UTC[+-]|GMT\+05|(IST|IDT|NPT)$)/;
for (const name of tzlib_get_timezones() as string[]) if (!ALIAS.test(name)) ianaNames.set(name.toLowerCase(), name);

/** For IANA and Windows names, and for paths such as /mozilla.org/20050126_1/Europe/Oslo. */
export function ianaNameOf(tzid: string): string | undefined {
  if (tzid.length > calendarLimits.nameCharacters) return undefined;
  const name = tzid.trim().toLowerCase();
  const whole = ianaNames.get(name);
  if (whole !== undefined || !name.startsWith('/')) return whole;
  const parts = name.split('/');
  return [3, 2, 1].map((count) => ianaNames.get(parts.slice(-count).join('/'))).find(Boolean);
}

/** No zone changes its offset and changes it back within this time. */
const PROBE_MS = 4 * DAY_MS;

function intlZone(timeZone: string): Zone | undefined {
  let format: Intl.DateTimeFormat;
  try {
    format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset', year: 'numeric' });
  } catch {
    // The zone library knows a zone that is too new for this version of Node.
    return undefined;
  }
  const exact: Zone = (ms) => parseOffset(format.format(ms).split('GMT')[1] || '+00');
  const probes = new Map<number, number>();
  const probe = (index: number): number => {
    if (probes.size > calendarLimits.cachedOffsetsPerZone) probes.clear();
    if (!probes.has(index)) probes.set(index, exact(index * PROBE_MS));
    return probes.get(index) ?? 0;
  };
  return (ms) => {
    const index = Math.floor(ms / PROBE_MS);
    const offsetMs = probe(index);
    return offsetMs === probe(index + 1) ? offsetMs : exact(ms);
  };
}

const namedZones = new BoundedMap<string, Zone | undefined>(ianaNames.size).set('UTC', UTC);

/** Undefined if `ianaNameOf` does not know the name. */
export function zoneNamed(tzid: string): Zone | undefined {
  const name = namedZones.has(tzid) ? tzid : ianaNameOf(tzid);
  if (name !== undefined && !namedZones.has(name)) namedZones.set(name, intlZone(name));
  return name === undefined ? undefined : namedZones.get(name);
}

/** The zone in which floating times and dates are read: a TZID, or what `resolveZone` gave. */
export type FloatingZone = string | Zone;

export function floatingZoneOf(zone: FloatingZone): Zone {
  return typeof zone === 'string' ? (zoneNamed(zone) ?? UTC) : zone;
}

/** A zone's offsets in January and July of a year whose rules match today's labels. */
function seasonalOffsets(name: string): number[] {
  return [0, 6].map((month) => (zoneNamed(name) ?? UTC)(wallOfDate(2025, month, 15)));
}

export function hasSummerTime(name: string): boolean {
  return new Set(seasonalOffsets(name)).size > 1;
}

/** The IANA name for a label such as "(UTC+01:00) Amsterdam, Berlin". Its place and its offset must agree. */
export function labelledZoneOf(tzid: string): string | undefined {
  const { offsetMs, candidates } = readLabel(tzid);
  const winterOf = (name: string): number => Math.min(...seasonalOffsets(name));
  const expectedMs = offsetMs ?? (candidates[0] === undefined ? undefined : winterOf(candidates[0]));
  const fitting = candidates.filter((name) => zoneNamed(name) && winterOf(name) === expectedMs);
  return offsetMs !== undefined || fitting.length === candidates.length ? fitting[0] : undefined;
}

/** The last resort: the zone of a label, or the fixed offset in a name such as "GMT+0100". */
function zoneInName(tzid: string): Zone | undefined {
  const [name, { offsetMs }] = [labelledZoneOf(tzid), readLabel(tzid)];
  if (name !== undefined) return zoneNamed(name);
  return offsetMs === undefined ? undefined : () => offsetMs;
}

const definedZones = new WeakMap<Jcal, { zones: Map<string, Zone | undefined>; rules: number }>();

/** Undefined if neither the name nor the VCALENDAR `root` describes the zone. Its times are then floating. */
export function resolveZone(tzid: string, root: ICAL.Component): Zone | undefined {
  const [named, calendar] = [zoneNamed(tzid), jcalOf(root)];
  // IANA's EST and GMT have no summer time, but clients that use such names mean their own VTIMEZONE.
  if (named !== undefined && tzid.length > 3) return named;
  const defined = definedZones.get(calendar) ?? { zones: new Map<string, Zone | undefined>(), rules: 0 };
  definedZones.set(calendar, defined);
  if (defined.zones.has(tzid)) return defined.zones.get(tzid);
  const vtimezone = calendar[2].find((one) => one[0] === 'vtimezone' && textOf(one, 'tzid') === tzid);
  defined.rules += vtimezone?.[2].flatMap((observance) => propertiesOf(observance, 'rrule')).length ?? 0;
  if (defined.rules > calendarLimits.zoneRules) throw refusal('its VTIMEZONEs have too many rules');
  defined.zones.set(tzid, (vtimezone && customOffsets(vtimezone)) ?? named ?? zoneInName(tzid));
  return defined.zones.get(tzid);
}

/** A VTIMEZONE with today's rules as RRULEs, which Outlook needs, and with this very TZID. */
export function vtimezoneOf(tzid: string, name = ianaNameOf(tzid)): ICAL.Component | undefined {
  const block = name === undefined ? undefined : tzlib_get_ical_block(name)[0];
  if (block === undefined) return undefined;
  const [, , observances] = ICAL.parse(block) as Jcal;
  return new ICAL.Component(['vtimezone', [['tzid', {}, 'text', tzid]], observances]);
}

export interface CalendarTime {
  readonly wallMs: number;
  readonly isDate: boolean;
  /** Undefined for a date or a floating time. */
  readonly zone: Zone | undefined;
}

/** Reads the first value of a date or date-time property, or the given one. */
export function readTime(property: JcalProperty, root: ICAL.Component, value = property[3]): CalendarTime {
  const [text, tzid] = [String(value), parameterOf(property, 'tzid')];
  const isDate = !text.includes('T');
  const zone = text.endsWith('Z') ? UTC : isDate || tzid === undefined ? undefined : resolveZone(tzid, root);
  return { wallMs: parseWall(text), isDate, zone };
}

export function instantOfTime(time: CalendarTime, floating: Zone): number {
  return toInstant(time.zone ?? floating, time.wallMs);
}

/** Every value of a date or date-time property. The property must be inside its VCALENDAR, which has the VTIMEZONEs. */
export function instantsOf(property: ICAL.Property, floatingZone: FloatingZone = 'UTC'): number[] {
  let root = property.parent ?? new ICAL.Component('vcalendar');
  while (root.parent) root = root.parent;
  const jcal = property.jCal as JcalProperty;
  if (!['date', 'date-time', 'period'].includes(jcal[2])) return [];
  const times = jcal.slice(3).map((value) => readTime(jcal, root, [value].flat()[0]));
  const valid = times.filter((time) => !Number.isNaN(time.wallMs));
  return valid.map((time) => instantOfTime(time, floatingZoneOf(floatingZone)));
}

/** Undefined if there is no such property, or it has no date. */
export function instantOf(property: ICAL.Property | null, floatingZone: FloatingZone = 'UTC'): number | undefined {
  return property === null ? undefined : instantsOf(property, floatingZone)[0];
}

export function utcProperty(name: string, instantMs: number): JcalProperty {
  return [name, {}, 'date-time', `${printWall(instantMs)}Z`];
}

/** A property in the form and zone of `model`. For a date or floating time, `instantMs` is read in UTC. */
export function propertyLike(model: JcalProperty, root: ICAL.Component, name: string, instantMs: number): JcalProperty {
  const { isDate, zone = UTC } = readTime(model, root);
  if (String(model[3]).endsWith('Z')) return utcProperty(name, instantMs);
  const tzid = isDate ? undefined : parameterOf(model, 'tzid');
  const wallMs = toWall(zone, instantMs);
  // Only UTC can name the second pass through autumn's repeated hour.
  if (toInstant(zone, wallMs) !== instantMs) return utcProperty(name, instantMs);
  return [name, tzid === undefined ? {} : { tzid }, isDate ? 'date' : 'date-time', printWall(wallMs, isDate)];
}
