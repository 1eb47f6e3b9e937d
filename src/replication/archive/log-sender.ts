/**
 * Sends the committed log to the archive. No sender is elected. Each copy sends a record that is still missing when its
 * turn comes: a passive copy first, the active one last. So nothing is handed over at a takeover, a move or a reseed,
 * and a sender that hangs holds up nobody. If two send the same records, the archive has them twice under different
 * names.
 *
 * A copy learns what is missing from a list, whenever a record has waited. Lists are billed, so in steady operation it
 * lists once a minute. In between it relies on receipts (receipts.ts), and on the store's clock to show a revert
 * (store-clock.ts). Each list begins where the last one ended, and so shows a revert that the clock has missed.
 *
 * Nobody sends while the archive ends with records that the own log lacks, until the active copy has judged them. A
 * recorded loss explains them, and the log continues in the same folder. Otherwise they prove a fork (branches.ts).
 */
import { epochOf, formatLsn } from '../../base/lsn.ts';
import { isProblem } from '../../base/problem.ts';
import { type ClockReading, readClock } from '../../cluster/lease.ts';
import type { TransactionLog } from '../../log/transaction-log.ts';
import { findFork } from './abandoned-log.ts';
import { type CopyRole, fileStartOf, type Sending, withLog } from './archived-copy.ts';
import { Backlog } from './backlog.ts';
import { readBatch } from './batch.ts';
import { type Fork, listForks, putFork } from './branches.ts';
import { sharedEnd } from './lineage.ts';
import { type Comparison, compareWithLog, firstRival } from './shared-log.ts';
import { StoreClock } from './store-clock.ts';
import { type Batch, batchOf, inOrder, listBases, listBatches, newBatch } from './stream.ts';

/** The turn of an active copy that has a follower. */
export const LAST_TURN = 3;
/** How many batches are remembered in case the store lists them late: a few minutes of steady traffic. */
const RECENT_BATCHES = 100;

export interface SenderEvents {
  /** Called when the archived log restarts after a gap. It is then useless until a new base is taken. */
  readonly onGap: () => void;
  /** This sender's branch is abandoned. Another sender takes its place. */
  readonly onFork: (fork: Fork) => void;
}

export class LogSender {
  readonly #sending: Sending;
  readonly #backlog: Backlog;
  readonly #events: SenderEvents;
  readonly #id: number;
  #archivedLsn: number | undefined;
  /** `#archivedLsn` as of the last list that showed no rival. */
  #listedLsn = 0;
  /** The log in which `#archivedLsn` was found. A cut or a seed opens a new instance, which must be compared again. */
  #comparedLog: TransactionLog | undefined;
  /** A batch that proves a fork, if this copy was still the owner after it saw it. */
  #suspicion: { readonly name: string; readonly epoch: number; readonly sinceMs: number } | undefined;
  #recent: { readonly batch: Batch; readonly seenMs: number }[] = [];
  #isHeldBack = false;
  #lookDueMs = 0;
  #noted: ClockReading | undefined;
  /** When the store was last listed, and the active copy's epoch at that time. Any failure clears it. */
  #listed: { readonly atMs: number; readonly epoch: number | undefined } | undefined;
  /** When a receipt last advanced `#archivedLsn`. */
  #receiptMs = Number.NEGATIVE_INFINITY;
  readonly #storeClock: StoreClock;

  /** `before`: the sender to the abandoned branch, which knows when the waiting records were committed. */
  constructor(sending: Sending, events: SenderEvents, before?: LogSender) {
    this.#sending = sending;
    this.#backlog = before === undefined ? new Backlog(sending.clock, sending.limits.keptTimes) : before.#backlog;
    this.#events = events;
    this.#storeClock = new StoreClock(sending.clock);
    this.#id = Number.parseInt(sending.stream.uniqueSuffix(), 16);
  }

  /** The record of this copy's log after which the next batch starts. Undefined while it is unknown. */
  get archivedLsn(): number | undefined {
    return this.#archivedLsn;
  }

  get behindMs(): number {
    return this.#backlog.ageMs(this.#archivedLsn ?? 0);
  }

  /** The batches that this copy has recently sent or seen. */
  get recentBatches(): readonly Batch[] {
    const sinceMs = this.#sending.clock.monotonicMs() - RECENT_BATCHES * this.#sending.limits.turnMs;
    return this.#recent.filter(({ seenMs }) => seenMs > sinceMs).map(({ batch }) => batch);
  }

  /**
   * Called at every tick, also during a step. A passive copy learns of a commit after the client does, so a missing
   * report only shows what was uncommitted at the previous tick. An active copy without its lease knows nothing new: a
   * successor may have committed the rest of its log long ago. So may the predecessor of an active copy that has not
   * yet committed in its own epoch.
   */
  note({ activeLsn, activeEpoch = 0, epoch, mayBeReplaced = false }: CopyRole): void {
    const before = this.#noted;
    if ((activeLsn !== undefined && !mayBeReplaced) || before === undefined)
      this.#noted = readClock(this.#sending.clock);
    const seen = epoch === undefined ? before : this.#noted;
    if (activeLsn === undefined || activeLsn === 0 || seen === undefined) return;
    if (epochOf(activeLsn) < activeEpoch) this.#backlog.noteAtLeast(activeLsn);
    else this.#backlog.note(activeLsn, seen);
  }

  /** Calls must not overlap. Returns false if no request was due. Throws Problems of the store and of the log. */
  async step(): Promise<boolean> {
    const { clock, limits, role } = this.#sending;
    await this.#acceptReceipts();
    const isWaiting = this.#isUnknown || (this.behindMs >= limits.turnMs && !this.#isSteady);
    if (!(this.#isDue(role()) && !this.#isHeldBack) && !(isWaiting && clock.monotonicMs() >= this.#lookDueMs))
      return false;
    this.#lookDueMs = clock.monotonicMs() + limits.turnMs;
    try {
      while (await this.#lookAndSend()) {
        await this.#acceptReceipts();
        if (!this.#isDue(role())) break;
      }
    } catch (error) {
      this.#listed = undefined;
      throw error;
    }
    return true;
  }

  get #isUnknown(): boolean {
    return this.#archivedLsn === undefined || this.#suspicion !== undefined || this.#hasOtherLog;
  }

  /** A recent list has shown nothing unusual, and the same active copy has served since. */
  get #isSteady(): boolean {
    const { clock, limits, files, role } = this.#sending;
    const { activeLsn, activeEpoch, mayBeReplaced = false } = role() ?? {};
    const listed = this.#listed;
    if (listed === undefined || this.#isUnknown || this.#isHeldBack) return false;
    if (activeLsn === undefined || mayBeReplaced || listed.epoch !== activeEpoch) return false;
    const hasLog = files.isOpen && files.log.firstReadableLsn <= (this.#archivedLsn ?? 0);
    return hasLog && clock.monotonicMs() - listed.atMs < limits.listIntervalMs;
  }

  /**
   * A receipt counts if its batch continues what is known to be archived, has the checksum of this copy's log, and is
   * in the store. These checks matter because log truncation relies on the receipt, and the same address may lead the
   * other copy to a different store.
   */
  async #acceptReceipts(): Promise<void> {
    const { stream, clock, role } = this.#sending;
    const folder = stream.placeOf('');
    for (;;) {
      const { receipts, committedLsn = 0 } = role() ?? {};
      const [receipt, known] = [receipts?.next, this.#archivedLsn];
      if (receipt === undefined || known === undefined || !this.#isSteady) return;
      const isOurs = receipt.place.startsWith(`${folder}log/`);
      const batch = isOurs ? batchOf({ ...receipt, name: receipt.place.slice(folder.length) }) : undefined;
      if (batch !== undefined && batch.lastLsn > committedLsn) return;
      receipts?.remove(receipt);
      if (batch !== undefined && batch.lastLsn <= known) continue;
      const isNext = batch?.chain !== undefined && batch.afterLsn <= known;
      const isShared = isNext && (await compareWithLog(this.#sending, [batch], known)).sharedLsn === batch.lastLsn;
      if (isShared && (await this.#isStored(batch))) {
        this.#remember([batch]);
        this.#advance(batch);
        this.#receiptMs = clock.monotonicMs();
      } else this.#listed = undefined;
    }
  }

  /** False in a store whose lists are free, and if the request fails: the list that follows reports that. */
  async #isStored({ name }: Batch): Promise<boolean> {
    try {
      return (await this.#sending.stream.timeAt(name)) !== undefined;
    } catch (error) {
      if (!isProblem(error)) throw error;
      return false;
    }
  }

  /**
   * Whether the store must be listed before the next batch. The store's clock is read first, so a list always follows a
   * jump.
   */
  async #needsList(): Promise<boolean> {
    const last = this.#recent.at(-1)?.batch;
    if (!this.#isSteady || last === undefined) return true;
    return !(await this.#storeClock.isContinuous(this.#sending.stream, last.name)) || !this.#isSteady;
  }

  /**
   * Whether the archive's end is in this copy's log, or a recorded loss explains why not. It asks the store: a machine
   * that is reverted with its memory does not notice it.
   */
  async isOnLiveBranch(): Promise<boolean> {
    const { stream } = this.#sending;
    if (await this.#isAbandoned()) return false;
    const knownLsn = this.#archivedLsn;
    const batches = await Array.fromAsync(listBatches(stream, (knownLsn ?? 0) + 1));
    const evidence = this.#evidenceIn(await compareWithLog(this.#sending, batches, knownLsn));
    // Make the next step compare the logs again, and handle the evidence.
    if (evidence !== undefined) this.#comparedLog = undefined;
    return evidence === undefined;
  }

  get #hasOtherLog(): boolean {
    const { files } = this.#sending;
    return files.isOpen && files.log !== this.#comparedLog;
  }

  #isDue(role: CopyRole | undefined): role is CopyRole {
    if (role === undefined || this.#archivedLsn === undefined || role.committedLsn <= this.#archivedLsn) return false;
    return this.behindMs >= role.turn * this.#sending.limits.turnMs;
  }

  async #lookAndSend(): Promise<boolean> {
    const { clock, limits } = this.#sending;
    let hasOtherSent = clock.monotonicMs() - this.#receiptMs < limits.turnMs;
    if (await this.#needsList()) hasOtherSent = (await this.#look()) || hasOtherSent;
    if (this.#isHeldBack) return false;
    if (this.#archivedLsn === undefined && this.#sending.role()?.epoch !== undefined) return this.#beginAgain();
    const role = this.#sending.role();
    if (!this.#isDue(role) || this.#archivedLsn === undefined) return false;
    // After an outage every copy is due to send, and all share one link to the store.
    const isBacklog = this.behindMs >= LAST_TURN * limits.turnMs;
    if (hasOtherSent && isBacklog && role.epoch === undefined) return false;
    return this.#advance(await this.#send(this.#archivedLsn, role.committedLsn));
  }

  /** Lists the archive and compares it with the log. Returns true if the archive has advanced since the last list. */
  async #look(): Promise<boolean> {
    const { stream, clock, role } = this.#sending;
    const began = { atMs: clock.monotonicMs(), epoch: role()?.activeEpoch };
    const log = await withLog(this.#sending, (open) => open);
    const known = log === this.#comparedLog ? this.#archivedLsn : undefined;
    const fromLsn = known === undefined ? await this.#newestBaseLsn() : Math.min(known, this.#listedLsn) + 1;
    const all = await Array.fromAsync(listBatches(stream, fromLsn));
    const listed = all.filter(({ lastLsn }) => lastLsn > (known ?? -1));
    const batches = known === undefined ? inOrder([...listed, ...this.recentBatches]) : listed;
    const ends = await compareWithLog(this.#sending, batches, known);
    const rival = known === undefined ? undefined : await firstRival(this.#sending, all);
    const comparison = rival === undefined ? ends : { ...ends, foreign: [rival, ...ends.foreign], conflict: rival };
    const { sharedLsn, foreign } = comparison;
    this.#isHeldBack = true;
    if ((known === undefined || foreign.length > 0) && (await this.#isAbandoned())) return false;
    // A full disk may have cut off the beginning of this log.
    const isCutOff = await withLog(this.#sending, ({ firstReadableLsn }) => (sharedLsn ?? 0) < firstReadableLsn);
    this.#remember(listed);
    [this.#archivedLsn, this.#comparedLog] = [isCutOff ? undefined : sharedLsn, log];
    if (rival === undefined) this.#listedLsn = sharedLsn ?? 0;
    if (sharedLsn !== undefined) this.#backlog.forgetUpTo(sharedLsn);
    this.#isHeldBack = await this.#judge(comparison);
    this.#listed = foreign.length === 0 ? began : undefined;
    return known !== undefined && (sharedLsn ?? 0) > known;
  }

  async #isAbandoned(): Promise<boolean> {
    const { root, fork } = this.#sending;
    const newest = (await listForks(root)).at(-1);
    if (newest === undefined || newest.number <= (fork?.number ?? 0)) return false;
    this.#events.onFork(newest);
    return true;
  }

  /** Decides whether the comparison proves a fork, and records one if so. Returns true if nothing may be sent. */
  async #judge(comparison: Comparison): Promise<boolean> {
    const { role, clock, root, logger } = this.#sending;
    const { epoch, confirmedMs = Number.NEGATIVE_INFINITY } = role() ?? {};
    const evidence = this.#evidenceIn(comparison);
    if (epoch === undefined || evidence === undefined) {
      this.#suspicion = undefined;
      // Up to the fork, the log of a copy that was not reverted is in the new branch too.
      const mayBeAbandoned = (comparison.sharedLsn ?? 0) <= (this.#sending.fork?.behindLsn ?? -1);
      return epoch === undefined && (mayBeAbandoned || comparison.foreign.length > 0);
    }
    if (this.#suspicion?.epoch !== epoch)
      this.#suspicion = { name: evidence.name, epoch, sinceMs: clock.monotonicMs() };
    // A copy that was replaced without knowing it sees its successor's batches. It can no longer renew its lease.
    if (confirmedMs <= this.#suspicion.sinceMs) return true;
    const fork = await findFork(this.#sending);
    await putFork(root, fork);
    const found = { branch: fork.number, behindLsn: formatLsn(fork.behindLsn), batch: this.#suspicion.name };
    logger.error(found, 'the archive has committed records that this log lacks: the log continues in a new branch');
    this.#events.onFork(fork);
    return true;
  }

  /** A batch that no recorded loss explains. */
  #evidenceIn({ foreign, conflict }: Comparison): Batch | undefined {
    const lossEpoch = this.#sending.role()?.lossEpoch ?? 0;
    return conflict ?? foreign.find(({ lastLsn }) => epochOf(lastLsn) >= lossEpoch);
  }

  /** The LSN of the newest base that belongs to this log. Earlier batches need not be listed. */
  async #newestBaseLsn(): Promise<number> {
    const bases = await listBases(this.#sending.stream);
    return withLog(this.#sending, (log) => {
      const own = bases.findLast(({ lsn }) => sharedEnd(log, { afterLsn: lsn - 1, lastLsn: lsn }) !== undefined);
      return own?.lsn ?? log.firstReadableLsn;
    });
  }

  /**
   * Restarts the archived log with the file that holds the database's position, since the next base cannot be earlier.
   * A new branch begins at its fork, so that it has everything which a second revert to the same snapshot would
   * abandon.
   */
  async #beginAgain(): Promise<boolean> {
    const { files, logger, role, fork } = this.#sending;
    const fromLsn = await withLog(this.#sending, (log) => {
      if (files.committedLsn <= log.firstReadableLsn) return undefined;
      const { logFromLsn } = fileStartOf(log, files.committedLsn);
      const hasFork = fork !== undefined && log.reader.headerOfFileHolding(fork.behindLsn) !== undefined;
      return hasFork ? Math.min(logFromLsn, fileStartOf(log, fork.behindLsn).logFromLsn) : logFromLsn;
    });
    const batch = fromLsn === undefined ? undefined : await this.#send(fromLsn, role()?.committedLsn ?? 0);
    if (batch === undefined) return false;
    logger.info({ afterLsn: formatLsn(batch.afterLsn) }, 'the log in the archive begins here, with a new base');
    this.#events.onGap();
    this.#listedLsn = batch.afterLsn;
    return this.#advance(batch);
  }

  #advance(batch: Batch | undefined): boolean {
    if (batch === undefined) return false;
    this.#archivedLsn = batch.lastLsn;
    this.#backlog.forgetUpTo(batch.lastLsn);
    return true;
  }

  /**
   * Sends a range even if the archive has it, so that a base does not depend on older objects for the log that it
   * needs.
   */
  async sendAgain(afterLsn: number, throughLsn: number): Promise<void> {
    for (let lsn: number | undefined = afterLsn; lsn !== undefined && lsn < throughLsn;)
      lsn = (await this.#send(lsn, throughLsn))?.lastLsn;
  }

  async #send(afterLsn: number, throughLsn: number): Promise<Batch | undefined> {
    const { stream, clock, limits } = this.#sending;
    // One reading for all times of the batch, so that a restore can correct them together.
    const now = readClock(clock);
    const notBeforeMs = (lsn: number): number => this.#backlog.notBeforeMs(lsn, now);
    const bounds = { afterLsn, throughLsn, batchBytes: limits.batchBytes, notBeforeMs };
    const content = await withLog(this.#sending, (log) => readBatch(log.reader, bounds));
    if (content === undefined) return undefined;
    const { bytes, lastLsn, chain } = content;
    const reading = { sender: this.#id, monotonicMs: now.monotonicMs, notBeforeMs: notBeforeMs(lastLsn) };
    const proof = { chain, clock: reading };
    const batch = newBatch(stream, { afterLsn, lastLsn, sentMs: now.wallMs, sizeBytes: bytes.length, ...proof });
    await stream.put(batch.name, bytes);
    this.#remember([batch]);
    const receipt = { place: stream.placeOf(batch.name), sizeBytes: batch.sizeBytes };
    this.#sending.role()?.receipts?.announce(receipt);
    return batch;
  }

  #remember(batches: readonly Batch[]): void {
    const seenMs = this.#sending.clock.monotonicMs();
    const latest = batches.slice(-RECENT_BATCHES).map((batch) => ({ batch, seenMs }));
    this.#recent = [...this.#recent, ...latest].slice(-RECENT_BATCHES);
  }
}
