/**
 * The register by CASPaxos (Rystsov 2018, "CASPaxos: Replicated State Machines without logs"): Paxos for one value
 * that is rewritten for ever, so there is no log to compact, and three votes suffice, one of which may be a mere share.
 *
 *   prepare(b) -> majority promised; the accepted value of the highest ballot is the current one
 *   decide(current) -> next (or current again: a read must be written back before it is reported, because the value
 *                      read may so far lie with a minority, and a later reader could miss it)
 *   accept(b, next) -> majority accepted: chosen
 *
 * One register object makes its changes one after the other. Objects on different hosts compete by ballots, with random
 * pauses. The loser's lease may be about to expire, and the winner's ballots keep growing during the pause. So each
 * lost round makes the next ballot leap further, and the pauses grow with the duration of a round.
 *
 * Renewals use the paper's one-round-trip path: their accept also promises the next ballot, so the next renewal needs
 * no prepare (V5). That halves the syncs of an idle cluster. In any doubt a renewal takes both rounds.
 *
 * An accept that did not reach a majority leaves the change undecided, not undone. The next round of the same call
 * finds out by the ids in the value (register-value.ts) whether it has become part of the register; only when the call
 * runs out of time or of acceptors in that state does it end as 'unknown'.
 *
 * Paxos assumes that no vote is rolled back. Between prepare and decide, rollback-guard.ts checks that assumption.
 */

import { assert } from '../../base/assert.ts';
import { Mutex } from '../../base/async/mutex.ts';
import { backoffMs } from '../../base/async/retry.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, type Problem, temporaryProblem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import type { Announcements } from '../heartbeat/announcements.ts';
import { type ClockReading, elapsedMs, readClock } from '../lease.ts';
import {
  CONFLICT_BACKOFF_FIRST_MS,
  CONFLICT_BACKOFF_MAX_MS,
  CONFLICT_ROUND_MAX_MS,
  MAX_ACCEPTORS,
  MAX_BALLOT_COUNTER,
  MAX_BALLOT_LEAP,
  MAX_UNOBSERVED_VOTE_MS,
  MAX_VOTE_WAIT_MS,
  MAX_WAITING_CHANGES,
} from '../limits.ts';
import type {
  ChangeOptions,
  ChangeOutcome,
  Decide,
  PeekedDocument,
  PeekOptions,
  Register,
} from '../register/register.ts';
import { member } from '../register/register-document.ts';
import { encodeRegisterValue, parseRegisterValue, type RegisterValue } from '../register/register-value.ts';
import { isValidRegisterName } from '../register/valid-name.ts';
import { majorityOf } from '../register/vote-set.ts';
import {
  type Accepted,
  type Acceptor,
  type Ballot,
  type Chain,
  compareBallots,
  highestAccepted,
  nextBallot,
} from './acceptor.ts';
import { quorumRound } from './quorum-round.ts';
import { type Prepare, RollbackGuard } from './rollback-guard.ts';
import { type ComparisonRules, comparisonRules } from './vote-comparison.ts';
import { WatchCache } from './watch-cache.ts';
import { WatchedAcceptor } from './watched-acceptor.ts';

export interface CasPaxosOptions {
  readonly acceptors: readonly Acceptor[];
  /** Unique among the proposers that may run at the same time: a host's name, or an administrator's tool. */
  readonly proposer: string;
  readonly clock: Clock;
  /** Also provides the id of this run, so it must not repeat between runs of the same proposer. */
  readonly random: Random;
  readonly logger?: Logger;
  /** Whether a vote has reported a newer vote set. Votes that still accept this set may have been rolled back. */
  readonly isReplaced?: () => boolean;
  readonly rules?: ComparisonRules | undefined;
  /** The announcements of the host that `proposer` names. Without them, every poll reads the votes. */
  readonly announcements?: Announcements | undefined;
}

interface Call {
  readonly decide: Decide;
  readonly isRenewal: boolean;
  readonly deadlineMs: number;
  /** How long a silent vote is waited for when it is needed for a comparison. */
  readonly voteWaitMs: number;
  /** Ids of this call's writes that some acceptor may have stored. */
  readonly writes: Set<string>;
  /** The id among `writes` that was sent without a prepare. */
  chainedWrite?: string;
  conflicts: number;
}

interface Write {
  readonly ballot: Ballot;
  readonly value: RegisterValue;
  readonly kind: 'changed' | 'unchanged';
  /** The write id that `value` carries for the first time. */
  readonly newWrite?: string;
  readonly chain?: Chain | undefined;
}

/** The prepare that was part of the last renewal's accept. */
interface Prepared {
  readonly ballot: Ballot;
  readonly text: string;
  readonly sent: ClockReading;
}

/** Undefined if the attempt lost to another proposer, and must be repeated. */
type AttemptOutcome = ChangeOutcome | undefined;

const REVERTED: ChangeOutcome = { kind: 'unknown', reason: 'this host was reverted to a snapshot', isReverted: true };

const RUN_ID_BYTES = 8;

export class CasPaxosRegister implements Register {
  readonly #acceptors: readonly WatchedAcceptor[];
  readonly #proposer: string;
  readonly #run: string;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #rules: ComparisonRules;
  readonly #guard: RollbackGuard;
  readonly #cache: WatchCache | undefined;
  readonly #logger: Logger | undefined;
  readonly #isReplaced: () => boolean;
  #ballotCounter = 0;
  /** The ballots have skipped ahead, and nothing has been decided since. */
  #hasSkipped = false;
  /** The rounds lost since the last successful one, and the duration of that one. */
  #lostRounds = 0;
  #roundMs = 0;
  #writeCounter = 0;
  #waiting = 0;
  #prepared: Prepared | undefined;
  #lastParsed: { readonly text: string; readonly value: RegisterValue } | undefined;
  readonly #turns = new Mutex();
  /** Other changes queue here first, so that a renewal waits for one of them at most. */
  readonly #otherChanges = new Mutex();

  constructor(options: CasPaxosOptions) {
    const names = new Set(options.acceptors.map((acceptor) => acceptor.name));
    assert(names.size > 0 && names.size <= MAX_ACCEPTORS, 'A register has acceptors, and not too many');
    assert(names.size === options.acceptors.length, 'Two acceptors of one name would count as two votes');
    const { clock, logger, announcements, rules = comparisonRules, isReplaced = () => false } = options;
    const acceptors = options.acceptors.map(
      (acceptor) => new WatchedAcceptor(acceptor, clock, () => this.#onRollback(acceptor.name)),
    );
    this.#acceptors = acceptors;
    this.#guard = new RollbackGuard({ acceptors, read: (accepted) => this.#read(accepted), rules, clock, logger });
    this.#cache = announcements && new WatchCache({ announcements, acceptors, clock });
    this.#rules = rules;
    this.#logger = logger;
    this.#isReplaced = isReplaced;
    this.#run = options.random.bytes(RUN_ID_BYTES).toString('hex');
    this.#proposer = options.proposer;
    assert(isValidRegisterName(this.#ballotName), 'A proposer has a short printable name');
    this.#clock = options.clock;
    this.#random = options.random;
  }

  /** Before the lift: this proposer has seen the vote go back, and no longer counts it. */
  isExcluded(vote: string): boolean {
    return this.#acceptors.some(({ name, isExcluded }) => name === vote && isExcluded);
  }

  async change(decide: Decide, options: ChangeOptions): Promise<ChangeOutcome> {
    if (this.#waiting >= MAX_WAITING_CHANGES) return { kind: 'unavailable', reason: 'too many changes are waiting' };
    const calledMs = this.#clock.monotonicMs();
    this.#waiting++;
    const { timeoutMs, isRenewal = false } = options;
    const voteWaitMs = Math.min(timeoutMs / 2, MAX_VOTE_WAIT_MS);
    const start = (): Promise<ChangeOutcome> => {
      // A renewal that used up its time while waiting would fail at once, and its retry would wait for the next change.
      const deadlineMs = (isRenewal ? this.#clock.monotonicMs() : calledMs) + timeoutMs;
      return this.#change({ decide, isRenewal, deadlineMs, voteWaitMs, writes: new Set(), conflicts: 0 });
    };
    const inTurn = (): Promise<ChangeOutcome> => this.#turns.run(start);
    try {
      const outcome = await (isRenewal ? inTurn() : this.#otherChanges.run(inTurn));
      if (outcome.kind === 'unknown' || outcome.kind === 'unavailable') this.#cache?.noteFailure();
      return outcome;
    } finally {
      this.#waiting--;
    }
  }

  async peek({ timeoutMs, watcher }: PeekOptions): Promise<PeekedDocument | undefined> {
    const cached = watcher === undefined ? undefined : this.#cache?.current();
    if (cached !== undefined) return { document: cached };
    const sent = readClock(this.#clock);
    const deadlineMs = sent.monotonicMs + timeoutMs;
    const survey = this.#guard.beginPeek();
    const round = await quorumRound(
      this.#acceptors,
      async (acceptor) => {
        const reply = await survey.collect(acceptor, acceptor.peek(deadlineMs));
        return { yes: reply.accepted };
      },
      this.#clock,
    );
    const highest = round.hasMajority ? highestAccepted(round.yes) : undefined;
    const document = highest && this.#parse(highest.value).document;
    if (document === undefined) this.#cache?.noteFailure();
    else this.#cache?.noteRead(document, sent);
    return document && { document };
  }

  async #change(call: Call): Promise<ChangeOutcome> {
    const chained = await this.#continueChain(call);
    if (chained?.kind === 'changed' || chained === REVERTED) return chained;
    for (;;) {
      const startMs = this.#clock.monotonicMs();
      if (startMs >= call.deadlineMs) return undecided(call, 'it took too long');
      const outcome = await this.#attempt(call);
      if (outcome?.kind === 'changed' || outcome?.kind === 'unchanged') {
        this.#lostRounds = 0;
        this.#hasSkipped = false;
        this.#roundMs = Math.min(Math.round(this.#clock.monotonicMs() - startMs), CONFLICT_ROUND_MAX_MS);
      }
      if (outcome !== undefined) return outcome;
      this.#lostRounds++;
      await this.#backOff(call);
    }
  }

  /** V5. A promise is used once. Unless this changes the register, the call continues with both rounds. */
  async #continueChain(call: Call): Promise<AttemptOutcome> {
    const prepared = this.#prepared;
    this.#prepared = undefined;
    if (prepared === undefined || !call.isRenewal || !this.#isUsable(prepared, call)) return undefined;
    const current = this.#parse(prepared.text);
    const decided = call.decide(current.document);
    if (decided === undefined) return undefined;
    const write = this.#newValue(call, current, decided);
    call.chainedWrite = write.newWrite;
    return this.#write(call, { ...write, ballot: prepared.ballot, chain: 'continue' });
  }

  /**
   * Whether a new prepare could show nothing that the accept will not: no vote is missing or in doubt (V1), and no
   * other proposer is known to have acted since.
   */
  #isUsable({ ballot, sent }: Prepared, call: Call): boolean {
    const now = readClock(this.#clock);
    if (now.monotonicMs >= call.deadlineMs || elapsedMs(sent, now) > MAX_UNOBSERVED_VOTE_MS) return false;
    if (this.#isReplaced() || (this.#cache?.unreadVersions ?? 0) > 0) return false;
    return this.#acceptors.every(({ promised, trust }) => compareBallots(promised, ballot) === 0 && trust.isTrusted);
  }

  async #attempt(call: Call): Promise<AttemptOutcome> {
    const ballot = this.#nextBallot();
    const prepare = this.#guard.beginPrepare(ballot);
    const round = await quorumRound(
      this.#acceptors,
      async (acceptor) => {
        const reply = await prepare.survey.collect(acceptor, acceptor.prepare(ballot, call.deadlineMs));
        return reply.kind === 'promised' ? { yes: reply.accepted } : { no: reply.promised };
      },
      this.#clock,
    );
    this.#fastForward(round.no);
    if (!round.hasMajority) return round.isContested ? undefined : undecided(call, round.failures.join('; '));
    const highest = highestAccepted(round.yes);
    const read = highest && this.#read(highest);
    const isNew = read === undefined && !this.#guard.mayBranch;
    const current = isNew ? undefined : await this.#compared(call, prepare);
    if (current === 'retry') return undefined;
    if (isProblem(current)) return undecided(call, current.message);
    if (current !== undefined && this.#holdsWriteOf(call, current))
      return this.#write(call, { ballot, value: current, kind: 'changed' });
    const decided = call.decide(current?.document);
    if (decided !== undefined) {
      const chain = call.isRenewal && mayChain(current) ? 'start' : undefined;
      return this.#write(call, { ...this.#newValue(call, current, decided), ballot, chain });
    }
    // Nothing was ever accepted by this majority, so there is nothing to write back: the cluster is not formed yet.
    if (current === undefined) return { kind: 'unchanged', document: undefined };
    return this.#write(call, { ballot, value: current, kind: 'unchanged' });
  }

  async #compared(call: Call, prepare: Prepare): Promise<RegisterValue | Problem | undefined | 'retry'> {
    const comparison = await this.#guard.compare(prepare, call.voteWaitMs);
    if (comparison !== 'conclusive' && this.#isReplaced())
      return temporaryProblem('VotesChanged', 'the set of votes has changed');
    if (comparison === 'retry') return 'retry';
    if (comparison === 'unverified' && this.#guard.mayBranch && !this.#hasSkipped) {
      this.#ballotCounter = this.#rules.skipAhead(this.#ballotCounter, this.#clock.wallMs());
      this.#hasSkipped = true;
      return 'retry';
    }
    return this.#guard.currentValue(prepare, comparison);
  }

  #onRollback(vote: string): 'heal' | 'exclude' {
    this.#logger?.warn({ vote }, 'a vote was rolled back');
    return this.#guard.mayBranch ? 'heal' : 'exclude';
  }

  /**
   * A write without a prepare is repeated instead. A process that was reverted with its memory draws the same id and
   * lease counter again, and would take an old renewal for this one, although the grace period is already running.
   */
  #holdsWriteOf(call: Call, current: RegisterValue): boolean {
    const lastWrite = member(current.writes, this.#proposer);
    return lastWrite !== undefined && lastWrite !== call.chainedWrite && call.writes.has(lastWrite);
  }

  #newValue(
    call: Call,
    current: RegisterValue | undefined,
    document: RegisterValue['document'],
  ): Omit<Write, 'ballot'> & { readonly newWrite: string } {
    assert(document.version === (current?.document.version ?? 0) + 1, 'Every change raises the version by one');
    const id = `${this.#run}-${++this.#writeCounter}`;
    call.writes.add(id);
    const writes = { ...current?.writes, [this.#proposer]: id };
    return { value: { ...current, document, writes }, kind: 'changed', newWrite: id };
  }

  /** The accept phase. */
  async #write(call: Call, { ballot, value, kind, newWrite, chain }: Write): Promise<AttemptOutcome> {
    const text = encodeRegisterValue(value);
    const sent = readClock(this.#clock);
    const prepared = { ballot: nextBallot(ballot), text, sent };
    if (chain !== undefined) this.#fastForward([prepared.ballot]);
    const round = await quorumRound(
      this.#acceptors,
      async (acceptor) => {
        // An absent vote's value is the only evidence of a fork, so it is not overwritten before a proposer has read
        // it.
        if (value.absent?.includes(acceptor.name)) throw temporaryProblem('VoteAbsent', 'it has not responded yet');
        const reply = await acceptor.accept(ballot, text, call.deadlineMs, chain);
        return reply.kind === 'accepted' ? { yes: true } : { no: reply.promised };
      },
      this.#clock,
    );
    this.#fastForward(round.no);
    if (round.hasMajority) {
      if (chain !== undefined) this.#prepared = prepared;
      this.#guard.noteDecided({ ballot, value: text });
      this.#cache?.noteDecided(this.#parse(text).document, sent);
      return { kind, document: value.document };
    }
    if (chain === 'continue' && this.#wasSentBefore(ballot, round.no)) return REVERTED;
    if (newWrite !== undefined && round.yes.length + round.silent === 0) call.writes.delete(newWrite);
    return round.isContested ? undefined : undecided(call, round.failures.join('; '));
  }

  /**
   * Only this very accept makes a vote promise the ballot after it. A share that repeats a write could refuse it for
   * that reason too, so the refusals must be enough to deny a majority.
   */
  #wasSentBefore(ballot: Ballot, refusals: readonly Ballot[]): boolean {
    const { length } = this.#acceptors;
    const proofs = refusals.filter((promised) => compareBallots(promised, nextBallot(ballot)) === 0);
    return proofs.length > length - majorityOf(length);
  }

  /** Another host may have written a newer format. That is no bug, so the Problem is returned and not thrown. */
  #read(accepted: Accepted): RegisterValue | Problem {
    try {
      return this.#parse(accepted.value);
    } catch (error) {
      if (isProblem(error)) return error;
      throw error;
    }
  }

  /** Caches the last value, because votes and consecutive rounds return the same text. */
  #parse(text: string): RegisterValue {
    if (this.#lastParsed?.text !== text) this.#lastParsed = { text, value: parseRegisterValue(text) };
    this.#guard.noteValue(this.#lastParsed.value);
    return this.#lastParsed.value;
  }

  get #ballotName(): string {
    return `${this.#proposer}#${this.#run}`;
  }

  #nextBallot(): Ballot {
    const highest = this.#guard.highestCounter + (this.#cache?.unreadVersions ?? 0);
    this.#ballotCounter = Math.max(this.#ballotCounter, highest) + ballotLeap(this.#lostRounds);
    assert(this.#ballotCounter <= MAX_BALLOT_COUNTER, 'Ballots are not used up');
    return { counter: this.#ballotCounter, proposer: this.#ballotName };
  }

  #fastForward(promised: readonly Ballot[]): void {
    for (const ballot of promised) this.#ballotCounter = Math.max(this.#ballotCounter, ballot.counter);
  }

  async #backOff(call: Call): Promise<void> {
    const boundMs = backoffMs(call.conflicts, CONFLICT_BACKOFF_FIRST_MS, CONFLICT_BACKOFF_MAX_MS);
    call.conflicts++;
    await sleep(this.#clock, this.#random.below(boundMs + this.#roundMs));
  }
}

/** Any leap is safe: a ballot only has to be new. */
export function ballotLeap(lostRounds: number): number {
  return Math.min(1 + 2 * lostRounds, MAX_BALLOT_LEAP);
}

/** A vote that is absent must be compared when it returns, which only a prepare does (V2). */
function mayChain(value: RegisterValue | undefined): boolean {
  return value !== undefined && (value.absent?.length ?? 0) === 0;
}

function undecided(call: Call, reason: string): ChangeOutcome {
  return { kind: call.writes.size > 0 ? 'unknown' : 'unavailable', reason };
}
