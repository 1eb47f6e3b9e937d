/** The limits of meeting scheduling. */
import { DAY_MS, HOUR_MS, MIB } from '../../base/units.ts';

export const meetingLimits = {
  /** The addresses to which the server sends one meeting's messages. A group counts once. */
  recipients: 500,
  /** One change causes a message for each set of attendees with the same occurrences. */
  distinctMessages: 50,
  /** The occurrences that one call may derive from a series, measured as JSON. */
  derivedCharacters: 8 * MIB,
  /** The occurrences that get an answer of their own when an attendee leaves a series. */
  answeredOccurrences: 60,
  /** If a cancelled occurrence has more attendees, an attendee's copy of it lists only her. */
  attendeesOfCancelled: 100,
  /** How far two zones that agree on one day can be apart on another: each may change by an hour. */
  zoneDriftMs: 2 * HOUR_MS,
  /** How far ahead a room is booked. Only a series that is the same every week may go on beyond. */
  bookingHorizonMs: 730 * DAY_MS,
  /** The length of a mail's subject and of a name in its header. */
  headerCharacters: 200,
  /** The length of the description in a mail's readable text. The calendar part has all of it. */
  descriptionCharacters: 10_000,
  /** The size of each cache of attendee lists and lines, and what an entry counts for besides its text. */
  cachedCharacters: 4 * MIB,
  cacheEntryCharacters: 100,
  /** The mails whose repaired calendar part is kept for their other recipients. */
  cachedMessages: 8,
};
