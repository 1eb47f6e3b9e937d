/** The bounds of a search through all storage groups. Those of one request are in copy-api/limits.ts. */
export const mailboxSearchLimits = {
  groupsAtOnce: 8,
  /** The pause between two attempts to reach a storage group or a moving mailbox. */
  pauseMs: 1_000,
  attempts: 30,
  /** A request that times out has already waited, and counts as this many attempts. */
  attemptsPerTimeout: 15,
  /** Distinct folders, senders and subjects in the row of a mailbox. */
  samples: 3,
  namedMailboxes: 1_000,
  maxRows: 50_000,
  /** Failures beyond these appear only in their rows. */
  warnings: 20,
} as const;
