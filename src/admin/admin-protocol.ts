/** What both ends of an administrator's connection say. Apart from either, because most commands load little else. */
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

/** The notice by which a host tells how far a command is; its body is one line of UTF-8. */
export const PROGRESS_NOTICE = 'admin-progress';

/** The notice by which a shell tells its login name before a command. An earlier version passes over it. */
export const USER_NOTICE = 'admin-user';
