/** Limits on the work that the shared serving thread does for one user. */
export const accountLimits = {
  /** A synchronous stretch of work ends after this long, of all sessions together (session-scheduler.ts). */
  sliceMs: 2,
  /** Rows read from the store at once. */
  pageRows: 256,
} as const;
