/** The limits for archiving the cluster's description. A change waits less than 10 seconds. */
export const descriptionLimits = {
  /** Between two looks whether anything has changed. */
  tickMs: 500,
  /** Between two questions to each host for its own part. */
  hostsMs: 3_000,
  /** How long each node leaves a change to the one before it, and the longest that any does. */
  turnMs: 1_500,
  lastTurnMs: 4_500,
  /** Between two attempts while the store fails. */
  retryMs: 2_000,
  /** At rest, between two looks into the archive: for a successor, a lost description, and what has expired. */
  lookMs: 60_000,
  /** Most of these looks only read the newest description, because lists are billed. So often they are listed. */
  listMs: 15 * 60_000,
  registerMs: 3_000,
  /** Descriptions that stay whatever their age, in case the newest are damaged. */
  alwaysKept: 10,
  removedPerLook: 100,
};
