/** The limits of Sieve. Users write the scripts, which run on the thread that serves all mailboxes. */
import { DAY_SECONDS, KIB } from '../../base/units.ts';

export const sieveLimits = {
  /** A delivery parses a script in one turn. */
  scriptBytes: 256 * KIB,
  /** Per mailbox, and for the organisation. */
  scripts: 32,
  allScriptsBytes: 1024 * KIB,
  /** RFC 5804 1.6 asks for 128. */
  nameCharacters: 128,
  /** The nesting depth of blocks and tests. RFC 5228 2.10.7 asks for 15 of each. */
  depth: 32,
  includeDepth: 10,
  includes: 255,
  variables: 255,
  /** RFC 5229 6 asks for 4,000. A longer value is cut. */
  variableCharacters: 4_096,
  /** A string after its variables were expanded. */
  expandedCharacters: 256 * KIB,
  /** Instructions of one pattern, with its repetitions written out. */
  patternSize: 4_000,
  patternDepth: 32,
  /** The total for all patterns that a process has cached. */
  cachedInstructions: 50_000,
  /** Folders and redirects for one message. */
  actions: 32,
  redirects: 10,
  /** The total for all notifications about one message. */
  notifiedAddresses: 10,
  /** Applies to a notification's URI, and to its :message. */
  notificationCharacters: 16 * KIB,
  duplicateTests: 16,

  /** A step takes some tens of nanoseconds. A script that needs more fails. */
  steps: 10_000_000,
  stepsPerTurn: 10_000,
  /** Limits one command or test that cannot yield. It is enough for the largest header. */
  stepsAtOnce: 600_000,

  /** How much tests see of a message's header, of each part, and of all parts together. */
  headerBytes: 256 * KIB,
  partBytes: 128 * KIB,
  bodyBytes: 1024 * KIB,

  vacationSeconds: { byDefault: 7 * DAY_SECONDS, most: 60 * DAY_SECONDS },
  duplicateSeconds: { byDefault: DAY_SECONDS, most: 7 * DAY_SECONDS },
};
