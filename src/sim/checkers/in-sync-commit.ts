/**
 * C1, C3: whatever is acknowledged under the register's epoch is durable on every copy that the register lists as in
 * sync. In sync-strict mode a change is also durable in a second place: a copy on another machine, or a witness log.
 * But reads continue without one, and a lone copy serves the state at the start of its epoch, which by C4 the in-sync
 * set had.
 */

import { formatLsn, makeLsn } from '../../base/lsn.ts';
import { knownCopies, type StorageGroupRecord, secondCopies } from '../../cluster/register/register-document.ts';
import type { Serving } from '../../replication/copy-options.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { type Checker, type SimulatedCluster, Violation } from '../simulated-cluster.ts';

export class CommittedInSet implements Checker {
  readonly name = 'committed in the in-sync set';
  readonly #cluster: SimulatedCluster;
  #highestKeptLsn = 0;
  /** By epoch: the last of the records that its activation has written, such as migrations. */
  readonly #startLsns = new Map<number, number>();

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  serving(host: SimulatedHost, serving: Serving | undefined): void {
    if (serving !== undefined) this.#startLsns.set(serving.epoch, host.home.heldLsn);
  }

  answered(host: SimulatedHost, epoch: number, lsn: number): void {
    const group = this.#cluster.group;
    if (group === undefined || group.mode === 'async' || group.epoch !== epoch) return;
    const heldLsn = (name: string): number => this.#cluster.host(name).home.heldLsn;
    const answers = `${host.name} answers for ${formatLsn(lsn)}`;
    const behind = group.inSync.find((name) => heldLsn(name) < lsn);
    if (behind !== undefined) {
      const state = `whose log is durable to ${formatLsn(heldLsn(behind))}`;
      throw new Violation('C1', `${answers}, the register names ${behind} in sync, ${state}`);
    }
    const isChange = lsn > (this.#startLsns.get(epoch) ?? makeLsn(epoch, 1));
    const seconds = group.mode === 'sync-strict' && isChange ? secondCopies(knownCopies(group), host.name) : [];
    if (seconds.length > 0 && Math.max(this.#keptLsn(group), ...seconds.map(heldLsn)) < lsn)
      throw new Violation('C1', `${answers}, the mode is sync-strict, and no second place has it`);
  }

  /** How far a witness log has ever been durable, even if it was released or lost since. */
  #keptLsn({ witnessLog }: StorageGroupRecord): number {
    const { keeper } = this.#cluster;
    if (keeper === undefined) return 0;
    if (witnessLog !== undefined && keeper.lostLogs.has(witnessLog.id)) return Number.POSITIVE_INFINITY;
    this.#highestKeptLsn = Math.max(this.#highestKeptLsn, ...keeper.logs.map((id) => keeper.range(id)?.lastLsn ?? 0));
    return this.#highestKeptLsn;
  }
}
