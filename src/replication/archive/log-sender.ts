/**
 * Sends the committed log to the archive. The copies do not talk about it. Each looks into the archive when a record
 * has waited, and sends it if it is still missing when its turn comes: a passive copy first, the active one last. So
 * nothing is handed over at a takeover, a move or a reseed, and a sender that hangs holds up nobody. If two send the
 * same records, the archive has them twice under different names.
 */
import { formatLsn } from '../../base/lsn.ts';
import { type CopyRole, fileStartOf, type Sending, withLog } from './archived-copy.ts';
import { Backlog } from './backlog.ts';
import { readBatch } from './batch.ts';
import { sharedEnd } from './lineage.ts';
import { type Batch, listBases, listBatches, newBatch } from './stream.ts';

/** That of an active copy with a follower. */
export const LAST_TURN = 3;
/** Batches that are remembered for a store that lists late: a few minutes of steady traffic. */
const RECENT_BATCHES = 100;

export class LogSender {
  readonly #sending: Sending;
  readonly #backlog: Backlog;
  readonly #onGap: () => void;
  #archivedLsn: number | undefined;
  #recent: { readonly batch: Batch; readonly seenMs: number }[] = [];
  #lookDueMs = 0;
  #notedMs = 0;

  /** `onGap`: the log in the archive begins again, and is of no use without a new base. */
  constructor(sending: Sending, onGap: () => void) {
    this.#sending = sending;
    this.#backlog = new Backlog(sending.clock, sending.limits.keptTimes);
    this.#onGap = onGap;
  }

  /** The record of this copy's log that the next batch goes on from. Undefined while none is known. */
  get archivedLsn(): number | undefined {
    return this.#archivedLsn;
  }

  get behindMs(): number {
    return this.#backlog.ageMs(this.#archivedLsn ?? 0);
  }

  /** Those that this copy has lately sent or seen. */
  get recentBatches(): readonly Batch[] {
    const sinceMs = this.#sending.clock.monotonicMs() - RECENT_BATCHES * this.#sending.limits.turnMs;
    return this.#recent.filter(({ seenMs }) => seenMs > sinceMs).map(({ batch }) => batch);
  }

  /**
   * With every tick, also while a step is under way. A passive copy hears of a commit after the client does, so what it
   * has not heard now only says what was not committed at the tick before.
   */
  note({ activeLsn, epoch }: CopyRole): void {
    const [beforeMs, nowMs] = [this.#notedMs, this.#sending.clock.wallMs()];
    this.#notedMs = nowMs;
    if (activeLsn !== undefined && activeLsn > 0) this.#backlog.note(activeLsn, epoch === undefined ? beforeMs : nowMs);
  }

  /** One at a time. False if it was not time to ask the store. Problems of the store and of the log. */
  async step(): Promise<boolean> {
    const { clock, limits, role } = this.#sending;
    const isWaiting = this.#archivedLsn === undefined || this.behindMs >= limits.turnMs;
    if (!this.#isDue(role()) && !(isWaiting && clock.monotonicMs() >= this.#lookDueMs)) return false;
    this.#lookDueMs = clock.monotonicMs() + limits.turnMs;
    for (let hasSent = true; hasSent; ) hasSent = (await this.#lookAndSend()) && this.#isDue(role());
    return true;
  }

  #isDue(role: CopyRole | undefined): role is CopyRole {
    if (role === undefined || this.#archivedLsn === undefined || role.committedLsn <= this.#archivedLsn) return false;
    return this.behindMs >= role.turn * this.#sending.limits.turnMs;
  }

  async #lookAndSend(): Promise<boolean> {
    const hasOtherSent = await this.#look();
    if (this.#archivedLsn === undefined && this.#sending.role()?.epoch !== undefined) return this.#beginAgain();
    const role = this.#sending.role();
    if (!this.#isDue(role) || this.#archivedLsn === undefined) return false;
    // After an outage it is everybody's turn, and one link to the store is shared by all.
    const isBacklog = this.behindMs >= LAST_TURN * this.#sending.limits.turnMs;
    if (hasOtherSent && isBacklog && role.epoch === undefined) return false;
    return this.#advance(await this.#send(this.#archivedLsn, role.committedLsn));
  }

  /** True if the archive has come further since the last look. */
  async #look(): Promise<boolean> {
    const { stream } = this.#sending;
    const known = this.#archivedLsn;
    const fromLsn = known === undefined ? await this.#newestBaseLsn() : known + 1;
    const batches = await Array.fromAsync(listBatches(stream, fromLsn));
    const log = await withLog(this.#sending, ({ epochEnds, firstReadableLsn }) => ({ epochEnds, firstReadableLsn }));
    // A lossy takeover may have cut this log, and a seed or a full disk its beginning.
    const stretches = [...(known === undefined ? [] : [{ afterLsn: -1, lastLsn: known }]), ...batches];
    const lsn = stretches.reduce((best, stretch) => Math.max(best, sharedEnd(log, stretch) ?? -1), -1);
    this.#remember(batches);
    this.#archivedLsn = lsn < 0 ? undefined : lsn;
    if (lsn >= 0) this.#backlog.forgetUpTo(lsn);
    return known !== undefined && lsn > known;
  }

  /** What lies before it need not be listed. */
  async #newestBaseLsn(): Promise<number> {
    const bases = await listBases(this.#sending.stream);
    return withLog(this.#sending, (log) => {
      const own = bases.findLast(({ lsn }) => sharedEnd(log, { afterLsn: lsn - 1, lastLsn: lsn }) !== undefined);
      return own?.lsn ?? log.firstReadableLsn;
    });
  }

  /** With the log file in which the database stands: the next base is not earlier. */
  async #beginAgain(): Promise<boolean> {
    const { files, logger, role } = this.#sending;
    const fromLsn = await withLog(this.#sending, (log) =>
      files.committedLsn > log.firstReadableLsn ? fileStartOf(log, files.committedLsn).logFromLsn : undefined,
    );
    const batch = fromLsn === undefined ? undefined : await this.#send(fromLsn, role()?.committedLsn ?? 0);
    if (batch === undefined) return false;
    logger.info({ afterLsn: formatLsn(batch.afterLsn) }, 'the log in the archive begins here, with a new base');
    this.#onGap();
    return this.#advance(batch);
  }

  #advance(batch: Batch | undefined): boolean {
    if (batch === undefined) return false;
    this.#archivedLsn = batch.lastLsn;
    this.#backlog.forgetUpTo(batch.lastLsn);
    return true;
  }

  /** Whatever the archive has of it: a base does not rely on older objects for the log that it cannot do without. */
  async sendAgain(afterLsn: number, throughLsn: number): Promise<void> {
    for (let lsn: number | undefined = afterLsn; lsn !== undefined && lsn < throughLsn; )
      lsn = (await this.#send(lsn, throughLsn))?.lastLsn;
  }

  async #send(afterLsn: number, throughLsn: number): Promise<Batch | undefined> {
    const { stream, clock, limits } = this.#sending;
    const notBeforeMs = (lsn: number): number => this.#backlog.notBeforeMs(lsn);
    const bounds = { afterLsn, throughLsn, batchBytes: limits.batchBytes, notBeforeMs };
    const content = await withLog(this.#sending, (log) => readBatch(log.reader, bounds));
    if (content === undefined) return undefined;
    const { bytes, lastLsn } = content;
    const batch = newBatch(stream, { afterLsn, lastLsn, sentMs: clock.wallMs(), sizeBytes: bytes.length });
    await stream.put(batch.name, bytes);
    this.#remember([batch]);
    return batch;
  }

  #remember(batches: readonly Batch[]): void {
    const seenMs = this.#sending.clock.monotonicMs();
    const latest = batches.slice(-RECENT_BATCHES).map((batch) => ({ batch, seenMs }));
    this.#recent = [...this.#recent, ...latest].slice(-RECENT_BATCHES);
  }
}
