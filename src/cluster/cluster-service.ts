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

import { type PeriodicTask, runPeriodically } from '../base/async/periodic-task.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { messageOf } from '../base/problem.ts';
import { AddressKeeper } from './addresses/address-keeper.ts';
import type { ActivationGrant, CopyControl, CopyRequests, RequestResult } from './copy-control.ts';
import { isOn } from './copy-name.ts';
import { decideForced, decideTakeOver } from './decisions/take-over.ts';
import { leaseMarkOf } from './lease.ts';
import { ActiveCare } from './ownership/active-care.ts';
import { CopyResource } from './ownership/copy-resource.ts';
import { FailedCopies } from './ownership/failed-copies.ts';
import { Fencing } from './ownership/fencing.ts';
import { LeaseRenewal } from './ownership/lease-renewal.ts';
import { NodeSession } from './ownership/node-session.ts';
import { ObeyedTiming } from './ownership/obeyed-timing.ts';
import { OverloadWatch } from './ownership/overload-watch.ts';
import { type MoveResponse, PlannedMove } from './ownership/planned-move.ts';
import { reportFindings } from './ownership/report-findings.ts';
import { answerOf } from './ownership/request-result.ts';
import { SteppingDown } from './ownership/stepping-down.ts';
import { type Taken, TakeOverDriver } from './ownership/take-over-driver.ts';
import { closeFiles, shrinkInSync } from './register/changes.ts';
import { formatLevelOf } from './register/format-level.ts';
import type { Register } from './register/register.ts';
import {
  isEvicted,
  knownCopies,
  type LogPosition,
  member,
  type RegisterDocument,
  type StorageGroupRecord,
  serverOf,
} from './register/register-document.ts';
import { growCompared } from './register/rollback-findings.ts';
import type { ClusterServiceOptions, ServiceStatus } from './service-options.ts';
import { type ClusterTiming, checkTiming } from './timing.ts';

/** A copy that is called to lead begins within this time, unless something is wrong with it. */
const CALLED_MS = 1_000;
/** A stopping service waits no longer for the register, whatever the takeover time. */
const STOP_TIMEOUT_MS = 3_000;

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
  readonly #overload: OverloadWatch;
  readonly #timing: ClusterTiming;
  /** By copy and storage group. */
  readonly #resources = new Map<string, CopyResource>();
  readonly #failed: FailedCopies;
  #peeked: { document: RegisterDocument; seenAtMs: number } | undefined;
  #loops: PeriodicTask[] = [];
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
      timeoutMs: () => Math.min(this.#timing.registerTimeoutMs, this.#isStopped ? STOP_TIMEOUT_MS : Infinity),
      retryMs: options.timing.registerTimeoutMs,
      onJoinTimedOut: () => this.#obeyed.joinTimedOut(),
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
    this.#overload = new OverloadWatch({ ...options, timing });
    const { addresses: port } = options;
    const addresses = port && new AddressKeeper({ ...options, port, session, timing });
    this.#addresses = addresses;
    this.#driver = new TakeOverDriver({ ...options, session, timing, addresses });
    const steppingDown = new SteppingDown({ ...options, session, timing });
    this.#steppingDown = steppingDown;
    this.#renewal = new LeaseRenewal({
      ...options,
      session,
      timing,
      steppingDown,
      resources: this.#resources,
      addresses,
    });
    this.#plannedMove = new PlannedMove({ ...options, session, timing, steppingDown });
    this.#fencing = new Fencing({ ...options, session });
    const groupOf = (resource: CopyResource) =>
      member(this.#peeked?.document.storageGroups ?? {}, resource.storageGroup);
    const hasBusySibling = (resource: CopyResource): boolean => this.#hasBusySibling(resource);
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
    const active = [...this.#resources.values()].filter((resource) => resource.active !== undefined);
    const givenUp = active.map((resource) =>
      this.#steppingDown.stepDownAndGiveUp(resource, 'the cluster service stops'),
    );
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
    this.#resources.set(keyOf(storageGroup, copy), new CopyResource(copy, storageGroup, control));
  }

  /** The copy's process is gone, so nothing of it answers under any epoch. Ownership stays until the host decides. */
  detach(storageGroup: string, copy = this.#host): void {
    const resource = this.#resources.get(keyOf(storageGroup, copy));
    if (resource === undefined) return;
    resource.isDetached = true;
    resource.active = undefined;
    this.#resources.delete(keyOf(storageGroup, copy));
  }

  /** Case 18. Detaches the copy; 'give-up' has been asked of the register when it resolves. */
  async copyDied(storageGroup: string, copy = this.#host, hasHung = false): Promise<'restart' | 'give-up'> {
    const key = keyOf(storageGroup, copy);
    const resource = this.#resources.get(key);
    const epoch = resource?.active?.epoch;
    this.detach(storageGroup, copy);
    return resource === undefined ? 'restart' : await this.#failed.died(key, resource, { hasHung, epoch });
  }

  /** An owner that has failed makes way for the copy that an administrator names. */
  async release(storageGroup: string, copy = this.#host): Promise<RequestResult> {
    const key = keyOf(storageGroup, copy);
    const resource = this.#resources.get(key) ?? this.#failed.lastResource(key);
    return resource === undefined ? 'refused' : await this.#failed.release(resource);
  }

  /** Of all copies of the storage group on this host the one that leads; without one the first. */
  #resourceOf(storageGroup: string): CopyResource | undefined {
    const resources = this.#resourcesOf(storageGroup);
    return resources.find((resource) => resource.active !== undefined) ?? resources[0];
  }

  #resourcesOf(storageGroup: string): readonly CopyResource[] {
    return [...this.#resources.values()].filter((resource) => resource.storageGroup === storageGroup);
  }

  status(): ServiceStatus {
    const storageGroups = new Set([...this.#resources.values()].map((resource) => resource.storageGroup));
    const resources = [...storageGroups].map((storageGroup) => {
      const { active, waitReason } = this.#resourceOf(storageGroup) ?? {};
      return [storageGroup, { activeEpoch: active?.epoch ?? null, waitReason }] as const;
    });
    return {
      document: this.#peeked?.document,
      seenAtMs: this.#peeked?.seenAtMs ?? Number.NEGATIVE_INFINITY,
      hasMajority: this.#hasMajority,
      isSuperseded: this.#session.isSuperseded,
      isEvicted: this.#isEvicted,
      resources: new Map(resources),
      overload: this.#overload.report(this.#clock.monotonicMs()),
    };
  }

  async requestShrink(storageGroup: string, epoch: number, inSync: readonly string[]): Promise<RequestResult> {
    const claim = { storageGroup, host: this.#host, epoch, inSync };
    const outcome = await this.#session.change((document) => shrinkInSync(document, claim));
    return answerOf(outcome, claim, (group) => group.inSync.every((host) => inSync.includes(host)));
  }

  async requestGrow(storageGroup: string, epoch: number, joiner: string): Promise<RequestResult> {
    const claim = { storageGroup, host: this.#host, epoch, joiner };
    const outcome = await this.#session.change((document) => growCompared(document, claim));
    return answerOf(outcome, claim, (group) => group.inSync.includes(joiner));
  }

  async publishHint(storageGroup: string, epoch: number, hint: LogPosition): Promise<RequestResult> {
    if (this.#isStopped || this.#resourceOf(storageGroup)?.active?.epoch !== epoch) return 'refused';
    return this.#renewal.postHint(storageGroup, epoch, hint);
  }

  async giveUpLease(storageGroup: string, epoch: number, reason: string): Promise<RequestResult> {
    const resource = this.#resourceOf(storageGroup);
    if (resource === undefined) return 'unknown';
    if (resource.active?.epoch === epoch) resource.active = undefined;
    return await this.#steppingDown.giveUp(resource, epoch, reason);
  }

  /** A planned move of one storage group that is active here. */
  handOff(storageGroup: string, target: string): Promise<MoveResponse> {
    return this.#plannedMove.move(this.#resourceOf(storageGroup), target);
  }

  /**
   * An administrator's force: leads with what is here, and records the loss. Not while another may be active.
   * `isSetBack`: the copy's log was cut before, on purpose.
   */
  async force(storageGroup: string, copy = this.#host, isSetBack = false): Promise<MoveResponse> {
    const resource = this.#resources.get(keyOf(storageGroup, copy));
    const document = this.#peeked?.document;
    if (resource === undefined || document === undefined)
      return { kind: 'not-moved', reason: 'its state is not known yet' };
    if (resource.isBusy || resource.active !== undefined)
      return { kind: 'not-moved', reason: 'it is active, or about to be' };
    const isOwnerIdle = this.#isOwnerIdle(resource, document);
    const decide: typeof decideForced = (facts, timing) => decideForced({ ...facts, isOwnerIdle, isSetBack }, timing);
    const decision = decide(resource.facts(document, this.#clock.monotonicMs()), this.#timing);
    if (decision.kind !== 'take') {
      return { kind: 'not-moved', reason: 'reason' in decision ? decision.reason : 'nothing is to be done' };
    }
    await this.#take(resource, document, decide);
    if (resource.unsettledEpoch !== undefined)
      return { kind: 'unknown', reason: 'the register did not answer in time' };
    return resource.active === undefined
      ? { kind: 'not-moved', reason: resource.waitReason ?? 'somebody else was faster' }
      : { kind: 'moved' };
  }

  /** The register names another copy of this host, and that one neither leads nor is about to. */
  #isOwnerIdle(resource: CopyResource, document: RegisterDocument): boolean {
    const owner = member(document.storageGroups, resource.storageGroup)?.active;
    return isOn(owner, this.#host) && !this.#hasBusySibling(resource);
  }

  #hasBusySibling(resource: CopyResource): boolean {
    const siblings = this.#resourcesOf(resource.storageGroup).filter((other) => other !== resource);
    return siblings.some((other) => other.isBusy || other.active !== undefined);
  }

  // ---- watch ----

  async #watch(): Promise<void> {
    this.#addresses?.tell();
    if (!this.#session.isJoined) await this.#session.join();
    const peeked = await this.#register.peek({ timeoutMs: this.#timing.peekTimeoutMs, watcher: this.#host });
    this.#hasMajority = peeked !== undefined;
    this.#onPeeked?.(peeked?.document);
    const nowMs = this.#clock.monotonicMs();
    this.#overload.peeked(peeked?.document, [...this.#resources.values()], nowMs);
    if (peeked === undefined || this.#session.isSuperseded) return;
    // The addresses wait for another host.
    if (this.#isStopped) return this.#addresses?.look(peeked.document, nowMs);
    this.#peeked = { document: peeked.document, seenAtMs: nowMs };
    if (this.#noteEviction(peeked.document)) return;
    if (this.#session.isJoined) this.#obeyed.look(peeked.document, nowMs);
    for (const resource of this.#resources.values()) {
      const mark = leaseMarkOf(peeked.document, resource.storageGroup);
      if (mark !== undefined) resource.watcher.observe(mark, nowMs);
      resource.noteOwner(peeked.document, nowMs);
      resource.tellCopies(peeked.document);
      if (!this.#session.isJoined) continue;
      this.#noteClosed(resource, peeked.document);
      const reporting = { session: this.#session, wallMs: this.#clock.wallMs() };
      this.#inBackground(resource, reportFindings(resource, peeked.document, reporting));
      const cared = this.#care.look(resource, peeked.document, nowMs);
      if (cared !== undefined) this.#inBackground(resource, cared);
      this.#consider(resource, peeked.document, nowMs);
    }
    if (this.#session.isJoined) this.#addresses?.look(peeked.document, nowMs, this.#isTakingOver(nowMs));
  }

  /** Something is about to be served here. */
  #isTakingOver(nowMs: number): boolean {
    const isCalled = [...this.#resources.values()].some(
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

  #consider(resource: CopyResource, document: RegisterDocument, nowMs: number): void {
    if (resource.isBusy || resource.active !== undefined) return;
    resource.notePromise(document);
    const decision = decideTakeOver(resource.facts(document, nowMs), this.#timing);
    resource.waitReason = decision.kind === 'wait' || decision.kind === 'give-up' ? decision.reason : undefined;
    const group = member(document.storageGroups, resource.storageGroup);
    const isGivenUp = this.#steppingDown.isGivenUp(resource.storageGroup, group?.epoch);
    const mayTake = !isGivenUp && !this.#hasBusySibling(resource);
    if (decision.kind === 'take' && mayTake && !this.#overload.delays(resource, document, nowMs))
      this.#inBackground(resource, this.#take(resource, document, decideTakeOver));
    else if (decision.kind === 'fence' && group !== undefined)
      this.#inBackground(resource, this.#fencing.cutOff(resource, group, decision.copy));
    else if (decision.kind === 'give-up' && group !== undefined && !isGivenUp) {
      this.#inBackground(resource, this.#steppingDown.giveUpFailed(resource, group.epoch, decision.reason));
    } else if (resource.unsettledEpoch !== undefined)
      this.#inBackground(resource, this.#settle(resource, resource.unsettledEpoch));
  }

  /** Of shared storage: the process that had the files open has ended, also that of an earlier run. */
  #noteClosed(resource: CopyResource, document: RegisterDocument): void {
    const { storageGroup, copy } = resource;
    const group = member(document.storageGroups, storageGroup);
    const isStill = resource.active === undefined && !resource.isBusy && resource.control.view().isClosed === true;
    if (!isStill || group?.openedBy?.includes(copy) !== true || group.active === copy) return;
    const claim = { storageGroup, copy, epoch: group.epoch };
    const closing = resource.whileBusy(() => this.#session.change((current) => closeFiles(current, claim)));
    this.#inBackground(resource, closing);
  }

  #inBackground(resource: CopyResource, work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      this.#logger.error(
        { storageGroup: resource.storageGroup, error: messageOf(error) },
        'change of ownership failed',
      );
    });
  }

  // ---- leading ----

  #take(resource: CopyResource, document: RegisterDocument, decide: typeof decideTakeOver): Promise<void> {
    return resource.whileBusy(async () => {
      const taken = await this.#driver.take(resource, document, decide);
      if (taken !== undefined) await this.#activate(resource, taken);
    });
  }

  #settle(resource: CopyResource, epoch: number): Promise<void> {
    return resource.whileBusy(() => this.#driver.settle(resource, epoch));
  }

  /**
   * The lease is told first, so that a copy that is quick may serve at once. Recovery may take long; renewals go on.
   */
  async #activate(
    resource: CopyResource,
    { group, formatLevel, sent, previousActive, calledMs }: Taken,
  ): Promise<void> {
    const isGivenUp = this.#steppingDown.isGivenUp(resource.storageGroup, group.epoch);
    if (resource.isDetached || isGivenUp || this.#isStopped || this.#session.isSuperseded) return;
    const { epoch, inSync, mode, unverified, lossy = null } = group;
    const needsFirstHint = inSync.length === 1 && !group.sharedStorage;
    const history = { lossy, previousActive, needsFirstHint, ...(unverified && { unverified }) };
    resource.active = { ...knownCopies(group), epoch, inSync, mode, formatLevel, ...history };
    resource.waitReason = undefined;
    this.#renewal.extend(resource, epoch, sent);
    try {
      await resource.control.activate(resource.active);
      const sinceMs = this.#clock.monotonicMs() - calledMs;
      resource.served = { storageGroup: resource.storageGroup, copy: resource.copy, epoch, sinceMs };
    } catch (error) {
      this.#logger.error({ storageGroup: resource.storageGroup, epoch, error: messageOf(error) }, 'copy not activated');
      if (resource.active?.epoch === epoch) await this.#steppingDown.stepDownAndGiveUp(resource, messageOf(error));
    }
    resource.tellCopiesAgain();
  }

  /** What the register certainly holds, held against what runs here. */
  #reconcile(document: RegisterDocument): void {
    this.#obeyed.chosen(document);
    this.#steppingDown.noteChosen(document);
    this.#addresses?.chosen(document);
    for (const resource of this.#resources.values()) this.#reconcileResource(resource, document);
  }

  #reconcileResource(resource: CopyResource, document: RegisterDocument): void {
    const active = resource.active;
    const group = member(document.storageGroups, resource.storageGroup);
    if (active === undefined) return;
    if (group === undefined || group.active !== resource.copy || group.epoch !== active.epoch) {
      const owner = `epoch ${group?.epoch ?? 0} belongs to ${group?.active ?? 'nobody'}`;
      this.#inBackground(resource, this.#steppingDown.stepDown(resource, owner));
      return;
    }
    if (!isSameSet(group.inSync, active.inSync)) {
      resource.active = { ...active, inSync: group.inSync };
      resource.control.inSyncChanged(active.epoch, group.inSync);
    }
    const ending = this.#reasonToEnd(resource, document, group, active);
    if (ending !== undefined && !resource.isBusy)
      this.#inBackground(resource, this.#steppingDown.stepDown(resource, ending));
  }

  /** Mode and format level belong to an epoch: with another one the copy begins a new epoch, at the next look. */
  #reasonToEnd(
    resource: CopyResource,
    document: RegisterDocument,
    group: StorageGroupRecord,
    active: ActivationGrant,
  ): string | undefined {
    const stopped = serverOf(document, resource.storageGroup)?.record.stopped;
    if (stopped !== undefined) return `the server was stopped: ${stopped.reason}`;
    if (!group.mounted) return 'an administrator dismounted it';
    if (group.mode !== active.mode) return `the mode is ${group.mode} from now on`;
    const formatLevel = formatLevelOf(document);
    return formatLevel === active.formatLevel ? undefined : `the format level is ${formatLevel} from now on`;
  }

  #end(reason: string): void {
    for (const loop of this.#loops) loop.stop();
    this.#addresses?.end();
    for (const resource of this.#resources.values())
      this.#inBackground(resource, this.#steppingDown.stepDown(resource, reason));
  }
}

function keyOf(storageGroup: string, copy: string): string {
  return `${copy}\n${storageGroup}`;
}

function isSameSet(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((entry) => right.includes(entry));
}
