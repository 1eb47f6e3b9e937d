/** An invented working week for the webmail's calendar, in Europe/Berlin. */
import type { Page } from 'playwright-core';
import { addDays } from '../../../src/web/webmail/calendar/dates.ts';
import { post } from './collections.ts';
import { USER } from './walk.ts';

export const ZONE = 'Europe/Berlin';

export async function useBerlin(page: Page): Promise<void> {
  const tools = await page.context().newCDPSession(page);
  await tools.send('Emulation.setTimezoneOverride', { timezoneId: ZONE });
}

/** Tuesday is left empty from 10:00 on, and Wednesday from 13:00 on. */
export async function fillWeek(page: Page, monday: string): Promise<void> {
  const date = (day: number): string => addDays(monday, day).replaceAll('-', '');
  const at = (day: number, from: string, to: string) => [
    `DTSTART;TZID=${ZONE}:${date(day)}T${from}00`,
    `DTEND;TZID=${ZONE}:${date(day)}T${to}00`,
  ];
  const days = (from: number, to: number) => [`DTSTART;VALUE=DATE:${date(from)}`, `DTEND;VALUE=DATE:${date(to)}`];
  const invited = (answer: string) => [
    'ORGANIZER;CN=Mara Lund;SCHEDULE-AGENT=CLIENT:mailto:mara@lund.test',
    `ATTENDEE;PARTSTAT=${answer}:mailto:${USER}`,
  ];
  const events = {
    'Stand-up': [...at(0, '0830', '0845'), 'RRULE:FREQ=DAILY;COUNT=5'],
    'Budget review': [...at(0, '1000', '1200'), 'LOCATION:Harbour room'],
    'Call with the bank': at(0, '1100', '1230'),
    Dentist: [...at(0, '1500', '1600'), 'CLASS:PRIVATE'],
    'Supplier visit': [...at(2, '0930', '1130'), ...invited('NEEDS-ACTION')],
    Interviews: [...at(3, '1000', '1300'), 'LOCATION:Second floor'],
    'Product demo': [...at(3, '1400', '1530'), ...invited('TENTATIVE')],
    'Sales briefing': [...at(4, '1000', '1100'), ...invited('DECLINED')],
    'Team lunch': at(4, '1200', '1330'),
    Workshop: [...at(4, '1500', '1630'), 'STATUS:CANCELLED'],
    'Trade fair': [...days(3, 8), 'TRANSP:TRANSPARENT'],
    'Payroll due': [...days(4, 5), 'TRANSP:TRANSPARENT'],
  };
  const lines = Object.entries(events).flatMap(([title, own], uid) => [
    'BEGIN:VEVENT',
    `UID:sample-${uid}`,
    'DTSTAMP:20270101T000000Z',
    `SUMMARY:${title}`,
    ...own,
    'END:VEVENT',
  ]);
  const file = ['BEGIN:VCALENDAR', 'VERSION:2.0', ...lines, 'END:VCALENDAR', ''].join('\r\n');
  await post(page, '/transfer/import?kind=calendar&name=default', file);
}
