/** The bounds of the webmail's calendar actions. */
import { DAY_MS } from '../../../../base/units.ts';

export const calendarActionLimits = {
  rangeMs: 62 * DAY_MS,
  /** One calendar's listing stops at any of these three, and says that it is incomplete. */
  objects: 5_000,
  occurrences: 5_000,
  failedSeries: 20,
  /** A denser series is cut, so that it does not displace the others. */
  occurrencesOfSeries: 250,
  /** The length of a title or a place in a listing. */
  shownCharacters: 200,
  /** Replies may rewrite a meeting between the read and the write of a change. */
  writeAttempts: 5,
  /** After a series is split: how often, and at which interval, its rooms are polled until they are free again. */
  roomPolls: 25,
  roomPollMs: 200,
  /** Per list: the open tasks, the most recently changed completed ones, and the length of each text. */
  openTasks: 1_000,
  doneTasks: 100,
  taskCharacters: 5_000,
  /** The missing attendees that a listing names for one event. */
  absentees: 5,
  availabilityAddresses: 50,
  /** How far a series is compared with a person's busy time, and the longest range of one request for a room's. */
  comparedMs: 366 * DAY_MS,
  busyRangeMs: 730 * DAY_MS,
  searchCharacters: 500,
  /** The results from one calendar. */
  foundEvents: 200,
  /** A series is expanded in these growing ranges until one has an occurrence that matches. */
  searchRangesMs: [32 * DAY_MS, 400 * DAY_MS, 36_600 * DAY_MS],
  rooms: 100,
} as const;
