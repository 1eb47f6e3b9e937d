/**
 * Relates the series that an attendee's client has written to the stored one. Android rewrites a series into the
 * phone's zone, whose summer time may begin on other days, so some of its occurrences are an hour off.
 */
import { DAY_MS, MINUTE_MS } from '../../base/units.ts';
import { unlessTooMany } from '../budget.ts';
import { ALL_TIME } from '../filter-schema.ts';
import { type Jcal, parameterOf, propertyOf, textOf } from '../jcal.ts';
import { Series } from '../series.ts';
import { spanOf, type Timing, timingOf } from '../timing.ts';
import { LAST_WALL_MS } from '../wall-time.ts';
import { type CalendarTime, instantOfTime, toInstant, toWall, UTC } from '../zones.ts';
import { meetingLimits as limits } from './limits.ts';
import { MASTER, type Meeting } from './meeting.ts';
import { isCancelled } from './parts.ts';

/** Up to `limit` ids from `fromMs` to `toMs`, in order. The steps grow, so that an endless series costs little. */
export function idsBetween({ object }: Meeting, fromMs: number, toMs: number, limit: number): number[] {
  const series = new Series({ ...object, overrides: [] });
  const ids: number[] = [];
  const lastMs = Math.min(toMs, ALL_TIME.endMs, lastInstantOf(series) + DAY_MS);
  let startMs = Math.max(fromMs, Math.min(...series.dates.map(({ start }) => instantOfTime(start, UTC))));
  for (let stepMs = DAY_MS; object.master && startMs <= lastMs && ids.length < limit; stepMs *= 2) {
    const range = { startMs, endMs: Math.min(lastMs, startMs + stepMs) };
    const starts = Array.from(series.touching(object.master, range), (occurrence) => occurrence.startMs);
    ids.push(...starts.filter((ms) => ms >= range.startMs && ms <= range.endMs).sort((one, other) => one - other));
    startMs = range.endMs + 1;
  }
  return ids.slice(0, limit);
}

function lastInstantOf({ timing, rules, dates }: Series): number {
  const zone = timing?.start.zone ?? UTC;
  const ends = rules.map(({ lastMs }) => (lastMs < LAST_WALL_MS ? toInstant(zone, lastMs) : Number.POSITIVE_INFINITY));
  return Math.max(...ends, ...dates.map(({ start }) => instantOfTime(start, UTC)));
}

/** Some clients give a floating time or a date their own zone, and others drop a zone that they do not know. */
function inFormOf(stored: CalendarTime, given: CalendarTime, ms: number): number {
  if (stored.zone === undefined) return toWall(given.zone ?? UTC, ms);
  return given.zone === undefined ? toInstant(stored.zone, ms) : ms;
}

/** Some clients drop the seconds. */
function isSameTime(oneMs: number, otherMs: number): boolean {
  return Math.abs(oneMs - otherMs) < MINUTE_MS;
}

/** Clients exchange DTEND and DURATION, which differ across a change of the clocks, and complete a missing end. */
function hasSameLength(own: Timing, other: Timing): boolean {
  const [ownMs = 0, otherMs = 0] = [own, other].map(({ length }) => length.wallMs + length.exactMs);
  if (ownMs === 0 || otherMs === 0 || isSameTime(ownMs, otherMs)) return true;
  return isSameTime(inFormOf(own.start, other.start, spanOf(other, UTC).endMs), spanOf(own, UTC).endMs);
}

/** Equal if a client has kept the start as it was written, even if it has shortened the definition of its zone. */
function writtenStart(part: Jcal): string | undefined {
  const start = textOf(part, 'dtstart');
  return start && `${parameterOf(propertyOf(part, 'dtstart'), 'tzid')} ${start}`;
}

export class ClientSeries {
  readonly #stored: Meeting;
  readonly #given: Meeting;
  readonly #driftMs: number;

  constructor(stored: Meeting, given: Meeting) {
    this.#stored = stored;
    this.#given = given;
    const [own, other] = [stored.series.timing?.start, given.series.timing?.start];
    const isRespelled = own && other && (own.zone !== other.zone || (own.wallMs - other.wallMs) % MINUTE_MS !== 0);
    this.#driftMs = isRespelled ? limits.zoneDriftMs : 0;
  }

  /** The stored occurrence that the client means by one of its ids. */
  storedId(givenId: number): number {
    if (givenId === MASTER) return MASTER;
    const id = this.#inStoredForm(givenId);
    if (this.#driftMs === 0 || this.#stored.parts.has(id) || this.#stored.exclusions.has(id)) return id;
    const near = idsBetween(this.#stored, id - this.#driftMs, id + this.#driftMs, limits.answeredOccurrences);
    const overridden = this.#stored.parts.keys().filter((each) => Math.abs(each - id) <= this.#driftMs);
    return [...near, ...overridden].sort((one, other) => Math.abs(one - id) - Math.abs(other - id))[0] ?? id;
  }

  /** Whether the client's part begins when the stored one does. A series may begin at a later occurrence. */
  hasSameStart(givenId: number, given: Jcal, earlier: Jcal): boolean {
    const [own, other] = [timingOf(earlier, this.#stored.object.root), timingOf(given, this.#given.object.root)];
    if (own === undefined || other === undefined) return own === other;
    const [ownMs, otherMs] = [instantOfTime(own.start, UTC), instantOfTime(other.start, UTC)];
    if (isSameTime(inFormOf(own.start, other.start, otherMs), ownMs)) return true;
    if (writtenStart(given) !== undefined && writtenStart(given) === writtenStart(earlier)) return true;
    if (givenId !== MASTER) return otherMs === givenId && ownMs === this.storedId(givenId);
    return this.#stored.inSeries(this.#inStoredForm(otherMs)) !== undefined;
  }

  /** Whether the client's part has the stored times, however they are written. A series may have lost occurrences. */
  hasSameTimes(givenId: number, given: Jcal, earlier: Jcal): boolean {
    const [own, other] = [timingOf(earlier, this.#stored.object.root), timingOf(given, this.#given.object.root)];
    if (!this.hasSameStart(givenId, given, earlier) || (own && other && !hasSameLength(own, other))) return false;
    if (givenId !== MASTER || !own || !other) return true;
    if (!this.#hasSamePattern() || this.#isShifted(other.start)) return false;
    // In another zone, the same rule can name other days.
    return (
      this.#driftMs > 0 ||
      unlessTooMany(
        () => this.#hasSameDays(),
        () => true,
      )
    );
  }

  /** Compares the first occurrences and the end. Clients round UNTIL to the end of its day, and some drop RDATE. */
  #hasSameDays(): boolean {
    const [stored, given, limit] = [this.#stored, this.#given, limits.answeredOccurrences];
    const isShown = (id: number): boolean => !isCancelled(given.parts.get(id));
    const endMs = lastInstantOf(stored.series);
    if (idsBetween(given, endMs + DAY_MS, ALL_TIME.endMs, 1).length > 0) return false;
    const ids = idsBetween(given, MASTER, endMs, limit);
    const known = new Set(idsBetween(stored, ids[0] ?? 0, ids.at(-1) ?? MASTER, 2 * limit + given.exclusions.size));
    if (ids.some((id) => !known.has(id) && isShown(id))) return false;
    const isPlain = stored.series.rules.length === 1 && stored.series.dates.length === 1;
    return !isPlain || known.isSubsetOf(given.exclusions.union(new Set(ids)));
  }

  /** A series that both begins and ends later was moved, not cut. */
  #isShifted(start: CalendarTime): boolean {
    const [ownEndMs, endMs] = [lastInstantOf(this.#stored.series), lastInstantOf(this.#given.series)];
    return this.#beginsLater(start) && endMs > ownEndMs + this.#driftMs;
  }

  #beginsLater(start: CalendarTime): boolean {
    return this.storedId(instantOfTime(start, UTC)) > instantOfTime(this.#stored.series.timing?.start ?? start, UTC);
  }

  /**
   * The stored occurrences that the client has cut off the series: before its start, and after its end. Each list ends
   * after `limit` ids.
   */
  cutOff(limit: number): { readonly head: number[]; readonly tail: number[] } {
    const [stored, given] = [this.#stored, this.#given];
    const start = given.series.timing?.start;
    const none = { head: [], tail: [] };
    if (!stored.master || !given.master || !start || !this.hasSameStart(MASTER, given.master, stored.master))
      return none;
    const firstMs = this.storedId(instantOfTime(start, UTC));
    const isLater = this.#beginsLater(start);
    const [ownEndMs, endMs] = [lastInstantOf(stored.series), lastInstantOf(given.series)];
    if (!this.#hasSamePattern() || this.#isShifted(start)) return none;
    const isShorter =
      Number.isFinite(endMs) && this.#inStoredForm(endMs) < ownEndMs && (isLater || !this.#hasSameCount());
    const find = () => ({
      head: isLater ? idsBetween(stored, MASTER, firstMs - 1, limit) : [],
      tail: isShorter ? this.#idsAfter(endMs, limit) : [],
    });
    return unlessTooMany(find, () => none);
  }

  #idsAfter(endMs: number, limit: number): number[] {
    const fromMs = endMs - this.#driftMs;
    const last = idsBetween(this.#given, fromMs - this.#driftMs, endMs, limit);
    const kept = new Set(last.map((id) => this.storedId(id)));
    const ids = idsBetween(this.#stored, this.#inStoredForm(fromMs), ALL_TIME.endMs, limit + kept.size);
    return ids.filter((id) => !kept.has(id)).slice(0, limit);
  }

  /** Ignores the days, which may differ in another zone. A series of one occurrence needs no rule. */
  #hasSamePattern(): boolean {
    const keyOf = ({ series }: Meeting) => series.rules.map(({ rule }) => [rule.unitMs, rule.months, rule.interval]);
    return this.#given.series.rules.length === 0 || String(keyOf(this.#given)) === String(keyOf(this.#stored));
  }

  #hasSameCount(): boolean {
    const [own, other] = [this.#stored, this.#given].map(({ series }) => series.rules[0]?.rule.count);
    return own === other && Number.isFinite(own);
  }

  #inStoredForm(ms: number): number {
    const [own, other] = [this.#stored.series.timing?.start, this.#given.series.timing?.start];
    return own && other ? inFormOf(own, other, ms) : ms;
  }
}
