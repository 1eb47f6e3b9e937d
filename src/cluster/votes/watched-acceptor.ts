/**
 * One proposer's view of an acceptor: it adds timeouts, and remembers what the vote has confirmed. A vote that responds
 * from an older state than that was rolled back (C10, case 13). It loses the proposer's trust until it has been
 * compared with the others. If the proposer may not branch, the vote does not count until it is admitted again.
 *
 * Only confirmed replies prove a rollback: a vote may lag behind the others by any amount. A reply is compared with
 * what was confirmed before its request was *sent*, because replies may overtake each other.
 */

import { withDeadline } from '../../base/async/timeout.ts';
import type { Clock } from '../../base/clock.ts';
import { MAX_VOTE_WAIT_MS } from '../limits.ts';
import {
  type Acceptor,
  type AcceptReply,
  type Ballot,
  type Chain,
  compareBallots,
  NO_BALLOT,
  nextBallot,
  notAdmitted,
  type PeekReply,
  type PrepareReply,
} from './acceptor.ts';
import { VoteTrust } from './vote-trust.ts';

interface Confirmed {
  promised: Ballot;
  accepted: Ballot;
}

export class WatchedAcceptor {
  readonly acceptor: Acceptor;
  readonly trust: VoteTrust;
  readonly #clock: Clock;
  readonly #confirmed: Confirmed = { promised: NO_BALLOT, accepted: NO_BALLOT };
  readonly #onRollback: () => 'heal' | 'exclude';
  #isExcluded = false;
  /** The first and the last of its prepares that have failed in a row. */
  #failed: { readonly firstMs: number; readonly lastMs: number } | undefined;

  constructor(acceptor: Acceptor, clock: Clock, onRollback: () => 'heal' | 'exclude') {
    this.acceptor = acceptor;
    this.trust = new VoteTrust(clock);
    this.#clock = clock;
    this.#onRollback = onRollback;
  }

  get isExcluded(): boolean {
    return this.#isExcluded;
  }

  get promised(): Ballot {
    return this.#confirmed.promised;
  }

  /**
   * Since when it has not responded. A vote on a full or read-only disk responds to peeks and fails every prepare, and
   * must not be waited for either.
   */
  get silentSinceMs(): number | undefined {
    const since = [this.trust.unansweredSinceMs, this.#failingSinceMs].filter((ms) => ms !== undefined);
    return since.length === 0 ? undefined : Math.min(...since);
  }

  get #failingSinceMs(): number | undefined {
    const isRecent = this.#failed !== undefined && this.#clock.monotonicMs() - this.#failed.lastMs <= MAX_VOTE_WAIT_MS;
    return isRecent ? this.#failed?.firstMs : undefined;
  }

  get name(): string {
    return this.acceptor.name;
  }

  async prepare(ballot: Ballot, deadlineMs: number): Promise<PrepareReply> {
    const before = this.#before();
    const sentMs = this.#clock.monotonicMs();
    const reply = await this.#bounded(deadlineMs, this.acceptor.prepare(ballot)).catch((error: unknown) => {
      this.#failed = { firstMs: this.#failingSinceMs ?? sentMs, lastMs: this.#clock.monotonicMs() };
      throw error;
    });
    this.#failed = undefined;
    if (reply.kind === 'refused') this.#refused(before, reply.promised);
    else {
      // A ballot that this vote had confirmed before would have been refused: granting it means that it forgot.
      const promised = compareBallots(ballot, before.promised) > 0 ? ballot : NO_BALLOT;
      this.#check(before, promised, reply.accepted?.ballot ?? NO_BALLOT);
      this.#confirm(ballot, reply.accepted?.ballot);
    }
    return reply;
  }

  async accept(ballot: Ballot, value: string, deadlineMs: number, chain?: Chain): Promise<AcceptReply> {
    const before = this.#before();
    const verify = this.trust.verifier();
    const reply = await this.#bounded(deadlineMs, this.acceptor.accept(ballot, value, chain));
    if (reply.kind === 'refused') this.#refused(before, reply.promised);
    else {
      this.#confirm(reply.isChained === true ? nextBallot(ballot) : ballot, ballot);
      verify();
    }
    return reply;
  }

  async peek(deadlineMs: number): Promise<PeekReply> {
    const before = this.#before();
    const reply = await this.#bounded(deadlineMs, this.acceptor.peek());
    this.#check(before, reply.promised, reply.accepted?.ballot ?? NO_BALLOT);
    this.#confirm(reply.promised, reply.accepted?.ballot);
    return reply;
  }

  #before(): Confirmed {
    if (this.#isExcluded) throw notAdmitted(this.name, 'older-incarnation');
    return { ...this.#confirmed };
  }

  async #bounded<T>(deadlineMs: number, work: Promise<T>): Promise<T> {
    const responded = this.trust.request(deadlineMs);
    const reply = await withDeadline(this.#clock, deadlineMs, `reach acceptor ${this.name}`, work);
    responded();
    return reply;
  }

  #refused(before: Confirmed, promised: Ballot): void {
    this.#check(before, promised, undefined);
    this.#confirm(promised, undefined);
  }

  #check(before: Confirmed, promised: Ballot, accepted: Ballot | undefined): void {
    const isOlder =
      compareBallots(promised, before.promised) < 0 ||
      (accepted !== undefined && compareBallots(accepted, before.accepted) < 0);
    if (!isOlder) return;
    this.trust.doubt();
    this.#isExcluded = this.#onRollback() === 'exclude';
    if (this.#isExcluded) throw notAdmitted(this.name, 'older-incarnation');
    Object.assign(this.#confirmed, { promised: NO_BALLOT, accepted: NO_BALLOT });
  }

  #confirm(promised: Ballot, accepted: Ballot | undefined): void {
    const confirmed = this.#confirmed;
    if (compareBallots(promised, confirmed.promised) > 0) confirmed.promised = promised;
    if (accepted !== undefined && compareBallots(accepted, confirmed.accepted) > 0) confirmed.accepted = accepted;
  }
}
