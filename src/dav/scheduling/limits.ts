/** The bounds of scheduling. */
import { DAY_MS } from '../../base/units.ts';

export const schedulingLimits = {
  freeBusyRangeMs: 800 * DAY_MS,
  /** The events that one search for busy time may parse, and the periods that it may find. */
  parsedEvents: 20_000,
  busyPeriods: 50_000,
};
