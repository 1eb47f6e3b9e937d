/**
 * The time zone in which a room reads all-day events and floating times. Few managers set one, and in UTC an all-day
 * booking in Sydney would leave the morning free. So the default is the zone that most of its bookings name.
 */
import { ianaNameOf } from '../../calendar/zones.ts';
import type { MailboxContext, OpenCollection } from '../service/context.ts';
import { schedulingLimits as limits } from './limits.ts';

const ZONED_START = /^DTSTART[^:\r\n]*?;TZID=(?:"([^"\r\n]+)"|([^;:\r\n]+))/im;

/**
 * `requestedTzid`, of a meeting that asks for the room, counts as its newest booking. Undefined if no zone is known.
 * The newer booking wins a tie.
 */
export async function roomZone(context: MailboxContext, calendar: OpenCollection, requestedTzid = '') {
  const index = await context.index(calendar);
  if (calendar.properties['zoneName'] !== undefined || index === undefined)
    return calendar.properties['zoneName'] ?? ianaNameOf(requestedTzid);
  const nowMs = context.served.clock.wallMs();
  const names: string[] = [];
  const range = { startMs: nowMs - limits.roomZone.pastMs, endMs: Number.POSITIVE_INFINITY };
  for (const entry of index.entries(0, range).take(limits.roomZone.bookings)) {
    const [, quoted, bare] =
      entry.sizeBytes > limits.roomZone.bookingBytes ? [] : (ZONED_START.exec(index.text(entry)) ?? []);
    names.push(quoted ?? bare ?? '');
  }
  const zones = [...names, requestedTzid]
    .flatMap((name) => ianaNameOf(name) ?? [])
    .filter((name) => !name.endsWith('UTC'));
  const groups = [...Map.groupBy(zones.reverse(), (name) => name).values()];
  return groups.sort((one, other) => other.length - one.length)[0]?.[0];
}
