/** The bounds of the global address list. */
import { MINUTE_MS, SECOND_MS } from '../../base/units.ts';

export const addressListLimits = {
  /** The mailboxes that a copy reads before it yields, and the approximate number in one response. */
  entriesPerTurn: 100,
  entriesPerPage: 500,
  /** A front end reads the list again after a time that grows with its size: a minute for 20,000 entries. */
  minFreshMs: 2 * SECOND_MS,
  freshMsPerEntry: 3,
  maxFreshMs: 5 * MINUTE_MS,
  /** The entries of all customers' sorted lists that a front end keeps. */
  cachedViewEntries: 500_000,
  searchCharacters: 200,
  searchResults: 100,
};
