/**
 * Performs one failover: compare logs (C15), fence the copy, prepare the witness log (K1, K4), then change the register
 * (C4). Three rules make it safe. It acts only on a document that it has changed itself. It decides again on the
 * register's real content. It never lifts a fence while a change that it sent may still take effect.
 */

import { withDeadline } from '../../base/async/timeout.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import type { AddressManager } from '../addresses/address-manager.ts';
import type { WitnessTerms } from '../copy-control.ts';
import { betterCopies } from '../decisions/await-peers.ts';
import { decideComparison, isVerified, mustSkipAhead, unverifiedStart } from '../decisions/compare.ts';
import type { decideFailover, FailoverDecision } from '../decisions/failover.ts';
import type { ClockReading } from '../lease.ts';
import { MAX_EPOCH, UNVERIFIED_EPOCH_SKIP } from '../limits.ts';
import { endStandby, resumeCopy } from '../register/configuration/configuration-changes.ts';
import type { FailoverKind } from '../register/document-records.ts';
import { type FailoverClaim, failOver } from '../register/failover/changes.ts';
import { withPastFailover } from '../register/failover/past-failovers.ts';
import { withUnverifiedStart } from '../register/failover/rollback-findings.ts';
import { withSwitchPoint } from '../register/failover/switch-points.ts';
import { countingLog, holdersThroughLog } from '../register/failover/witness-log.ts';
import { formatLevelOf } from '../register/format-level.ts';
import type { ChangeOutcome } from '../register/register.ts';
import { member, type RegisterDocument, type StorageGroupRecord } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import type { CopyResource } from './copy-resource.ts';
import { documentOf, type LeaseDraws, type NodeSession } from './node-session.ts';
import { PeerWait, type PeerWaitOptions } from './peer-wait.ts';
import { type Preparation, prepareWitnessLog, type TermsOf } from './witness-preparation.ts';

export interface Acquired {
  readonly group: StorageGroupRecord;
  readonly formatLevel: number;
  readonly witness: WitnessTerms | undefined;
  /** When the change was sent: the lease counts from here. */
  readonly sent: ClockReading;
  readonly previousActive: string | null;
  /** The monotonic time since which this copy was due to become active. */
  readonly calledMs: number;
}

export interface FailoverDriverOptions extends PeerWaitOptions {
  readonly session: NodeSession;
  /** Floating addresses move in the same change. */
  readonly addresses: Pick<AddressManager, 'withAddressesTaken'> | undefined;
  readonly termsOf: TermsOf;
}

/** What a failover has established before it changes the register. */
interface Attempt {
  /** As of the last peek. */
  readonly group: StorageGroupRecord;
  readonly epoch: number;
  /** The copies whose logs were not compared. */
  readonly silent: readonly string[];
  readonly skips: boolean;
}

export class FailoverDriver {
  readonly #session: NodeSession;
  readonly #addresses: FailoverDriverOptions['addresses'];
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #timing: ClusterTiming;
  readonly #options: FailoverDriverOptions;
  readonly #peerWait: PeerWait;
  #underWay = 0;

  constructor(options: FailoverDriverOptions) {
    this.#options = options;
    this.#session = options.session;
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#timing = options.timing;
    this.#addresses = options.addresses;
    this.#peerWait = new PeerWait(options);
  }

  /** Whether a failover is in progress. */
  get isTaking(): boolean {
    return this.#underWay > 0;
  }

  /** Undefined if it failed or the outcome is unknown (which sets `unsettledEpoch`). `seen` is the last peek. */
  async take(
    resource: CopyResource,
    seen: RegisterDocument,
    decide: typeof decideFailover,
  ): Promise<Acquired | undefined> {
    this.#underWay++;
    try {
      return await this.#take(resource, seen, decide);
    } finally {
      this.#underWay--;
    }
  }

  async #take(
    resource: CopyResource,
    seen: RegisterDocument,
    decide: typeof decideFailover,
  ): Promise<Acquired | undefined> {
    const group = member(seen.storageGroups, resource.storageGroup);
    const expected = resource.watcher.mark;
    if (group === undefined || expected?.epoch !== group.epoch) return undefined;
    const unanswered = await this.#compare(resource, seen, group, decide);
    // If another copy has become active during the comparison, a fence would only depose it.
    if (unanswered === undefined || resource.watcher.mark?.epoch !== group.epoch) return undefined;
    // K4: a keeper cannot tell that it was rolled back, and no other copy confirms its log.
    const reliesOnKeeper = countingLog(group) !== undefined && !group.inSync.includes(resource.copy);
    const silent = reliesOnKeeper ? group.inSync : unanswered;
    const skips = reliesOnKeeper || mustSkipAhead(group, silent);
    // The copy may have promised a higher epoch than the register knows, in a run that died before its change.
    const epoch = Math.max(group.epoch + (skips ? UNVERIFIED_EPOCH_SKIP : 0), resource.control.view().epochSeen) + 1;
    if (epoch > MAX_EPOCH || !(await this.#fence(resource, epoch))) return undefined;
    const attempt = { group, epoch, silent, skips };
    const prepared = await this.#prepare(resource, seen, decide, attempt);
    if (prepared === undefined) return undefined;
    const unconfirmed = unconfirmedBy(resource, attempt, prepared);
    const draws = this.#session.leaseDraws();
    let how = 'nothing';
    let calledMs = this.#clock.monotonicMs();
    const outcome = await this.#session.change((document) => {
      const nowMs = this.#clock.monotonicMs();
      const facts = { ...resource.facts(document, nowMs), fetched: prepared.fetched };
      calledMs = nowMs - facts.ownedIdleMs;
      const decision = decide(facts, this.#timing);
      how = decision.kind === 'take' ? decision.how : decision.kind;
      if (decision.kind !== 'take' || resource.isDetached) return undefined;
      const { copy, storageGroup } = resource;
      const { lossy } = decision;
      const terms = { inSync: inSyncAfter(decision, attempt), lossy, isAlone: how === 'administrator' };
      const claim = { ...draws.next(), copy, storageGroup, expected, epoch, ...terms, witnessLog: prepared.log };
      const taken = failOver(document, claim);
      if (taken === undefined) return undefined;
      // All in one change, so that no crash leaves an active copy marked as standby or suspended.
      const resumed = resumeCopy(taken, storageGroup, copy) ?? taken;
      const led = endStandby(resumed, storageGroup, copy) ?? resumed;
      const view = resource.control.view();
      const start = unverifiedStart(group, { epoch, fromLsn: view.durableLsn, absent: [...silent, ...unconfirmed] });
      const hasGap = lossy === null && (skips || mustSkipAhead(group, unconfirmed));
      const marked = hasGap ? withUnverifiedStart(led, storageGroup, start) : led;
      const noted = withSwitchPoint(document, marked, storageGroup, view);
      const told = this.#withHistory(document, noted, claim, { how: decision.how, silentMs: facts.stoodStillMs });
      return { ...(this.#addresses?.withAddressesTaken(told) ?? told), version: taken.version };
    });
    this.#logger.info({ storageGroup: resource.storageGroup, epoch, how, outcome: outcome.kind }, 'takeover tried');
    const taken = await this.#conclude(resource, epoch, outcome, draws, group.active);
    return taken && { ...taken, calledMs };
  }

  /** Undefined if the failover cannot continue. The copy is then unfenced, and the next attempt follows a pause. */
  async #prepare(
    resource: CopyResource,
    seen: RegisterDocument,
    decide: typeof decideFailover,
    attempt: Attempt,
  ): Promise<Preparation | undefined> {
    const decideNow = (fetched?: Pick<Preparation, 'fetched'>): FailoverDecision =>
      decide({ ...resource.facts(seen, this.#clock.monotonicMs()), ...fetched }, this.#timing);
    const decision = decideNow();
    if (decision.kind !== 'take') return { fetched: null };
    // The witness log has the changes that the administrator wants to discard.
    if (decision.lossy?.isSetBack === true || resource.control.view().isRestoredToPoint) return { fetched: null };
    const isForced = decision.how === 'administrator';
    const planned = { inSync: inSyncAfter(decision, attempt), isLossy: decision.lossy !== null, isForced };
    const askedMs = this.#clock.monotonicMs();
    const prepared = await prepareWitnessLog(resource, seen, planned, this.#options);
    const after = decideNow(prepared);
    const waits = !isForced && this.#waitsForKeeper(resource, attempt, prepared, askedMs);
    if (!waits && (after.kind === 'take' || countingLog(attempt.group) === undefined)) return prepared;
    const reason = ['reason' in after ? after.reason : [], prepared.fault ?? []].flat().join('. ');
    if (!waits && reason !== '') resource.lack = { reason, untilMs: this.#clock.monotonicMs() + this.#timing.graceMs };
    if (resource.unsettledEpoch === undefined) await this.#unfence(resource, attempt.epoch);
    return undefined;
  }

  /** C19: an in-sync copy could go on without the witness log, but would then skip ahead. */
  #waitsForKeeper(resource: CopyResource, attempt: Attempt, prepared: Preparation, askedMs: number): boolean {
    const { group, skips } = attempt;
    const keeper = countingLog(group)?.keeper;
    if (keeper === undefined || skips || prepared.isTemporary !== true) return false;
    const wouldSkip = mustSkipAhead(group, unconfirmedBy(resource, attempt, prepared));
    return wouldSkip && this.#peerWait.waitsFor([keeper], resource, group, askedMs);
  }

  /**
   * Returns the peers that did not respond (C16). Undefined if the comparison failed or forbids activation, or if the
   * failover waits for a starting host (C19): the next poll then decides again.
   */
  async #compare(
    resource: CopyResource,
    seen: RegisterDocument,
    group: StorageGroupRecord,
    decide: typeof decideFailover,
  ): Promise<readonly string[] | undefined> {
    const askedMs = this.#clock.monotonicMs();
    const facts = resource.facts(seen, askedMs);
    const decision = decide(facts, this.#timing);
    if (this.#peerWait.waitsFor(betterCopies(facts, decision), resource, group)) return undefined;
    const request = decideComparison(facts, decision, this.#timing, (copy) => this.#peerWait.isHostUp(copy));
    if (request === undefined) return [];
    const comparison = await resource.control.compareLogs(request).catch((error: unknown) => {
      resource.waitReason = messageOf(error);
      this.#logger.warn({ storageGroup: resource.storageGroup, reason: resource.waitReason }, 'log comparison failed');
    });
    if (comparison === undefined) return undefined;
    const { silent, unreached = [], lack } = comparison;
    const isForced = decision.kind === 'take' && decision.how === 'administrator';
    const missing = unreached.filter((copy) => mustSkipAhead(group, [copy]));
    if (lack === undefined && this.#peerWait.waitsFor(missing, resource, group, askedMs)) {
      if (!isForced) return undefined;
      // An administrator's command is not repeated by the next poll, so it has to wait here.
      await sleep(this.#clock, this.#timing.watchMs);
      return await this.#compare(resource, seen, group, decide);
    }
    if (silent.length > 0) this.#logger.warn({ storageGroup: resource.storageGroup, silent }, 'logs were not compared');
    if (lack === undefined || isForced) return silent;
    resource.lack = { reason: lack, untilMs: this.#clock.monotonicMs() + this.#timing.abstainMs };
    return undefined;
  }

  /** Adds the failover to the history in `taken`. An owner's restart is not listed. */
  #withHistory(
    before: RegisterDocument,
    taken: RegisterDocument,
    { storageGroup, copy, epoch, lossy }: FailoverClaim,
    { how, silentMs }: { how: FailoverKind | 'owner-restart'; silentMs: number },
  ): RegisterDocument {
    const group = member(before.storageGroups, storageGroup);
    if (how === 'owner-restart' || group === undefined) return taken;
    const { active, givenUpBy, givenUpFor } = group;
    const isGivenUp = active === null && givenUpFor?.epoch === group.epoch;
    const from = active ?? givenUpBy ?? null;
    const reason = isGivenUp ? { reason: givenUpFor.reason } : {};
    const atMs = this.#clock.wallMs();
    return withPastFailover(taken, { storageGroup, epoch, from, to: copy, how, ...reason, atMs, silentMs, lossy });
  }

  /** Finds out whether a failover with an unknown outcome took effect. */
  async settle(resource: CopyResource, epoch: number): Promise<void> {
    const outcome = await this.#session.change(() => undefined);
    if (outcome.kind !== 'unchanged') return;
    resource.unsettledEpoch = undefined;
    resource.settledEpoch = epoch;
    // If it did, the next poll shows this host as the owner, and it takes over again under a higher epoch (C5).
    if (outcome.document !== undefined) await this.#unfenceUnlessUsed(resource, epoch, outcome.document);
  }

  /** If the register has reached the promised epoch, that epoch is in use and the fence must stay. */
  async #unfenceUnlessUsed(resource: CopyResource, epoch: number, document: RegisterDocument): Promise<void> {
    const group = member(document.storageGroups, resource.storageGroup);
    if (group === undefined || group.epoch < epoch) await this.#unfence(resource, epoch);
  }

  async #fence(resource: CopyResource, epoch: number): Promise<boolean> {
    const deadlineMs = this.#clock.monotonicMs() + this.#timing.registerTimeoutMs;
    let reason = 'the copy has seen a higher epoch, or could not store this one';
    try {
      if (await withDeadline(this.#clock, deadlineMs, 'fence the copy', resource.control.fence(epoch))) return true;
    } catch (error) {
      reason = messageOf(error);
      // The copy may still store the fence. Nothing was sent to the register, so it can be lifted.
      if (resource.unsettledEpoch === undefined) await this.#unfence(resource, epoch);
    }
    resource.waitReason = reason;
    this.#logger.warn({ storageGroup: resource.storageGroup, epoch, reason }, 'copy not fenced');
    return false;
  }

  async #conclude(
    resource: CopyResource,
    epoch: number,
    outcome: ChangeOutcome,
    draws: LeaseDraws,
    previousActive: string | null,
  ): Promise<Omit<Acquired, 'calledMs'> | undefined> {
    const document = documentOf(outcome);
    if (document === undefined) {
      // 'unavailable' means that this change was never sent. An earlier one with an unknown outcome may have been.
      const isSafe = outcome.kind !== 'unknown' && resource.unsettledEpoch === undefined;
      if (isSafe) await this.#unfence(resource, epoch);
      else resource.unsettledEpoch = epoch;
      return undefined;
    }
    resource.unsettledEpoch = undefined;
    const group = member(document.storageGroups, resource.storageGroup);
    const sent = draws.readingIn(document, this.#session.host);
    const isMine = group?.active === resource.copy && group.epoch === epoch;
    const terms = {
      formatLevel: formatLevelOf(document),
      witness: this.#options.termsOf(document, resource.storageGroup),
    };
    if (outcome.kind === 'changed' && isMine && sent !== undefined) return { group, ...terms, sent, previousActive };
    await this.#unfenceUnlessUsed(resource, epoch, document);
    return undefined;
  }

  async #unfence(resource: CopyResource, epoch: number): Promise<void> {
    // A hung copy must not keep its resource busy. It handles its commands in order when it resumes.
    const deadlineMs = this.#clock.monotonicMs() + this.#timing.registerTimeoutMs;
    try {
      await withDeadline(this.#clock, deadlineMs, 'unfence the copy', resource.control.unfence(epoch));
    } catch (error) {
      this.#logger.warn({ storageGroup: resource.storageGroup, epoch, error: messageOf(error) }, 'copy not unfenced');
    }
  }
}

/** The first commit would only wait for the silent copies a second time. */
function inSyncAfter(
  { inSync }: { readonly inSync: readonly string[] },
  { group, silent }: Attempt,
): readonly string[] {
  return inSync.filter((each) => group.mode !== 'sync' || !silent.includes(each));
}

/** A witness log that could not be read may have records that an unverified copy has lost, like a silent peer (C16). */
function unconfirmedBy(resource: CopyResource, { group }: Attempt, { fetched }: Preparation): readonly string[] {
  return fetched === null && !isVerified(resource.control.view(), group) ? holdersThroughLog(group) : [];
}
