/**
 * The receiving end of a seed. It requests the data chunk by chunk, no faster than it can write them or than the rate
 * limit allows. It verifies each block against the source's checksum before writing it, reads everything back, and only
 * then replaces the old files.
 *
 *   manifest? -> (sums? -> read? read? ...) for each file -> read back -> exchanged -> follow from the manifest's LSN
 *
 * A broken connection loses only the chunks in flight. The next attempt recognises the staged blocks by their checksums
 * (seed-staging.ts).
 */

import { mebibytes } from '../../base/byte-progress.ts';
import { ByteWriter } from '../../base/bytes.ts';
import { sleep } from '../../base/clock.ts';
import { isProblem, Problem, temporaryProblem } from '../../base/problem.ts';
import { DAY_MS, MINUTE_MS } from '../../base/units.ts';
import type { Network } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import type { Disk } from '../../log/disk.ts';
import type { CopyOptions } from '../copy-options.ts';
import { replicationLimits } from '../limits.ts';
import { overlapped } from '../overlapped.ts';
import type { Introduction } from '../protocol.ts';
import type { Gathering } from './seed-gathering.ts';
import {
  MANIFEST,
  parseManifest,
  READ,
  SEED_BLOCK_BYTES,
  SEED_SERVICE,
  type SeedFile,
  type SeedManifest,
  SUM_BYTES,
  SUMS,
  sumsOf,
  WAITING,
} from './seed-manifest.ts';
import { SeedProgress, type SeedReport } from './seed-progress.ts';
import { type FileRange, type OldLog, SEEDING, SeedStaging, windowsOf } from './seed-staging.ts';

export interface SeedOptions extends Pick<CopyOptions, 'storageGroup' | 'clock'> {
  readonly endpoint: string;
  /** If the administrator has chosen a cluster network, this is a `Network` that is restricted to it. */
  readonly network: Network;
  /** The disk of the copy to be reseeded, which must be closed. */
  readonly disk: Disk;
  /** The free space on the disk; undefined if it is unknown. */
  readonly freeBytes?: () => Promise<number> | undefined;
  /** The rate limit; null for none. */
  readonly maxBytesPerSecond: number | null;
  /** Decides what happens to the copy's old log. Called just before the files are swapped. */
  readonly oldLog: (manifest: SeedManifest) => Promise<OldLog>;
  readonly onProgress: (line: string) => void;
  /** The reason for an automatic seed, as text for the administrator. */
  readonly reason?: string;
  readonly introduction?: Introduction;
  /** Stages blocks from another place first, such as the archive. */
  readonly gather?: ((gathering: Gathering) => Promise<void>) | undefined;
}

interface WantedRange extends FileRange {
  readonly name: string;
  readonly sums: Buffer;
}

/** A minute for each chunk that may be queued before the response. */
const ASK_TIMEOUT_MS = replicationLimits.seedChunksAtOnce * MINUTE_MS;
/** Long, because taking the snapshot copies the database file, and other seeds may be queued before this one. */
const MANIFEST_TIMEOUT_MS = DAY_MS;

export class SeedFetch {
  readonly #options: SeedOptions;
  readonly #place: SeedStaging;
  readonly #progress: SeedProgress;
  #isStopped = false;
  #stopAttempt: () => void = () => undefined;
  /** When the next piece may be asked for. */
  #nextMs = 0;

  constructor(options: SeedOptions) {
    this.#options = options;
    this.#place = new SeedStaging(options.disk);
    this.#progress = new SeedProgress(options.clock, options.onProgress, options.reason ?? null);
  }

  get report(): SeedReport {
    return this.#progress.report;
  }

  /** Makes `run` reject soon. The data received so far is kept. */
  stop(): void {
    this.#isStopped = true;
    this.#stopAttempt();
  }

  /** Resolves when the seed is in place. Problem('Unreachable' | 'SeedDamaged' | …): nothing was replaced. */
  async run(): Promise<void> {
    for (let failures = 0; ;) {
      const before = this.report.fetchedBytes;
      try {
        return await this.#attempt();
      } catch (error) {
        failures = this.report.fetchedBytes > before ? 1 : failures + 1;
        const mayGoOn = isProblem(error) && error.temporary && failures < replicationLimits.seedAttempts;
        if (!mayGoOn || this.#isStopped) throw error;
        this.#options.onProgress(`interrupted: ${error.message}`);
        await sleep(this.#options.clock, replicationLimits.seedRetryMs);
      }
    }
  }

  async #attempt(): Promise<void> {
    const { introduction = {}, endpoint, network, clock, storageGroup, onProgress } = this.#options;
    const channel = await network.connect(endpoint, replicationLimits.connectTimeoutMs);
    const onWaiting = (body: Buffer): void => onProgress(`waiting: ${body.toString('utf8')}`);
    const rpc = new Rpc(channel, { clock, notices: { [WAITING]: onWaiting } });
    this.#stopAttempt = () => channel.close('the seed is stopped');
    channel.send(Buffer.from(JSON.stringify({ service: SEED_SERVICE, storageGroup, ...introduction })));
    try {
      onProgress('taking a snapshot of the active copy');
      const response = await rpc.ask(MANIFEST, Buffer.alloc(0), MANIFEST_TIMEOUT_MS);
      const manifest = parseManifest(response.toString('utf8'));
      await this.#place.begin(manifest);
      await this.#checkRoom(manifest);
      await this.#gather(manifest);
      this.#progress.begin(manifest.files.reduce((sum, file) => sum + file.sizeBytes, 0));
      await this.#fetchFiles(rpc, manifest.files);
      await this.#install(manifest);
    } finally {
      channel.close('done');
    }
  }

  async #gather({ signature, files }: SeedManifest): Promise<void> {
    const { gather } = this.#options;
    if (gather === undefined) return;
    const lacking: SeedFile[] = [];
    for (const file of files) if ((await this.#place.lackingBytes([file])) === file.sizeBytes) lacking.push(file);
    await gather({ signature, folder: SEEDING, files: lacking, checkStopped: () => this.#checkStopped() });
  }

  /**
   * Old and new files must both fit, since the old ones stay until the end. A full disk would also fail this host's
   * vote.
   */
  async #checkRoom({ files }: SeedManifest): Promise<void> {
    const { leastFreeBytes } = replicationLimits;
    const freeBytes = (await this.#options.freeBytes?.()) ?? Number.POSITIVE_INFINITY;
    const neededBytes = await this.#place.lackingBytes(files);
    if (neededBytes + leastFreeBytes <= freeBytes) return;
    throw new Problem(
      'DiskFull',
      `Cannot seed this copy: it needs ${mebibytes(neededBytes)} MiB beside its old files, plus a reserve of ` +
        `${mebibytes(leastFreeBytes)} MiB, and the disk has ${mebibytes(freeBytes)} MiB free. Make room on it.`,
    );
  }

  async #install(manifest: SeedManifest): Promise<void> {
    const { onProgress, oldLog } = this.#options;
    onProgress(`${mebibytes(this.report.fetchedBytes)} MiB came over the network; reading everything back`);
    await this.#place.verify(manifest.files, () => this.#checkStopped());
    onProgress('putting the seed in place');
    const decided = await oldLog(manifest);
    const aside = await this.#place.install(manifest, decided);
    if (aside === undefined) return;
    onProgress(
      `quarantined, because the active copy does not have their records: ${decided.surplus.join(', ')} in ${aside}`,
    );
  }

  /** Writes one chunk at a time. A file is synced while the next one is fetched. */
  async #fetchFiles(rpc: Rpc, files: readonly SeedFile[]): Promise<void> {
    const { seedChunksAtOnce } = replicationLimits;
    const fetch = async (range: WantedRange) => ({ ...range, bytes: await this.#fetchRange(rpc, range) });
    let finished = Promise.resolve();
    try {
      for (const file of files) {
        for await (const { position, length, bytes } of overlapped(this.#wanted(rpc, file), seedChunksAtOnce, fetch)) {
          await this.#place.write(file.name, position, bytes);
          rpc.giveBack(bytes);
          this.#progress.add(length, length);
        }
        await finished;
        finished = this.#place.finish(file);
        finished.catch(() => undefined); // awaited below, or after the next file
      }
      await finished;
    } finally {
      await Promise.allSettled([finished]);
    }
  }

  /** Yields the missing ranges, within the rate limit. The source computes the next checksums meanwhile. */
  async *#wanted(rpc: Rpc, { name, sizeBytes }: SeedFile): AsyncGenerator<WantedRange> {
    const withSums = async ({ position, length }: FileRange) => {
      return { position, length, sums: await rpc.ask(SUMS, question(name, position, length), ASK_TIMEOUT_MS) };
    };
    for await (const { position, length, sums } of overlapped(windowsOf(sizeBytes), 2, withSums)) {
      const ranges = await this.#place.missing(name, position, length, sums);
      this.#progress.add(length - ranges.reduce((sum, range) => sum + range.length, 0), 0);
      for (const range of ranges) {
        await this.#throttle(range.length);
        const start = range.position - position;
        yield { ...range, name, sums: sums.subarray(sumAt(start), sumAt(start + range.length)) };
      }
      this.#checkStopped();
    }
  }

  async #fetchRange(rpc: Rpc, { name, position, length, sums }: WantedRange): Promise<Buffer> {
    const bytes = await rpc.ask(READ, question(name, position, length), ASK_TIMEOUT_MS);
    if (bytes.length === length && sumsOf(bytes).equals(sums)) return bytes;
    throw temporaryProblem(
      'SeedDamaged',
      `Cannot seed this copy: ${name} arrived damaged at byte ${position}. Try again.`,
    );
  }

  async #throttle(bytes: number): Promise<void> {
    const { maxBytesPerSecond, clock } = this.#options;
    if (maxBytesPerSecond === null) return;
    const nowMs = clock.monotonicMs();
    if (this.#nextMs > nowMs) await sleep(clock, this.#nextMs - nowMs);
    this.#checkStopped();
    this.#nextMs = Math.max(nowMs, this.#nextMs) + (bytes * 1000) / maxBytesPerSecond;
  }

  #checkStopped(): void {
    if (this.#isStopped) {
      throw new Problem(
        'SeedStopped',
        'Cannot seed this copy: it is being stopped. Run the command again; it resumes where it stopped.',
      );
    }
  }
}

function sumAt(position: number): number {
  return Math.ceil(position / SEED_BLOCK_BYTES) * SUM_BYTES;
}

function question(name: string, position: number, length: number): Buffer {
  return Buffer.from(new ByteWriter().string(name).u64(position).u32(length).finish());
}
