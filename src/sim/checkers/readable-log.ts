/**
 * S27, K8: while a witness log counts, each holder can open every entry with the keys on its own disk. No record that
 * was written after a replacement of the credentials can be opened with a key from before it.
 */
import { formatLsn } from '../../base/lsn.ts';
import { isProblem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { countingLog } from '../../cluster/register/failover/witness-log.ts';
import { type Entry, EntrySealer } from '../../replication/witness/entries.ts';
import type { SimulatedKeeper } from '../keeper/simulated-keeper.ts';
import { type Checker, type SimulatedCluster, Violation } from '../simulated-cluster.ts';

export class LogIsReadable implements Checker {
  readonly name = 'a log that counts can be read, and only with the right keys';
  readonly #cluster: SimulatedCluster;
  readonly #keeper: SimulatedKeeper;
  /** By list of keys: the log that it was last tried on, and the number of entries. */
  readonly #tried = new WeakMap<readonly Buffer[], { readonly id: string; readonly entries: number }>();
  /** The retired keys, and the end of the owner's log after they were retired. */
  #thief: { readonly keys: readonly Buffer[]; readonly lastLsn: number } = { keys: [], lastLsn: 0 };

  constructor(cluster: SimulatedCluster, keeper: SimulatedKeeper) {
    this.#cluster = cluster;
    this.#keeper = keeper;
  }

  answered(): void {
    this.sampled();
  }

  sampled(): void {
    const { group, keys, owner } = this.#cluster;
    const endLsn = this.#thief.keys === keys.retired ? undefined : owner?.liveView?.endLsn;
    if (endLsn !== undefined) this.#thief = { keys: keys.retired, lastLsn: endLsn };
    const log = group && countingLog(group);
    if (log === undefined || this.#keeper.lostLogs.has(log.id)) return;
    for (const holder of group?.base?.holders ?? []) {
      if (this.#openNewEntries(log.id, keys.of(hostOf(holder))).includes(undefined))
        throw new Violation('K8', `the witness log counts, but ${holder} has no key for some of its entries`);
    }
    const { keys: stolen, lastLsn } = this.#thief;
    const leaked = this.#openNewEntries(log.id, stolen).find((entry) => entry && entry.lastLsn > lastLsn);
    if (leaked !== undefined)
      throw new Violation('K8', `a retired key opens ${formatLsn(leaked.lastLsn)}, written after the replacement`);
  }

  /** Tries `keys` on the entries that they were not tried on yet. An entry that none of them opens is undefined. */
  #openNewEntries(id: string, keys: readonly Buffer[]): readonly (Entry | undefined)[] {
    const tried = this.#tried.get(keys);
    const [from, entries] = [tried?.id === id ? tried.entries : 0, this.#keeper.range(id)?.entries ?? 0];
    if (keys.length === 0 || entries <= from) return [];
    this.#tried.set(keys, { id, entries });
    const sealer = new EntrySealer(id, () => keys, new SeededRandom(0));
    return this.#keeper.entries(id, from).map(({ number, sealed }) => {
      try {
        return sealer.open(number, sealed);
      } catch (error) {
        if (!isProblem(error, 'WitnessLogKey')) throw error;
        return undefined;
      }
    });
  }
}
