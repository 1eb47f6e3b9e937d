/** Reads the witness logs on a simulated disk from outside, and only what is durable. */
import { numberOf } from '../../base/lsn.ts';
import { SeededRandom } from '../../base/random.ts';
import { decodeHeader, emptyLogFile, LOG_HEADER_BYTES } from '../../log/log-file.ts';
import type { LogRecord } from '../../log/record.ts';
import { scanRecords } from '../../log/scan.ts';
import { EntrySealer } from '../../replication/witness/entries.ts';
import type { SimulatedDisk } from '../machine/simulated-disk.ts';

export const KEEPER_FOLDER = 'keeper';

/** The storage group's records in a witness log: those after `afterLsn`, up to `lastLsn`. */
export interface KeptRange {
  readonly afterLsn: number;
  readonly lastLsn: number;
  readonly entries: number;
}

export interface SealedEntry {
  readonly number: number;
  readonly sealed: Buffer;
}

/** One file of a log. `afterLsn` is known only from the file with entry 0. */
interface FileRange extends KeptRange {
  readonly stamp: number;
  readonly sealed: readonly SealedEntry[];
}

export class KeptRanges {
  readonly #disk: SimulatedDisk;
  readonly #allKeys: () => readonly Buffer[];
  readonly #files = new Map<string, FileRange>();
  readonly #logs = new Map<string, { readonly changes: number; readonly range: KeptRange | undefined }>();

  /** `allKeys` returns every key that the cluster has ever had. */
  constructor(disk: SimulatedDisk, allKeys: () => readonly Buffer[]) {
    this.#disk = disk;
    this.#allKeys = allKeys;
  }

  of(id: string): KeptRange | undefined {
    const changes = this.#disk.changesOf(`${KEEPER_FOLDER}/${id}`);
    if (this.#logs.get(id)?.changes !== changes) this.#logs.set(id, { changes, range: this.#readLog(id) });
    return this.#logs.get(id)?.range;
  }

  /** The entries from number `from` on, in no particular order. */
  entries(id: string, from: number): readonly SealedEntry[] {
    const files = this.#readFiles(id).filter(({ entries }) => entries > from);
    return files.flatMap(({ sealed }) => sealed.filter(({ number }) => number >= from));
  }

  #readFiles(id: string): readonly FileRange[] {
    const folder = `${KEEPER_FOLDER}/${id}`;
    return this.#disk.durableList(folder).map((name) => this.#read(id, `${folder}/${name}`));
  }

  #readLog(id: string): KeptRange | undefined {
    const files = this.#readFiles(id);
    const highest = (name: keyof KeptRange): number => Math.max(0, ...files.map((file) => file[name]));
    const range = { afterLsn: highest('afterLsn'), lastLsn: highest('lastLsn'), entries: highest('entries') };
    return range.afterLsn === 0 ? undefined : range;
  }

  #read(id: string, path: string): FileRange {
    const stamp = this.#disk.durableStampOf(path);
    const known = this.#files.get(path);
    if (known?.stamp === stamp) return known;
    const sealed = entriesIn(this.#disk.durable(path) ?? Buffer.alloc(0));
    const sealer = new EntrySealer(id, this.#allKeys, new SeededRandom(0));
    const lsnIn = (entry: SealedEntry | undefined): number =>
      entry === undefined ? 0 : sealer.open(entry.number, entry.sealed).lastLsn;
    const [first, last] = [sealed.find(({ number }) => number === 0), sealed.at(-1)];
    const read = { stamp, sealed, afterLsn: lsnIn(first), lastLsn: lsnIn(last), entries: (last?.number ?? -1) + 1 };
    this.#files.set(path, read);
    return read;
  }
}

/** The entries in one file of a witness log. */
export function entriesIn(bytes: Buffer): readonly SealedEntry[] {
  const header = bytes.length < LOG_HEADER_BYTES ? undefined : decodeHeader(bytes.subarray(0, LOG_HEADER_BYTES));
  const records: LogRecord[] = [];
  if (header !== undefined) scanRecords(bytes, emptyLogFile(header, undefined), (record) => records.push(record));
  return records.map(({ lsn, payload }) => ({ number: numberOf(lsn) - 1, sealed: payload }));
}
