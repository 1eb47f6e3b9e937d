/** Writes and reads the model's meetings without the product's calendar code. Between the two, all times are in UTC. */
import { DAY_MS, HOUR_MS } from '../../../src/base/units.ts';

const FIRST_MS = Date.UTC(2027, 0, 4, 9);

/** Their offsets in January, in hours. In each, some of the meetings are on another day than in UTC. */
const OFFSETS: Readonly<Record<string, number>> = {
  'Pacific/Auckland': 13,
  'Pacific/Kiritimati': 14,
  'Pacific/Pago_Pago': -11,
  'Pacific/Chatham': 13.75,
};
export const ZONES = Object.keys(OFFSETS);
const TIME_LINE = /^(DTSTART|DTEND|RECURRENCE-ID|EXDATE)(?:;TZID=([^:]*))?:(.*)/;

export interface Part {
  lines: string[];
}

export interface Occurrence {
  /** Its day in the series, and when it starts. */
  readonly id: number;
  readonly startMs: number;
  readonly isCancelled: boolean;
  readonly title: string | undefined;
  /** By address. */
  readonly attendees: ReadonlyMap<string, { readonly answer: string; readonly status: string | undefined }>;
}

export const stamp = (ms: number): string => new Date(ms).toISOString().replace(/[-:]|\.000/g, '');
export const timeAt = (day: number, hour: number): number => FIRST_MS + day * DAY_MS + hour * HOUR_MS;
const msOf = (text: string): number => Date.parse(text.replace(/(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:'));
const nameOf = (line: string): string => /^[\w-]+/.exec(line)?.[0] ?? '';

/** Writes the times of a line in `zone`, or else in UTC. */
function inZone(line: string, zone?: string): string {
  const [, name, from = '', values = ''] = TIME_LINE.exec(line) ?? [];
  if (name === undefined) return line;
  const shiftMs = ((OFFSETS[zone ?? ''] ?? 0) - (OFFSETS[from] ?? 0)) * HOUR_MS;
  const times = values.split(',').map((value) => stamp(msOf(value.replace(/Z?$/, 'Z')) + shiftMs));
  return zone ? `${name};TZID=${zone}:${times.join().replaceAll('Z', '')}` : `${name}:${times.join()}`;
}

export function linesOf({ lines }: Part, name: string): string[] {
  return lines.filter((line) => nameOf(line) === name);
}

export function textOf(part: Part, name: string): string | undefined {
  return linesOf(part, name)[0]?.replace(/^[^:]*:/, '');
}

export function setLines(part: Part, name: string, values: readonly string[]): void {
  part.lines = [...part.lines.filter((line) => nameOf(line) !== name), ...values.map((value) => name + value)];
}

/** Undefined for the series. */
export function idOf(part: Part): number | undefined {
  const text = textOf(part, 'RECURRENCE-ID');
  return text === undefined ? undefined : msOf(text);
}

export class EventText {
  parts: Part[];
  /** In which it is printed. Undefined: UTC. */
  zone: string | undefined;

  constructor(text: string) {
    const events = text.replaceAll('\r\n ', '').matchAll(/BEGIN:VEVENT\r\n(.*?)\r\nEND:VEVENT/gs);
    this.parts = [...events].map(([, lines = '']) => ({ lines: lines.split('\r\n').map((line) => inZone(line)) }));
    this.zone = /^DTSTART;TZID=([^:]*)/m.exec(text)?.[1];
  }

  get master(): Part | undefined {
    return this.parts.find((part) => textOf(part, 'RECURRENCE-ID') === undefined);
  }

  get startMs(): number {
    return msOf(textOf(this.master ?? { lines: [] }, 'DTSTART') ?? '');
  }

  get exclusions(): number[] {
    const lines = linesOf(this.master ?? { lines: [] }, 'EXDATE');
    return lines.flatMap((line) => line.replace(/^[^:]*:/, '').split(',')).map(msOf);
  }

  /** The original starts of the series, with the excluded ones. */
  get series(): number[] {
    const rule = textOf(this.master ?? { lines: [] }, 'RRULE') ?? 'COUNT=1';
    const count = this.master ? Number(/COUNT=(\d+)/.exec(rule)?.[1]) : 0;
    return Array.from({ length: count }, (_, day) => this.startMs + day * DAY_MS);
  }

  /** The part that describes the occurrence, or else the series. */
  partFor(id: number | undefined): Part | undefined {
    const isPlain = id === undefined || (this.series.includes(id) && !this.exclusions.includes(id));
    return this.parts.find((part) => idOf(part) === id) ?? (isPlain ? this.master : undefined);
  }

  /** It adds one if there is none. Undefined if the series has no such occurrence. */
  override(id: number | undefined): Part | undefined {
    const known = this.parts.find((part) => msOf(textOf(part, 'RECURRENCE-ID') ?? '') === id);
    const { master } = this;
    if (known || id === undefined || !master || !textOf(master, 'RRULE') || this.exclusions.includes(id)) return known;
    const part = { lines: master.lines.filter((line) => !/^(RRULE|EXDATE|X-HOLDFAST-REMOVED)/.test(line)) };
    for (const name of ['RECURRENCE-ID', 'DTSTART']) setLines(part, name, [`:${stamp(id)}`]);
    this.parts.push(part);
    return part;
  }

  dropOverrides(isDropped: (id: number) => boolean): void {
    this.parts = this.parts.filter((part) => part === this.master || !isDropped(idOf(part) ?? 0));
  }

  occurrences(): Occurrence[] {
    const all = new Map<number, Occurrence>();
    const { master, exclusions } = this;
    for (const id of this.series) if (master && !exclusions.includes(id)) all.set(id, occurrenceOf(master, id, id));
    for (const part of this.parts.filter((each) => each !== master)) {
      const id = msOf(textOf(part, 'RECURRENCE-ID') ?? '');
      all.set(id, occurrenceOf(part, id, msOf(textOf(part, 'DTSTART') ?? '')));
    }
    return [...all.values()].sort((one, other) => one.id - other.id);
  }

  print(): string {
    const events = this.parts.flatMap(({ lines }) => [
      'BEGIN:VEVENT',
      ...lines.map((line) => inZone(line, this.zone)),
      'END:VEVENT',
    ]);
    return ['BEGIN:VCALENDAR', 'VERSION:2.0', 'PRODID:-//Test//EN', ...events, 'END:VCALENDAR', ''].join('\r\n');
  }
}

function occurrenceOf(part: Part, id: number, startMs: number): Occurrence {
  const attendees = linesOf(part, 'ATTENDEE').map((line) => {
    const answer = /PARTSTAT=([\w-]+)/.exec(line)?.[1] ?? 'NEEDS-ACTION';
    const status = /SCHEDULE-STATUS=([\d.]+)/.exec(line)?.[1];
    return [line.replace(/^.*:mailto:/, ''), { answer, status }] as const;
  });
  const isCancelled = textOf(part, 'STATUS') === 'CANCELLED';
  return { id, startMs, isCancelled, title: textOf(part, 'SUMMARY'), attendees: new Map(attendees) };
}
