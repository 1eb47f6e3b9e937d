import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WINDOWS_TO_IANA_MAP } from 'windows-iana';
import { SAMPLE_STEP } from '../base/testing/sample.ts';
import { DAY_MS, HOUR_MS } from '../base/units.ts';
import { printCalendar } from './calendar-object.ts';
import { at, event, exchangeZone, objectOf, shown } from './testing/sample-objects.ts';
import { ianaNameOf, instantOf, resolveZone, toInstant, UTC, vtimezoneOf, zoneNamed } from './zones.ts';

function summerNoon(tzid: string, ...zones: string[]): string {
  const { master } = objectOf(...zones, event(`DTSTART;TZID="${tzid}":20270701T120000`));
  return shown(instantOf(master?.getFirstProperty('dtstart') ?? null) ?? 0).slice(11);
}

test('zones: names of IANA, Windows and Mozilla without VTIMEZONE: resolved', () => {
  const names = ['europe/oslo', 'W. Europe Standard Time', '/mozilla.org/20050126_1/Europe/Oslo', 'GMT+0200', 'CET'];
  for (const name of names) assert.equal(summerNoon(name), '10:00', name);
  assert.equal(summerNoon('/freeassociation.sourceforge.net/America/Argentina/Salta'), '15:00');
  assert.equal(summerNoon('Mountain Standard Time (Mexico)'), '19:00');
  assert.equal(summerNoon('Nowhere'), '12:00');
});

test("zones: the zone library's own aliases: are no IANA names", () => {
  for (const name of ['IST', 'IDT', 'NPT', 'UTC+1', 'UTC-10', 'GMT+0530']) assert.equal(ianaNameOf(name), undefined);
  assert.equal(ianaNameOf('GMT+0'), 'GMT+0');
});

test('zones: a VTIMEZONE: decides for unknown names and abbreviations, but not for a known name', () => {
  for (const name of ['Customized Time Zone', 'GMT']) assert.equal(summerNoon(name, exchangeZone(name)), '10:00');
  assert.equal(summerNoon('Asia/Tokyo', exchangeZone('Asia/Tokyo')), '03:00');
  assert.equal(summerNoon('Customized Time Zone', exchangeZone('Customized Time Zone', '+0300', '+0400')), '08:00');
});

test("zones: Exchange's rules from 1601: the offsets of the real zone, also after thousands of years", () => {
  const { root } = objectOf(exchangeZone('Own'), event('DTSTART:20270101'));
  const [own, real] = [resolveZone('Own', root), zoneNamed('Europe/Berlin')];
  for (const day of ['2027-03-24', '2027-10-24', '2700-03-24', '9000-10-24'])
    for (let ms = at(day); ms < at(day) + 8 * DAY_MS; ms += HOUR_MS) assert.equal(own?.(ms), real?.(ms), shown(ms));
});

test('zones: the missing and the repeated hour: the examples of RFC 5545 3.3.5', () => {
  const zone = zoneNamed('America/New_York') ?? UTC;
  assert.equal(shown(toInstant(zone, at('2007-03-11T02:30'))), '2007-03-11T07:30');
  assert.equal(shown(toInstant(zone, at('2007-11-04T01:30'))), '2007-11-04T05:30');
  assert.equal(shown(toInstant(zone, at('2007-11-04T02:00'))), '2007-11-04T07:00');
});

test('zones: every Windows name: has a VTIMEZONE with that TZID that we can read', () => {
  const names = [...new Set(WINDOWS_TO_IANA_MAP.map(({ windowsName }) => windowsName))];
  for (const name of names.filter((_, index) => index % SAMPLE_STEP === 0)) {
    const vtimezone = vtimezoneOf(name);
    assert.ok(vtimezone && zoneNamed(name), name);
    assert.equal(vtimezone.getFirstPropertyValue('tzid'), name);
    const { root } = objectOf(printCalendar(vtimezone).replace(/TZID:.*/, 'TZID:Own'), event('DTSTART:20270101'));
    assert.ok(resolveZone('Own', root), name);
  }
});

test('zones: the VTIMEZONE of Oslo: keeps its name and has RRULEs', () => {
  assert.match(String(vtimezoneOf('Europe/Oslo')), /^BEGIN:VTIMEZONE\r\nTZID:Europe\/Oslo\r\n.*RRULE:FREQ=YEARLY/s);
  assert.equal(vtimezoneOf('Nowhere'), undefined);
});
