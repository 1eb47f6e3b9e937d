/**
 * Decides the next step of a copy that joins the in-sync set (C3). First every commit must wait for the copy's
 * acknowledgement. The register may list the copy only after that, once it holds the whole log. In this order nothing
 * is acknowledged that the copy lacks.
 */
import { epochOf } from '../../base/lsn.ts';

export interface GrowFacts {
  readonly isInSync: boolean;
  /** It receives records as they are written, and no longer from closed log files. */
  readonly isCaughtUp: boolean;
  /** Every commit already waits for its acknowledgement. */
  readonly isJoining: boolean;
  /** What it has acknowledged on its current connection. */
  readonly durableLsn: number;
  /** The last record of the active copy's log. */
  readonly endLsn: number;
}

export type GrowStep = 'wait' | 'require' | 'record';

export function decideGrow(facts: GrowFacts): GrowStep {
  if (facts.isInSync || !facts.isCaughtUp) return 'wait';
  // A copy whose log hangs still connects and receives. Commits would wait for it, right after a failover away from it.
  if (epochOf(facts.durableLsn) < epochOf(facts.endLsn)) return 'wait';
  if (!facts.isJoining) return 'require';
  return facts.durableLsn >= facts.endLsn ? 'record' : 'wait';
}
