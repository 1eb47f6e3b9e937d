/** The bounds of published calendars. Their subscribers are not authenticated. */
import { MIB } from '../../base/units.ts';

export const publishingLimits = {
  /** A larger calendar is published with the events that are nearest to today. The size is that of the stored texts. */
  events: 10_000,
  storedBytes: 10 * MIB,
  /** Added time zones, and events that change while the file is read, make it larger. It ends here in any case. */
  fileBytes: 20 * MIB,
  /** The files that one front end keeps, and the least that each counts for. */
  cachedBytes: 64 * MIB,
  leastCachedBytes: 4_096,
  /** The files that one front end builds at once. */
  parallelBuilds: 2,
  /** The events that it joins without a pause. */
  eventsPerTurn: 100,
  /** What the file asks of its subscribers. Most choose their own interval. */
  refreshInterval: 'PT1H',
};
