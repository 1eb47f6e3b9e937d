/**
 * The driver of one host: it gathers facts, lets the pure functions decide, and performs. Two loops run side by side:
 *
 *   renew   as long as something is active here: one change of the register that carries the lease, the hints and what
 *           was given up; its answer extends the copies' leases or ends their epochs
 *   watch   reads the register without a ballot, feeds the lease watchers, takes over what this host shall lead
 *
 * What a peek shows is a ground to try, never to act: it may show what was never chosen. Everything that a copy is
 * told follows from the outcome of a change.
 *
 * The order that must not be broken: fence, change, lease, activate (C4); and for the way back: step down, then give
 * up. An outcome that is unknown leaves the copy fenced until a later change ends as 'changed' or 'unchanged'.
 */

import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { messageOf, type Problem } from '../base/problem.ts';
import { AddressKeeper, type AddressPort } from './addresses/address-keeper.ts';
import type { ActivationGrant, CopyControl, CopyRequests, RequestAnswer } from './copy-control.ts';
import { isOn } from './copy-name.ts';
import { decideForced, decideTakeOver } from './decisions/take-over.ts';
import { ActiveCare } from './ownership/active-care.ts';
import { FailedCopies } from './ownership/failed-copies.ts';
import { type FenceHost, Fencing } from './ownership/fencing.ts';
import { leaseMarkOf } from './ownership/lease.ts';
import { LeaseRenewal } from './ownership/lease-renewal.ts';
import { NodeSession } from './ownership/node-session.ts';
import { ObeyedTiming } from './ownership/obeyed-timing.ts';
import { type MoveAnswer, PlannedMove } from './ownership/planned-move.ts';
import { Seat } from './ownership/seat.ts';
import { SteppingDown } from './ownership/stepping-down.ts';
import { type Taken, TakeOverDriver } from './ownership/take-over-driver.ts';
import { closeFiles, growInSync, type OwnerClaim, shrinkInSync } from './register/changes.ts';
import { formatLevelOf, type SoftwareFormats } from './register/format-level.ts';
import type { ChangeOutcome, Register } from './register/register.ts';
import {
  isEvicted,
  knownCopies,
  type LogPosition,
  member,
  type RegisterDocument,
  type StorageGroupRecord,
  serverOf,
} from './register/register-document.ts';
import { type Periodical, runPeriodically } from './run-periodically.ts';
import { type ClusterTiming, checkTiming } from './timing.ts';

export interface ClusterServiceOptions {
  readonly host: string;
  readonly register: Register;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: ClusterTiming;
  /** Another run of the same host name has joined: this one leads nothing any more and should end. */
  readonly onSuperseded: () => void;
  /** Announced by every start. */
  readonly formats: SoftwareFormats;
  /** The cluster writes what this host's software does not read: it takes no part and should end. */
  readonly onUnfit: (problem: Problem) => void;
  /**
   * The register says that this host was evicted: it leads nothing, and joins only when it is added again. Told once.
   */
  readonly onEvicted: () => void;
  /** Of storage that several hosts reach. */
  readonly fence: FenceHost;
  /** Absent: this host holds no addresses that move. */
  readonly addresses?: AddressPort;
  /** What each look at the register shows, several times a second; undefined: no majority answers. */
  readonly onPeeked?: (document: RegisterDocument | undefined) => void;
}

export interface ServiceStatus {
  /** What the last peek showed, and when on the monotonic clock; undefined before the first. */
  readonly document: RegisterDocument | undefined;
  readonly seenAtMs: number;
  /** Whether a majority of the votes answered the last peek. */
  readonly hasMajority: boolean;
  readonly isSuperseded: boolean;
  readonly isEvicted: boolean;
  readonly seats: ReadonlyMap<string, { readonly activeEpoch: number | null; readonly waitReason: string | undefined }>;
}

/** A copy that is called to lead begins within this time, unless something is wrong with it. */
const CALLED_MS = 1_000;

export class ClusterService implements CopyRequests {
  readonly #host: string;
  readonly #register: Register;
  readonly #session: NodeSession;
  readonly #driver: TakeOverDriver;
  readonly #care: ActiveCare;
  readonly #steppingDown: SteppingDown;
  readonly #renewal: LeaseRenewal;
  readonly #addresses: AddressKeeper | undefined;
  readonly #plannedMove: PlannedMove;
  readonly #fencing: Fencing;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #obeyed: ObeyedTiming;
  readonly #timing: ClusterTiming;
  /** By copy and storage group. */
  readonly #seats = new Map<string, Seat>();
  readonly #failed: FailedCopies;
  #peeked: { document: RegisterDocument; seenAtMs: number } | undefined;
  #loops: Periodical[] = [];
  #isStopped = false;
  #hasMajority = false;
  #isEvicted = false;
  readonly #onEvicted: () => void;
  readonly #onPeeked: ClusterServiceOptions['onPeeked'];

  constructor(options: ClusterServiceOptions) {
    checkTiming(options.timing);
    this.#host = options.host;
    this.#register = options.register;
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#onEvicted = options.onEvicted;
    this.#onPeeked = options.onPeeked;
    this.#session = new NodeSession({
      ...options,
      logger: this.#logger,
      timeoutMs: options.timing.registerTimeoutMs,
      onChosen: (document) => this.#reconcile(document),
      onSuperseded: () => {
        this.#end('superseded by another run');
        options.onSuperseded();
      },
      onUnfit: (problem) => {
        this.#end(problem.message);
        options.onUnfit(problem);
      },
    });
    const session = this.#session;
    this.#obeyed = new ObeyedTiming({ ...options, session });
    const { timing } = this.#obeyed;
    this.#timing = timing;
    const { addresses: port } = options;
    const addresses = port && new AddressKeeper({ ...options, port, session, timing });
    this.#addresses = addresses;
    this.#driver = new TakeOverDriver({ ...options, session, timing, addresses });
    const steppingDown = new SteppingDown({ ...options, session, timing });
    this.#steppingDown = steppingDown;
    this.#renewal = new LeaseRenewal({ ...options, session, timing, steppingDown, seats: this.#seats, addresses });
    this.#plannedMove = new PlannedMove({ ...options, session, timing, steppingDown });
    this.#fencing = new Fencing({ ...options, session });
    const groupOf = (seat: Seat) => member(this.#peeked?.document.storageGroups ?? {}, seat.storageGroup);
    const hasBusySibling = (seat: Seat): boolean => this.#hasBusySibling(seat);
    this.#failed = new FailedCopies({ ...options, timing, steppingDown, groupOf, hasBusySibling });
    this.#care = new ActiveCare({
      ...options,
      timing,
      steppingDown,
      handOff: (storageGroup, target) => this.handOff(storageGroup, target),
      change: (decide) => this.#session.change(decide),
    });
  }

  /** As they are obeyed now. */
  get timing(): ClusterTiming {
    return this.#timing;
  }

  start(): void {
    const { watchMs, renewalMs } = this.#timing;
    const common = { clock: this.#clock, logger: this.#logger };
    this.#loops = [
      runPeriodically({ ...common, name: 'watch', intervalMs: watchMs }, () => this.#watch()),
      runPeriodically({ ...common, name: 'renew', intervalMs: renewalMs }, () => this.#renewal.renew()),
    ];
  }

  /**
   * Leads nothing any more, and says so in the register, so that others need not wait for the grace. `endCopies`: begun
   * as soon as they lead nothing. One that followed for a moment would be counted on, and people would wait for it.
   */
  async stop(endCopies: () => Promise<void> = async () => undefined): Promise<void> {
    this.#isStopped = true;
    const active = [...this.#seats.values()].filter((seat) => seat.active !== undefined);
    const givenUp = active.map((seat) => this.#steppingDown.stepDownAndGiveUp(seat, 'the cluster service stops'));
    await Promise.all([this.#addresses?.stop(), Promise.all(givenUp).then(endCopies)]);
    for (const loop of this.#loops) loop.stop();
    this.#renewal.dropHints();
  }

  /** Looks at the register, and renews the lease, now: somebody says that it changed, or waits for it. */
  nudge(): void {
    for (const loop of this.#loops) loop.nudge();
  }

  /**
   * A copy on this host. The caller holds the lock on the copy's data folder: no earlier process of it lives outside
   * `control` (C5 rests on that). `copy`: without it the host's first one; so in what follows.
   */
  attach(storageGroup: string, control: CopyControl, copy = this.#host): void {
    this.detach(storageGroup, copy);
    this.#seats.set(keyOf(storageGroup, copy), new Seat(copy, storageGroup, control));
  }

  /** The copy's process is gone, so nothing of it answers under any epoch. Ownership stays until the host decides. */
  detach(storageGroup: string, copy = this.#host): void {
    const seat = this.#seats.get(keyOf(storageGroup, copy));
    if (seat === undefined) return;
    seat.isDetached = true;
    seat.active = undefined;
    this.#seats.delete(keyOf(storageGroup, copy));
  }

  /** Case 18. Detaches the copy; 'give-up' has been asked of the register when it resolves. */
  async copyDied(storageGroup: string, copy = this.#host, hasHung = false): Promise<'restart' | 'give-up'> {
    const key = keyOf(storageGroup, copy);
    const seat = this.#seats.get(key);
    const epoch = seat?.active?.epoch;
    this.detach(storageGroup, copy);
    return seat === undefined ? 'restart' : await this.#failed.died(key, seat, { hasHung, epoch });
  }

  /** An owner that has failed makes way for the copy that an administrator names. */
  async release(storageGroup: string, copy = this.#host): Promise<RequestAnswer> {
    const key = keyOf(storageGroup, copy);
    const seat = this.#seats.get(key) ?? this.#failed.lastSeat(key);
    return seat === undefined ? 'refused' : await this.#failed.release(seat);
  }

  /** Of all copies of the storage group on this host the one that leads; without one the first. */
  #seatOf(storageGroup: string): Seat | undefined {
    const seats = this.#seatsOf(storageGroup);
    return seats.find((seat) => seat.active !== undefined) ?? seats[0];
  }

  #seatsOf(storageGroup: string): readonly Seat[] {
    return [...this.#seats.values()].filter((seat) => seat.storageGroup === storageGroup);
  }

  status(): ServiceStatus {
    const storageGroups = new Set([...this.#seats.values()].map((seat) => seat.storageGroup));
    const seats = [...storageGroups].map((storageGroup) => {
      const { active, waitReason } = this.#seatOf(storageGroup) ?? {};
      return [storageGroup, { activeEpoch: active?.epoch ?? null, waitReason }] as const;
    });
    return {
      document: this.#peeked?.document,
      seenAtMs: this.#peeked?.seenAtMs ?? Number.NEGATIVE_INFINITY,
      hasMajority: this.#hasMajority,
      isSuperseded: this.#session.isSuperseded,
      isEvicted: this.#isEvicted,
      seats: new Map(seats),
    };
  }

  async requestShrink(storageGroup: string, epoch: number, inSync: readonly string[]): Promise<RequestAnswer> {
    const claim = { storageGroup, host: this.#host, epoch, inSync };
    const outcome = await this.#session.change((document) => shrinkInSync(document, claim));
    return this.#answer(outcome, claim, (group) => group.inSync.every((host) => inSync.includes(host)));
  }

  async requestGrow(storageGroup: string, epoch: number, joiner: string): Promise<RequestAnswer> {
    const claim = { storageGroup, host: this.#host, epoch, joiner };
    const outcome = await this.#session.change((document) => growInSync(document, claim));
    return this.#answer(outcome, claim, (group) => group.inSync.includes(joiner));
  }

  async publishHint(storageGroup: string, epoch: number, hint: LogPosition): Promise<RequestAnswer> {
    if (this.#isStopped || this.#seatOf(storageGroup)?.active?.epoch !== epoch) return 'refused';
    return this.#renewal.postHint(storageGroup, epoch, hint);
  }

  async giveUpLease(storageGroup: string, epoch: number, reason: string): Promise<RequestAnswer> {
    const seat = this.#seatOf(storageGroup);
    if (seat === undefined) return 'unknown';
    if (seat.active?.epoch === epoch) seat.active = undefined;
    return await this.#steppingDown.giveUp(seat, epoch, reason);
  }

  /** A planned move of one storage group that is active here. */
  handOff(storageGroup: string, target: string): Promise<MoveAnswer> {
    return this.#plannedMove.move(this.#seatOf(storageGroup), target);
  }

  /**
   * An administrator's force: leads with what is here, and records the loss. Not while another may be active.
   * `isSetBack`: the copy's log was cut before, on purpose.
   */
  async force(storageGroup: string, copy = this.#host, isSetBack = false): Promise<MoveAnswer> {
    const seat = this.#seats.get(keyOf(storageGroup, copy));
    const document = this.#peeked?.document;
    if (seat === undefined || document === undefined)
      return { kind: 'not-moved', reason: 'its state is not known yet' };
    if (seat.isBusy || seat.active !== undefined) return { kind: 'not-moved', reason: 'it is active, or about to be' };
    const isOwnerIdle = this.#isOwnerIdle(seat, document);
    const decide: typeof decideForced = (facts, timing) => decideForced({ ...facts, isOwnerIdle, isSetBack }, timing);
    const decision = decide(seat.facts(document, this.#clock.monotonicMs()), this.#timing);
    if (decision.kind !== 'take') {
      return { kind: 'not-moved', reason: 'reason' in decision ? decision.reason : 'nothing is to be done' };
    }
    await this.#take(seat, document, decide);
    if (seat.unsettledEpoch !== undefined) return { kind: 'unknown', reason: 'the register did not answer in time' };
    return seat.active === undefined
      ? { kind: 'not-moved', reason: seat.waitReason ?? 'somebody else was faster' }
      : { kind: 'moved' };
  }

  /** The register names another copy of this host, and that one neither leads nor is about to. */
  #isOwnerIdle(seat: Seat, document: RegisterDocument): boolean {
    const owner = member(document.storageGroups, seat.storageGroup)?.active;
    return isOn(owner, this.#host) && !this.#hasBusySibling(seat);
  }

  #hasBusySibling(seat: Seat): boolean {
    const siblings = this.#seatsOf(seat.storageGroup).filter((other) => other !== seat);
    return siblings.some((other) => other.isBusy || other.active !== undefined);
  }

  // ---- watch ----

  async #watch(): Promise<void> {
    this.#addresses?.tell();
    if (!this.#session.isJoined) await this.#session.join();
    const peeked = await this.#register.peek({ timeoutMs: this.#timing.peekTimeoutMs });
    this.#hasMajority = peeked !== undefined;
    this.#onPeeked?.(peeked?.document);
    if (peeked === undefined || this.#session.isSuperseded) return;
    const nowMs = this.#clock.monotonicMs();
    // The addresses wait for another host.
    if (this.#isStopped) return this.#addresses?.look(peeked.document, nowMs);
    this.#peeked = { document: peeked.document, seenAtMs: nowMs };
    if (this.#noteEviction(peeked.document)) return;
    if (this.#session.isJoined) this.#obeyed.look(peeked.document, nowMs);
    for (const seat of this.#seats.values()) {
      const mark = leaseMarkOf(peeked.document, seat.storageGroup);
      if (mark !== undefined) seat.watcher.observe(mark, nowMs);
      seat.noteOwner(peeked.document, nowMs);
      seat.tellCopies(peeked.document);
      if (!this.#session.isJoined) continue;
      this.#noteClosed(seat, peeked.document);
      const cared = this.#care.look(seat, peeked.document, nowMs);
      if (cared !== undefined) this.#inBackground(seat, cared);
      this.#consider(seat, peeked.document, nowMs);
    }
    if (this.#session.isJoined) this.#addresses?.look(peeked.document, nowMs, this.#isTakingOver(nowMs));
  }

  /** Something is about to be served here. */
  #isTakingOver(nowMs: number): boolean {
    const isCalled = [...this.#seats.values()].some(
      ({ ownedIdleSinceMs: sinceMs = Number.NEGATIVE_INFINITY }) => nowMs - sinceMs < CALLED_MS,
    );
    return isCalled || this.#driver.isTaking;
  }

  /**
   * What was seen may never have been decided, but by then the node has no copy and no vote: there is nothing to lose.
   */
  #noteEviction(document: RegisterDocument): boolean {
    const isNow = isEvicted(document, this.#host);
    if (isNow && !this.#isEvicted) {
      this.#logger.error({}, 'this host was evicted from the cluster');
      this.#onEvicted();
    }
    this.#isEvicted = isNow;
    return isNow;
  }

  #consider(seat: Seat, document: RegisterDocument, nowMs: number): void {
    if (seat.isBusy || seat.active !== undefined) return;
    seat.notePromise(document);
    const decision = decideTakeOver(seat.facts(document, nowMs), this.#timing);
    seat.waitReason = decision.kind === 'wait' || decision.kind === 'give-up' ? decision.reason : undefined;
    const group = member(document.storageGroups, seat.storageGroup);
    const isGivenUp = this.#steppingDown.isGivenUp(seat.storageGroup, group?.epoch);
    const mayTake = !isGivenUp && !this.#hasBusySibling(seat);
    if (decision.kind === 'take' && mayTake) this.#inBackground(seat, this.#take(seat, document, decideTakeOver));
    else if (decision.kind === 'fence' && group !== undefined)
      this.#inBackground(seat, this.#fencing.cutOff(seat, group, decision.copy));
    else if (decision.kind === 'give-up' && group !== undefined && !isGivenUp) {
      this.#inBackground(seat, this.#steppingDown.giveUpFailed(seat, group.epoch, decision.reason));
    } else if (seat.unsettledEpoch !== undefined) this.#inBackground(seat, this.#settle(seat, seat.unsettledEpoch));
  }

  /** Of shared storage: the process that had the files open has ended, also that of an earlier run. */
  #noteClosed(seat: Seat, document: RegisterDocument): void {
    const { storageGroup, copy } = seat;
    const group = member(document.storageGroups, storageGroup);
    const isStill = seat.active === undefined && !seat.isBusy && seat.control.view().isClosed === true;
    if (!isStill || group?.openedBy?.includes(copy) !== true || group.active === copy) return;
    const claim = { storageGroup, copy, epoch: group.epoch };
    const closing = seat.whileBusy(() => this.#session.change((current) => closeFiles(current, claim)));
    this.#inBackground(seat, closing);
  }

  #inBackground(seat: Seat, work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      this.#logger.error({ storageGroup: seat.storageGroup, error: messageOf(error) }, 'change of ownership failed');
    });
  }

  // ---- leading ----

  #take(seat: Seat, document: RegisterDocument, decide: typeof decideTakeOver): Promise<void> {
    return seat.whileBusy(async () => {
      const taken = await this.#driver.take(seat, document, decide);
      if (taken !== undefined) await this.#activate(seat, taken);
    });
  }

  #settle(seat: Seat, epoch: number): Promise<void> {
    return seat.whileBusy(() => this.#driver.settle(seat, epoch));
  }

  /**
   * The lease is told first, so that a copy that is quick may serve at once. Recovery may take long; renewals go on.
   */
  async #activate(seat: Seat, { group, formatLevel, sent, previousActive, calledMs }: Taken): Promise<void> {
    const isGivenUp = this.#steppingDown.isGivenUp(seat.storageGroup, group.epoch);
    if (seat.isDetached || isGivenUp || this.#isStopped || this.#session.isSuperseded) return;
    const { epoch, inSync, mode, lossy = null } = group;
    const needsFirstHint = group.hint.lsn === 0 && inSync.length === 1 && !group.sharedStorage;
    seat.active = { ...knownCopies(group), epoch, inSync, mode, formatLevel, lossy, previousActive, needsFirstHint };
    seat.waitReason = undefined;
    this.#renewal.extend(seat, epoch, sent);
    try {
      await seat.control.activate(seat.active);
      const sinceMs = this.#clock.monotonicMs() - calledMs;
      seat.served = { storageGroup: seat.storageGroup, copy: seat.copy, epoch, sinceMs };
    } catch (error) {
      this.#logger.error({ storageGroup: seat.storageGroup, epoch, error: messageOf(error) }, 'copy not activated');
      if (seat.active?.epoch === epoch) await this.#steppingDown.stepDownAndGiveUp(seat, messageOf(error));
    }
  }

  /** What the register certainly holds, held against what runs here. */
  #reconcile(document: RegisterDocument): void {
    this.#obeyed.chosen(document);
    this.#steppingDown.noteChosen(document);
    this.#addresses?.chosen(document);
    for (const seat of this.#seats.values()) this.#reconcileSeat(seat, document);
  }

  #reconcileSeat(seat: Seat, document: RegisterDocument): void {
    const active = seat.active;
    const group = member(document.storageGroups, seat.storageGroup);
    if (active === undefined) return;
    if (group === undefined || group.active !== seat.copy || group.epoch !== active.epoch) {
      const owner = `epoch ${group?.epoch ?? 0} belongs to ${group?.active ?? 'nobody'}`;
      this.#inBackground(seat, this.#steppingDown.stepDown(seat, owner));
      return;
    }
    if (!isSameSet(group.inSync, active.inSync)) {
      seat.active = { ...active, inSync: group.inSync };
      seat.control.inSyncChanged(active.epoch, group.inSync);
    }
    const ending = this.#reasonToEnd(seat, document, group, active);
    if (ending !== undefined && !seat.isBusy) this.#inBackground(seat, this.#steppingDown.stepDown(seat, ending));
  }

  /** Mode and format level belong to an epoch: with another one the copy begins a new epoch, at the next look. */
  #reasonToEnd(
    seat: Seat,
    document: RegisterDocument,
    group: StorageGroupRecord,
    active: ActivationGrant,
  ): string | undefined {
    const stopped = serverOf(document, seat.storageGroup)?.record.stopped;
    if (stopped !== undefined) return `the server was stopped: ${stopped.reason}`;
    if (!group.mounted) return 'an administrator dismounted it';
    if (group.mode !== active.mode) return `the mode is ${group.mode} from now on`;
    const formatLevel = formatLevelOf(document);
    return formatLevel === active.formatLevel ? undefined : `the format level is ${formatLevel} from now on`;
  }

  #answer(
    outcome: ChangeOutcome,
    claim: OwnerClaim,
    isFulfilled: (group: StorageGroupRecord) => boolean,
  ): RequestAnswer {
    if (outcome.kind === 'unknown' || outcome.kind === 'unavailable') return 'unknown';
    const group = outcome.document && member(outcome.document.storageGroups, claim.storageGroup);
    const isOwned = isOn(group?.active, claim.host) && group?.epoch === claim.epoch;
    return group !== undefined && isOwned && isFulfilled(group) ? 'changed' : 'refused';
  }

  #end(reason: string): void {
    for (const loop of this.#loops) loop.stop();
    this.#addresses?.end();
    for (const seat of this.#seats.values()) this.#inBackground(seat, this.#steppingDown.stepDown(seat, reason));
  }
}

function keyOf(storageGroup: string, copy: string): string {
  return `${copy}\n${storageGroup}`;
}

function isSameSet(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((entry) => right.includes(entry));
}
