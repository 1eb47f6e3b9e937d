/**
 * The way back of an owner: step down, then give up. The order must not be broken. First the copy
 * here answers nothing more under its epoch, then the register learns that nobody owns the group; the
 * other way round two could answer at once.
 *
 * What was given up stays noted until the register certainly says so, and rides
 * on every change of the lease until then.
 */
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { RequestAnswer } from '../copy-control.ts';
import { type GivenUp, giveUp, isOwner } from '../register/changes.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import type { NodeSession } from './node-session.ts';
import type { Seat } from './seat.ts';

/** Beyond the end of a lease: a timer may fire a millisecond early. */
const LEASE_END_MS = 10;

export interface SteppingDownOptions {
  readonly host: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: ClusterTiming;
  readonly session: NodeSession;
}

export class SteppingDown {
  readonly #options: SteppingDownOptions;
  /** Given up here, not yet known to be given up in the register. */
  readonly #givenUp = new Map<string, GivenUp>();

  constructor(options: SteppingDownOptions) {
    this.#options = options;
  }

  /** What the register may not know yet. */
  get givenUp(): readonly GivenUp[] {
    return [...this.#givenUp.values()];
  }

  isGivenUp(storageGroup: string, epoch: number | undefined): boolean {
    return this.#givenUp.get(storageGroup)?.epoch === epoch;
  }

  /** `document` is certainly the register's. */
  noteChosen(document: RegisterDocument): void {
    for (const [storageGroup, claim] of this.#givenUp) {
      if (!isOwner(document, claim)) this.#givenUp.delete(storageGroup);
    }
  }

  async stepDown(seat: Seat, reason: string): Promise<void> {
    const epoch = seat.active?.epoch;
    if (epoch === undefined) return;
    seat.active = undefined;
    this.#options.logger.warn({ storageGroup: seat.storageGroup, epoch, reason }, 'stepping down');
    const { leasedUntilMs } = seat;
    await seat.control.stepDown(epoch, reason);
    if (seat.leasedUntilMs === leasedUntilMs) seat.leasedUntilMs = Number.NEGATIVE_INFINITY;
  }

  /** If stepping down fails, nothing is given up: the lease, no longer extended, ends what may still run. */
  async stepDownAndGiveUp(seat: Seat, reason: string): Promise<void> {
    const { logger } = this.#options;
    const { storageGroup } = seat;
    const epoch = seat.active?.epoch;
    if (epoch === undefined) return;
    this.#abstain(seat);
    try {
      await this.stepDown(seat, reason);
    } catch (error) {
      logger.error({ storageGroup, epoch, error: messageOf(error) }, 'copy did not step down');
      return;
    }
    await this.giveUp(seat, epoch, reason);
  }

  /**
   * For a copy that may hang, and so never come to an end with stepping down. It need not: from here on its lease is
   * not extended, and when that has run out it answers nobody, whatever it still does. Only then is the group given up.
   */
  async giveUpFailed(seat: Seat, epoch: number, reason: string): Promise<RequestAnswer> {
    const { clock, logger } = this.#options;
    return await seat.whileBusy(async () => {
      const leaseOver = sleep(clock, Math.max(0, seat.leasedUntilMs - clock.monotonicMs()) + LEASE_END_MS);
      const isServing = seat.active !== undefined;
      const ended = this.stepDown(seat, reason).catch((error: unknown) => {
        logger.warn({ storageGroup: seat.storageGroup, epoch, error: messageOf(error) }, 'copy did not step down');
        return leaseOver;
      });
      await (isServing ? Promise.race([ended, leaseOver]) : leaseOver);
      return await this.giveUp(seat, epoch, reason);
    });
  }

  /** Nothing here answers under `epoch` any more. */
  async giveUp(seat: Seat, epoch: number, reason: string): Promise<RequestAnswer> {
    const { host, logger, session } = this.#options;
    const { storageGroup } = seat;
    const view = seat.control.view();
    const isClosed = (seat.isDetached && view.mayBeMounted !== true) || view.isClosed === true;
    const claim = { storageGroup, host, epoch, isClosed, reason };
    this.#givenUp.set(storageGroup, claim);
    this.#abstain(seat);
    logger.warn({ storageGroup, epoch, reason }, 'giving up');
    const outcome = await session.change((document) => giveUp(document, claim));
    if (outcome.kind === 'changed') return 'changed';
    return outcome.kind === 'unchanged' ? 'refused' : 'unknown';
  }

  /** Others go first. */
  #abstain(seat: Seat): void {
    seat.abstainUntilMs = this.#options.clock.monotonicMs() + this.#options.timing.abstainMs;
  }
}
