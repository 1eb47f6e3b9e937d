/** A lone copy with an archive in memory. The story says when time passes and when sender and keeper take a step. */
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { SeededRandom } from '../../base/random.ts';
import { yieldTurn } from '../../host/process/machine.ts';
import { Archive } from '../../replication/archive/archive.ts';
import type { ArchiveSetup } from '../../replication/archive/archive-facts.ts';
import { ArchiveKeeper } from '../../replication/archive/archive-keeper.ts';
import type { CopyRole } from '../../replication/archive/archived-copy.ts';
import { archiveLimits } from '../../replication/archive/limits.ts';
import { LogSender } from '../../replication/archive/log-sender.ts';
import { streamOf } from '../../replication/archive/stream.ts';
import { MemoryStore } from '../../replication/archive/testing/memory-store.ts';
import { PIECE_SIZES } from '../../store/limits.ts';
import { drillArchive } from '../restore/archive-drill.ts';
import { type ArchiveAssembly, assembleFromArchive } from '../restore/assemble-from-archive.ts';
import { checkedDigest } from '../restore/replay-copy.ts';
import { LoneCopy } from './lone-copy.ts';

export const DAY_MS = 24 * 3_600_000;
const CHUNK_BYTES = 8 * 1024;

export class CopyWithArchive extends LoneCopy {
  monotonicMs = 0;
  readonly #clock = { ...this.clock, monotonicMs: () => this.monotonicMs };
  readonly bucket = new MemoryStore(this.#clock);
  readonly history = new Archive({ store: this.bucket, key: Buffer.alloc(32, 1), random: new SeededRandom(1) });
  sender!: LogSender;
  keeper!: ArchiveKeeper;
  #restores = 0;

  /** With a mailbox, and nothing sent yet. */
  static async started(context: TestContext): Promise<CopyWithArchive> {
    const copy = new CopyWithArchive(context);
    copy.formatLevel = 4;
    await copy.start();
    await copy.restartArchiving();
    return copy;
  }

  /** As in a new process: all that it knows of the archive is forgotten. */
  async restartArchiving(): Promise<void> {
    const { files, history, root } = this;
    const { signature } = files;
    const limits = { ...archiveLimits, chunkBytes: CHUNK_BYTES, batchBytes: 32 * 1024 };
    const sending = {
      storageGroup: 'g',
      files,
      role: () => this.#role,
      clock: this.#clock,
      logger: silentLogger,
      yieldTurn,
    };
    const parts = { ...sending, ...PIECE_SIZES, signature, limits, stream: await streamOf(history, signature) };
    const setup: ArchiveSetup = {
      history: 'h',
      open: () => history,
      keepMs: 14 * DAY_MS,
      drill: (_, onProgress) => drillArchive(history, { signature, root: join(root, 'copy'), onProgress }),
    };
    this.sender = new LogSender(parts, () => this.keeper.hurry());
    this.keeper = new ArchiveKeeper(parts, setup, this.sender, files.log.epoch);
  }

  get #role(): CopyRole {
    const { durableLsn, epoch } = this.files.log;
    return { epoch, turn: 1, committedLsn: durableLsn, activeLsn: durableLsn };
  }

  /** The sender sees the log before and after. */
  pass(ms: number): void {
    this.sender.note(this.#role);
    this.monotonicMs += ms;
    this.wallMs += ms;
    this.sender.note(this.#role);
  }

  /** After `ms`, all that is due is done. */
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
