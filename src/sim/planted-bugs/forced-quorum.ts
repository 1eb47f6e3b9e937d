/**
 * The planted bug of Q1. No seed forces a quorum, because the split brain that may follow breaks S5 by design. So this
 * bug is not in all.ts: tests/scenarios/forced-quorum.test.ts must find it.
 */
import type { BugPorts } from './planted-bug.ts';

/** The forced set gets the next incarnation, like any other change of the votes. */
export const forcedSetIsOnlyTheNext: BugPorts = {
  wrapStep: (step) => (state, request) => {
    if (request.kind !== 'force') return step(state, request);
    const incarnation = (state?.identity.incarnation ?? 0) + 1;
    return step(state, {
      ...request,
      identity: { ...request.identity, incarnation },
      set: { ...request.set, incarnation },
    });
  },
};
