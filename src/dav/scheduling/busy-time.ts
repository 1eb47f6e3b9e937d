/** Finds a mailbox's busy time. Every user of its customer may ask, and learns nothing but times. */

import { Problem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import type { CalendarObject } from '../../calendar/calendar-object.ts';
import type { TimeRange } from '../../calendar/filter-schema.ts';
import { type BusyPeriod, busyPeriods, mergePeriods } from '../../calendar/free-busy.ts';
import { jcalOf, propertiesOf } from '../../calendar/jcal.ts';
import { parsePacked } from '../../calendar/scheduling/packed-attendees.ts';
import { addressOf, linesOf } from '../../calendar/scheduling/parts.ts';
import { isScheduled } from '../../mail/collection-names.ts';
import type { IgnoredEvent } from '../protocol.ts';
import { type Handlers, MailboxContext, type OpenCollection, openMailbox } from '../service/context.ts';
import { schedulingLimits as limits } from './limits.ts';
import { roomZone } from './room-zone.ts';

export const freeBusyHandlers = {
  async freeBusy(served, { range, collection, except, ...access }) {
    const context = openMailbox(served, access);
    if (collection === undefined && context.role === 'stranger')
      throw new Problem('MailboxNotFound', 'Cannot open the mailbox: it does not exist, or you have no access to it.');
    const calendars = collection ? [context.open(collection)] : opaqueCalendars(context);
    if (range.endMs - range.startMs > limits.freeBusyRangeMs)
      throw tooMuch(`the time range is longer than ${limits.freeBusyRangeMs / DAY_MS} days`);
    return await busyTime(context, calendars, range, except);
  },
} satisfies Partial<Handlers>;

/** All of the mailbox's calendars but restored copies, whoever the user is. */
export function calendarsOf({ served, mailbox }: MailboxContext): OpenCollection[] {
  return new MailboxContext(served, mailbox, mailbox).collections().filter(isScheduled);
}

/** All calendars of a room count. */
export function opaqueCalendars(context: MailboxContext): OpenCollection[] {
  return calendarsOf(context).filter(
    ({ properties }) => properties['transparent'] !== 'true' || context.owner.type === 'room',
  );
}

/** Merged, and without the event `except`. Problem('number-of-matches-within-limits') */
export async function busyTime(
  context: MailboxContext,
  calendars: readonly OpenCollection[],
  range: TimeRange,
  except?: IgnoredEvent,
): Promise<BusyPeriod[]> {
  const all: BusyPeriod[] = [];
  for await (const { periods } of busyEvents(context, calendars, range, except))
    if (all.push(...periods) > limits.busyPeriods) throw tooMuch('it has too many occurrences');
  return mergePeriods(all);
}

/** The events that may take time in the range, each with its periods there. */
export async function* busyEvents(
  context: MailboxContext,
  calendars: readonly OpenCollection[],
  range: TimeRange,
  except?: IgnoredEvent,
) {
  const own = [context.owner.address, ...context.owner.aliases];
  let parsed = 0;
  for (const calendar of calendars) {
    const floatingZone =
      context.owner.type === 'room' ? await roomZone(context, calendar) : calendar.properties['zoneName'];
    const index = await context.index(calendar);
    for (const entry of index?.entries(0, range) ?? []) {
      const { summary, uid, scheduling } = entry;
      if (summary?.isFree !== false) continue;
      // Nothing is awaited between this test and the work, so requests that arrive together do not all pass it.
      if (context.slice.isOver()) {
        await context.slice.step();
        if (!(await context.index(calendar))?.isCurrent(entry)) continue;
      }
      if (++parsed > limits.parsedEvents) throw tooMuch('it has too many events');
      const event = parsePacked(index?.text(entry) ?? '', { allowMethod: true });
      const ignored = uid === except?.uid && isCopyOf(except, context, event) ? except : undefined;
      if (ignored && ignored.ids === undefined) continue;
      const ownAddresses = scheduling?.['self'] === undefined ? own : [scheduling['self']];
      // `busyPeriods` sees only unpacked lines.
      const wanted = new Set(ownAddresses.map(addressOf));
      for (const part of event.components) linesOf(jcalOf(part), (address) => wanted.has(address));
      const periods = busyPeriods(event, range, { floatingZone, ownAddresses, exceptIds: ignored?.ids });
      yield { calendar, entry, event, periods };
    }
  }
}

function isCopyOf({ owner, organiser }: IgnoredEvent, context: MailboxContext, { components }: CalendarObject) {
  const lines = components.flatMap((part) => propertiesOf(jcalOf(part), 'organizer'));
  return owner === context.owner.guid || lines.some((line) => addressOf(line) === organiser);
}

function tooMuch(state: string): Problem {
  return new Problem('number-of-matches-within-limits', `Cannot find the busy time: ${state}. Ask for fewer days.`);
}
