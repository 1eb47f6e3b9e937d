/**
 * Decides what follows when a copy's process dies on a healthy host (case 18). The first time it is restarted in place,
 * which is quickest. A second death within the period points to a local cause, so another copy takes over if one can.
 * The same follows a hang, because clients have already waited long.
 */
export interface RestartFacts {
  /** Times of its deaths on the monotonic clock, this one included. */
  readonly deathsMs: readonly number[];
  readonly nowMs: number;
  /** Its host killed it because it made no progress. */
  readonly hasHung?: boolean;
  readonly hasSuccessor: boolean;
}

export function decideRestart(
  facts: RestartFacts,
  policy: { readonly restartPeriodMs: number },
): 'restart' | 'give-up' {
  const recent = facts.deathsMs.filter((deathMs) => facts.nowMs - deathMs < policy.restartPeriodMs);
  return (recent.length > 1 || facts.hasHung === true) && facts.hasSuccessor ? 'give-up' : 'restart';
}
