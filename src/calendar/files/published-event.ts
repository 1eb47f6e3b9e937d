/**
 * One event as the subscribers of a published calendar see it. It is built from lists of allowed properties and
 * parameters, so alarms and whatever else a client or the server has stored stay out.
 */
import { hash } from 'node:crypto';
import type ICAL from 'ical.js';
import { BoundedMap } from '../../base/bounded-map.ts';
import { DAY_MS, MIB } from '../../base/units.ts';
import { unlessTooMany } from '../budget.ts';
import type { CalendarObject } from '../calendar-object.ts';
import { CALENDAR_HEADER, printJcal, printProperties, wrap } from '../content-lines.ts';
import { busyTypeOf, ownAddressSet } from '../free-busy.ts';
import { type Jcal, type JcalProperty, jcalOf, parameterOf, propertyOf, textOf } from '../jcal.ts';
import { occurrences, SPAN_PROPERTIES, spanProperties } from '../occurrences.ts';
import { visibleProperties, visibleZone } from '../privacy.ts';
import { Series } from '../series.ts';
import { isPrivate } from '../summary.ts';
import { printWall } from '../wall-time.ts';
import { ianaNameOf, labelledZoneOf, propertyLike, resolveZone, utcProperty, vtimezoneOf } from '../zones.ts';

export interface PublishedView {
  readonly detail: 'freeBusy' | 'full';
  /** The addresses of the calendar's owner, whose answer decides whether a meeting counts as busy time. */
  readonly ownAddresses: readonly string[];
  /** Mixed into the UIDs of hidden events, because a UID can name a meeting's subject or its organiser. */
  readonly salt: string;
  /** The DTSTAMP of an event that has none. */
  readonly modifiedMs: number;
  readonly nowMs: number;
}

const DETAILS = new Set([
  'summary',
  'description',
  'location',
  'geo',
  'url',
  'conference',
  'categories',
  'color',
  'priority',
  'organizer',
  'attendee',
  'attach',
  'created',
  'last-modified',
  'x-microsoft-cdo-busystatus',
]);
const DETAIL_PARAMETERS = /^(cn|role|partstat|cutype|language|label|feature|fmttype|encoding|(x-)?filename)$/;
const RECURRENCE = ['recurrence-id', 'rrule', 'rdate', 'exdate'];
const BUSY_LABELS = { BUSY: 'Busy', 'BUSY-TENTATIVE': 'Tentative', 'BUSY-UNAVAILABLE': 'Away' };
/** The limits for a series that has to be listed occurrence by occurrence. */
const expansion = {
  events: 500,
  pastMs: 31 * DAY_MS,
  futureMs: 5 * 366 * DAY_MS,
  /** For a series that has too many occurrences in `futureMs`. */
  nearFutureMs: 366 * DAY_MS,
  /** Each event repeats the details. Beyond this total, the events have only their short properties. */
  detailCharacters: MIB,
  shortCharacters: 200,
};
/** Printed VTIMEZONEs by TZID. Most events of a calendar share one, and it is larger than the event. */
const printedZones = new BoundedMap<string, string>(MIB, { weightOf: ({ length }) => length });

const text = (name: string, value: string): JcalProperty => [name, {}, 'text', value];
const without = (properties: readonly JcalProperty[], names: readonly string[]): JcalProperty[] =>
  properties.filter(([name]) => !names.includes(name));

/** A VCALENDAR with the event and its time zones. Undefined if the subscribers see nothing of it. */
export function printPublished(object: CalendarObject, view: PublishedView): string | undefined {
  if (object.componentType !== 'VEVENT') return undefined;
  const events = new PublishedEvent(object, view).components();
  if (events.length === 0) return undefined;
  const tzids = new Set(
    events.flatMap(([, properties]) => properties.flatMap((one) => parameterOf(one, 'tzid') ?? [])),
  );
  const zones = [...tzids].map((tzid) => printZone(tzid, object.root));
  return wrap('vcalendar', [printProperties(CALENDAR_HEADER), ...zones, ...events.map(printJcal)].join(''));
}

class PublishedEvent {
  readonly #object: CalendarObject;
  readonly #view: PublishedView;
  readonly #series: Series;
  readonly #own: ReadonlySet<string>;
  /** The master, and the overrides that also govern later occurrences. */
  readonly #governing: readonly ICAL.Component[];
  /** An override repeats the text of the component that governs it, so it is private whenever that component is. */
  readonly #isAllHidden: boolean;
  readonly #uid: string;

  constructor(object: CalendarObject, view: PublishedView) {
    this.#object = object;
    this.#view = view;
    this.#series = new Series(object);
    this.#own = ownAddressSet(view.ownAddresses);
    this.#governing = [...this.#series.stretches.keys()];
    const components = object.master === undefined ? object.components : this.#governing;
    this.#isAllHidden = view.detail === 'freeBusy' || isPrivate({ components });
    this.#uid = this.#isAllHidden ? hash('sha256', `${view.salt} ${object.uid}`).slice(0, 32) : object.uid;
  }

  components(): Jcal[] {
    const { master, overrides } = this.#object;
    const isShown = (each: ICAL.Component): boolean =>
      this.#view.detail === 'full' || busyTypeOf(jcalOf(each), this.#own) !== undefined;
    const { rules, dates } = this.#series;
    // Google does not know RANGE=THISANDFUTURE, and Outlook drops an event that has RDATE but no RRULE.
    if (this.#governing.length > 1 || (rules.length === 0 && dates.length > 1)) return this.#expanded(isShown);
    const shown = overrides.filter(isShown);
    // Outlook and Google drop an override whose series they do not have.
    if (master === undefined || !isShown(master)) return shown.map((each) => this.#standalone(each));
    const start = propertyOf(jcalOf(master), 'dtstart') as JcalProperty;
    const excluded = overrides
      .filter((each) => !isShown(each))
      .map((each) => this.#resolved(propertyLike(start, this.#object.root, 'exdate', this.#idOf(each))));
    return [
      this.#event(this.#uid, [...this.#properties(master), ...excluded]),
      ...shown.map((each) => this.#event(this.#uid, this.#properties(each))),
    ];
  }

  #idOf(override: ICAL.Component): number {
    return this.#series.overrideIds.get(override) ?? 0;
  }

  #standalone(override: ICAL.Component): Jcal {
    return this.#event(`${this.#uid}-${this.#idOf(override)}`, without(this.#properties(override), RECURRENCE));
  }

  /** Lists the occurrences as single events. */
  #expanded(isShown: (component: ICAL.Component) => boolean): Jcal[] {
    const forms = new Map<ICAL.Component, { all: JcalProperty[]; short: JcalProperty[]; characters: number }>();
    const formsOf = (component: ICAL.Component) => {
      const all = without(this.#properties(component), [...RECURRENCE, ...SPAN_PROPERTIES]);
      const short = uniqueByName(all.filter((each) => JSON.stringify(each).length <= expansion.shortCharacters));
      return { all, short: without(short, ['attendee']), characters: JSON.stringify(all).length };
    };
    let left = expansion.detailCharacters;
    return listedOccurrences(this.#object, this.#view.nowMs, isShown).map((occurrence) => {
      const { component, recurrenceIdMs } = occurrence;
      const form = forms.get(component) ?? formsOf(component);
      forms.set(component, form);
      const details = left > 0 ? form.all : form.short;
      left -= form.characters;
      const times = spanProperties(occurrence, this.#object.root).map(([name, { tzid }, ...rest]) =>
        this.#resolved([name, tzid === undefined ? {} : { tzid }, ...rest]),
      );
      return this.#event(`${this.#uid}-${recurrenceIdMs}`, [...times, ...details]);
    });
  }

  #event(uid: string, properties: readonly JcalProperty[]): Jcal {
    const hasStamp = properties.some(([name]) => name === 'dtstamp');
    const stamp = hasStamp ? [] : [utcProperty('dtstamp', this.#view.modifiedMs)];
    return ['vevent', [text('uid', uid), ...stamp, ...properties], []];
  }

  #properties(component: ICAL.Component): JcalProperty[] {
    const event = jcalOf(component);
    const type = busyTypeOf(event, this.#own);
    const times = without(visibleProperties(event), ['uid', 'transp', 'tzid']).map((each) => this.#resolved(each));
    const id = times.find(([name]) => name === 'recurrence-id');
    if (id !== undefined && propertyOf(event, 'dtstart') === undefined) {
      const { range: _, ...parameters } = id[1];
      times.push(['dtstart', parameters, id[2], id[3]]);
    }
    times.push(text('transp', type === undefined ? 'TRANSPARENT' : 'OPAQUE'));
    const isHidden = isPrivate({ components: [component] });
    if (this.#view.detail === 'freeBusy') return [...times, text('summary', BUSY_LABELS[type ?? 'BUSY'])];
    // CLASS:PRIVATE would make some subscribers hide the time as well.
    if (this.#isAllHidden || isHidden) return [...times, text('summary', 'Private')];
    return [...times, ...event[1].filter(([name]) => DETAILS.has(name)).map(withAllowedParameters)];
  }

  /** A TZID that nothing describes means a floating time here, and a subscriber would refuse it. */
  #resolved(property: JcalProperty): JcalProperty {
    const [name, { tzid, ...others }, ...rest] = property;
    return tzid === undefined || resolveZone(String(tzid), this.#object.root) ? property : [name, others, ...rest];
  }
}

/** If there are too many, those from the recent past on have priority. */
function listedOccurrences(object: CalendarObject, nowMs: number, isShown: (component: ICAL.Component) => boolean) {
  const sinceMs = nowMs - expansion.pastMs;
  const all = unlessTooMany(
    () => occurrences(object, { startMs: Number.NEGATIVE_INFINITY, endMs: nowMs + expansion.futureMs }),
    () => occurrences(object, { startMs: sinceMs, endMs: nowMs + expansion.nearFutureMs }),
  ).filter(({ component }) => isShown(component));
  const older = all.findLastIndex(({ startMs }) => startMs < sinceMs) + 1;
  return all.slice(0, older + expansion.events).slice(-expansion.events);
}

function uniqueByName(properties: readonly JcalProperty[]): JcalProperty[] {
  return [...new Map(properties.map((each) => [each[0], each])).values()];
}

function withAllowedParameters([name, parameters, ...rest]: JcalProperty): JcalProperty {
  const allowed = Object.entries(parameters).filter(([key]) => DETAIL_PARAMETERS.test(key));
  return [name, Object.fromEntries(allowed), ...rest];
}

/**
 * Prefers a known name to the object's own VTIMEZONE, as `resolveZone` does. The file has each zone once, and a
 * client's VTIMEZONE often covers only the years of one event.
 */
function printZone(tzid: string, root: ICAL.Component): string {
  const own = jcalOf(root)[2].find((each) => each[0] === 'vtimezone' && textOf(each, 'tzid') === tzid);
  const name = ianaNameOf(tzid);
  if (own !== undefined && (name === undefined || tzid.length <= 3)) return printJcal(visibleZone(own));
  const printed = printedZones.get(tzid) ?? printJcal(zoneByName(tzid, name, root));
  printedZones.set(tzid, printed);
  return printed;
}

function zoneByName(tzid: string, name: string | undefined, root: ICAL.Component): Jcal {
  const known = vtimezoneOf(tzid, name ?? labelledZoneOf(tzid));
  if (known !== undefined) return jcalOf(known);
  const offsetMs = resolveZone(tzid, root)?.(0) ?? 0;
  const offset = `${offsetMs < 0 ? '-' : '+'}${printWall(Math.abs(offsetMs)).slice(11, 16)}`;
  const offsets = ['tzoffsetfrom', 'tzoffsetto'].map((each): JcalProperty => [each, {}, 'utc-offset', offset]);
  const standard: Jcal = ['standard', [['dtstart', {}, 'date-time', printWall(0)], ...offsets], []];
  return ['vtimezone', [text('tzid', tzid)], [standard]];
}
