/**
 * What one copy has on its disk: the log, the database, the packs and the highest epoch it has seen, kept in step with
 * each other. The log is the truth; the database is built from it and never holds a record that is not committed.
 *
 * To cut off a tail the log is closed for a while, for seconds on a slow disk. Applying, committing, truncating,
 * cutting and closing therefore take turns: nobody finds the log closed by somebody else's work.
 */

import { assert, present } from '../base/assert.ts';
import { Mutex } from '../base/async/mutex.ts';
import { temporaryProblem } from '../base/problem.ts';
import { removeEmptyLog } from '../log/divergence.ts';
import { LOG_FOLDER } from '../log/folder.ts';
import type { TransactionLog } from '../log/transaction-log.ts';
import { Packs } from '../store/bodies/packs.ts';
import { WAL_RESTART } from '../store/commit.ts';
import { Database } from '../store/database/database.ts';
import type { ContentIndex } from '../store/index/content-index.ts';
import type { RecordFormats } from '../store/record-formats.ts';
import { Replayer } from '../store/replay.ts';
import type { StorageGroup } from '../store/storage-group.ts';
import { BackupState } from './backup/backup-state.ts';
import { CopyLog, type TailPlace } from './copy-log.ts';
import type { CopyOptions } from './copy-options.ts';
import { QUARANTINE } from './divergent-tails.ts';
import { EpochFile } from './epoch-file.ts';
import { replicationLimits } from './limits.ts';
import { DatabaseCheckpoints } from './maintenance/database-checkpoints.ts';
import { IncompleteMarker } from './maintenance/incomplete-marker.ts';
import { countUnneeded, type LogNeed } from './maintenance/log-retention.ts';
import { databaseAhead, databaseIsAhead, decideContinuation, type SharedEnd } from './passive/continuation.ts';
import { LogApplier } from './passive/log-applier.ts';
import type { SeedSnapshot } from './seeding/seed-manifest.ts';
import { finishSeed } from './seeding/seed-staging.ts';
import { seededSignature } from './seeding/seeded-marker.ts';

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

export interface Store {
  readonly database: Database;
  readonly packs: Packs;
  readonly contentIndex?: ContentIndex | undefined;
}

export class CopyFiles {
  readonly epochs: EpochFile;
  readonly backups: BackupState;
  /** May change while the copy lives. */
  circularLogging: boolean;
  readonly #options: CopyFilesOptions;
  readonly #log: CopyLog;
  readonly #applier: LogApplier;
  #store: Store | undefined;
  /** Of a passive copy; an active one's database is written by its mounted storage group. */
  #storeSignature: Buffer | undefined;
  #replayer: Replayer | undefined;
  readonly #incomplete: IncompleteMarker;
  readonly #checkpoints: DatabaseCheckpoints;
  readonly #mutex = new Mutex();

  constructor(options: CopyFilesOptions) {
    this.#options = options;
    this.#incomplete = new IncompleteMarker(options.storage.disk);
    this.#log = new CopyLog(options, {
      lack: this.#incomplete,
      replayFromLsn: () => this.#store?.database.committedLsn,
      onOpened: ({ generation }) => {
        this.#applier.generation = generation;
      },
    });
    this.#applier = new LogApplier({
      ...options,
      log: () => this.log,
      appliedLsn: () => this.appliedLsn,
      replayer: () => this.#passive(),
    });
    this.epochs = new EpochFile(options.storage.disk);
    this.backups = new BackupState(options.storage.disk);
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
    await this.#log.openUpToDamage();
    await this.#incomplete.load();
    this.#openStore(this.log.signature ?? (await seededSignature(storage.disk)));
    await this.#checkWhatIsToReplay();
    this.#checkDatabase();
  }

  /** Only the log says which database is its own, so how far back that stands is known when the log is open already. */
  async #checkWhatIsToReplay(): Promise<void> {
    if (this.#log.unreadUpToLsn === 0 || this.committedLsn > this.#log.unreadUpToLsn) return;
    try {
      await this.#log.close();
      await this.#log.openUpToDamage();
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
    if (generation > 0 && this.appliedLsn > endLsn && !this.#incomplete.isThere)
      throw databaseAhead(this.appliedLsn, endLsn);
  }

  close(): Promise<void> {
    return this.exclusive(() => this.#close());
  }

  /** Nobody else works on these files meanwhile: none is deleted, cut off or closed. */
  exclusive<T>(work: () => T | Promise<T>): Promise<T> {
    return this.#mutex.run(work);
  }

  async #close(): Promise<void> {
    await this.#options.storage.contentIndex?.close();
    this.#store?.database.close();
    this.#store?.packs.close();
    this.#store = undefined;
    this.#replayer = undefined;
    await this.#log.close();
  }

  get log(): TransactionLog {
    return present(this.#log.current, 'The copy is open');
  }

  get isOpen(): boolean {
    return this.#log.current !== undefined;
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
    return this.#log.current?.fileCreatedMs ?? null;
  }

  /** A snapshot of an active copy for another one's seed. */
  takeSnapshot(): Promise<SeedSnapshot> {
    return this.#options.storage.takeSnapshot(this.openStore.packs, this.signature);
  }

  /** Of the log stream. A copy that was just seeded has no log yet, and its database knows the stream. */
  get signature(): string {
    return (this.#log.current?.signature ?? (this.#store && this.#storeSignature))?.toString('hex') ?? '';
  }

  get endLsn(): number {
    return this.#log.current?.endLsn ?? 0;
  }

  get durableLsn(): number {
    return this.#log.current?.durableLsn ?? 0;
  }

  get generation(): number {
    return this.#log.current?.generation ?? 0;
  }

  get appliedLsn(): number {
    return this.#store?.database.appliedLsn ?? 0;
  }

  /** Records that this copy once had were damaged: until an active copy has sent them again, it must not lead. */
  get lacksRecords(): boolean {
    return this.#incomplete.isThere;
  }

  /** It comes from a backup: whole, but only an administrator may let it lead. */
  get isRestored(): boolean {
    return this.#incomplete.isRestored;
  }

  rewriteIncompleteMarker(): Promise<void> {
    return this.#incomplete.rewrite(this.isRestored ? this.endLsn : 0);
  }

  /** Everything that was ever committed is here again. */
  markComplete(): Promise<void> {
    return this.#incomplete.remove();
  }

  /** Where the database was last committed. */
  get committedLsn(): number {
    return this.#store?.database.committedLsn ?? 0;
  }

  get appliedGeneration(): number {
    return this.appliedLsn >= this.endLsn ? this.generation : this.#applier.generation;
  }

  get epochSeen(): number {
    return Math.max(this.epochs.floor, this.#log.current?.epoch ?? 0);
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
    await this.exclusive(() => this.#continueFrom(commonLsn, chain, tail));
  }

  /** Of a copy that follows nobody: what stands behind `lsn` goes to quarantine. */
  endAt(lsn: number, tail: TailPlace): Promise<void> {
    return this.exclusive(() => this.#cutLog(lsn, tail));
  }

  async #continueFrom(commonLsn: number, chain: number, tail: TailPlace): Promise<void> {
    const place = await this.log.reader.find(commonLsn);
    const { generation, endLsn, appliedLsn } = this;
    const hasRecords = this.log.epochEnds.length > 0;
    const continuation = decideContinuation({ commonLsn, chain, generation, hasRecords, endLsn, appliedLsn, place });
    if (continuation === 'as-it-is') return;
    if (continuation === 'cut') return this.#cutLog(commonLsn, tail);
    if (continuation === 'empty') await this.#forgetEmptyLog();
    await this.#incomplete.write(commonLsn, 'its log is new');
  }

  async #forgetEmptyLog(): Promise<void> {
    const { storage, logger } = this.#options;
    // The database of a seed stays open: it says from where the records are wanted.
    await (this.appliedLsn > 0 ? this.#log.close() : this.#close());
    await this.#log.whileClosed(() => removeEmptyLog(storage.disk, LOG_FOLDER));
    logger.warn({}, 'an empty log was removed: the log of the active copy replaces it');
  }

  #cutLog(lsn: number, place: TailPlace): Promise<void> {
    if (this.appliedLsn > lsn) this.#passive().rollback();
    if (this.appliedLsn > lsn && this.endLsn > lsn) throw databaseIsAhead(lsn);
    this.#applier.pending.clear();
    return this.#log.cut(lsn, place);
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
    return this.#applier.append(frames, onApplied);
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
    return this.exclusive(() => this.#store && this.#applier.applyUpTo(committedLsn));
  }

  // ── the database and its log ─────────────────────────────────────────────────────────────────────────────────────

  /** Of a passive copy: what it has applied is committed by the mode's rule already. */
  commitDatabase(): Promise<void> {
    return this.exclusive(async () => {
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
    return this.exclusive(() => {
      if (this.#store !== undefined && this.#replayer !== undefined) return work(this.#store);
      throw temporaryProblem('NotPassive', 'Cannot work on this copy: it is being opened or activated.');
    });
  }

  /** The database as it was last committed, replayed from there on: what was applied behind it may be withdrawn. */
  async returnToCommitted(): Promise<void> {
    await this.#mutex.idle;
    this.#applier.pending.clear();
    // A first activation that fails leaves a log and no database yet. That would count as damage (`isComplete`).
    if (this.#store === undefined) this.#openStore(this.#log.current?.signature);
    else this.#replayer = new Replayer(this.#store);
  }

  /** Deletes log files that no copy will ask for again (log-retention.ts). Returns how many. */
  truncateLog(needs: readonly LogNeed[], freeBytes: number | null = null): Promise<number> {
    return this.exclusive(async () => {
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
