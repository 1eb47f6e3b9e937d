/**
 * What a host does for the storage groups that it leads, at every look at the register: gives one up whose copy hangs
 * while another copy could serve, and moves one back to the node that is preferred.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { hostOf } from '../copy-name.ts';
import { decideFailback, InSyncWatch } from '../decisions/failback.ts';
import { decideHang } from '../decisions/hang.ts';
import { recordMove } from '../register/configuration-changes.ts';
import type { ChangeOutcome } from '../register/register.ts';
import { member, type RegisterDocument, serverOf } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import type { Seat } from './seat.ts';
import type { SteppingDown } from './stepping-down.ts';

export interface ActiveCareOptions {
  readonly host: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: ClusterTiming;
  readonly steppingDown: SteppingDown;
  readonly handOff: (storageGroup: string, target: string) => Promise<{ readonly kind: string }>;
  readonly change: (decide: (document: RegisterDocument) => RegisterDocument | undefined) => Promise<ChangeOutcome>;
}

interface Watches {
  readonly epoch: number;
  readonly inSync: InSyncWatch;
}

export class ActiveCare {
  readonly #options: ActiveCareOptions;
  readonly #watches = new WeakMap<Seat, Watches>();

  constructor(options: ActiveCareOptions) {
    this.#options = options;
  }

  /** What is to be done for this seat now; resolves when it is done. undefined: nothing. */
  look(seat: Seat, document: RegisterDocument, nowMs: number): Promise<unknown> | undefined {
    const group = member(document.storageGroups, seat.storageGroup);
    if (seat.active === undefined || group === undefined) return undefined;
    const { timing, clock, steppingDown } = this.#options;
    const view = seat.control.view();
    // Also while it is busy: it may hang in its activation, or in a move.
    if (decideHang(view, group, seat.copy) === 'give-up')
      return steppingDown.giveUpFailed(seat, seat.active.epoch, view.failedMessage ?? '');
    if (seat.isBusy) return undefined;
    const watches = this.#watchesOf(seat, seat.active.epoch);
    watches.inSync.observe(group.inSync, nowMs);
    const inSyncForMs = (other: string): number => watches.inSync.forMs(other, nowMs);
    const facts = { document, storageGroup: seat.storageGroup, copy: seat.copy, inSyncForMs, wallMs: clock.wallMs() };
    const decision = decideFailback(facts, timing);
    return decision.kind === 'move' ? this.#failBack(seat, document, decision.target) : undefined;
  }

  #watchesOf(seat: Seat, epoch: number): Watches {
    const known = this.#watches.get(seat);
    if (known?.epoch === epoch) return known;
    const fresh = { epoch, inSync: new InSyncWatch() };
    this.#watches.set(seat, fresh);
    return fresh;
  }

  async #failBack(seat: Seat, document: RegisterDocument, target: string): Promise<void> {
    const { host, clock, logger, handOff, change } = this.#options;
    const { storageGroup } = seat;
    logger.info({ storageGroup, target }, 'moving back to the preferred node');
    const answer = await handOff(storageGroup, target);
    const server = serverOf(document, storageGroup)?.name;
    if (answer.kind !== 'moved' || server === undefined) {
      logger.warn({ storageGroup, target, ...answer }, 'not moved back');
      this.#watches.delete(seat);
      return;
    }
    const move = { from: host, to: hostOf(target), comment: 'failback', atMs: Math.floor(clock.wallMs()) };
    await change((current) => recordMove(current, server, move));
  }
}
