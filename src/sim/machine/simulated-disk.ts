/**
 * The disk of one machine: what its processes see, and what would survive a power loss. The difference is the unsynced
 * writes, of which a power loss keeps any subset, sector by sector and name by name. Killing a process loses nothing,
 * because the machine keeps what it had written.
 *
 * Every operation begins and ends at two moments of simulated time, and the machine may stop in between.
 */
import { Problem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { folderOf } from '../../log/disk.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import type { SimulatedTime } from './simulated-time.ts';

const SECTOR_BYTES = 512;

interface Inode {
  /** A number that changes whenever the file's bytes do, and is unique on this disk (`stampOf`). */
  stamp: number;
  bytes: Buffer;
  length: number;
  /** The durable content of each sector that was written and not synced; undefined beyond the durable end. */
  readonly unsynced: Map<number, Buffer | undefined>;
  /**
   * Like `unsynced`, for sectors whose sync failed. The machine considers them written, so no later sync writes them.
   */
  readonly forgotten: Map<number, Buffer | undefined>;
  durableLength: number;
}

interface NameChange {
  readonly name: string;
  readonly inode: Inode | undefined;
  readonly from: string | undefined;
}

export interface DiskTraits {
  /** The usual upper bound of a sync's duration. */
  readonly syncMs: number;
  /** For planted bugs: syncing a folder does not make its names durable. */
  readonly forgetsFolderSyncs?: boolean;
  /** For planted bugs: syncing a file whose name has this prefix does nothing. */
  readonly neverSynced?: string;
}

export class SimulatedDisk {
  readonly #time: SimulatedTime;
  readonly #random: Random;
  #names = new Map<string, Inode>();
  #durableNames = new Map<string, Inode>();
  #pending: NameChange[] = [];
  #lastStamp = 0;
  /** Change counters, by folder and for the whole disk. They count changes of names, bytes and their durability. */
  readonly #changes = new Map<string, number>();
  #changesOfAll = 0;
  /** Milliseconds added to every sync, to imitate a slow disk. */
  slowMs = 0;
  /** The creation of a log file takes this long, and then fails. All else works. */
  logFileFailsAfterMs: number | undefined;
  /** Every sync fails until the disk is repaired. */
  isFailing = false;
  isFull = false;
  /** There is room for the writes in progress, and for little more. */
  isNearlyFull = false;
  /** How many more writes of the epoch file succeed. On a real full disk, chance decides which write fails first. */
  roomForEpochs = Number.POSITIVE_INFINITY;
  sizeBytes = Number.POSITIVE_INFINITY;
  /** How often `putDurably` has bypassed the processes that use the disk. */
  replacedFiles = 0;
  /** For checkers: called before a file is renamed or removed, so that they can still read it. */
  beforeUnnamed: ((name: string) => void) | undefined;
  #hanging: (() => void)[] | undefined;
  readonly traits: DiskTraits;

  constructor(time: SimulatedTime, random: Random, traits: DiskTraits = { syncMs: 2 }) {
    this.#time = time;
    this.#random = random;
    this.traits = traits;
  }

  // ── time ─────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Runs `work` after `delayMs` if `process` is still alive. The promise never settles for a dead process. */
  operation<T>(process: SimulatedProcess, delayMs: number, work: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      const run = (): void => {
        if (this.#hanging !== undefined) return void this.#hanging.push(run);
        if (!process.isAlive) return;
        let result: T;
        try {
          result = work();
        } catch (error) {
          process.run(() => reject(error instanceof Error ? error : new Error(String(error))));
          return;
        }
        process.run(() => resolve(result));
      };
      this.#time.after(delayMs, run);
    });
  }

  /** Resolves after the events that are already due, even while the disk hangs. */
  nextTurn(process: SimulatedProcess): Promise<void> {
    return new Promise((resolve) => this.#time.after(0, () => process.run(resolve)));
  }

  /** Until `release`, no operation completes or fails, as with a hung controller. */
  hang(): void {
    this.#hanging ??= [];
  }

  get isHung(): boolean {
    return this.#hanging !== undefined;
  }

  release(): void {
    const waiting = this.#hanging ?? [];
    this.#hanging = undefined;
    for (const run of waiting) this.#time.after(0, run);
  }

  accessMs(): number {
    return (10 + this.#random.below(100)) / 1_000;
  }

  syncMs(): number {
    const usualMs = (100 + this.#random.below(this.traits.syncMs * 1_000)) / 1_000;
    return usualMs + (this.#random.below(200) === 0 ? this.#random.below(60) : 0) + this.slowMs;
  }

  checkHealth(action: string): void {
    if (this.isFailing) throw new Error(`EIO: i/o error, ${action}`);
  }

  get freeBytes(): number {
    if (this.isNearlyFull) return 0;
    if (this.sizeBytes === Number.POSITIVE_INFINITY) return this.sizeBytes;
    const used = [...this.#names.values()].reduce((sum, { length }) => sum + length, 0);
    return Math.max(0, this.sizeBytes - used);
  }

  // ── names ────────────────────────────────────────────────────────────────────────────────────────────────────────

  list(folder: string): string[] {
    return namesIn(folder, this.#names.keys());
  }

  /** The names that are certain to survive a power loss at this moment. */
  durableList(folder: string): string[] {
    return namesIn(folder, this.#durableNames.keys());
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  size(name: string): number | undefined {
    return this.#names.get(name)?.length;
  }

  /** A counter that stays the same while neither the folder's content nor its durable state changes. */
  changesOf(folder: string): number {
    return (this.#changes.get(folder) ?? 0) + this.#changesOfAll;
  }

  #changed(folder: string): void {
    this.#changes.set(folder, (this.#changes.get(folder) ?? 0) + 1);
  }

  /** A number that stays the same while the named file's bytes and their durability do not change. */
  stampOf(name: string): number {
    return this.#names.get(name)?.stamp ?? 0;
  }

  /** Like `stampOf`, for the file that `durable` returns. */
  durableStampOf(name: string): number {
    return this.#durableNames.get(name)?.stamp ?? 0;
  }

  create(name: string, bytes: Buffer): void {
    const inode: Inode = {
      stamp: ++this.#lastStamp,
      bytes: Buffer.alloc(0),
      length: 0,
      unsynced: new Map(),
      forgotten: new Map(),
      durableLength: 0,
    };
    this.#change({ name, inode, from: undefined });
    this.#write(inode, 0, bytes);
  }

  rename(from: string, to: string): void {
    const inode = this.#names.get(from);
    if (inode === undefined) throw missing(from);
    this.#change({ name: to, inode, from });
  }

  remove(name: string): void {
    if (this.#names.has(name)) this.#change({ name, inode: undefined, from: undefined });
  }

  syncFolder(folder: string): void {
    this.checkHealth('fsync');
    if (this.traits.forgetsFolderSyncs === true) return;
    const isInside = (name: string): boolean => folderOf(name) === folder;
    this.#changed(folder);
    this.#pending = this.#pending.filter((change) => {
      if (!isInside(change.name)) return true;
      applyChange(this.#durableNames, change);
      return false;
    });
  }

  #change(change: NameChange): void {
    if (change.from !== undefined || change.inode === undefined) this.beforeUnnamed?.(change.from ?? change.name);
    applyChange(this.#names, change);
    this.#pending.push(change);
    this.#changed(folderOf(change.name));
    if (change.from !== undefined) this.#changed(folderOf(change.from));
  }

  // ── bytes ────────────────────────────────────────────────────────────────────────────────────────────────────────

  read(name: string, position: number, length: number): Buffer {
    const inode = this.#inode(name);
    return Buffer.from(
      inode.bytes.subarray(Math.min(position, inode.length), Math.min(position + length, inode.length)),
    );
  }

  write(name: string, position: number, bytes: Uint8Array): void {
    this.#write(this.#inodeToChange(name), position, bytes);
  }

  truncate(name: string, length: number): void {
    const inode = this.#inodeToChange(name);
    if (length > inode.length) return this.#write(inode, inode.length, Buffer.alloc(length - inode.length));
    this.#touch(inode, length, inode.length - length);
    inode.bytes.fill(0, length, inode.length);
    inode.length = length;
  }

  /** As on Linux, a failed sync still marks the sectors as written, so a later sync succeeds without writing them. */
  sync(name: string): void {
    const inode = this.#inodeToChange(name);
    if (this.traits.neverSynced !== undefined && name.startsWith(this.traits.neverSynced)) return;
    if (this.isFailing) for (const [sector, before] of inode.unsynced) inode.forgotten.set(sector, before);
    inode.unsynced.clear();
    this.checkHealth('fdatasync');
    inode.durableLength = inode.length;
  }

  /** The bytes that are certain to survive a power loss now; undefined if the file's name is not durable. */
  durable(name: string): Buffer | undefined {
    const inode = this.#durableNames.get(name);
    if (inode === undefined) return undefined;
    const bytes = Buffer.from(inode.bytes.subarray(0, inode.length));
    restore(bytes, [...inode.forgotten, ...inode.unsynced]);
    return bytes.subarray(0, inode.durableLength);
  }

  #inode(name: string): Inode {
    const inode = this.#names.get(name);
    if (inode === undefined) throw missing(name);
    return inode;
  }

  #inodeToChange(name: string): Inode {
    const inode = this.#inode(name);
    inode.stamp = ++this.#lastStamp;
    this.#changed(folderOf(name));
    return inode;
  }

  #write(inode: Inode, position: number, bytes: Uint8Array): void {
    const end = position + bytes.length;
    if (end > inode.bytes.length) {
      const grown = Buffer.alloc(Math.max(end, inode.bytes.length * 2));
      inode.bytes.copy(grown, 0, 0, inode.length);
      inode.bytes = grown;
    }
    this.#touch(inode, position, bytes.length);
    inode.bytes.set(bytes, position);
    inode.length = Math.max(inode.length, end);
  }

  #touch(inode: Inode, position: number, length: number): void {
    if (length === 0) return;
    const last = Math.floor((position + length - 1) / SECTOR_BYTES);
    for (let sector = Math.floor(position / SECTOR_BYTES); sector <= last; sector++) {
      if (inode.unsynced.has(sector)) continue;
      if (inode.forgotten.has(sector)) {
        inode.unsynced.set(sector, inode.forgotten.get(sector));
        inode.forgotten.delete(sector);
        continue;
      }
      const from = sector * SECTOR_BYTES;
      const isDurable = from < inode.durableLength;
      inode.unsynced.set(sector, isDurable ? Buffer.from(inode.bytes.subarray(from, from + SECTOR_BYTES)) : undefined);
    }
  }

  // ── faults ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /** A power loss. A random subset of the unsynced changes survives. */
  losePower(): void {
    this.#changesOfAll += 1;
    const random = this.#random;
    const kept = random.below(4);
    const survives = (): boolean => (kept === 0 ? false : kept === 1 ? true : random.below(2) === 1);
    for (const change of this.#pending) if (survives()) applyChange(this.#durableNames, change);
    this.#pending = [];
    this.#names = new Map(this.#durableNames);
    for (const inode of new Set(this.#names.values())) {
      tear(inode, survives);
      inode.stamp = ++this.#lastStamp;
    }
    this.isFailing = false;
  }

  /** Deletes everything below `folder`, as if it were a separate disk that is replaced with an empty one. */
  loseFolder(folder: string): void {
    this.#changesOfAll += 1;
    const isOutside = ([name]: readonly [string, unknown]): boolean => !name.startsWith(`${folder}/`);
    this.#names = new Map([...this.#names].filter(isOutside));
    this.#durableNames = new Map([...this.#durableNames].filter(isOutside));
    this.#pending = this.#pending.filter(({ name }) => isOutside([name, undefined]));
  }

  /** Creates or replaces a file from outside the machine. It is complete and durable at once. */
  putDurably(name: string, bytes: Buffer): void {
    this.#changesOfAll += 1;
    this.replacedFiles += 1;
    this.#pending = this.#pending.filter((change) => change.name !== name);
    const length = bytes.length;
    const stamp = ++this.#lastStamp;
    const inode = { stamp, bytes, length, unsynced: new Map(), forgotten: new Map(), durableLength: length };
    this.#names.set(name, inode);
    this.#durableNames.set(name, inode);
  }

  /** Flips one bit on the medium. */
  flipBit(name: string, position: number): void {
    const inode = this.#inodeToChange(name);
    inode.bytes[position] = (inode.bytes[position] ?? 0) ^ 1;
  }
}

function tear(inode: Inode, survives: () => boolean): void {
  let length = inode.durableLength;
  const lost = [...inode.forgotten];
  for (const [sector, before] of inode.unsynced) {
    if (!survives()) lost.push([sector, before]);
    else length = Math.max(length, Math.min((sector + 1) * SECTOR_BYTES, inode.length));
  }
  restore(inode.bytes, lost);
  if (length < inode.length) inode.bytes.fill(0, length, inode.length);
  inode.length = length;
  inode.durableLength = length;
  inode.unsynced.clear();
  inode.forgotten.clear();
}

function restore(bytes: Buffer, sectors: readonly (readonly [number, Buffer | undefined])[]): void {
  for (const [sector, before] of sectors) {
    const from = sector * SECTOR_BYTES;
    bytes.fill(0, Math.min(from, bytes.length), Math.min(from + SECTOR_BYTES, bytes.length));
    before?.copy(bytes, Math.min(from, bytes.length));
  }
}

function applyChange(names: Map<string, Inode>, { name, inode, from }: NameChange): void {
  if (from !== undefined && names.get(from) === inode) names.delete(from);
  if (inode === undefined) names.delete(name);
  else names.set(name, inode);
}

function missing(name: string): Problem {
  return new Problem('FileMissing', `Cannot open ${name}: there is no such file`);
}

function namesIn(folder: string, names: Iterable<string>): string[] {
  const prefix = folder === '' ? '' : `${folder}/`;
  const inside = [...names].filter((name) => name.startsWith(prefix));
  return [...new Set(inside.map((name) => name.slice(prefix.length).split('/')[0] ?? ''))];
}
