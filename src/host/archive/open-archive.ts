/** From what an administrator gave to the archive itself. */
import { Archive } from '../../replication/archive/archive.ts';
import { retryingStore } from '../../replication/archive/reading/retrying-store.ts';
import { machineClock, machineRandom } from '../process/machine.ts';
import { openStore, type StoreAddress } from './open-store.ts';
import { ThreadSealer } from './thread-sealer.ts';

/** Plain data, so that a thread can be given it. It has secrets. */
export interface ArchiveAccess {
  readonly address: StoreAddress;
  /** Hex. */
  readonly key: string;
}

/** The top of it, for a process that serves: each request is tried once. Problem('archive-address') */
export function openForSending({ address, key }: ArchiveAccess): Archive {
  const parts = { key: Buffer.from(key, 'hex'), random: machineRandom, sealer: new ThreadSealer() };
  return new Archive({ ...parts, store: openStore(address) });
}

/** The same for a restore, which outlasts a short outage of the store. */
export function openForRestore({ address, key }: ArchiveAccess): Archive {
  const store = retryingStore(openStore(address), machineClock);
  return new Archive({ store, key: Buffer.from(key, 'hex'), random: machineRandom });
}
