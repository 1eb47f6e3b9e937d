/** The errors with which the journal of an active copy refuses a change or a commit. */
import { type Problem, temporaryProblem } from '../../base/problem.ts';

export function notActive(reason: string): Problem {
  return temporaryProblem('NotActive', `Cannot serve this storage group here: ${reason}. Try the active copy.`);
}

export function notRedundant(missing: readonly string[]): Problem {
  return temporaryProblem(
    'NotRedundant',
    `Cannot accept a change: ${missing.join(', ')} cannot confirm it now and the mode is sync-strict. Try again later.`,
  );
}

export function diskNearlyFull(): Problem {
  return temporaryProblem(
    'DiskFull',
    'Cannot accept the change: the disk is nearly full, and no other copy can take over. Make room on it.',
  );
}
