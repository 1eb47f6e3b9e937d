/**
 * A copy's process died on a healthy host (case 18). The first time it is restarted where it is, which is the quickest
 * way back. If it dies again within the period, something here does not let it live, and another copy leads if one can.
 * The same after a hang: people have waited long enough.
 */
export interface RestartFacts {
  /** Times of its deaths on the monotonic clock, this one included. */
  readonly deathsMs: readonly number[];
  readonly nowMs: number;
  /** Its host ended it, because it made no progress. */
  readonly hasHung?: boolean;
  /** Another copy could lead. */
  readonly hasSuccessor: boolean;
}

export function decideRestart(
  facts: RestartFacts,
  policy: { readonly restartPeriodMs: number },
): 'restart' | 'give-up' {
  const recent = facts.deathsMs.filter((deathMs) => facts.nowMs - deathMs < policy.restartPeriodMs);
  return (recent.length > 1 || facts.hasHung === true) && facts.hasSuccessor ? 'give-up' : 'restart';
}
