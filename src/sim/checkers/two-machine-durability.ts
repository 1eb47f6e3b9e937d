/**
 * S27, K1 to K7: while the register counts a witness log, and status therefore says that mail is on two machines, every
 * acknowledged record is durable on a second one. The keeper has it, or it precedes the log and each absent holder has
 * it. In a cluster where only nodes fail, status must say so at every acknowledgement.
 */
import { formatLsn } from '../../base/lsn.ts';
import { countingLog, isOnOneMachine, isVacant } from '../../cluster/register/failover/witness-log.ts';
import { member, type RegisterDocument, type StorageGroupRecord } from '../../cluster/register/register-document.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import type { SimulatedKeeper } from '../keeper/simulated-keeper.ts';
import { type Checker, type SimulatedCluster, STORAGE_GROUP, Violation } from '../simulated-cluster.ts';

/** The first late renewal may reach the register before the request to stop. */
const TOLERATED_LATE_RENEWALS = 1;

export class OnTwoMachines implements Checker {
  readonly name = 'acknowledged on two machines';
  readonly #cluster: SimulatedCluster;
  readonly #keeper: SimulatedKeeper;
  #promisedLsn = 0;
  #renewal = { claim: '', untilMs: 0, entries: 0, late: 0 };

  constructor(cluster: SimulatedCluster, keeper: SimulatedKeeper) {
    this.#cluster = cluster;
    this.#keeper = keeper;
  }

  answered(host: SimulatedHost, epoch: number, lsn: number): void {
    const { group, mustKeepTwoMachines } = this.#cluster;
    this.#promisedLsn = Math.max(this.#promisedLsn, lsn);
    if (group === undefined) return;
    this.#requireKept('K3', group, lsn, `${host.name} answers for`);
    // A new storage group has no base until its second copy has been in sync.
    const isExposed = group.base !== undefined && isOnOneMachine(group.inSync) && countingLog(group) === undefined;
    // J3: until the owner learns of an eviction, the evicted copy confirms its records.
    const isOnEvicted =
      isVacant(group) && this.#cluster.machines.some((each) => each !== host && each.home.heldLsn >= lsn);
    if (mustKeepTwoMachines && isExposed && !isOnEvicted && group.epoch === epoch)
      throw new Violation('K1', `${host.name} answers for ${formatLsn(lsn)} alone, although the keeper is healthy`);
  }

  chosen(before: RegisterDocument | undefined, after: RegisterDocument): void {
    const [was, group] = [before, after].map((document) => document && member(document.storageGroups, STORAGE_GROUP));
    const log = group && countingLog(group);
    if (group === undefined || log === undefined || was?.witnessLog?.claim === log.claim || !this.#isWhole) return;
    this.#requireKept('K1', group, this.#promisedLsn, 'a log starts to count after');
    const { afterLsn = 0 } = this.#keeper.range(log.id) ?? {};
    const short = group.base?.holders.find((copy) => this.#cluster.host(copy).home.heldLsn < afterLsn);
    if (short !== undefined)
      throw new Violation('K1', `the witness log starts after ${formatLsn(afterLsn)}, which ${short} does not have`);
  }

  sampled(): void {
    const { group } = this.#cluster;
    if (group !== undefined && this.#isWhole)
      this.#requireKept('K6', group, this.#promisedLsn, 'clients were promised');
  }

  /** K7: a log that keeps making the lease expire must stop counting. */
  leased(_host: SimulatedHost, forMs: number): void {
    const { group, time } = this.#cluster;
    const log = group && countingLog(group);
    if (log === undefined || !this.#keeper.slowsVote) return;
    const last = this.#renewal;
    const entries = this.#keeper.range(log.id)?.entries ?? 0;
    const isLate = time.nowMs > last.untilMs && entries > last.entries;
    const late = last.claim === log.claim ? last.late + Number(isLate) : 0;
    this.#renewal = { claim: log.claim, untilMs: time.nowMs + forMs, entries, late };
    if (late > TOLERATED_LATE_RENEWALS)
      throw new Violation('K7', `the witness log still counts after it has delayed ${late} renewals`);
  }

  /** A copy that was rolled back may serve a history that lacks what was acknowledged before (C16). */
  get #isWhole(): boolean {
    return this.#cluster.revertedCopies.size === 0 && !this.#cluster.isLossAccepted;
  }

  #requireKept(rule: string, group: StorageGroupRecord, lsn: number, what: string): void {
    const log = countingLog(group);
    if (log === undefined || this.#keeper.lostLogs.has(log.id)) return;
    const range = this.#keeper.range(log.id);
    if (range !== undefined && range.lastLsn >= lsn) return;
    const state = range === undefined ? 'is missing' : `ends at ${formatLsn(range.lastLsn)}`;
    throw new Violation(rule, `${what} ${formatLsn(lsn)}, and the witness log that counts ${state}`);
  }
}
