/**
 * Adds the next step to the error that a command gets when a host or process does not respond. The connection names the
 * peer, but cannot give this advice, which would be wrong in a log or a status.
 */
import { isProblem, Problem } from '../base/problem.ts';

const CODES: ReadonlySet<string> = new Set(['Unreachable', 'TimedOut', 'ChannelClosed']);

export function isUnanswered(error: unknown): error is Problem {
  return isProblem(error) && CODES.has(error.code);
}

export function withNextStep(problem: Problem, mayHaveChanged: boolean): Problem {
  const again = mayHaveChanged ? 'check how far the command got, and run it again' : 'run the command again';
  const message = `${problem.message.replace(/\.$/, '')}. Test-ReplicationHealth shows what is down; then ${again}.`;
  return new Problem(problem.code, message, { temporary: problem.temporary, cause: problem });
}
