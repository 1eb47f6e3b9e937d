/**
 * Sends one request to all acceptors at once. The round ends as soon as a majority has agreed or no longer can, and
 * later responses are ignored. It also ends soon after a refusal. The other votes could still form a majority, but one
 * of them may be dead, and a proposer that waited for it at every conflict would lose its lease.
 */
import type { Cancel, Clock } from '../../base/clock.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { majorityOf } from '../register/vote-set.ts';

/** A live vote responds within this time. */
const AFTER_A_NO_MS = 100;

export type Verdict<Y, N> = { readonly yes: Y } | { readonly no: N };

export interface RoundResult<Y, N> {
  readonly hasMajority: boolean;
  /** Another proposer interfered, with a higher ballot or by being faster on a share. The next round may succeed. */
  readonly isContested: boolean;
  readonly yes: readonly Y[];
  readonly no: readonly N[];
  /** The votes that failed or had not responded when the round ended. The request may have taken effect there. */
  readonly silent: number;
  /** Each failed acceptor's name and error message. */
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
