/** An event or task as scheduling sees it: its parts by RECURRENCE-ID, and the occurrences that its series implies. */
import ICAL from 'ical.js';
import { BoundedMap } from '../../base/bounded-map.ts';
import { isProblem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import { tooManyInstances } from '../budget.ts';
import type { CalendarObject } from '../calendar-object.ts';
import { CALENDAR_HEADER, printJcal } from '../content-lines.ts';
import { repairMessage } from '../files/ics-message.ts';
import { type Jcal, type JcalProperty, jcalOf, packedIn, parameterOf, propertiesOf, textOf } from '../jcal.ts';
import { overrideFor } from '../occurrences.ts';
import { ruleTimes } from '../rule-times.ts';
import { Series } from '../series.ts';
import { summarise } from '../summary.ts';
import { spanOf, timingOf } from '../timing.ts';
import { instantOfTime, UTC, vtimezoneOf } from '../zones.ts';
import { meetingLimits } from './limits.ts';
import { parsePacked } from './packed-attendees.ts';
import { addressOf, listedIn } from './parts.ts';

/** The id of the part without a RECURRENCE-ID. Any other id is an `Occurrence.recurrenceIdMs`. */
export const MASTER = Number.NEGATIVE_INFINITY;
export type Parts = Map<number, Jcal>;

/** An iTIP message (RFC 5546) before it gets its DTSTAMP. */
export interface Message {
  readonly method: 'REQUEST' | 'CANCEL' | 'REPLY';
  readonly recipients: readonly string[];
  readonly parts: readonly Jcal[];
  /** True for a REQUEST to attendees who have already received one. */
  readonly isUpdate?: boolean;
  /** True for a REQUEST that changes nothing but the end of its series, which is now earlier. */
  readonly isShortening?: boolean;
}

const repairedMessages = new BoundedMap<string, string>(meetingLimits.cachedMessages);

export class Meeting {
  readonly object: CalendarObject;
  readonly series: Series;
  /** The master comes first. The scheduling code edits the parts in place, but never their times. */
  readonly parts: Parts = new Map();
  #withoutOverrides: Series | undefined;
  #exclusions: ReadonlySet<number> | undefined;
  #derivedCharacters = 0;

  /** The series of `reference` gives the ids their form if the object has none, as in a reply for one occurrence. */
  constructor(object: CalendarObject, reference?: Meeting) {
    this.object = object;
    this.series = new Series(object);
    const master = object.master ? undefined : reference?.object.master;
    const root = new ICAL.Component(['vcalendar', [], master && reference ? zonesOf([this, reference]) : []]);
    const { overrideIds } = master ? new Series({ ...object, root, master }) : this.series;
    if (object.master) this.parts.set(MASTER, jcalOf(object.master));
    for (const [override, id] of overrideIds) this.parts.set(id, jcalOf(override));
  }

  static parse(text: string): Meeting {
    return new Meeting(parsePacked(text, { allowMethod: true }));
  }

  /** Parses the calendar part of a mail. It is repaired once for all its recipients. */
  static parseMessage(text: string): Meeting {
    const repaired = repairedMessages.get(text) ?? repairMessage(text);
    repairedMessages.set(text, repaired);
    return Meeting.parse(repaired);
  }

  get master(): Jcal | undefined {
    return this.parts.get(MASTER);
  }

  /** The master, or the first override. */
  get main(): Jcal {
    return this.parts.values().next().value as Jcal;
  }

  get organiserLine(): JcalProperty | undefined {
    return this.parts
      .values()
      .flatMap((part) => propertiesOf(part, 'organizer'))
      .next().value;
  }

  get organiser(): string | undefined {
    return this.organiserLine && addressOf(this.organiserLine);
  }

  get #organisers(): Set<string> {
    return new Set(this.parts.values().flatMap((part) => propertiesOf(part, 'organizer').map(addressOf)));
  }

  get hasSeveralOrganisers(): boolean {
    return this.#organisers.size > 1;
  }

  /** Many clients also list the organiser as an attendee. */
  get hasGuests(): boolean {
    return !new Set(this.attendees).isSubsetOf(this.#organisers);
  }

  get attendees(): string[] {
    const addresses = new Set<string>();
    for (const part of this.parts.values()) for (const { address } of listedIn(part)) addresses.add(address);
    return [...addresses];
  }

  /** The ids that the series' EXDATEs name. */
  get exclusions(): ReadonlySet<number> {
    const asOverrides = ([, parameters, type, ...values]: JcalProperty) =>
      values.map((value) => new ICAL.Component(['vevent', [['recurrence-id', parameters, type, value]], []]));
    if (this.#exclusions !== undefined) return this.#exclusions;
    const overrides = this.master ? propertiesOf(this.master, 'exdate').flatMap(asOverrides) : [];
    this.#exclusions = new Set(new Series({ ...this.object, overrides }).overrideIds.values());
    return this.#exclusions;
  }

  isOver(nowMs: number): boolean {
    return summarise(this.object).endMs <= nowMs;
  }

  /** The part itself, or a new one for an occurrence of the series. */
  at(id: number): Jcal | undefined {
    return this.parts.get(id) ?? this.#derive(id, this.series);
  }

  /** The occurrence as it would be without any override. */
  inSeries(id: number): Jcal | undefined {
    this.#withoutOverrides ??= new Series({ ...this.object, overrides: [] });
    return this.#derive(id, this.#withoutOverrides);
  }

  /**
   * A key that is equal for parts at the same time, however their zones are written. It ignores where a series ends.
   */
  timeKey(part: Jcal): string {
    const timing = timingOf(part, this.object.root);
    if (timing === undefined) return '';
    const { isDate, zone, wallMs } = timing.start;
    const rules = part === this.master ? this.series.rules.map(({ rule }) => ({ ...rule, count: 0, untilMs: 0 })) : [];
    const offsets = rules.length === 0 ? [] : [90, 180, 270].map((days) => zone?.(wallMs + days * DAY_MS));
    return JSON.stringify([isDate, zone === undefined, spanOf(timing, UTC), rules, offsets]);
  }

  /** Whether the series goes on for longer than the other's, or has an RDATE that the other lacks. */
  outlasts({ series: other }: Meeting): boolean {
    const known = new Set(other.dates.map(({ start }) => instantOfTime(start, UTC)));
    return (
      this.series.rules.some(({ lastMs }, at) => lastMs > (other.rules[at]?.lastMs ?? 0)) ||
      this.series.dates.some(({ start }) => !known.has(instantOfTime(start, UTC)))
    );
  }

  /** The first occurrence after the end of the `shorter` series, if that is this one with an earlier end. */
  firstDroppedId({ series: shorter }: Meeting): number | undefined {
    const { timing, rules, dates, budget } = this.series;
    if (timing === undefined || timing.start.wallMs !== shorter.timing?.start.wallMs) return undefined;
    const endMs = Math.max(
      ...shorter.rules.map(({ lastMs }) => lastMs),
      ...shorter.dates.map(({ start }) => start.wallMs),
    );
    const later = [
      ...rules.flatMap(({ rule, lastMs }) =>
        ruleTimes(rule, endMs + 1, lastMs, budget)
          .take(1)
          .toArray(),
      ),
      ...dates.map(({ start }) => start.wallMs).filter((wallMs) => wallMs > endMs),
    ];
    return later.length === 0 ? undefined : instantOfTime({ ...timing.start, wallMs: Math.min(...later) }, UTC);
  }

  /**
   * Whether answers to the `earlier` part are invalid for this one (RFC 6638 3.2.8). Removing occurrences keeps them
   * valid.
   */
  reschedules(part: Jcal, before: Meeting, earlier: Jcal): boolean {
    return this.timeKey(part) !== before.timeKey(earlier) || (part === this.master && this.outlasts(before));
  }

  /** Prints the parts as a stored object. `others` may supply further VTIMEZONEs. */
  print(parts: Iterable<Jcal> = this.parts.values(), others: readonly Meeting[] = []): string {
    const all = [...parts];
    const zones = zonesUsedBy(all).flatMap((tzid) => definitionOf(tzid, [this, ...others]));
    const properties = jcalOf(this.object.root)[1].filter(([name]) => name !== 'method');
    return printJcal(['vcalendar', properties, [...zones, ...all]]);
  }

  #derive(id: number, series: Series): Jcal | undefined {
    if (id === MASTER || this.master === undefined) return undefined;
    try {
      const part = jcalOf(overrideFor(this.object, id, series));
      const lengthOf = (line: JcalProperty) => (packedIn(line)?.text ?? JSON.stringify(line)).length;
      this.#derivedCharacters += part[1].reduce((sum, line) => sum + lengthOf(line), JSON.stringify(part[2]).length);
      if (this.#derivedCharacters <= meetingLimits.derivedCharacters) return part;
      throw tooManyInstances('too many of its occurrences change at once');
    } catch (error) {
      if (isProblem(error, 'no-such-occurrence')) return undefined;
      throw error;
    }
  }
}

/** Outlook misreads zones that list their transitions, so a known zone is written with rules. */
export function printMessage(method: string, parts: readonly Jcal[], sources: readonly Meeting[]): string {
  const zones = zonesUsedBy(parts).flatMap((tzid) => {
    const known = vtimezoneOf(tzid);
    return known ? [jcalOf(known)] : definitionOf(tzid, sources);
  });
  return printJcal(['vcalendar', [...CALENDAR_HEADER, ['method', {}, 'text', method]], [...zones, ...parts]]);
}

function zonesOf(meetings: readonly Meeting[]): Jcal[] {
  return meetings.flatMap(({ object }) => jcalOf(object.root)[2].filter(([name]) => name === 'vtimezone'));
}

function definitionOf(tzid: string, meetings: readonly Meeting[]): Jcal[] {
  return zonesOf(meetings)
    .filter((zone) => textOf(zone, 'tzid') === tzid)
    .slice(0, 1);
}

function zonesUsedBy(parts: readonly Jcal[]): string[] {
  return [...new Set(parts.flatMap(([, properties]) => properties.flatMap((each) => parameterOf(each, 'tzid') ?? [])))];
}
