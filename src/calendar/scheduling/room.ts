/**
 * Decides whether a room can take a meeting. Everything irregular must lie within the booking horizon. Only series that
 * are the same every week may continue beyond it, so two that ever collide also do so in the year after the horizon,
 * which has all their changes of daylight saving time.
 */
import { DAY_MS } from '../../base/units.ts';
import { unlessTooMany } from '../budget.ts';
import type { TimeRange } from '../filter-schema.ts';
import { type Jcal, type JcalProperty, jcalOf, parameterOf, propertiesOf, propertyOf } from '../jcal.ts';
import { Series } from '../series.ts';
import { summarise } from '../summary.ts';
import { spanOf, timingOf } from '../timing.ts';
import { printWall } from '../wall-time.ts';
import { UTC } from '../zones.ts';
import { meetingLimits } from './limits.ts';
import type { Meeting } from './meeting.ts';

const YEAR_MS = 371 * DAY_MS;
const WEEKLY_PARTS = ['freq', 'interval', 'byday', 'wkst', 'until', 'count'];

interface RoomState {
  readonly nowMs: number;
  /** The zone of floating times and of all-day events. */
  readonly zoneName: string | undefined;
  /** The times of other meetings within `bookingRange`, in order and without overlaps. */
  readonly busy: readonly TimeRange[];
}

/** The time in which the meeting must be compared with others. */
export function bookingRange({ object }: Meeting, nowMs: number): TimeRange {
  const { startMs, endMs } = summarise(object);
  return {
    startMs: Math.max(startMs, nowMs),
    endMs: Math.min(endMs, nowMs + meetingLimits.bookingHorizonMs + YEAR_MS),
  };
}

/** The reason for each of `parts` that the room must decline. If it declines the series, it declines every part. */
export function refusedParts(meeting: Meeting, parts: readonly Jcal[], room: RoomState): Map<Jcal, string> {
  const horizonMs = room.nowMs + meetingLimits.bookingHorizonMs;
  const [series, range] = [new Series(meeting.object, room.zoneName), bookingRange(meeting, room.nowMs)];
  const refused = new Map<Jcal, string>();
  const conflictOf = (part: Jcal): string | undefined => {
    const component = meeting.object.components.find((each) => jcalOf(each) === part);
    const spans = component && range.startMs < range.endMs ? [...series.touching(component, range)] : [];
    const first = spans.sort((a, b) => a.startMs - b.startMs).find((span) => overlapsAny(span, room.busy));
    return first && `it is already booked on ${printWall(first.startMs).replace('T', ' at ').slice(0, -3)} UTC`;
  };
  for (const part of parts) {
    const reason =
      refused.get(meeting.master as Jcal) ??
      (isBookable(meeting, part, horizonMs)
        ? unlessTooMany(
            () => conflictOf(part),
            () => 'the series has too many occurrences',
          )
        : `only a plain daily or weekly series can be booked beyond ${printWall(horizonMs, true)}`);
    if (reason !== undefined) refused.set(part, reason);
  }
  return refused;
}

export function isBookable(meeting: Meeting, part: Jcal, horizonMs: number): boolean {
  const { series, object, parts, exclusions, master } = meeting;
  const timing = timingOf(part, object.root);
  const span = timing && spanOf(timing, UTC);
  if (span === undefined || span.endMs > horizonMs) return false;
  if (part !== master) return !parameterOf(propertyOf(part, 'recurrence-id'), 'range') || endsBy(meeting, horizonMs);
  if (endsBy(meeting, horizonMs)) return true;
  const irregular = [...parts.keys(), ...exclusions, ...series.dates.map(({ start }) => start.wallMs)];
  const isPlain =
    series.dates.every(({ length }) => length === undefined) && propertiesOf(part, 'rrule').every(isWeekly);
  return isPlain && irregular.every((ms) => ms <= horizonMs);
}

function endsBy({ object }: Meeting, horizonMs: number): boolean {
  return summarise(object).endMs <= horizonMs;
}

function isWeekly(rule: JcalProperty): boolean {
  const parts = rule[3] as Record<string, unknown>;
  const isEvery = Number(parts['interval'] ?? 1) === 1 && ['DAILY', 'WEEKLY'].includes(String(parts['freq']));
  return isEvery && Object.keys(parts).every((name) => WEEKLY_PARTS.includes(name));
}

/** `busy` is in order and without overlaps. */
export function overlapsAny({ startMs, endMs }: TimeRange, busy: readonly TimeRange[]): boolean {
  let [low, high] = [0, busy.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((busy[middle] as TimeRange).endMs <= startMs) low = middle + 1;
    else high = middle;
  }
  return endMs > startMs && (busy[low]?.startMs ?? endMs) < endMs;
}
