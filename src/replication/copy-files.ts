/**
 * What one copy has on its disk: the log, the database, the packs and the highest epoch it has seen, kept in step with
 * each other. The log is the truth; the database is built from it and never holds a record that is not committed.
 *
 * To cut off a tail the log is closed for a while, for seconds on a slow disk. Applying, committing, truncating,
 * cutting and closing therefore take turns: nobody finds the log closed by somebody else's work.
 */

import { assert, present } from '../base/assert.ts';
import { Mutex } from '../base/async/mutex.ts';
import { formatLsn } from '../base/lsn.ts';
import { temporaryProblem } from '../base/problem.ts';
import type { LogDevice } from '../log/disk.ts';
import { removeEmptyLog } from '../log/divergence.ts';
import { LOG_FOLDER } from '../log/folder.ts';
import { readFrame } from '../log/record.ts';
import { TransactionLog } from '../log/transaction-log.ts';
import { Packs } from '../store/bodies/packs.ts';
import { WAL_RESTART } from '../store/commit.ts';
import { Database } from '../store/database/database.ts';
import type { ContentIndex } from '../store/index/content-index.ts';
import { type RecordFormats, recordFormats } from '../store/record-formats.ts';
import { Replayer } from '../store/replay.ts';
import type { StorageGroup } from '../store/storage-group.ts';
import { BackupNote } from './backup/backup-note.ts';
import type { CopyOptions } from './copy-options.ts';
import { putTailAside, QUARANTINE, type Tail } from './divergent-tails.ts';
import { EpochFile } from './epoch-file.ts';
import { checkIsKnown } from './format-gate.ts';
import { replicationLimits } from './limits.ts';
import { openUpToDamage } from './maintenance/damaged-rest.ts';
import { DatabaseCheckpoints } from './maintenance/database-checkpoints.ts';
import { LackNote } from './maintenance/lack-note.ts';
import { countUnneeded, type LogNeed } from './maintenance/log-keeping.ts';
import { databaseAhead, databaseIsAhead, decideContinuation, type SharedEnd } from './passive/continuation.ts';
import { PendingRecords } from './passive/pending-records.ts';
import { ReplaySlice } from './passive/replay-slice.ts';
import { splitFrames } from './passive/split-frames.ts';
import type { SeedSnapshot } from './seeding/seed-manifest.ts';
import { finishSeed } from './seeding/seed-place.ts';
import { seededSignature } from './seeding/seeded-note.ts';

type SharedOptions =
  | 'circularLogging'
  | 'fileSizeBytes'
  | 'logBounds'
  | 'storage'
  | 'clock'
  | 'random'
  | 'logger'
  | 'yieldTurn'
  | 'onUnreadableFile';

export interface CopyFilesOptions extends Pick<CopyOptions, SharedOptions> {
  /** Absent: what this version knows. */
  readonly formats?: RecordFormats;
  /** The last LSN that may have been answered; 0 while this copy is not active. */
  readonly committedLsn: () => number;
  readonly onDatabaseUnreadable?: (what: string) => void;
  readonly onLogFailed?: (failure: Error) => void;
  /** Records that the active copy does not have are in quarantine now. */
  readonly onPutAside?: () => void;
}

type TailPlace = Pick<Tail, 'folder' | 'returns' | 'fork' | 'forkUids'>;

export interface Store {
  readonly database: Database;
  readonly packs: Packs;
  readonly contentIndex?: ContentIndex | undefined;
}

export class CopyFiles {
  readonly epochs: EpochFile;
  readonly backups: BackupNote;
  /** May change while the copy lives. */
  circularLogging: boolean;
  readonly #options: CopyFilesOptions;
  #log: TransactionLog | undefined;
  #device: LogDevice | undefined;
  #store: Store | undefined;
  /** Of a passive copy; an active one's database is written by its mounted storage group. */
  #storeSignature: Buffer | undefined;
  #replayer: Replayer | undefined;
  readonly #lack: LackNote;
  readonly #pending = new PendingRecords();
  #appliedGeneration = 0;
  #unreadUpToLsn = 0;
  readonly #checkpoints: DatabaseCheckpoints;
  readonly #mutex = new Mutex();

  constructor(options: CopyFilesOptions) {
    this.#options = options;
    this.#lack = new LackNote(options.storage.disk);
    this.epochs = new EpochFile(options.storage.disk);
    this.backups = new BackupNote(options.storage.disk);
    this.circularLogging = options.circularLogging;
    const checkpoint = () => options.storage.checkpointDatabase(WAL_RESTART);
    this.#checkpoints = new DatabaseCheckpoints(checkpoint, () => this.committedLsn);
  }

  /** Where the database file stands even after a loss of power. */
  get checkpointedLsn(): number {
    return this.#checkpoints.lsn;
  }

  /** Problem('LogDamaged' | 'LogFormat' | 'DatabaseUnusable' | ...): this copy cannot be used as it is. */
  async open(): Promise<void> {
    const { storage } = this.#options;
    await finishSeed(storage.disk);
    await storage.prepare();
    await storage.disk.makeFolder(LOG_FOLDER);
    // A file that a killed process put in place and did not live to sync is read, and a loss of power may take it back.
    await storage.disk.syncFolder('');
    await this.epochs.load();
    await this.backups.load();
    await this.#openLogOrRest();
    await this.#lack.load();
    this.#openStore(this.log.signature ?? (await seededSignature(storage.disk)));
    await this.#checkWhatIsToReplay();
    this.#checkDatabase();
  }

  /** Of the old files it checks those that the database has to replay, where that is open. */
  async #openLog(): Promise<void> {
    const { storage, clock: namingClock, onLogFailed: onFailed, logBounds } = this.#options;
    this.#device = storage.openDevice();
    const checks = {
      newestFiles: logBounds?.checkedLogFiles ?? replicationLimits.checkedLogFiles,
      fromLsn: this.#store?.database.committedLsn ?? Number.POSITIVE_INFINITY,
    };
    const place = { disk: storage.disk, device: this.#device, folder: LOG_FOLDER, checks };
    const opened = await TransactionLog.open({ ...this.#options, ...place, ifMissing: 'empty', namingClock, onFailed });
    this.#log = opened.log;
    this.#unreadUpToLsn = opened.recovered.unreadUpToLsn;
    this.#appliedGeneration = this.#log.generation;
  }

  #openLogOrRest(): Promise<void> {
    const { storage, logger } = this.#options;
    const place = { disk: storage.disk, folder: LOG_FOLDER, lack: this.#lack, logger };
    return openUpToDamage({ ...place, open: () => this.#openLog(), close: () => this.#closeLog() });
  }

  /** Only the log says which database is its own, so how far back that stands is known when the log is open already. */
  async #checkWhatIsToReplay(): Promise<void> {
    if (this.#unreadUpToLsn === 0 || this.committedLsn > this.#unreadUpToLsn) return;
    try {
      await this.#closeLog();
      await this.#openLogOrRest();
    } catch (error) {
      await this.#close();
      throw error;
    }
  }

  /** The database belongs to a stream, so it begins when the stream is known. */
  #openStore(signature: Buffer | undefined): void {
    if (this.#store !== undefined || signature === undefined) return;
    const { storage, onDatabaseUnreadable: onUnreadable } = this.#options;
    const packs = new Packs(storage.openPacks());
    const options = { path: storage.databasePath, signature, onUnreadable };
    const database = storage.openDatabase?.(signature) ?? new Database(options);
    this.#store = { database, packs, contentIndex: storage.contentIndex };
    this.#storeSignature = signature;
    storage.contentIndex?.open(signature);
    this.#replayer = new Replayer(this.#store);
  }

  /** A database that is ahead of its log would serve what no log can prove. */
  #checkDatabase(): void {
    const { endLsn, generation } = this.log;
    if (generation > 0 && this.appliedLsn > endLsn && !this.#lack.isThere) throw databaseAhead(this.appliedLsn, endLsn);
  }

  close(): Promise<void> {
    return this.takeTurn(() => this.#close());
  }

  /** Nobody else works on these files meanwhile: none is deleted, cut off or closed. */
  takeTurn<T>(work: () => T | Promise<T>): Promise<T> {
    return this.#mutex.run(work);
  }

  async #close(): Promise<void> {
    await this.#options.storage.contentIndex?.close();
    this.#store?.database.close();
    this.#store?.packs.close();
    this.#store = undefined;
    this.#replayer = undefined;
    await this.#closeLog();
  }

  async #closeLog(): Promise<void> {
    await this.#log?.close();
    this.#log = undefined;
    await this.#device?.close();
    this.#device = undefined;
  }

  get log(): TransactionLog {
    return present(this.#log, 'The copy is open');
  }

  get isOpen(): boolean {
    return this.#log !== undefined;
  }

  /**
   * Whether this copy could lead, as far as it can know: a log without a database is damage, no log at all is a copy
   * that is new. Whether a new one may lead is for the register, which knows where the log ended.
   */
  get isComplete(): boolean {
    return this.isOpen && this.lacksRecords === this.isRestored && (this.#store !== undefined || this.generation === 0);
  }

  /** Creation time of the log file that records go to; null without one. */
  get fileCreatedMs(): number | null {
    return this.#log?.fileCreatedMs ?? null;
  }

  /** A snapshot of an active copy for another one's seed. */
  takeSnapshot(): Promise<SeedSnapshot> {
    const { packs } = present(this.#store, 'A copy with a log has a database');
    return this.#options.storage.takeSnapshot(packs, this.signature);
  }

  /** Of the log stream. A copy that was just seeded has no log yet, and its database knows the stream. */
  get signature(): string {
    return (this.#log?.signature ?? (this.#store && this.#storeSignature))?.toString('hex') ?? '';
  }

  get endLsn(): number {
    return this.#log?.endLsn ?? 0;
  }

  get durableLsn(): number {
    return this.#log?.durableLsn ?? 0;
  }

  get generation(): number {
    return this.#log?.generation ?? 0;
  }

  get appliedLsn(): number {
    return this.#store?.database.appliedLsn ?? 0;
  }

  /** Records that this copy once had were damaged: until an active copy has sent them again, it must not lead. */
  get lacksRecords(): boolean {
    return this.#lack.isThere;
  }

  /** It comes from a backup: whole, but only an administrator may let it lead. */
  get isRestored(): boolean {
    return this.#lack.isRestored;
  }

  rewriteLackNote(): Promise<void> {
    return this.#lack.rewrite(this.isRestored ? this.endLsn : 0);
  }

  /** Everything that was ever committed is here again. */
  recordsAreBack(): Promise<void> {
    return this.#lack.remove();
  }

  /** Where the database was last committed. */
  get committedLsn(): number {
    return this.#store?.database.committedLsn ?? 0;
  }

  get appliedGeneration(): number {
    return this.appliedLsn >= this.endLsn ? this.generation : this.#appliedGeneration;
  }

  get epochSeen(): number {
    return Math.max(this.epochs.floor, this.#log?.epoch ?? 0);
  }

  /** Hands the database over to a mounted storage group, until `returnToCommitted`. */
  mount(): Store {
    this.#replayer = undefined;
    return this.openStore;
  }

  get openStore(): Store {
    return present(this.#store, 'A copy with a log has a database');
  }

  #passive(): Replayer {
    return present(this.#replayer, 'Records are replayed on a passive copy with a database');
  }

  // ── following ────────────────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Makes the log end at `commonLsn`; what lies behind goes to quarantine. An open file without records goes with it:
   * the active copy's file of that generation may have another header.
   */
  async continueFrom({ commonLsn, chain, isSetBack }: SharedEnd, epoch: number): Promise<void> {
    if (this.log.generation > 0) await this.log.durable(this.log.endLsn);
    const tail = { folder: `${QUARANTINE}/before-epoch-${epoch}`, returns: !isSetBack };
    await this.takeTurn(() => this.#continueFrom(commonLsn, chain, tail));
  }

  /** Of a copy that follows nobody: what stands behind `lsn` goes to quarantine. */
  endAt(lsn: number, tail: TailPlace): Promise<void> {
    return this.takeTurn(() => this.#cutLog(lsn, tail));
  }

  async #continueFrom(commonLsn: number, chain: number, tail: TailPlace): Promise<void> {
    const place = await this.log.reader.find(commonLsn);
    const { generation, endLsn, appliedLsn } = this;
    const hasRecords = this.log.epochEnds.length > 0;
    const continuation = decideContinuation({ commonLsn, chain, generation, hasRecords, endLsn, appliedLsn, place });
    if (continuation === 'as-it-is') return;
    if (continuation === 'cut') return this.#cutLog(commonLsn, tail);
    if (continuation === 'empty') await this.#forgetEmptyLog();
    await this.#lack.write(commonLsn, 'its log is new');
  }

  async #forgetEmptyLog(): Promise<void> {
    const { storage, logger } = this.#options;
    // The database of a seed stays open: it says from where the records are wanted.
    await (this.appliedLsn > 0 ? this.#closeLog() : this.#close());
    await this.#whileClosed(() => removeEmptyLog(storage.disk, LOG_FOLDER));
    logger.warn({}, 'a log without any record was removed: it begins with that of the active copy');
  }

  async #cutLog(lsn: number, place: TailPlace): Promise<void> {
    const { storage, logger } = this.#options;
    if (this.appliedLsn > lsn) this.#passive().rollback();
    if (this.appliedLsn > lsn && this.endLsn > lsn) throw databaseIsAhead(lsn);
    this.#pending.clear();
    await this.#closeLog();
    const tail = { ...place, behindLsn: lsn, isDamaged: false };
    const report = await this.#whileClosed(() => putTailAside(storage.disk, LOG_FOLDER, tail));
    logger.warn(
      { lsn: formatLsn(lsn), files: report.quarantined, quarantineFolder: report.quarantineFolder },
      'records that the active copy does not have were quarantined',
    );
    this.#options.onPutAside?.();
  }

  /** The log is open again behind it, also when `work` failed: whoever opens it finishes a cut that was decided. */
  async #whileClosed<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } finally {
      await this.#openLog();
    }
  }

  /** The first record of an epoch under which this copy is active. `applyAll` follows. */
  startEpoch(epoch: number, kind: number, payload: Buffer): void {
    this.log.startEpoch(epoch, kind, payload);
  }

  startFile(header: Buffer): void {
    this.log.startFile(header);
    this.#openStore(this.log.signature);
  }

  /** As FollowedCopy has it. Problem('LogMismatch' | 'Malformed' | 'UnknownRecordKind') */
  appendFrames(frames: Buffer, onApplied?: () => void): number {
    const { formats = recordFormats } = this.#options;
    let lsn = this.log.endLsn;
    for (const frame of splitFrames(frames)) {
      checkIsKnown(readFrame(frame).kind, formats);
      lsn = this.log.appendFrame(frame);
      this.#pending.push({ lsn, generation: this.log.generation, frame });
    }
    this.#pending.endBatch(onApplied);
    return lsn;
  }

  // ── applying ─────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Everything that the log holds. A database begins behind a first record that is durable. */
  async applyAll(): Promise<void> {
    await this.log.durable(this.log.endLsn);
    this.#openStore(this.log.signature);
    await this.applyUpTo(this.log.endLsn);
    assert(this.appliedLsn >= this.log.endLsn, 'Everything that the log holds is applied');
  }

  /** What is durable here, up to `committedLsn`, in slices that let other work through. One at a time. */
  applyUpTo(committedLsn: number): Promise<void> {
    return this.takeTurn(() => this.#apply(committedLsn));
  }

  async #apply(committedLsn: number): Promise<void> {
    if (this.#store === undefined) return;
    const limit = Math.min(committedLsn, this.log.durableLsn);
    if (this.appliedLsn >= limit) return;
    this.#pending.dropUpTo(this.appliedLsn);
    const { first } = this.#pending;
    if (first === undefined || first.lsn > this.appliedLsn + 1) await this.#applyFromLog(limit);
    await this.#applyPending(limit);
  }

  async #applyPending(limit: number): Promise<void> {
    const slice = new ReplaySlice(this.#options);
    while (this.#pending.first !== undefined && this.#pending.first.lsn <= limit) {
      this.#pending.take(
        limit,
        () => slice.isOver(),
        ({ frame, generation }) => this.#applyFrame(frame, generation),
      );
      if (slice.isOver()) await slice.rest();
    }
  }

  async #applyFromLog(limit: number): Promise<void> {
    const slice = new ReplaySlice(this.#options);
    let generation = this.#appliedGeneration;
    const { reader, firstGeneration } = this.log;
    const items = this.appliedLsn === 0 ? reader.readFile(firstGeneration) : reader.readFrom(this.appliedLsn);
    for await (const item of items) {
      if (item.type === 'file') {
        generation = item.generation;
        continue;
      }
      if (item.lsn > limit) return;
      this.#applyFrame(item.frame, generation);
      if (slice.isOver()) await slice.rest();
    }
  }

  #applyFrame(frame: Buffer, generation: number): void {
    this.#passive().apply(readFrame(frame));
    this.#appliedGeneration = generation;
  }

  // ── the database and its log ─────────────────────────────────────────────────────────────────────────────────────

  /** Of a passive copy: what it has applied is committed by the mode's rule already. */
  commitDatabase(): Promise<void> {
    return this.takeTurn(async () => {
      const replayer = this.#replayer;
      if (replayer === undefined || this.#isSettled) return;
      await replayer.commitDatabase(this.#checkpoints.due(this.generation));
      this.#store?.contentIndex?.committed();
    });
  }

  /** Everything is committed and carried over: at rest nothing is written. */
  get #isSettled(): boolean {
    return this.#store === undefined || (!this.#store.database.hasNews && this.#checkpoints.isComplete);
  }

  /** Of an active copy, whose storage group commits the database. */
  async commitMounted(store: StorageGroup): Promise<void> {
    if (this.#isSettled) return;
    const checkpoint = this.#checkpoints.due(this.generation);
    if (checkpoint !== undefined) await this.#options.storage.checkpointDatabase();
    const committedBefore = this.committedLsn;
    await store.commitDatabase(checkpoint);
    if (this.committedLsn !== committedBefore) this.#store?.contentIndex?.committed();
  }

  /** Of a passive copy: short work on its database between its records. Problem('NotPassive') */
  inTurn<T>(work: (store: Store) => T): Promise<T> {
    return this.takeTurn(() => {
      if (this.#store !== undefined && this.#replayer !== undefined) return work(this.#store);
      throw temporaryProblem('NotPassive', 'Cannot work on this copy: it is being opened or activated.');
    });
  }

  /** The database as it was last committed, replayed from there on: what was applied behind it may be withdrawn. */
  async returnToCommitted(): Promise<void> {
    await this.#mutex.idle;
    this.#pending.clear();
    // A first activation that fails leaves a log and no database yet. That would count as damage (`isComplete`).
    if (this.#store === undefined) this.#openStore(this.#log?.signature);
    else this.#replayer = new Replayer(this.#store);
  }

  /** Deletes log files that no copy will ask for again (log-keeping.ts). Returns how many. */
  truncateLog(needs: readonly LogNeed[], freeBytes: number | null = null): Promise<number> {
    return this.takeTurn(async () => {
      if (!this.isOpen) return 0;
      this.#checkpoints.isUrgent = freeBytes !== null && freeBytes < replicationLimits.roomyBytes;
      await this.log.recycle(!this.#checkpoints.isUrgent);
      const { closedFiles: files } = this.log;
      const backedUpLsn = this.backups.floor(this.circularLogging);
      const facts = { files, checkpointedLsn: this.checkpointedLsn, backedUpLsn, needs, freeBytes };
      const last = files[countUnneeded(facts, this.#options.logBounds) - 1];
      return last === undefined ? 0 : this.log.removeBelow(last.lastLsn);
    });
  }
}
