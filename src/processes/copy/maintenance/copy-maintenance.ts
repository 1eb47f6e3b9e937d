/**
 * The maintenance of a running copy: the daily scrub and defragmentation, repairs, and the comparison of idle copies.
 * Each long job runs in a thread of its own.
 */

import type { CopyComparison, CopyMaintenanceReport } from '../../../admin/context.ts';
import type { Pacer } from '../../../base/async/turns.ts';
import type { Cancel } from '../../../base/clock.ts';
import { messageOf } from '../../../base/problem.ts';
import type { Channel } from '../../../base/wire/network.ts';
import { DATABASE_NAME } from '../../../platform/disk/database/seed-files.ts';
import { type CopyDigest, differentFolders } from '../../../store/maintenance/copy-digest.ts';
import type { OnlineDefragmentation } from '../../../store/maintenance/defragment-online.ts';
import type { BodySizes } from '../../../store/maintenance/describe-copy.ts';
import { describeFinding, type Finding } from '../../../store/maintenance/finding.ts';
import { NOTE, type ScrubPass } from '../../../store/maintenance/scrub.ts';
import { RepairClient, serveRepair } from './body-repair.ts';
import { CopyDefragmentation } from './copy-defragmentation.ts';
import { MaintenanceJobs } from './maintenance-jobs.ts';
import { type MaintenanceLimits, maintenanceLimits } from './maintenance-limits.ts';
import { PartRepair, type PartRepairOptions } from './part-repair.ts';

export interface CopyMaintenanceOptions extends Omit<PartRepairOptions, 'onDiskRefuses' | 'retryMs' | 'maxDamages'> {
  /** The defragmentation's share of the serving thread. */
  readonly pacer: Pacer;
  /** The last record of the log, and whether this copy is the one that serves. */
  readonly state: () => { readonly endLsn: number; readonly isActive: boolean };
  /** Called if the scrub finds the database damaged, or a repair cannot be written to a pack. */
  readonly onDatabaseDamaged?: (what: string) => void;
  readonly limits?: Partial<MaintenanceLimits>;
}

export class CopyMaintenance {
  readonly #options: CopyMaintenanceOptions;
  readonly #limits: MaintenanceLimits;
  readonly #client: RepairClient;
  readonly #jobs: MaintenanceJobs;
  readonly #defragmentation: CopyDefragmentation;
  readonly #mending: PartRepair;
  /** Damage that only a reseed of the copy can repair. */
  #otherDamage: readonly string[] = [];
  #lastScrubMs: number | null = null;
  #comparisons: readonly CopyComparison[] = [];
  #digest: Promise<CopyDigest> | undefined;
  #measurement: Promise<BodySizes> | undefined;
  #digestLsn = -1;
  #comparedLsn = -1;
  #seenLsn = -1;
  #isStopped = false;
  readonly #timers = new Map<string, Cancel>();

  constructor(options: CopyMaintenanceOptions) {
    this.#options = options;
    this.#limits = { ...maintenanceLimits, ...options.limits };
    this.#client = new RepairClient(options);
    this.#jobs = new MaintenanceJobs(options.root);
    this.#mending = new PartRepair({
      ...options,
      retryMs: this.#limits.repairRetryMs,
      maxDamages: this.#limits.maxDamages,
      onDiskRefuses: (what) => options.onDatabaseDamaged?.(what),
    });
    this.#defragmentation = new CopyDefragmentation({ ...options, jobs: this.#jobs });
  }

  start(): void {
    this.#plan('scrub', this.#limits.firstScrubMs, () => this.#scrubAndPlan());
    this.#plan('compare', this.#limits.compareIntervalMs, () => this.#compareAndPlan());
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#defragmentation.stop();
    this.#mending.stop();
    for (const cancel of this.#timers.values()) cancel();
    await this.#jobs.stop();
  }

  report(): CopyMaintenanceReport {
    const { wipeFailure } = this.#defragmentation;
    return {
      damage: [...this.#otherDamage, ...this.#mending.damage].slice(0, this.#limits.maxFindings),
      repairedBodies: this.#mending.repairedBodies,
      lastScrubMs: this.#lastScrubMs,
      comparisons: this.#comparisons,
      defragmentation: this.#defragmentation.report(),
      ...(wipeFailure !== undefined && { wipeFailure }),
    };
  }

  /** Serves another copy that requests a body, a log file or a digest. */
  accept(channel: Channel): void {
    serveRepair(channel, this.#options.clock, this.#options.root, () => this.digest());
  }

  // ── scrub ────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Runs one pass now. Problem('MaintenanceFailed') */
  async scrub(): Promise<ScrubPass> {
    const { clock, logger } = this.#options;
    const pass = await this.#jobs.run({ job: 'scrub', bytesPerSecond: this.#limits.scrubBytesPerSecond });
    this.#lastScrubMs = clock.wallMs();
    // Drop the cached digest, so that the next comparison finds rows that were corrupted while the copy was idle.
    this.#digest = undefined;
    this.#comparedLsn = -1;
    for (const finding of pass.findings) logger.error({ ...finding }, 'the scrub found damage');
    this.#otherDamage = pass.findings.filter((finding) => !this.#mend(finding)).map(describeFinding);
    const inDatabase = pass.findings.find(({ file }) => file === DATABASE_NAME);
    if (inDatabase !== undefined) this.#options.onDatabaseDamaged?.(describeFinding(inDatabase));
    logger.info({ ...pass, findings: pass.findings.length }, 'the scrub has passed');
    return pass;
  }

  async #scrubAndPlan(): Promise<void> {
    await this.#quietly('scrub', () => this.scrub());
    await this.#quietly('defragmentation', () => this.defragment(() => undefined));
    this.#plan('scrub', this.#limits.scrubIntervalMs, () => this.#scrubAndPlan());
  }

  /** Called after the database was rebuilt. Earlier findings no longer apply, and a new scrub checks its state. */
  partRepaired(): void {
    this.#otherDamage = [];
    void this.#quietly('scrub', () => this.scrub());
  }

  /**
   * Runs a defragmentation now, without blocking other work.
   * Problem('AlreadyRunning' | 'DiskFull' | 'MaintenanceFailed' | ...)
   */
  defragment(onProgress: (line: string) => void, compress = false): Promise<OnlineDefragmentation> {
    return this.#defragmentation.run(onProgress, compress);
  }

  /** Starts removing erased mail from the packs, in the background. */
  wipePacks(): void {
    void this.#defragmentation.wipe();
  }

  /** Measures the bodies as of the last commit. Concurrent requests share one thread. Problem('MaintenanceFailed') */
  measure(): Promise<BodySizes> {
    this.#measurement ??= this.#jobs.run({ job: 'measurement' }).finally(() => {
      this.#measurement = undefined;
    });
    return this.#measurement;
  }

  // ── repair ───────────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Reports a damaged body that a read or the scrub has found. It is repaired in the background, as soon as another
   * copy is reachable.
   */
  bodyDamaged(bodyId: number, what = `message body ${bodyId}: a read found it damaged`): void {
    this.#mending.body(bodyId, what);
  }

  /** Reports a damaged log file that was found while reading it for another copy or for a backup. */
  logFileDamaged(generation: number, what: string): void {
    this.#mending.logFile(generation, what);
  }

  /** Queues the repair of a damaged body, log file or state file. Returns false for any other damage. */
  #mend(finding: Finding): boolean {
    const what = describeFinding(finding);
    if (finding.bodyId !== undefined) this.#mending.body(finding.bodyId, what);
    else if (finding.generation !== undefined) this.#mending.logFile(finding.generation, what);
    else if (NOTE.test(finding.file)) this.#mending.note(finding.file, what);
    else return false;
    return true;
  }

  // ── comparison ───────────────────────────────────────────────────────────────────────────────────────────────────

  /** The digest of the last commit. It is computed once for each LSN. */
  async digest(): Promise<CopyDigest> {
    const { endLsn } = this.#options.state();
    if (this.#digest === undefined || this.#digestLsn !== endLsn) {
      this.#digestLsn = endLsn;
      this.#digest = this.#jobs.run({ job: 'digest' });
      this.#digest.catch(() => {
        this.#digest = undefined;
      });
    }
    const digest = await this.#digest;
    // The database commits slightly later than the log, so the digest of an older commit is not cached.
    if (digest.lsn !== this.#digestLsn) this.#digest = undefined;
    return digest;
  }

  async compare(): Promise<readonly CopyComparison[]> {
    const { copies, logger } = this.#options;
    const here = await this.digest();
    const comparisons = await Promise.all(copies.others.map((copy) => this.#compareWith(copy, here)));
    for (const each of comparisons) {
      if (each.result === 'Different') logger.error({ ...each }, 'the copies differ');
    }
    this.#comparisons = comparisons;
    return comparisons;
  }

  async #compareWith(host: string, here: CopyDigest): Promise<CopyComparison> {
    const unknown = { host, lsn: here.lsn, otherLsn: 0, result: 'NotComparable', differentFolders: [] } as const;
    try {
      const there = await this.#client.digest(host);
      if (there.lsn !== here.lsn) {
        return { ...unknown, otherLsn: there.lsn, reason: 'the copies are not at the same record' };
      }
      const folders = differentFolders(here, there);
      const result = here.whole === there.whole ? 'Equal' : 'Different';
      return { ...unknown, otherLsn: there.lsn, result, differentFolders: folders, reason: null };
    } catch (error) {
      return { ...unknown, reason: messageOf(error) };
    }
  }

  /**
   * Compares only on the active copy, only if nothing was logged since the last check, and once for each end of the
   * log.
   */
  async #compareAndPlan(): Promise<void> {
    const { endLsn, isActive } = this.#options.state();
    const isIdle = endLsn === this.#seenLsn;
    this.#seenLsn = endLsn;
    if (isActive && isIdle && this.#comparedLsn !== endLsn) {
      await this.#quietly('comparison', async () => {
        const comparisons = await this.compare();
        if (comparisons.every(({ result }) => result !== 'NotComparable')) this.#comparedLsn = endLsn;
      });
    }
    this.#plan('compare', this.#limits.compareIntervalMs, () => this.#compareAndPlan());
  }

  // ── jobs ─────────────────────────────────────────────────────────────────────────────────────────────────────────

  #plan(name: string, delayMs: number, step: () => Promise<void>): void {
    if (this.#isStopped) return;
    this.#timers.set(
      name,
      this.#options.clock.after(delayMs, () => void step()),
    );
  }

  /** A failed maintenance step is logged and retried later. The copy keeps serving. */
  async #quietly(name: string, step: () => Promise<unknown>): Promise<void> {
    try {
      await step();
    } catch (error) {
      if (!this.#isStopped) this.#options.logger.warn({ reason: messageOf(error) }, `the ${name} failed`);
    }
  }
}
