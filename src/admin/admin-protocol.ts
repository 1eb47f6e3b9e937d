/** What the shell and the service share. It is a separate file because most commands load little else. */
import { Problem } from '../base/problem.ts';

export function outcomeUnknown(command: string, host: string, cause?: Problem): Problem {
  const next = /^(Get|Test)-/i.test(command)
    ? 'Try again.'
    : 'It may or may not have been done: check, then try again.';
  return new Problem('OutcomeUnknown', `Cannot tell how ${command} ended: ${host} stopped answering. ${next}`, {
    temporary: true,
    cause,
  });
}

/** The notice in which a host reports a command's progress. Its body is one line of UTF-8. */
export const PROGRESS_NOTICE = 'admin-progress';

/** The notice in which a shell sends its login name before a command. */
export const USER_NOTICE = 'admin-user';
