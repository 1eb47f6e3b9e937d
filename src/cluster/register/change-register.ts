/** Changes the register for an administrator's command, and turns a failure into a Problem with advice. */
import { type ScaledClock, scaledMs } from '../../base/async/timeout-scale.ts';
import { temporaryProblem } from '../../base/problem.ts';
import type { ChangeOutcome, Decide, Register } from './register.ts';
import type { RegisterDocument } from './register-document.ts';

const REGISTER_TIMEOUT_MS = 3_000;

/** True if it was changed; `onChanged` gets the new document. Problem('NoQuorum' | 'OutcomeUnknown') */
export async function changeRegister(
  register: Register,
  clock: ScaledClock,
  change: (document: RegisterDocument) => RegisterDocument | undefined,
  onChanged: (document: RegisterDocument) => void = () => undefined,
): Promise<boolean> {
  const outcome = await askRegister(register, clock, (document) => document && change(document));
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
 * A vote has one second to respond, which suits a lease. But one slow disk sync takes that long, and the administrator
 * would be told to start hosts that are running. So a command retries once, if it is certain that nothing has changed.
 */
export async function askRegister(
  register: Pick<Register, 'change'>,
  clock: ScaledClock,
  decide: Decide,
): Promise<ChangeOutcome> {
  const within = { timeoutMs: scaledMs(clock, REGISTER_TIMEOUT_MS) };
  const outcome = await register.change(decide, within);
  return outcome.kind === 'unavailable' ? register.change(decide, within) : outcome;
}
