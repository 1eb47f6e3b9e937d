/**
 * Makes the copies of this host active. After each poll of the register it asks the pure decision what an idle copy
 * should do, and starts that: a failover, the fencing of another host, or giving the storage group up.
 *
 * The order must not be broken: fence the copy, change the register, grant the lease, activate (C4). If the outcome of
 * the change is unknown, the copy stays fenced until a later change ends as 'changed' or 'unchanged'.
 */

import { messageOf } from '../../base/problem.ts';
import { isOn } from '../copy-name.ts';
import { decideFailover, decideForced, type FailoverFacts } from '../decisions/failover.ts';
import { decidePreparation } from '../decisions/witness-log.ts';
import { isWanted, knownCopies, member, type RegisterDocument } from '../register/register-document.ts';
import { renewalIntervalMs } from '../timing.ts';
import { type CopyResource, inBackground } from './copy-resource.ts';
import { type Acquired, FailoverDriver, type FailoverDriverOptions } from './failover-driver.ts';
import { Fencing, type FencingOptions } from './fencing.ts';
import type { LeaseRenewal } from './lease-renewal.ts';
import type { OverloadWatch } from './overload-watch.ts';
import type { MoveResponse } from './planned-move.ts';
import type { SteppingDown } from './stepping-down.ts';

/** A copy that the register names as the owner starts within this time, unless it has a problem. */
const CALLED_MS = 1_000;
/** An owner that has not renewed for this many intervals has probably failed. */
const OVERDUE_RENEWALS = 2;

export interface ActivatorOptions extends FailoverDriverOptions, FencingOptions {
  readonly steppingDown: SteppingDown;
  readonly renewal: LeaseRenewal;
  readonly overload: OverloadWatch;
  readonly resources: ReadonlyMap<string, CopyResource>;
  /** Whether another copy of the same storage group on this host is active, or about to be. */
  readonly hasBusySibling: (resource: CopyResource) => boolean;
  readonly isStopped: () => boolean;
  readonly wakeKeeper?: (host: string) => void;
}

export class Activator {
  readonly #options: ActivatorOptions;
  readonly #driver: FailoverDriver;
  readonly #fencing: Fencing;

  constructor(options: ActivatorOptions) {
    this.#options = options;
    this.#driver = new FailoverDriver(options);
    this.#fencing = new Fencing(options);
  }

  consider(resource: CopyResource, document: RegisterDocument, nowMs: number): void {
    const { logger, timing, steppingDown, overload, hasBusySibling } = this.#options;
    if (resource.isBusy || resource.active !== undefined) return;
    resource.notePromise(document);
    const facts = resource.facts(document, nowMs);
    const decision = decideFailover(facts, timing);
    this.#wakeKeeper(resource, facts);
    const group = member(document.storageGroups, resource.storageGroup);
    const waitsForPeer = decision.kind === 'take' && resource.peerWait?.epoch === group?.epoch;
    resource.waitReason = decision.kind === 'wait' || decision.kind === 'give-up' ? decision.reason : undefined;
    if (waitsForPeer) resource.waitReason = resource.peerWait?.reason;
    const isGivenUp = steppingDown.isGivenUp(resource.storageGroup, group?.epoch);
    const mayTake = !isGivenUp && !hasBusySibling(resource);
    if (decision.kind === 'take' && mayTake && !overload.delays(resource, document, nowMs))
      inBackground(logger, resource, this.#take(resource, document, decideFailover));
    else if (decision.kind === 'fence' && group !== undefined)
      inBackground(logger, resource, this.#fencing.cutOff(resource, group, decision.copy));
    else if (decision.kind === 'give-up' && group !== undefined && !isGivenUp) {
      inBackground(logger, resource, steppingDown.giveUpFailed(resource, group.epoch, decision.reason));
    } else if (resource.unsettledEpoch !== undefined)
      inBackground(logger, resource, this.#settle(resource, resource.unsettledEpoch));
  }

  /** A keeper's process runs only on demand. It starts during the grace period, so that no failover waits for that. */
  #wakeKeeper(resource: CopyResource, { document, storageGroup, stoodStillMs }: FailoverFacts): void {
    const { timing, termsOf, wakeKeeper } = this.#options;
    const wasOverdue = resource.isOwnerOverdue;
    resource.isOwnerOverdue = stoodStillMs >= OVERDUE_RENEWALS * renewalIntervalMs(timing.leaseMs, timing);
    if (wasOverdue || !resource.isOwnerOverdue || !isWanted(document, storageGroup)) return;
    const group = member(document.storageGroups, storageGroup);
    const planned = { inSync: [resource.copy], isLossy: false };
    const request = group && decidePreparation(group, planned, termsOf(document, storageGroup));
    const keeper = request?.kind === 'create' ? request.keepers[0] : request?.log.keeper;
    if (keeper !== undefined) wakeKeeper?.(keeper);
  }

  /** Whether a copy on this host is about to become active. */
  isActivating(nowMs: number): boolean {
    const isCalled = [...this.#options.resources.values()].some(
      ({ ownedIdleSinceMs: sinceMs = Number.NEGATIVE_INFINITY }) => nowMs - sinceMs < CALLED_MS,
    );
    return isCalled || this.#driver.isTaking;
  }

  /**
   * Manual activation: the copy becomes active with the log that it has, and the loss is recorded. Refused while
   * another copy may be active. `isSetBack`: the copy's log was truncated beforehand, on purpose.
   */
  async force(
    resource: CopyResource | undefined,
    document: RegisterDocument | undefined,
    isSetBack: boolean,
  ): Promise<MoveResponse> {
    const { clock, timing } = this.#options;
    if (resource === undefined || document === undefined)
      return { kind: 'not-moved', reason: 'its state is not known yet' };
    if (resource.isBusy || resource.active !== undefined)
      return { kind: 'not-moved', reason: 'it is active, or about to be' };
    const isOwnerIdle = this.#isOwnerIdle(resource, document);
    const decide: typeof decideForced = (facts, timing) => decideForced({ ...facts, isOwnerIdle, isSetBack }, timing);
    const decision = decide(resource.facts(document, clock.monotonicMs()), timing);
    if (decision.kind !== 'take') {
      return { kind: 'not-moved', reason: 'reason' in decision ? decision.reason : 'there is nothing to do' };
    }
    await this.#take(resource, document, decide);
    if (resource.unsettledEpoch !== undefined)
      return { kind: 'unknown', reason: 'the register did not answer in time' };
    return resource.active === undefined
      ? { kind: 'not-moved', reason: resource.waitReason ?? 'another host changed the register first' }
      : { kind: 'moved' };
  }

  /** Whether the owner is another copy on this host that is neither active nor about to be. */
  #isOwnerIdle(resource: CopyResource, document: RegisterDocument): boolean {
    const owner = member(document.storageGroups, resource.storageGroup)?.active;
    return isOn(owner, this.#options.host) && !this.#options.hasBusySibling(resource);
  }

  #take(resource: CopyResource, document: RegisterDocument, decide: typeof decideFailover): Promise<void> {
    return resource.whileBusy(async () => {
      const taken = await this.#driver.take(resource, document, decide);
      if (taken !== undefined) await this.#activate(resource, taken);
    });
  }

  #settle(resource: CopyResource, epoch: number): Promise<void> {
    return resource.whileBusy(() => this.#driver.settle(resource, epoch));
  }

  /** The copy gets the lease first, so that it can serve as soon as it is ready. Renewals continue during recovery. */
  async #activate(
    resource: CopyResource,
    { group, formatLevel, witness, sent, previousActive, calledMs }: Acquired,
  ): Promise<void> {
    const { clock, logger, session, steppingDown, renewal, isStopped } = this.#options;
    const isGivenUp = steppingDown.isGivenUp(resource.storageGroup, group.epoch);
    if (resource.isDetached || isGivenUp || isStopped() || session.isSuperseded) return;
    const { epoch, inSync, mode, unverified, lossy = null } = group;
    // On shared storage any hint is enough: it tells the next owner that an empty folder is not the storage.
    const needsFirstHint = group.sharedStorage ? group.hint.lsn === 0 : inSync.length === 1;
    const history = { lossy, previousActive, needsFirstHint, ...(unverified && { unverified }) };
    const terms = { hintLsn: group.hint.lsn, ...(witness && { witness }) };
    resource.active = { ...knownCopies(group), epoch, inSync, mode, formatLevel, ...history, ...terms };
    resource.waitReason = undefined;
    renewal.extend(resource, epoch, sent);
    try {
      await resource.control.activate(resource.active);
      const sinceMs = clock.monotonicMs() - calledMs;
      resource.served = { storageGroup: resource.storageGroup, copy: resource.copy, epoch, sinceMs };
    } catch (error) {
      logger.error({ storageGroup: resource.storageGroup, epoch, error: messageOf(error) }, 'copy not activated');
      if (resource.active?.epoch === epoch) await steppingDown.stepDownAndGiveUp(resource, messageOf(error));
    }
    resource.invalidateCopyList();
  }
}
