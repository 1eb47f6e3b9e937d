/**
 * Readmits votes that were rolled back to before a change of the set (V4 in docs/internals/failover-protocol.md). Such
 * a vote refuses every request, so no accept can heal it. The host does what Restore-ClusterVote would do.
 *
 * An empty vote is left to the administrator: it may be the mount point of a share that one host has not mounted. So
 * is any vote of a register that needs a lift, in which a host changes nothing by itself.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import { needsLift } from '../register/format-level.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import type { AcceptorReply } from '../votes/acceptor.ts';

/** A vote also seems outdated while another host changes the set, which takes less time than this. */
const OUTDATED_FOR_MS = 5_000;

export interface OutdatedVotesOptions {
  readonly admit: (vote: string) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Each incarnation of the set has its own instance. */
export class OutdatedVotes {
  readonly #options: OutdatedVotesOptions;
  readonly #outdated = new Map<string, { readonly sinceMs: number; readonly lastMs: number }>();
  #isAdmitting = false;

  constructor(options: OutdatedVotesOptions) {
    this.#options = options;
  }

  /** Takes the reply to a prepare. */
  noteReply(vote: string, reply: AcceptorReply): void {
    const lastMs = this.#options.clock.monotonicMs();
    if (reply.kind !== 'not-admitted' || reply.why !== 'older-incarnation') this.#outdated.delete(vote);
    else this.#outdated.set(vote, { sinceMs: this.#outdated.get(vote)?.sinceMs ?? lastMs, lastMs });
  }

  /** `document` has just been decided, so a majority responds without the outdated votes. */
  noteDecided(document: RegisterDocument): void {
    if (this.#isAdmitting || needsLift(document)) return;
    for (const [vote, { sinceMs, lastMs }] of this.#outdated) {
      if (lastMs - sinceMs >= OUTDATED_FOR_MS) return void this.#admit(vote);
    }
  }

  async #admit(vote: string): Promise<void> {
    const { admit, logger } = this.#options;
    logger.warn({ vote }, 'a vote is older than the set of acceptors, and is admitted again');
    this.#isAdmitting = true;
    try {
      await admit(vote);
    } catch (error) {
      if (!isProblem(error)) throw error;
      logger.warn({ vote, reason: error.message }, 'the vote cannot be admitted yet');
    } finally {
      this.#outdated.delete(vote);
      this.#isAdmitting = false;
    }
  }
}
