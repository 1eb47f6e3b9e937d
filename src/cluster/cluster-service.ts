/**
 * The cluster service of one host. It gathers facts, lets the pure functions in decisions/ decide, and carries out the
 * result. Two loops run side by side:
 *
 *   renew   while a copy is active here: renews the lease, which extends the copies' leases or ends their epochs
 *   watch   reads the register without a ballot (a "peek"), watches the leases, and starts failovers
 *
 * A peek costs no request while heartbeats show that only leases have changed (decisions/watch.ts).
 *
 * A peek may show a value that was never chosen, so it justifies an attempt but never an action. Every command to a
 * copy follows from the outcome of a change. ownership/activator.ts and stepping-down.ts state the order of the steps.
 */

import { type PeriodicTask, runPeriodically } from '../base/async/periodic-task.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { AddressManager } from './addresses/address-manager.ts';
import type { CopyControl, CopyRequests, RequestResult } from './copy-control.ts';
import { isOn } from './copy-name.ts';
import { witnessTerms } from './decisions/witness-log.ts';
import { leaseMarkOf } from './lease.ts';
import { Activator } from './ownership/activator.ts';
import { ActiveMonitor } from './ownership/active-monitor.ts';
import { CopyResource, inBackground } from './ownership/copy-resource.ts';
import { EffectiveTiming } from './ownership/effective-timing.ts';
import { FailedCopies } from './ownership/failed-copies.ts';
import { LeaseRenewal } from './ownership/lease-renewal.ts';
import { NodeSession } from './ownership/node-session.ts';
import { OverloadWatch } from './ownership/overload-watch.ts';
import { type MoveResponse, PlannedMove } from './ownership/planned-move.ts';
import { reconcile } from './ownership/reconcile.ts';
import { reportClosedFiles, reportFindings } from './ownership/report-findings.ts';
import { SteppingDown } from './ownership/stepping-down.ts';
import type { TermsOf } from './ownership/witness-preparation.ts';
import { type OwnerClaim, shrinkInSync } from './register/failover/changes.ts';
import { growCompared } from './register/failover/rollback-findings.ts';
import { type CountingLog, countingLog, isSameLog } from './register/failover/witness-log.ts';
import { recordWitnessLog } from './register/failover/witness-log-changes.ts';
import type { ChangeOutcome, Register } from './register/register.ts';
import {
  isEvicted,
  type LogPosition,
  member,
  type RegisterDocument,
  type StorageGroupRecord,
  type WitnessLog,
} from './register/register-document.ts';
import type { ClusterServiceOptions, ServiceStatus } from './service-options.ts';
import { type ClusterTiming, checkTiming } from './timing.ts';

export class ClusterService implements CopyRequests {
  readonly #host: string;
  readonly #register: Register;
  readonly #announcements: ClusterServiceOptions['announcements'];
  readonly #session: NodeSession;
  readonly #activator: Activator;
  readonly #care: ActiveMonitor;
  readonly #steppingDown: SteppingDown;
  readonly #renewal: LeaseRenewal;
  readonly #addresses: AddressManager | undefined;
  readonly #plannedMove: PlannedMove;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #obeyed: EffectiveTiming;
  readonly #overload: OverloadWatch;
  readonly #timing: ClusterTiming;
  /** By copy and storage group. */
  readonly #resources = new Map<string, CopyResource>();
  readonly #failed: FailedCopies;
  #peeked: { document: RegisterDocument; seenAtMs: number } | undefined;
  /** The incarnation of the set of votes when a document was last chosen. */
  #chosenIncarnation: number | undefined;
  #loops: PeriodicTask[] = [];
  #isStopped = false;
  #hasMajority = false;
  #isEvicted = false;
  readonly #onEvicted: () => void;
  readonly #onPeeked: ClusterServiceOptions['onPeeked'];
  readonly #termsOf: TermsOf;

  constructor(options: ClusterServiceOptions) {
    checkTiming(options.timing);
    this.#host = options.host;
    this.#register = options.register;
    this.#announcements = options.announcements;
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#onEvicted = options.onEvicted;
    this.#onPeeked = options.onPeeked;
    this.#session = new NodeSession({
      ...options,
      timeoutMs: () => this.#timing.registerTimeoutMs,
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
    this.#obeyed = new EffectiveTiming({ ...options, session });
    const { timing } = this.#obeyed;
    this.#timing = timing;
    this.#overload = new OverloadWatch({ ...options, timing });
    const { addresses: port } = options;
    const addresses = port && new AddressManager({ ...options, port, session, timing });
    this.#addresses = addresses;
    const steppingDown = new SteppingDown({ ...options, session, timing });
    this.#steppingDown = steppingDown;
    const termsOf: TermsOf = (document, group) => witnessTerms(document, group, options.witnesses?.() ?? [], timing);
    this.#termsOf = termsOf;
    const common = { ...options, session, timing, steppingDown, resources: this.#resources, addresses, termsOf };
    this.#renewal = new LeaseRenewal(common);
    this.#plannedMove = new PlannedMove(common);
    const groupOf = (resource: CopyResource) =>
      member(this.#peeked?.document.storageGroups ?? {}, resource.storageGroup);
    const hasBusySibling = (resource: CopyResource): boolean => this.#hasBusySibling(resource);
    this.#failed = new FailedCopies({ ...common, groupOf, hasBusySibling });
    this.#activator = new Activator({
      ...common,
      renewal: this.#renewal,
      overload: this.#overload,
      hasBusySibling,
      isStopped: () => this.#isStopped,
    });
    this.#care = new ActiveMonitor({
      ...common,
      handOff: (storageGroup, target) => this.handOff(storageGroup, target),
      change: (decide) => this.#session.change(decide),
    });
  }

  /** The timing that is in effect now. */
  get timing(): ClusterTiming {
    return this.#timing;
  }

  start(): void {
    const { watchMs, renewalMs } = this.#timing;
    const common = { clock: this.#clock, logger: this.#logger };
    const watch = runPeriodically({ ...common, name: 'watch', intervalMs: watchMs }, () => this.#watch());
    const renew = runPeriodically({ ...common, name: 'renew', intervalMs: renewalMs }, () => this.#renewal.renew());
    this.#loops = [watch, renew];
    this.#announcements?.onNews(() => watch.trigger());
  }

  /**
   * Gives up every active storage group in the register, so that other hosts need not wait for the grace. Then it calls
   * `endCopies` at once: a copy that followed for a moment would be counted on, and commits would wait for it.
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

  /** Polls the register and renews the lease now, because the register has changed or a caller waits for it. */
  nudge(): void {
    this.#announcements?.requestRead();
    this.#renewal.hurry();
    for (const loop of this.#loops) loop.trigger();
  }

  ping(): Promise<{ hasNewVotes: boolean }> {
    return Promise.resolve({ hasNewVotes: this.#register.incarnation !== this.#chosenIncarnation });
  }

  /**
   * Adds a copy on this host. The caller holds the lock on the copy's data folder, so no earlier process of the copy is
   * alive outside `control` (C5 relies on that). Here and below, `copy` defaults to the host's first copy.
   */
  attach(storageGroup: string, control: CopyControl, copy = this.#host): void {
    this.detach(storageGroup, copy);
    this.#resources.set(keyOf(storageGroup, copy), new CopyResource(copy, storageGroup, control));
  }

  /** The copy's process has ended, so it serves under no epoch. The host stays the owner until it decides otherwise. */
  detach(storageGroup: string, copy = this.#host): void {
    const resource = this.#resources.get(keyOf(storageGroup, copy));
    if (resource === undefined) return;
    resource.isDetached = true;
    resource.active = undefined;
    this.#resources.delete(keyOf(storageGroup, copy));
  }

  /** Case 18: detaches the copy. If the result is 'give-up', that change has already been sent to the register. */
  async copyDied(storageGroup: string, copy = this.#host, hasHung = false): Promise<'restart' | 'give-up'> {
    const key = keyOf(storageGroup, copy);
    const resource = this.#resources.get(key);
    const epoch = resource?.active?.epoch;
    this.detach(storageGroup, copy);
    return resource === undefined ? 'restart' : await this.#failed.died(key, resource, { hasHung, epoch });
  }

  /** Makes a failed owner give up the storage group, so that an administrator can activate another copy. */
  async release(storageGroup: string, copy = this.#host): Promise<RequestResult> {
    const key = keyOf(storageGroup, copy);
    const resource = this.#resources.get(key) ?? this.#failed.lastResource(key);
    return resource === undefined ? 'refused' : await this.#failed.release(resource);
  }

  /** The storage group's active copy on this host, or else its first one. */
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
      awaitedShares: this.#addresses?.awaited ?? [],
      overload: this.#overload.report(this.#clock.monotonicMs()),
    };
  }

  async requestShrink(
    storageGroup: string,
    epoch: number,
    inSync: readonly string[],
    log: CountingLog | null = null,
  ): Promise<RequestResult> {
    const claim = { storageGroup, host: this.#host, epoch, inSync, witnessLog: log ?? undefined };
    // An earlier request with an unknown outcome may have shrunk the set already.
    const outcome = await this.#session.change(
      (document) =>
        shrinkInSync(document, claim) ?? (log === null ? undefined : recordWitnessLog(document, claim, log)),
    );
    const hasLog = (group: StorageGroupRecord): boolean => log === null || isSameLog(group.witnessLog, log);
    return resultOf(outcome, claim, (group) => group.inSync.every((host) => inSync.includes(host)) && hasLog(group));
  }

  async requestWitnessLog(storageGroup: string, epoch: number, log: WitnessLog | null): Promise<RequestResult> {
    const claim = { storageGroup, host: this.#host, epoch };
    const outcome = await this.#session.change((document) => recordWitnessLog(document, claim, log ?? undefined));
    return resultOf(outcome, claim, (group) => (log === null ? !countingLog(group) : isSameLog(group.witnessLog, log)));
  }

  async requestGrow(storageGroup: string, epoch: number, joiner: string): Promise<RequestResult> {
    const claim = { storageGroup, host: this.#host, epoch, joiner };
    const outcome = await this.#session.change((document) => growCompared(document, claim));
    return resultOf(outcome, claim, (group) => group.inSync.includes(joiner));
  }

  async publishHint(storageGroup: string, epoch: number, hint: LogPosition): Promise<RequestResult> {
    if (this.#isStopped || this.#resourceOf(storageGroup)?.active?.epoch !== epoch) return 'refused';
    return this.#renewal.postHint(storageGroup, epoch, hint);
  }

  async giveUpLease(storageGroup: string, epoch: number, reason: string): Promise<RequestResult> {
    const resource = this.#resourceOf(storageGroup);
    if (resource === undefined) return 'unknown';
    if (resource.active?.epoch === epoch) {
      // On shared storage the process must end too. Otherwise the next owner would have to fence this machine.
      if (member(this.#peeked?.document.storageGroups ?? {}, storageGroup)?.sharedStorage)
        return await this.#steppingDown.giveUpFailed(resource, epoch, reason);
      resource.active = undefined;
    }
    return await this.#steppingDown.giveUp(resource, epoch, reason);
  }

  /** A planned move of one storage group that is active here. */
  handOff(storageGroup: string, target: string): Promise<MoveResponse> {
    return this.#plannedMove.move(this.#resourceOf(storageGroup), target);
  }

  /** Manual activation of a copy on this host: see `Activator.force`. */
  force(storageGroup: string, copy = this.#host, isSetBack = false): Promise<MoveResponse> {
    return this.#activator.force(this.#resources.get(keyOf(storageGroup, copy)), this.#peeked?.document, isSetBack);
  }

  #hasBusySibling(resource: CopyResource): boolean {
    const siblings = this.#resourcesOf(resource.storageGroup).filter((other) => other !== resource);
    return siblings.some((other) => other.isBusy || other.active !== undefined);
  }

  // ---- watch ----

  async #watch(): Promise<void> {
    this.#addresses?.applyHeld();
    if (!this.#session.isJoined) await this.#session.join();
    const peeked = await this.#register.peek({ timeoutMs: this.#timing.peekTimeoutMs, watcher: this.#host });
    this.#hasMajority = peeked !== undefined;
    this.#onPeeked?.(peeked?.document);
    const nowMs = this.#clock.monotonicMs();
    this.#overload.peeked(peeked?.document, [...this.#resources.values()], nowMs);
    if (peeked === undefined || this.#session.isSuperseded) return;
    // A stopping host keeps its addresses until another host has taken them.
    if (this.#isStopped) return this.#addresses?.onPeek(peeked.document, nowMs);
    this.#peeked = { document: peeked.document, seenAtMs: nowMs };
    if (this.#noteEviction(peeked.document)) return;
    if (this.#session.isJoined) this.#obeyed.onPeek(peeked.document, nowMs);
    for (const resource of this.#resources.values()) {
      const mark = leaseMarkOf(peeked.document, resource.storageGroup);
      if (mark !== undefined) resource.watcher.observe(mark, nowMs);
      resource.noteOwner(peeked.document, nowMs);
      resource.sendCopyList(peeked.document);
      if (!this.#session.isJoined) continue;
      const closing = reportClosedFiles(resource, peeked.document, this.#session);
      if (closing !== undefined) inBackground(this.#logger, resource, closing);
      const reporting = { session: this.#session, wallMs: this.#clock.wallMs() };
      inBackground(this.#logger, resource, reportFindings(resource, peeked.document, reporting));
      const cared = this.#care.onPeek(resource, peeked.document, nowMs);
      if (cared !== undefined) inBackground(this.#logger, resource, cared);
      this.#activator.consider(resource, peeked.document, nowMs);
    }
    if (this.#session.isJoined) this.#addresses?.onPeek(peeked.document, nowMs, this.#activator.isActivating(nowMs));
  }

  /** A peek suffices here: by the time of an eviction the node has no copy and no vote, so nothing can be lost. */
  #noteEviction(document: RegisterDocument): boolean {
    const isNow = isEvicted(document, this.#host);
    if (isNow && !this.#isEvicted) {
      this.#logger.error({}, 'this host was evicted from the cluster');
      this.#onEvicted();
    }
    this.#isEvicted = isNow;
    return isNow;
  }

  /** Compares a chosen document with what runs on this host. */
  #reconcile(document: RegisterDocument): void {
    this.#chosenIncarnation = this.#register.incarnation;
    this.#obeyed.chosen(document);
    this.#steppingDown.noteChosen(document);
    this.#addresses?.chosen(document);
    for (const resource of this.#resources.values()) {
      const reason = reconcile(resource, document, this.#termsOf(document, resource.storageGroup));
      if (reason !== undefined) inBackground(this.#logger, resource, this.#steppingDown.stepDown(resource, reason));
    }
  }

  #end(reason: string): void {
    for (const loop of this.#loops) loop.stop();
    this.#addresses?.end();
    for (const resource of this.#resources.values())
      inBackground(this.#logger, resource, this.#steppingDown.stepDown(resource, reason));
  }
}

function keyOf(storageGroup: string, copy: string): string {
  return `${copy}\n${storageGroup}`;
}

/** The result for a copy that requested a change of its in-sync set or its witness log. */
function resultOf(
  outcome: ChangeOutcome,
  claim: OwnerClaim,
  isFulfilled: (group: StorageGroupRecord) => boolean,
): RequestResult {
  if (outcome.kind === 'unknown' || outcome.kind === 'unavailable') return 'unknown';
  const group = outcome.document && member(outcome.document.storageGroups, claim.storageGroup);
  const isOwned = isOn(group?.active, claim.host) && group?.epoch === claim.epoch;
  return group !== undefined && isOwned && isFulfilled(group) ? 'changed' : 'refused';
}
