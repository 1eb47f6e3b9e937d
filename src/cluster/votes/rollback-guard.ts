/**
 * Applies the rules of vote-comparison.ts to the rounds of one proposer.
 *
 * The proposer compares the votes, because a witness or a file share cannot call the others. Healing needs no request
 * of its own: the next accept gives a rolled-back vote the newest promise and value. While the votes are trusted, a
 * round waits for nothing but a majority.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, type Problem } from '../../base/problem.ts';
import { needsLift } from '../register/format-level.ts';
import type { RegisterValue } from '../register/register-value.ts';
import { majorityOf } from '../register/vote-set.ts';
import { type Accepted, type Ballot, compareBallots, highestAccepted } from './acceptor.ts';
import { beginBranch, type ComparisonRules, compareBranches, type Fork, type HeldValue } from './vote-comparison.ts';
import { type SurveyResponse, VoteSurvey } from './vote-survey.ts';
import type { WatchedAcceptor } from './watched-acceptor.ts';

export interface RollbackGuardOptions {
  readonly acceptors: readonly WatchedAcceptor[];
  readonly read: (accepted: Accepted) => RegisterValue | Problem;
  readonly rules: ComparisonRules;
  readonly clock: Clock;
  readonly logger: Logger | undefined;
}

export interface Prepare {
  readonly ballot: Ballot;
  readonly survey: VoteSurvey;
  /** The last decision that this proposer knew of when it drew the ballot. */
  readonly remembered: Accepted | undefined;
}

/** `unverified`: a vote that might hold newer decisions stays silent. */
export type Comparison = 'conclusive' | 'unverified' | 'retry';

export class RollbackGuard {
  readonly #options: RollbackGuardOptions;
  #mayBranch = false;
  /**
   * The last known decision. It survives the rollback of a quorum disk, which has no other vote to be compared with.
   */
  #decided: Accepted | undefined;
  /** The last promise of each vote, including those that arrived after their round had ended. */
  readonly #promises = new Map<string, { readonly counter: number; readonly accepted: Accepted | undefined }>();
  #loggedBranch: number | undefined;

  constructor(options: RollbackGuardOptions) {
    this.#options = options;
  }

  /**
   * Whether ballots may skip and a branch may begin (V2). Before the lift, other proposers may drop branches from the
   * value, unless it already has some. Stays true, because a rolled-back vote may show a value from before the lift.
   */
  get mayBranch(): boolean {
    return this.#mayBranch;
  }

  noteValue({ document, branches }: RegisterValue): void {
    this.#mayBranch ||= !needsLift(document) || branches !== undefined;
  }

  /** The highest counter that the next ballot must exceed. */
  get highestCounter(): number {
    if (!this.#mayBranch) return 0;
    const promised = this.#options.acceptors.map((acceptor) => acceptor.promised.counter);
    return Math.max(this.#decided?.ballot.counter ?? 0, ...promised);
  }

  noteDecided(accepted: Accepted): void {
    this.#decided = highestAccepted([this.#decided, accepted]);
  }

  /** Peeks verify votes too, so that a host that only watches can take over without waiting for the dead vote. */
  beginPeek(): VoteSurvey {
    const survey = new VoteSurvey(this.#options.clock, () => this.#learnFromPeek(survey.responses));
    return survey;
  }

  #learnFromPeek(responses: readonly SurveyResponse[]): void {
    const highest = highestAccepted(responses.map(({ accepted }) => accepted));
    if (highest === undefined) return;
    const holders = responses.filter(
      ({ accepted }) => accepted && compareBallots(accepted.ballot, highest.ballot) === 0,
    );
    if (holders.length >= majorityOf(this.#options.acceptors.length)) this.noteDecided(highest);
    if (holders.every(({ isTrusted }) => isTrusted) || !this.#isConclusive(responses)) return;
    for (const { verify } of holders) verify();
  }

  beginPrepare(ballot: Ballot): Prepare {
    const { counter } = ballot;
    const survey = new VoteSurvey(this.#options.clock, ({ vote, accepted }) => {
      this.#promises.set(vote, { counter, accepted });
    });
    return { ballot, survey, remembered: this.#decided };
  }

  /**
   * After a majority has promised, waits for the other votes if they are needed. A vote gets `voteWaitMs` from its
   * first unanswered request, so one that has been dead for a while delays nothing. An excluded vote is not asked.
   */
  async compare({ survey }: Prepare, voteWaitMs: number): Promise<Comparison> {
    const { acceptors, clock } = this.#options;
    while (!this.#isConclusive(survey.responses)) {
      if (survey.isContested) return 'retry';
      // When a partition heals, all votes have been silent: the time counts from the return of the first ones.
      const doubtedAtMs = Math.max(
        ...acceptors.map(({ name, trust }) => (survey.hasHeard(name) ? trust.doubtedAtMs : 0)),
      );
      const leftMs = ({ silentSinceMs }: WatchedAcceptor): number =>
        Math.max(doubtedAtMs, silentSinceMs ?? survey.startedMs) + voteWaitMs - clock.monotonicMs();
      const awaited = acceptors.filter((vote) => !vote.isExcluded && !survey.hasHeard(vote.name) && leftMs(vote) > 0);
      if (awaited.length === 0) return 'unverified';
      if (!awaited.every(({ name }) => survey.isPending(name))) return 'retry';
      await survey.next(Math.ceil(Math.max(...awaited.map(leftMs))));
    }
    return 'conclusive';
  }

  /** The value to continue from, with the votes that have returned taken off its list of absent ones. */
  currentValue(prepare: Prepare, comparison: Exclude<Comparison, 'retry'>): RegisterValue | Problem | undefined {
    const { acceptors, rules, read } = this.#options;
    const { ballot, survey, remembered } = prepare;
    const highest = highestAccepted([...survey.responses.map(({ accepted }) => accepted), remembered]);
    const readable = highest && read(highest);
    if (readable === undefined || isProblem(readable)) return readable;
    const promised = survey.responses.flatMap(({ vote, accepted }) => this.#held(vote, accepted));
    const held = [...promised, ...this.#held(undefined, remembered)];
    // If none of several votes has the remembered decision, the nodes were all rolled back, and may have continued from
    // there. A host without a vote that has kept running must not undo what they have decided since.
    const hasHeardAll = acceptors.length > 1 && survey.responses.length === acceptors.length;
    const newest = rules.newestValue(hasHeardAll ? promised : held, acceptors.length)?.value ?? readable;
    const returned = (newest.absent ?? []).filter((vote) => this.#hasReturned(vote, newest));
    const late = returned.flatMap((vote) => this.#held(vote, this.#promises.get(vote)?.accepted));
    const { value, forks } = compareBranches(newest, [...held, ...late]);
    for (const fork of forks) this.#logFork(fork);
    const silent = acceptors.map(({ name }) => name).filter((name) => !survey.hasHeard(name));
    if (comparison === 'unverified' && this.#mayBranch) return beginBranch(value, ballot.counter, silent);
    return { ...value, absent: silent.filter((name) => newest.absent?.includes(name) && !returned.includes(name)) };
  }

  #hasReturned(vote: string, { branches }: RegisterValue): boolean {
    return (this.#promises.get(vote)?.counter ?? 0) > (branches?.at(-1)?.id ?? 0);
  }

  #isConclusive(responses: readonly SurveyResponse[]): boolean {
    const { rules, acceptors } = this.#options;
    const read = responses.map((response) => ({
      ...response,
      value: this.#held(response.vote, response.accepted)[0]?.value,
    }));
    return rules.isConclusive(read, acceptors.length);
  }

  #held(vote: string | undefined, accepted: Accepted | undefined): HeldValue[] {
    const value = accepted && this.#options.read(accepted);
    return accepted === undefined || value === undefined || isProblem(value)
      ? []
      : [{ vote, ballot: accepted.ballot, value }];
  }

  #logFork({ branch, ...fork }: Fork): void {
    if (branch === this.#loggedBranch) return;
    this.#loggedBranch = branch;
    this.#options.logger?.warn(
      fork,
      'the register has forked: a returning vote held decisions that the others had lost',
    );
  }
}
