/**
 * One round of one request to every acceptor at once: ends as soon as a majority said yes, or as soon as it no longer
 * can. Answers that come later change nothing.
 * After a no it ends soon, too. The others could still make a majority, but one of them may be dead: whoever waited for
 * that one at every conflict would lose his lease over it.
 */
import type { Cancel, Clock } from '../../base/clock.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { majorityOf } from '../register/vote-set.ts';

/** A vote that lives has answered by then. */
const AFTER_A_NO_MS = 100;

export type Verdict<Y, N> = { readonly yes: Y } | { readonly no: N };

export interface RoundResult<Y, N> {
  readonly hasMajority: boolean;
  /** Another proposer was in the way: by a higher ballot, or faster on a share. The next round may go well. */
  readonly isContested: boolean;
  readonly yes: readonly Y[];
  readonly no: readonly N[];
  /** Neither yes nor no: failed, or not answered when the round ended. The request may have had its effect there. */
  readonly silent: number;
  /** Why acceptors failed, in words, with their names. */
  readonly failures: readonly string[];
}

export function quorumRound<A extends { readonly name: string }, Y, N = never>(
  acceptors: readonly A[],
  request: (acceptor: A) => Promise<Verdict<Y, N>>,
  clock: Clock,
): Promise<RoundResult<Y, N>> {
  const needed = majorityOf(acceptors.length);
  const yes: Y[] = [];
  const no: N[] = [];
  const failures: string[] = [];
  const done = Promise.withResolvers<RoundResult<Y, N>>();
  let cancel: Cancel = () => undefined;
  let isContested = false;
  const end = () => {
    cancel();
    const silent = acceptors.length - yes.length - no.length;
    const hasMajority = yes.length >= needed;
    done.resolve({ hasMajority, isContested, yes: [...yes], no: [...no], silent, failures: [...failures] });
  };
  const contest = () => {
    if (!isContested) cancel = clock.after(AFTER_A_NO_MS, end);
    isContested = true;
  };
  const settle = () => {
    const isLost = no.length + failures.length > acceptors.length - needed;
    if (yes.length >= needed || isLost) end();
  };
  for (const acceptor of acceptors) {
    request(acceptor).then(
      (verdict) => {
        if ('yes' in verdict) yes.push(verdict.yes);
        else {
          no.push(verdict.no);
          contest();
        }
        settle();
      },
      (error: unknown) => {
        failures.push(`${acceptor.name}: ${messageOf(error)}`);
        if (isProblem(error, 'AcceptorRace')) contest();
        settle();
      },
    );
  }
  return done.promise;
}
