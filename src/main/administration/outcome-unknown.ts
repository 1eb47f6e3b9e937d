/** What is said when the host that carries a command out goes silent. Apart, because most commands load little else. */
import { Problem } from '../../base/problem.ts';

export function outcomeUnknown(command: string, host: string, cause?: Problem): Problem {
  const next = /^(Get|Test)-/i.test(command) ? 'Try again.' : 'It may have been done or not: look, then try again.';
  return new Problem('OutcomeUnknown', `Cannot tell how ${command} ended: ${host} stopped answering. ${next}`, {
    temporary: true,
    cause,
  });
}
