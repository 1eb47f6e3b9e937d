import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advance, runToEnd } from '../base/async/turns.ts';
import { parseCalendarObject } from './calendar-object.ts';
import { busyPeriods, mergePeriods, parseFreeBusyRequest, printFreeBusy } from './free-busy.ts';
import { maskPrivate } from './privacy.ts';
import { between, calendarText, event, exchangeZone, objectOf } from './testing/sample-objects.ts';

const DAY = between('2027-01-04', '2027-01-05');
const ME = 'mailto:me@a.test';

test("free/busy: TRANSP, STATUS and the owner's answer: decide the type", () => {
  const table = [
    ['SUMMARY:a', 'BUSY'],
    ['TRANSP:TRANSPARENT', undefined],
    ['STATUS:CANCELLED', undefined],
    ['STATUS:TENTATIVE', 'BUSY-TENTATIVE'],
    ['X-MICROSOFT-CDO-BUSYSTATUS:OOF', 'BUSY-UNAVAILABLE'],
    ['ATTENDEE;PARTSTAT=DECLINED:MAILTO:Me@a.test', undefined],
    ['ATTENDEE;PARTSTAT=DECLINED:mailto:other@a.test', 'BUSY'],
    [`ATTENDEE;PARTSTAT=ACCEPTED:${ME}`, 'BUSY'],
    [`ATTENDEE;PARTSTAT=TENTATIVE:${ME}`, 'BUSY-TENTATIVE'],
    [`ATTENDEE:${ME}`, 'BUSY-TENTATIVE'],
    [`ORGANIZER:${ME}|ATTENDEE:${ME}`, 'BUSY'],
  ];
  for (const [lines = '', type] of table) {
    const object = objectOf(event(`DTSTART:20270103|DTEND:20270109|${lines}`));
    assert.deepEqual(busyPeriods(object, DAY, { ownAddresses: ['me@a.test'] }), type ? [{ ...DAY, type }] : [], lines);
  }
});

test('free/busy: a cancelled occurrence is free, and a series beyond the budget is busy throughout', () => {
  const master = event('DTSTART:20270101T090000Z|DURATION:PT1H|RRULE:FREQ=DAILY');
  assert.deepEqual(busyPeriods(objectOf(master, event('RECURRENCE-ID:20270104T090000Z|STATUS:CANCELLED')), DAY), []);
  const centuries = between('2028-01-01', '2500-01-01');
  assert.deepEqual(busyPeriods(objectOf(master), centuries), [{ ...centuries, type: 'BUSY' }]);
});

test('free/busy: periods that overlap or touch: merged, and the stronger type stays', () => {
  const busy = (startMs: number, endMs: number) => ({ startMs, endMs, type: 'BUSY' as const });
  const maybe = (startMs: number, endMs: number) => ({ startMs, endMs, type: 'BUSY-TENTATIVE' as const });
  const merged = mergePeriods([busy(3, 4), maybe(0, 6), busy(2, 3), busy(7, 7), busy(8, 9)]);
  assert.deepEqual(merged, [maybe(0, 2), busy(2, 4), maybe(4, 6), busy(8, 9)]);
});

test('free/busy: a printed VFREEBUSY: has its periods and reads back as a request', () => {
  const header = { nowMs: 0, method: 'REQUEST', uid: 'u', organiser: 'me@a.test', attendee: 'mailto:you@a.test' };
  const text = runToEnd(printFreeBusy([{ ...DAY, type: 'BUSY' }], DAY, header));
  assert.match(text, /\r\nFREEBUSY;FBTYPE=BUSY:20270104T000000Z\/20270105T000000Z\r\n/);
  assert.deepEqual(parseFreeBusyRequest(text), { uid: 'u', organiser: ME, attendees: [header.attendee], range: DAY });
  const broken = ['METHOD', 'DTEND', 'ATTENDEE'].map((name) => text.replace(name, 'X-GONE'));
  for (const request of [...broken, calendarText('METHOD:REQUEST', event('DTSTART:20270104'))])
    assert.throws(() => parseFreeBusyRequest(request), { code: 'valid-scheduling-message' });
});

test('privacy: text in every place of a private series: only its times remain', () => {
  const object = objectOf(
    'X-WR-CALNAME:secret|BEGIN:X-SECRET|END:X-SECRET',
    exchangeZone('Own').replace('BEGIN:STANDARD', 'COMMENT:secret|BEGIN:STANDARD|TZNAME:secret'),
    exchangeZone('secret'),
    event(
      'DTSTART;X-A=secret;TZID=Own:20270101T090000|DURATION:PT1H|RRULE:FREQ=DAILY;X-A=secret|SUMMARY:secret|' +
        'STATUS:secret|X-A:secret|ORGANIZER:mailto:secret@a.test|ATTENDEE:mailto:secret@a.test|LOCATION:secret|' +
        'BEGIN:VALARM|DESCRIPTION:secret|END:VALARM',
    ),
    event('RECURRENCE-ID;RANGE=THISANDFUTURE:20270103T080000Z|DTSTART:20270103T120000Z|DURATION:PT2H|CLASS:PRIVATE'),
  );
  const masked = maskPrivate(object);
  assert.doesNotMatch(masked.replaceAll('\r\n ', ''), /secret|VALARM/i);
  assert.equal(masked.match(/SUMMARY:Private/g)?.length, 2);
  const week = between('2027-01-01', '2027-01-08');
  assert.deepEqual(busyPeriods(parseCalendarObject(masked), week), busyPeriods(object, week));
});

test('free/busy: 5,000 periods: they are printed in steps', () => {
  const steps = printFreeBusy(Array(5_000).fill({ ...DAY, type: 'BUSY' }), DAY, { nowMs: 0, uid: 'a' });
  assert.equal(advance(steps, 10).done, false);
  assert.equal(runToEnd(steps).match(/^FREEBUSY;/gm)?.length, 5_000);
});
