/** Outlook's series and zones, converted and then expanded by our calendar, against a day-by-day reading of them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isProblem } from '../../base/problem.ts';
import { sampled } from '../../base/testing/sample.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../base/units.ts';
import { parseCalendarObject } from '../../calendar/calendar-object.ts';
import { occurrences } from '../../calendar/occurrences.ts';
import { toInstant, UTC, zoneNamed } from '../../calendar/zones.ts';
import { calendarObjectOf } from '../../mail/outlook/calendar/calendar-object.ts';
import { keys } from '../../mail/outlook/calendar/keys.ts';
import {
  appointmentPattern,
  type PlainPattern,
  zoneDefinition,
  zoneRules,
  zoneStruct,
} from '../../mail/outlook/testing/appointments.ts';
import { conversionWith, itemOf, type Values } from '../../mail/outlook/testing/items.ts';
import { readFile } from './read-file.ts';

const [FROM_MS, TO_MS] = [Date.UTC(2023, 0), Date.UTC(2032, 0)];
const [DAILY, WEEKLY, MONTHLY, YEARLY] = [0x200a, 0x200b, 0x200c, 0x200d];
const BERLIN = zoneDefinition('W. Europe Standard Time', [1601, zoneRules.berlin]);

function imported(values: Values) {
  const conversion = { ...conversionWith(), owner: 'anna@a.test' };
  const text = calendarObjectOf(itemOf({ values }), conversion);
  const [_calendar, object, ...rest] = [...readFile(Buffer.from(text), 'calendar')].filter(
    ({ kind }) => kind !== 'progress',
  );
  return { text, object, rest, remarks: conversion.remarks };
}

function spansOf(values: Values, startMs = FROM_MS): string[] {
  const { object, rest, remarks } = imported(values);
  assert.ok(object?.kind === 'object', JSON.stringify(object));
  assert.deepEqual([rest, remarks], [[], []]);
  return occurrences(parseCalendarObject(object.text), { startMs, endMs: TO_MS }).map((each) =>
    span(each.startMs, each.endMs),
  );
}

const span = (...times: number[]): string => times.map((ms) => new Date(ms).toISOString().slice(0, 16)).join(' ');

/** Whether the day fits the pattern, apart from its period. */
function fits({ type, days: [value = 0, position = 0] }: PlainPattern, dayMs: number): boolean {
  const dateAt = (days: number): Date => new Date(dayMs + days * DAY_MS);
  const isChosen = (days: number): boolean => (value & (1 << dateAt(days).getUTCDay())) !== 0;
  const [day, isLast] = [dateAt(0).getUTCDate(), dateAt(1).getUTCDate() === 1];
  if (type < 2) return type === 0 || isChosen(0);
  if (type !== 3) return type === 4 ? isLast : day === value || (isLast && day < value);
  const inMonth = (sign: number): number =>
    Array.from({ length: 31 }, (_, at) => sign * at).filter(
      (days) => dateAt(days).getUTCMonth() === dateAt(0).getUTCMonth() && isChosen(days),
    ).length;
  return isChosen(0) && (position === 5 ? inMonth(1) === 1 : inMonth(-1) === position);
}

function daysOf(pattern: PlainPattern): number[] {
  const { type, period, firstDayMs, weekStart = 0 } = pattern;
  const unitOf = (ms: number): number => {
    if (type >= 2) return new Date(ms).getUTCFullYear() * 12 + new Date(ms).getUTCMonth();
    return type === 0 ? ms / MINUTE_MS : Math.floor((ms / DAY_MS + 4 - weekStart) / 7);
  };
  const all = Array.from({ length: (TO_MS - firstDayMs) / DAY_MS + 2 }, (_, at) => firstDayMs + at * DAY_MS);
  return all.filter((ms) => (unitOf(ms) - unitOf(firstDayMs)) % period === 0 && fits(pattern, ms));
}

const upTo = (min: number, max: number) => fc.integer({ min, max });
const weekdays = fc.oneof(fc.constantFrom(1, 2, 4, 8, 16, 32, 64, 0x3e, 0x41, 0x7f), upTo(1, 127));
const inMonths = fc.oneof(
  fc.record({ type: fc.constant(2), days: fc.tuple(fc.oneof(upTo(1, 31), upTo(28, 31))) }),
  fc.record({ type: fc.constant(3), days: fc.tuple(weekdays, upTo(1, 5)) }),
  fc.record({ type: fc.constant(4), days: fc.constant([31]) }),
);
const repetitions = fc.oneof(
  upTo(2, 40).map((days) => ({ frequency: DAILY, type: 0, period: days * 1_440, days: [] })),
  fc.record({
    frequency: fc.constantFrom(DAILY, WEEKLY),
    type: fc.constant(1),
    period: upTo(1, 4),
    days: fc.tuple(weekdays),
  }),
  fc.tuple(inMonths, upTo(1, 13)).map(([days, period]) => ({ ...days, frequency: MONTHLY, period })),
  fc.tuple(inMonths, upTo(1, 2)).map(([days, years]) => ({ ...days, frequency: YEARLY, period: 12 * years })),
);
const zones = fc.constantFrom<[string, Values]>(
  ['Europe/Berlin', { [keys.seriesZone]: BERLIN, [keys.zoneStruct]: zoneStruct(zoneRules.berlin) }],
  ['Australia/Sydney', { [keys.seriesZone]: zoneDefinition('Own; "zone"', [1601, zoneRules.sydney]) }],
  ['America/New_York', { [keys.zoneStruct]: zoneStruct(zoneRules.newYork), [keys.seriesZone]: BERLIN }],
  ['Asia/Kolkata', { [keys.zoneStruct]: zoneStruct(zoneRules.kolkata), [keys.zoneDescription]: 'Bombay, Calcutta' }],
  ['Europe/Berlin', { [keys.zoneDescription]: '(GMT+01:00) Amsterdam, Berlin, Bern, Rom, Stockholm, Wien' }],
);
const series = fc.record({
  repetition: repetitions,
  zone: zones,
  firstDay: upTo(2, 800),
  weekStart: upTo(0, 6),
  startMinute: fc.constantFrom(0, 30, 540, 1_410),
  isAllDay: fc.boolean(),
  end: fc.constantFrom('never', 'date', 'count'),
  count: upTo(1, 12),
  fates: fc.array(fc.constantFrom('kept', 'cancelled', 'moved'), { maxLength: 6 }),
});

test('Outlook series: any pattern, zone, end and changed dates: our calendar shows the occurrences that Outlook does', async () => {
  const property = fc.property(series, ({ repetition, zone: [name, zoneValues], isAllDay, end, fates, ...drawn }) => {
    const startMinute = isAllDay ? 0 : drawn.startMinute;
    const [offsetMs, lengthMs] = [startMinute * MINUTE_MS, isAllDay ? 2 * DAY_MS : HOUR_MS];
    const open = { ...repetition, weekStart: drawn.weekStart, firstDayMs: FROM_MS + drawn.firstDay * DAY_MS };
    const days = daysOf(open).slice(0, end === 'never' ? undefined : drawn.count);
    const changes = days.flatMap((dayMs, at) => {
      const startMs = dayMs + (isAllDay ? DAY_MS : 14 * HOUR_MS);
      return fates[at] === 'moved' ? { originalMs: dayMs + offsetMs, startMs, endMs: startMs + lengthMs } : [];
    });
    const pattern = appointmentPattern({
      ...open,
      startMinute,
      endMinute: startMinute + lengthMs / MINUTE_MS,
      lastDayMs: end === 'never' ? undefined : days.at(-1),
      count: end === 'count' ? days.length : undefined,
      cancelledDaysMs: days.filter((_, at) => fates[at] === 'cancelled'),
      changes,
    });
    const zone = zoneNamed(name) ?? UTC;
    const walls = [
      ...days.filter((_, at) => (fates[at] ?? 'kept') === 'kept').map((ms) => ms + offsetMs),
      ...changes.map(({ startMs }) => startMs),
    ];
    const starts = walls.map((ms) => (isAllDay ? ms : toInstant(zone, ms))).filter((ms) => ms < TO_MS);
    const start = new Date(toInstant(zone, open.firstDayMs + offsetMs));
    const values = { ...zoneValues, [keys.pattern]: pattern, [keys.isAllDay]: isAllDay, [keys.start]: start };
    assert.deepEqual(spansOf(values), starts.map((ms) => span(ms, ms + lengthMs)).sort());
  });
  await fc.assert(property, { numRuns: sampled(200) });
});

test('Outlook events: any instant in a zone with rules by year: keeps the instant, also in the repeated hour', () => {
  const periods = [
    [1601, zoneRules.newYorkBefore2007],
    [2007, zoneRules.newYork],
  ] as const;
  const changes = [
    Date.UTC(2005, 3, 3),
    Date.UTC(2005, 9, 30),
    Date.UTC(2026, 2, 8),
    Date.UTC(2026, 10, 1),
    Date.UTC(2006, 2, 20),
  ];
  for (const name of ['Eastern Standard Time', 'Customized Time Zone'])
    for (const startMs of changes.flatMap((dayMs) => [5.5, 6, 6.5, 7, 7.5].map((hours) => dayMs + hours * HOUR_MS))) {
      const times = { [keys.start]: new Date(startMs), [keys.end]: new Date(startMs + HOUR_MS) };
      const values = { ...times, [keys.startZone]: zoneDefinition(name, ...periods), [keys.endZone]: BERLIN };
      assert.deepEqual(spansOf(values, 0), [span(startMs, startMs + HOUR_MS)]);
    }
});

test('Outlook events: an all-day event of any zone, with or without its rules: is on its day', () => {
  for (const hours of [-10, -5, 0, 1, 5.5, 12, 13]) {
    const startMs = Date.UTC(2027, 0, 4) - hours * HOUR_MS;
    const values = { [keys.isAllDay]: true, [keys.start]: new Date(startMs), [keys.end]: new Date(startMs + DAY_MS) };
    for (const zone of [undefined, BERLIN, zoneDefinition('Own', [1601, [-60 * hours]])])
      assert.deepEqual(spansOf({ ...values, [keys.startZone]: zone }), ['2027-01-04T00:00 2027-01-05T00:00']);
  }
});

const MONTHLY_15TH = { frequency: MONTHLY, type: 2, period: 1, days: [15], firstDayMs: Date.UTC(2027, 0, 15) };

test('Outlook series: by Hijri, Hebrew or lunar months: only the first date is kept, with a remark', () => {
  for (const other of [{ type: 10 }, { calendar: 8 }, { calendar: 15 }]) {
    const { text, remarks } = imported({
      [keys.pattern]: appointmentPattern({ ...MONTHLY_15TH, ...other }),
      [keys.seriesZone]: BERLIN,
    });
    assert.doesNotMatch(text, /FREQ=MONTHLY/);
    assert.match(remarks.join(), /other than the Gregorian/);
  }
  const thai = appointmentPattern({ ...MONTHLY_15TH, calendar: 7, count: 3 });
  assert.equal(spansOf({ [keys.pattern]: thai, [keys.seriesZone]: BERLIN }).length, 3);
});

test('Outlook series: damaged patterns and zones: are refused by a Problem, or give a text that the import can judge', async () => {
  const originalMs = Date.UTC(2027, 1, 15, 9);
  const changes = [{ originalMs, startMs: originalMs, endMs: originalMs + HOUR_MS, subject: 'Größer', busyStatus: 0 }];
  const whole: [string, Buffer][] = [
    [
      keys.pattern,
      appointmentPattern({ ...MONTHLY_15TH, count: 5, changes, cancelledDaysMs: [Date.UTC(2027, 2, 15)] }),
    ],
    [keys.pattern, appointmentPattern({ ...MONTHLY_15TH, type: 3, days: [2, 5], lastDayMs: TO_MS })],
    [keys.seriesZone, zoneDefinition('Own', [1601, zoneRules.berlin])],
    [keys.zoneStruct, zoneStruct(zoneRules.sydney)],
  ];
  const edits = fc.array(fc.tuple(fc.nat(), fc.oneof(upTo(0, 255), fc.constantFrom(0, 1, 255))), {
    minLength: 1,
    maxLength: 4,
  });
  const property = fc.property(fc.constantFrom(...whole), edits, fc.option(upTo(0, 200)), ([key, bytes], all, cut) => {
    const damaged = Buffer.from(bytes.subarray(0, cut !== null && cut % 4 === 0 ? cut : undefined));
    for (const [at, value] of damaged.length > 0 ? all : []) damaged[at % damaged.length] = value;
    try {
      const { object } = imported({
        [keys.pattern]: whole[0]?.[1],
        [keys.start]: new Date(originalMs),
        [key]: damaged,
      });
      assert.equal(object?.kind, 'object', JSON.stringify(object));
    } catch (error) {
      if (!isProblem(error, 'SourceDamaged')) throw error;
    }
  });
  await fc.assert(property, { numRuns: sampled(500) });
});
