/**
 * An office worker's calendar from 2022 to 2026, the same at every run. A tenth of the objects are series that began
 * between 2016 and 2023. Half of those never end, and some have an excluded and a moved occurrence.
 */
import { SeededRandom } from '../src/base/random.ts';
import { wordOf } from './prose.ts';

const HEAD = ['BEGIN:VCALENDAR', 'VERSION:2.0', 'PRODID:-//Holdfast//Benchmark//EN'];
const ALARM = ['BEGIN:VALARM', 'ACTION:DISPLAY', 'DESCRIPTION:Reminder', 'TRIGGER:-PT15M', 'END:VALARM'];
const RULES = [
  'FREQ=WEEKLY',
  'FREQ=WEEKLY;INTERVAL=2',
  'FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR',
  'FREQ=MONTHLY',
  'FREQ=MONTHLY;BYDAY=1MO',
  'FREQ=YEARLY',
];

function zoneLines(name: string, winter: string, summer: string, begins: string, ends: string): readonly string[] {
  const observance = (kind: string, from: string, to: string, rule: string): readonly string[] => {
    const [start, by] = rule.split(' ');
    const offsets = [`TZOFFSETFROM:${from}`, `TZOFFSETTO:${to}`];
    return [`BEGIN:${kind}`, ...offsets, `DTSTART:${start}`, `RRULE:FREQ=YEARLY;${by}`, `END:${kind}`];
  };
  return [
    'BEGIN:VTIMEZONE',
    `TZID:${name}`,
    ...observance('DAYLIGHT', winter, summer, begins),
    ...observance('STANDARD', summer, winter, ends),
    'END:VTIMEZONE',
  ];
}

const ZONES = (
  [
    [
      'Europe/Berlin',
      '+0100',
      '+0200',
      '19700329T020000 BYMONTH=3;BYDAY=-1SU',
      '19701025T030000 BYMONTH=10;BYDAY=-1SU',
    ],
    [
      'Europe/London',
      '+0000',
      '+0100',
      '19700329T010000 BYMONTH=3;BYDAY=-1SU',
      '19701025T020000 BYMONTH=10;BYDAY=-1SU',
    ],
    [
      'America/Chicago',
      '-0600',
      '-0500',
      '19700308T020000 BYMONTH=3;BYDAY=2SU',
      '19701101T020000 BYMONTH=11;BYDAY=1SU',
    ],
  ] as const
).map(([name, winter, summer, begins, ends]) => ({ name, lines: zoneLines(name, winter, summer, begins, ends) }));

const compact = (time: Temporal.PlainDate | Temporal.PlainDateTime): string => time.toString().replace(/[-:]/g, '');
const fold = (line: string): string => line.replace(/.{74}(?=.)/g, '$&\r\n ');

function words(random: SeededRandom, count: number): string {
  return Array.from({ length: count }, () => wordOf(1 + random.below(5_000))).join(' ');
}

/** With SCHEDULE-AGENT=CLIENT, neither server sends mail while it is loaded. */
function people(random: SeededRandom): readonly string[] {
  const first = random.below(200);
  const person = (index: number): string =>
    `CN=Person ${first + index};SCHEDULE-AGENT=CLIENT:mailto:person${first + index}@example.org`;
  const attendees = Array.from({ length: 2 + random.below(7) }, (_, index) => person(index));
  return [`ORGANIZER;${person(0)}`, ...attendees.map((text) => `ATTENDEE;PARTSTAT=ACCEPTED;RSVP=TRUE;${text}`)];
}

function timesAt(start: Temporal.PlainDateTime, zone: string): readonly string[] {
  return [`DTSTART;TZID=${zone}:${compact(start)}`, `DTEND;TZID=${zone}:${compact(start.add({ hours: 1 }))}`];
}

const mondayFrom = (day: Temporal.PlainDateTime) => day.add({ days: (8 - day.dayOfWeek) % 7 });

/** The occurrence about that many months later. Cyrus takes any other UNTIL for one more occurrence. */
function untilOf(rule: string, start: Temporal.PlainDateTime, months: number, zone: string): string {
  let last = start.add({ months });
  if (rule.includes('WEEKLY')) last = start.add({ weeks: 4 * months });
  if (rule.includes('YEARLY')) last = start.add({ years: Math.ceil(months / 12) });
  if (rule.includes('1MO')) last = mondayFrom(last.with({ day: 1 }));
  return `${compact(last.toZonedDateTime(zone).withTimeZone('UTC').toPlainDateTime())}Z`;
}

/** The properties that differ between the components of a series. It starts on a month's first Monday. */
function series(random: SeededRandom, zone: string): readonly (readonly string[])[] {
  const month = new Temporal.PlainDateTime(2016 + random.below(8), 1 + random.below(12), 1, 8 + random.below(9));
  const start = mondayFrom(month);
  const rule = RULES[random.below(RULES.length)] ?? '';
  const until = `;UNTIL=${untilOf(rule, start, 6 + random.below(90), zone)}`;
  const end = ['', '', until, `;COUNT=${20 + random.below(100)}`][random.below(4)];
  const main = [...timesAt(start, zone), `RRULE:${rule}${end}`];
  if (!rule.includes('WEEKLY') || random.below(2) === 0) return [main];
  const [excluded, moved] = [start.add({ weeks: 2 }), start.add({ weeks: 4 })];
  return [
    [...main, `EXDATE;TZID=${zone}:${compact(excluded)}`],
    [`RECURRENCE-ID;TZID=${zone}:${compact(moved)}`, ...timesAt(moved.add({ hours: 2 }), zone)],
  ];
}

/** Each `revision` has another summary. */
export function eventText(number: number, revision = 0): string {
  const random = new SeededRandom(number + 1);
  const zone = ZONES[random.below(2) * random.below(ZONES.length)] ?? { name: '', lines: [] };
  const day = new Temporal.PlainDate(2022, 1, 1).add({ days: random.below(5 * 365) });
  const isAllDay = number % 10 === 5;
  const single = isAllDay
    ? [`DTSTART;VALUE=DATE:${compact(day)}`, `DTEND;VALUE=DATE:${compact(day.add({ days: 1 }))}`]
    : timesAt(day.toPlainDateTime({ hour: 8 + random.below(8) }), zone.name);
  const common = [
    `UID:event-${number}`,
    'DTSTAMP:20260101T080000Z',
    `SUMMARY:Event ${number}.${revision} ${words(random, 3)}`,
    `LOCATION:${words(random, 2)}`,
    `DESCRIPTION:${words(random, 5 + random.below(80))}`,
    ...(random.below(2) === 0 ? people(random) : []),
    ...ALARM,
  ];
  const components = number % 10 === 0 ? series(random, zone.name) : [single];
  return [
    ...HEAD,
    ...(isAllDay ? [] : zone.lines),
    ...components.flatMap((times) => ['BEGIN:VEVENT', ...times, ...common, 'END:VEVENT']),
    'END:VCALENDAR\r\n',
  ]
    .map(fold)
    .join('\r\n');
}
