/**
 * C4, S5 in etcd, where leases have keys of their own and every change is seen by itself: a storage group is taken
 * from its owner only when his last renewal has run out. And a hint is not lost on its way between those keys.
 */
import { hostOf } from '../../cluster/copy-name.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { type Checker, type SimulatedCluster, STORAGE_GROUP, Violation } from '../simulated-cluster.ts';

export class TakeoversWait implements Checker {
  readonly name = 'takeovers wait for the lease';
  readonly #cluster: SimulatedCluster;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  writtenInEtcd(before: RegisterDocument, after: RegisterDocument): void {
    const [was, is] = [before, after].map((document) => member(document.storageGroups, STORAGE_GROUP));
    if (was === undefined || is === undefined) return;
    if (is.hint.lsn < was.hint.lsn && is.lossy?.epoch === was.lossy?.epoch)
      throw new Violation('S11', `the hint goes back from ${was.hint.lsn} to ${is.hint.lsn} without a loss`);
    if (was.active === null || is.active === null || !was.mounted || after.takeoverMs !== undefined) return;
    const [owner, successor] = [hostOf(was.active), hostOf(is.active)];
    // A planned move is the owner's own change, and leaves the lease of its target alone.
    if (owner === successor || member(before.nodes, successor)?.lease === member(after.nodes, successor)?.lease) return;
    const { register, time, timing } = this.#cluster;
    const sinceMs = time.nowMs - (register.renewedMs(owner) ?? Number.NEGATIVE_INFINITY);
    if (sinceMs >= timing.leaseMs) return;
    throw new Violation('S5', `${successor} takes over ${sinceMs.toFixed(0)} ms after the last renewal of ${owner}`);
  }
}
