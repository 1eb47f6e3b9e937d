/** A change of the register for an administrator. Where it is not decided, the problem says what to do. */
import { temporaryProblem } from '../../base/problem.ts';
import type { ChangeOutcome, Decide, Register } from './register.ts';
import type { RegisterDocument } from './register-document.ts';

const REGISTER_TIMEOUT_MS = 3_000;

/** True when it was changed; `onChanged` gets what it is now. Problem('NoQuorum' | 'OutcomeUnknown') */
export async function changeRegister(
  register: Register,
  change: (document: RegisterDocument) => RegisterDocument | undefined,
  onChanged: (document: RegisterDocument) => void = () => undefined,
): Promise<boolean> {
  const outcome = await askRegister(register, (document) => document && change(document));
  if (outcome.kind === 'changed') {
    onChanged(outcome.document);
    return true;
  }
  if (outcome.kind === 'unchanged') return false;
  if (outcome.kind === 'unavailable') {
    throw temporaryProblem(
      'NoQuorum',
      `Cannot change the cluster register: ${outcome.reason}. Test-ReplicationHealth shows which votes answer.`,
    );
  }
  throw temporaryProblem(
    'OutcomeUnknown',
    `Cannot tell whether the cluster register was changed: ${outcome.reason}. Check the result, then try again.`,
  );
}

/**
 * A vote has a second to answer, which suits a lease. One slow sync of a disk takes as long, and a person would be told
 * to start hosts that run. So a command asks once more, where it is certain that nothing has happened.
 */
export async function askRegister(register: Pick<Register, 'change'>, decide: Decide): Promise<ChangeOutcome> {
  const outcome = await register.change(decide, { timeoutMs: REGISTER_TIMEOUT_MS });
  return outcome.kind === 'unavailable' ? register.change(decide, { timeoutMs: REGISTER_TIMEOUT_MS }) : outcome;
}
