/**
 * A host or a process that a command had to ask has not answered. The connection knows who that was. What a person does
 * next is said here, once for all commands: the same words would be wrong in a log or a status.
 */
import { isProblem, Problem } from '../base/problem.ts';

const CODES: ReadonlySet<string> = new Set(['Unreachable', 'TimedOut', 'ChannelClosed']);

export function isUnanswered(error: unknown): error is Problem {
  return isProblem(error) && CODES.has(error.code);
}

/** `mayHaveChanged`: the command changes something. */
export function withNextStep(problem: Problem, mayHaveChanged: boolean): Problem {
  const again = mayHaveChanged ? 'check how far the command got, and run it again' : 'run the command again';
  const message = `${problem.message.replace(/\.$/, '')}. Test-ReplicationHealth shows what is down; then ${again}.`;
  return new Problem(problem.code, message, { temporary: problem.temporary, cause: problem });
}
