/** The bounds of the demo, in one place. */
export const demoLimits = {
  maxUsers: 10_000,
  maxStorageGroups: 100,
  /** Blocks of ports that a new demo looks at, and how far they are apart: none has a port of another one. */
  portBlocks: 20,
  portBlockSize: 1_000,
  /** Until the cluster serves. A host that exits is noticed at once, so this only matters on slow machines. */
  startTimeoutMs: 15 * 60_000,
  startPollMs: 150,
  etcdAnswerTimeoutMs: 5_000,
  /** How often a demo that takes long to start says what it waits for. */
  startReportMs: 15_000,
  /** How long hosts may take to stop before they are killed. */
  stopTimeoutMs: 15_000,
  stopPollMs: 50,
  /** How long the role processes of a killed service may take to end. */
  endingTimeoutMs: 5_000,
  /** How often the processes that start-host started are looked at. */
  watchPollMs: 500,
  /** Mailboxes made at a time: each costs a password hash of 19 MiB. */
  usersAtATime: 4,
  mailConnections: 8,
  /** A failover takes seconds; what takes longer is worth an error. */
  mailRetryMs: 5 * 60_000,
  mailRetryPauseMs: 250,
  /** The end of a host's log that is read for the reason why it stopped. */
  logTailBytes: 16 * 1024,
} as const;
