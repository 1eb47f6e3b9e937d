/** What was ever stored of a stream, and what of it is still there, as somebody knows it whom no list misleads. */
import { asBuffer } from '../../../base/bytes.ts';
import { chunksOf, getManifest } from '../../../replication/archive/base-manifest.ts';
import type { Contents } from '../../../replication/archive/lineage.ts';
import { unseal } from '../../../replication/archive/sealing.ts';
import { type Base, type Batch, numbersIn } from '../../../replication/archive/stream.ts';
import type { SimulatedArchive } from '../../machine/simulated-archive.ts';

/** HISTORY/streams/STREAM/ */
const STREAM_FOLDER = /^(?:[^/]+\/){3}/;

/** Names are whole here. */
export function batchNamed(name: string): Batch | undefined {
  const [lastLsn = 0, afterLsn = 0, sentMs = 0] = numbersIn(name);
  return name.includes('/log/') ? { name, lastLsn, afterLsn, sentMs, sizeBytes: 0 } : undefined;
}

function baseNamed(name: string): Base | undefined {
  const [lsn = 0, takenMs = 0, logFromLsn = 0, sizeBytes = 0] = numbersIn(name);
  return name.includes('/bases/') ? { name, lsn, takenMs, logFromLsn, sizeBytes } : undefined;
}

export class ArchiveLedger {
  readonly #archive: SimulatedArchive;
  readonly #batches: Batch[] = [];
  readonly #bases: Base[] = [];
  /** By base. */
  readonly #chunks = new Map<string, readonly string[]>();

  constructor(archive: SimulatedArchive) {
    this.#archive = archive;
  }

  get ever(): Contents {
    return { bases: this.#bases, batches: this.#batches };
  }

  get present(): Contents {
    const isThere = ({ name }: { name: string }): boolean => this.#archive.store.objects.has(name);
    return { bases: this.#bases.filter(isThere), batches: this.#batches.filter(isThere) };
  }

  opened(name: string, sealed: Uint8Array): Buffer {
    return unseal(this.#archive.key, name, asBuffer(sealed), name);
  }

  /** True if it is a base. */
  async add(name: string, sealed: Uint8Array): Promise<boolean> {
    const [batch, base] = [batchNamed(name), baseNamed(name)];
    if (batch !== undefined) insert(this.#batches, batch);
    if (base === undefined) return false;
    insert(this.#bases, base);
    const { files } = await getManifest({ get: () => Promise.resolve(this.opened(name, sealed)) }, base);
    const folder = STREAM_FOLDER.exec(name)?.[0] ?? '';
    const chunks = files.flatMap(chunksOf).map((chunk) => folder + chunk);
    this.#chunks.set(name, chunks);
    return true;
  }

  /** The first chunk that the store lacks of `base`. */
  missingChunkOf(base: Base): string | undefined {
    return this.#chunks.get(base.name)?.find((chunk) => !this.#archive.store.objects.has(chunk));
  }
}

/** In the order of the names. */
function insert<T extends { readonly name: string }>(objects: T[], object: T): void {
  objects.splice(objects.findLastIndex(({ name }) => name < object.name) + 1, 0, object);
}
