/** A single copy with an in-memory archive. The test controls the clock, and the steps of the sender and the keeper. */

import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { SeededRandom } from '../../base/random.ts';
import { DAY_MS, KIB } from '../../base/units.ts';
import { FileSystemDisk } from '../../platform/disk/disk.ts';
import { yieldTurn } from '../../platform/process/machine.ts';
import { Archive } from '../../replication/archive/archive.ts';
import type { ArchiveSetup } from '../../replication/archive/archive-facts.ts';
import { ArchiveMaintenance } from '../../replication/archive/archive-maintenance.ts';
import type { CopyRole, Sending } from '../../replication/archive/archived-copy.ts';
import { putHistory } from '../../replication/archive/histories.ts';
import { archiveLimits } from '../../replication/archive/limits.ts';
import { LogSender } from '../../replication/archive/log-sender.ts';
import { Receipts } from '../../replication/archive/receipts.ts';
import { streamOf } from '../../replication/archive/stream.ts';
import { MemoryStore } from '../../replication/archive/testing/memory-store.ts';
import { PIECE_SIZES } from '../../store/limits.ts';
import { drillArchive } from '../restore/archive-drill.ts';
import { type ArchiveAssembly, assembleFromArchive } from '../restore/assemble-from-archive.ts';
import { checkedDigest } from '../restore/replay-copy.ts';
import { LoneCopy } from './lone-copy.ts';

export const HISTORY = { id: '00000000000001-00000001', cluster: 'firm', family: 'a', startedMs: 1 };
const CHUNK_BYTES = 8 * KIB;

export class CopyWithArchive extends LoneCopy {
  mayBeReplaced = false;
  monotonicMs = 0;
  /** If true, each pause of the archiving ends at once, and counts as elapsed time. */
  skipsPauses = false;
  readonly #clock = {
    ...this.clock,
    monotonicMs: () => this.monotonicMs,
    after: (delayMs: number, fire: () => void) => {
      if (!this.skipsPauses) return this.clock.after(delayMs, fire);
      this.monotonicMs += delayMs;
      queueMicrotask(fire);
      return () => undefined;
    },
  };
  readonly bucket = new MemoryStore(this.#clock);
  readonly top = new Archive({ store: this.bucket, key: Buffer.alloc(32, 1), random: new SeededRandom(1) });
  readonly history = this.top.below(HISTORY.id);
  readonly receipts = new Receipts(() => undefined);
  sending!: Sending;
  sender!: LogSender;
  keeper!: ArchiveMaintenance;
  #restores = 0;

  /** Starts a copy that has one mailbox and has archived nothing yet. */
  static async started(context: TestContext): Promise<CopyWithArchive> {
    const copy = new CopyWithArchive(context);
    await copy.start();
    await putHistory(copy.top, HISTORY);
    await copy.restartArchiving();
    return copy;
  }

  /** Simulates a process restart, which forgets all cached state of the archive. */
  async restartArchiving(): Promise<void> {
    const { files, history, root } = this;
    const { signature } = files;
    const limits = { ...archiveLimits, chunkBytes: CHUNK_BYTES, batchBytes: 32 * KIB };
    const sending = {
      storageGroup: 'g',
      files,
      role: () => this.#role,
      clock: this.#clock,
      logger: silentLogger,
      yieldTurn,
      storage: { disk: new FileSystemDisk(join(root, 'copy')) },
      servedMs: () => this.monotonicMs,
      onPutAside: () => undefined,
    };
    const stream = await streamOf(history, signature);
    const parts = { ...sending, ...PIECE_SIZES, signature, limits, root: stream, fork: undefined, stream };
    const setup: ArchiveSetup = {
      history: HISTORY.id,
      open: () => history,
      keepMs: 14 * DAY_MS,
      drill: (subject, onProgress) =>
        drillArchive(this.top, { ...subject, history: HISTORY.id, root: join(root, 'copy'), onProgress }),
    };
    this.sending = parts;
    this.sender = new LogSender(parts, { onGap: () => this.keeper.hurry(), onFork: () => undefined });
    this.keeper = new ArchiveMaintenance(parts, setup, this.sender, files.log.epoch);
  }

  get #role(): CopyRole {
    const { durableLsn, epoch } = this.files.log;
    const { mayBeReplaced, receipts, monotonicMs: confirmedMs } = this;
    return { epoch, turn: 1, committedLsn: durableLsn, activeLsn: durableLsn, mayBeReplaced, receipts, confirmedMs };
  }

  /** Advances the clocks. The sender observes the log before and after. */
  pass(ms: number): void {
    this.sender.note(this.#role);
    this.monotonicMs += ms;
    this.wallMs += ms;
    this.sender.note(this.#role);
  }

  /** Advances the clocks by `ms`, and runs the archiving work that is due. */
  async archive(ms = archiveLimits.turnMs): Promise<void> {
    await this.files.commitMounted(this.store);
    this.pass(ms);
    await this.sender.step();
    await this.keeper.step();
  }

  /** In the order of their names. */
  names(kind: 'log' | 'bases' | 'chunks'): string[] {
    return [...this.bucket.objects.keys()].filter((name) => name.includes(`/${kind}/`)).sort();
  }

  async fromArchive(order: Partial<ArchiveAssembly> = {}) {
    const to = join(this.root, `restored-${++this.#restores}`);
    const usual = { storageGroup: 'g', signature: this.files.signature, acceptsLess: false, bodies: 'all' } as const;
    const copy = await assembleFromArchive(this.history, { ...usual, to, onProgress: () => undefined, ...order });
    return { ...copy, to, digest: checkedDigest(to).sha256 };
  }
}
