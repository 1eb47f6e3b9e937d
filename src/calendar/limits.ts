/** The bounds of iCalendar data and of the work on it. Together they keep one call near 100 ms on hostile input. */
import { KIB, MIB } from '../base/units.ts';

export const calendarLimits = {
  objectBytes: MIB,
  /** Unfolded lines of one object. */
  lines: 20_000,
  /** Parameters and list values of one object, counted by their separators. */
  separators: 60_000,
  parametersPerLine: 100,
  /** VCALENDAR, VEVENT, VALARM and VLOCATION are four levels. */
  nesting: 5,
  /** A series and its overrides. */
  components: 1_000,
  /** The attendees of one component. */
  attendees: 1_000,
  uidCharacters: 1_024,
  /** RDATEs, EXDATEs and other values with a TZID in one object. */
  dates: 6_000,
  /** RRULEs of one series. */
  rules: 2,
  /** Entries in BYDAY, BYMONTHDAY, BYYEARDAY and BYWEEKNO of one rule. */
  ruleDayValues: 40,
  /** Different TZIDs that one object uses. */
  zones: 20,
  /** RRULEs in those VTIMEZONEs of one object whose names are unknown. */
  zoneRules: 16,
  /** Steps for each rule in such a VTIMEZONE: enough for one change a year. */
  zoneRuleSteps: 10_000,
  /** Occurrences in one expansion. */
  instances: 10_000,
  /** A rule with more occurrences per day must end within the limit `instances`. */
  instancesPerDay: 96,
  /** Periods and candidates that one call may visit. */
  steps: 100_000,
  /** One object's expanded calendar data. */
  expandedCharacters: 8 * MIB,
  /** All comp-filters, prop-filters and param-filters of a query. */
  filterNodes: 32,
  /** Up to this length, a text-match uses `indexOf`, whose time can grow with the product of both lengths. */
  shortTextCharacters: 16,
  /** The properties or components that calendar-data may name at one level. */
  selectedNames: 100,
  nameCharacters: 200,
  fileCharacters: 50 * MIB,
  fileComponents: 200_000,
  /** An imported VTIMEZONE is copied into every object that uses it. */
  fileZoneCharacters: 32 * KIB,
  /** A title or a place that an import copies from a series into its overrides. */
  inheritedCharacters: KIB,
  /** An import yields after this many lines. */
  fileLinesPerStep: 5_000,
  /** Printing busy time yields after this many periods. */
  periodsPerStep: 500,
  /** An expansion yields after this many occurrences. */
  occurrencesPerStep: 100,
  cachedDayPatterns: 1_000,
  cachedRuleEnds: 10_000,
  cachedZoneTransitions: 200_000,
  cachedOffsetsPerZone: 1_000,
} as const;
