/**
 * S29, J1 to J3: while nodes are replaced beside a healthy keeper, no change is acknowledged on one machine only. Once
 * two nodes are left, each new set of votes has a majority without the dead node and any one other host.
 */
import { formatLsn } from '../../base/lsn.ts';
import { isOnOneMachine } from '../../cluster/register/failover/witness-log.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { majorityOf } from '../../cluster/register/vote-set.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { type Checker, type SimulatedCluster, STORAGE_GROUP, Violation } from '../simulated-cluster.ts';

export class ReplacementsAreSafe implements Checker {
  readonly name = 'replacements are safe';
  readonly #cluster: SimulatedCluster;
  #wasOnTwoMachines = false;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  answered(host: SimulatedHost, epoch: number, lsn: number): void {
    const { group, mustKeepTwoMachines } = this.#cluster;
    if (!mustKeepTwoMachines || !this.#wasOnTwoMachines || group?.epoch !== epoch) return;
    if (isOnOneMachine(group.inSync) && group.base === undefined)
      throw new Violation('J3', `${host.name} answers for ${formatLsn(lsn)} alone, and no witness log is kept`);
  }

  chosen(before: RegisterDocument | undefined, after: RegisterDocument): void {
    this.#wasOnTwoMachines ||= !isOnOneMachine(member(after.storageGroups, STORAGE_GROUP)?.inSync ?? ['none']);
    const { votes } = after;
    if (votes === undefined || votes.incarnation === before?.votes?.incarnation) return;
    const living = this.#cluster.hosts.filter(({ isGivenUp }) => !isGivenUp).map(({ name }) => name);
    const usable = votes.places.filter(({ kind, name }) => kind !== 'host' || living.includes(name));
    if (living.length > 1 && usable.length - 1 < majorityOf(votes.places.length)) {
      const names = votes.places.map(({ name }) => name).join(', ');
      throw new Violation('J1', `the votes are ${names}, so the failure of one more host ends the quorum`);
    }
  }
}
