/**
 * Takes bases, runs drills and removes expired objects. Only the active copy does this, one job at a time, so nothing
 * is removed that an unfinished base needs. All state is in the archive, so the next active copy can continue.
 */

import { present } from '../../base/assert.ts';
import { backoffMs } from '../../base/async/retry.ts';
import { Semaphore } from '../../base/async/semaphore.ts';
import { epochOf, formatLsn } from '../../base/lsn.ts';
import { isProblem, temporaryProblem } from '../../base/problem.ts';
import type { ArchiveFacts, ArchiveSetup, DrillResult } from './archive-facts.ts';
import { checkActive, checkMayRemove, type Sending } from './archived-copy.ts';
import type { LogSender } from './log-sender.ts';
import { BaseAges, countExpired, removeAbandoned, removeExpired } from './retention.ts';
import type { Base } from './stream.ts';
import {
  baseIntervalMs,
  type DrillRecord,
  isBaseDue,
  isDrillDue,
  isKnownDamaged,
  putDrill,
  type Schedule,
  type Survey,
  surveyStream,
} from './survey.ts';
import { takeBase } from './take-base.ts';

type Progress = (line: string) => void;
type KeeperFacts = Pick<ArchiveFacts, 'isSurveyed' | 'base' | 'earliestMs' | 'drill' | 'work'>;

export const NOT_SURVEYED: KeeperFacts = { isSurveyed: false, base: null, earliestMs: null, drill: null, work: null };

/** Each activation has its own instance. */
export class ArchiveMaintenance {
  readonly epoch: number;
  readonly #sending: Sending;
  readonly #setup: ArchiveSetup;
  readonly #sender: LogSender;
  #facts = NOT_SURVEYED;
  #dueMs = 0;
  #failures = 0;
  /** The monotonic time since which no copy has worked on a base. */
  #quietSinceMs: number;
  #ownBase: Base | undefined;
  #needsTidying = true;
  /** The chunks that were sent again since a drill failed. */
  readonly #resent = new Set<string>();
  /** The result of a drill that has not been saved to the store yet. */
  #unsavedDrill: DrillRecord | undefined;
  readonly #ages = new BaseAges();
  readonly #turns = new Semaphore(1);

  constructor(sending: Sending, setup: ArchiveSetup, sender: LogSender, epoch: number) {
    this.#sending = sending;
    this.#setup = setup;
    this.#sender = sender;
    this.epoch = epoch;
    this.#quietSinceMs = sending.clock.monotonicMs();
  }

  get facts(): KeeperFacts {
    return this.#facts;
  }

  /** Makes the next step survey the archive at once, however recent the last survey is. */
  hurry(): void {
    this.#dueMs = 0;
  }

  /**
   * Runs the work that is due, and returns false if there was none. Calls must not overlap. Throws Problems of the
   * store, of this copy's disk and of `takeBase`.
   */
  async step(): Promise<boolean> {
    const { clock, limits } = this.#sending;
    // Wait until a record of this epoch is archived. Only that shows which branch the cluster has continued.
    if (epochOf(this.#sender.archivedLsn ?? 0) !== this.epoch || clock.monotonicMs() < this.#dueMs) return false;
    this.#dueMs = Number.POSITIVE_INFINITY;
    let pauseMs = backoffMs(this.#failures++, limits.upkeepRetryMs, limits.upkeepMs);
    try {
      await this.#inTurn(() => this.#doWhatIsDue());
      [pauseMs, this.#failures] = [limits.upkeepMs, 0];
      return true;
    } catch (error) {
      if (isProblem(error, 'archive-unreachable')) pauseMs = Math.min(pauseMs, limits.outageRetryMs);
      throw error;
    } finally {
      this.#dueMs = Math.min(this.#dueMs, clock.monotonicMs() + pauseMs);
    }
  }

  /** Runs a drill for Test-Archive. Problem('ArchiveEmpty' | 'DiskFull' | …) if it could not be attempted. */
  drillNow(onProgress: Progress): Promise<DrillResult> {
    const { work } = this.#facts;
    if (work !== null) onProgress(`waiting for the ${work.what} that is under way`);
    return this.#inTurn(async () => this.#drill(await this.#survey(), onProgress));
  }

  async #doWhatIsDue(): Promise<void> {
    const { clock, limits } = this.#sending;
    if (!(await this.#sender.isOnLiveBranch())) return;
    const survey = await this.#survey();
    const agesMs = this.#agesOf(survey.bases);
    if (isBaseDue(survey, this.#schedule)) return this.#takeBase(survey);
    // Another copy may have worked on a base until recently, so removals wait for `upkeepMs`. Drills do too.
    if (clock.monotonicMs() - this.#quietSinceMs < limits.upkeepMs) return;
    await this.#removeExpired(survey, agesMs);
    if (this.#setup.drill !== undefined && isDrillDue(survey, this.#schedule))
      await this.#drill(survey, () => undefined);
  }

  async #survey(): Promise<Survey> {
    const { stream, clock, limits } = this.#sending;
    await this.#saveDrill();
    const isNew = clock.monotonicMs() - this.#quietSinceMs < limits.upkeepMs;
    const known = { batches: this.#sender.recentBatches, base: isNew ? this.#ownBase : undefined };
    const survey = await surveyStream(stream, this.#sender.archivedLsn ?? 0, known);
    const { plan, bases, drill } = survey;
    this.#facts = {
      isSurveyed: true,
      base: plan === undefined ? null : { takenMs: plan.base.takenMs, lsn: plan.base.lsn },
      earliestMs: bases[0]?.takenMs ?? null,
      drill: drill === undefined ? this.#facts.drill : drillResultOf(drill),
      work: null,
    };
    return survey;
  }

  async #takeBase(survey: Survey): Promise<void> {
    const { clock, logger } = this.#sending;
    const resent = isKnownDamaged(survey) ? this.#resent : undefined;
    const order = { epoch: this.epoch, resent, sender: this.#sender, checkWanted: () => this.#checkActive() };
    try {
      this.#ownBase = await this.#working('base', (onProgress) => takeBase(this.#sending, { ...order, onProgress }));
    } finally {
      this.#quietSinceMs = clock.monotonicMs();
      this.#needsTidying = true;
    }
    this.#resent.clear();
    const { lsn, takenMs, sizeBytes } = this.#ownBase;
    this.#facts = { ...this.#facts, base: { takenMs, lsn }, earliestMs: this.#facts.earliestMs ?? takenMs };
    logger.info({ lsn: formatLsn(lsn), sizeBytes }, 'a base was sent to the archive');
  }

  #agesOf(bases: readonly Base[]): number[] {
    const { clock, servedMs } = this.#sending;
    return this.#ages.of(bases, { monotonicMs: clock.monotonicMs(), servedMs: servedMs() });
  }

  async #removeExpired({ bases, plan }: Survey, agesMs: readonly number[]): Promise<void> {
    if (plan === undefined) return;
    const { keepMs } = this.#setup;
    const checkWanted = (): void => checkMayRemove(this.#sending, this.epoch);
    if ((agesMs[0] ?? 0) >= keepMs) await removeAbandoned(this.#sending, checkWanted);
    const retention = { keepMs, agesMs, baseIntervalMs: baseIntervalMs(this.#schedule), current: plan.base };
    const count = countExpired(bases, retention);
    if (count === 0 && !this.#needsTidying) return;
    const [expired, kept] = [bases.slice(0, count), bases.slice(count)];
    this.#needsTidying = true;
    await removeExpired(this.#sending, { expired, kept }, checkWanted);
    this.#needsTidying = false;
    this.#facts = { ...this.#facts, earliestMs: kept[0]?.takenMs ?? null };
    if (count > 0) this.#sending.logger.info({ bases: count }, 'what has expired was removed from the archive');
  }

  async #drill({ bases }: Survey, onProgress: Progress): Promise<DrillResult> {
    const { clock, logger, storageGroup } = this.#sending;
    const newestBase = bases.at(-1)?.name;
    if (newestBase === undefined)
      throw temporaryProblem(
        'ArchiveEmpty',
        `Cannot test the archive of ${storageGroup}: it has no base yet. See Get-Archive.`,
      );
    const startedMs = clock.monotonicMs();
    const outcome = await this.#working('drill', (tell) => this.#restoreAndCompare([tell, onProgress]));
    const seconds = Math.round((clock.monotonicMs() - startedMs) / 1000);
    const result = { ...outcome, atMs: Math.floor(clock.wallMs()), seconds };
    this.#facts = { ...this.#facts, drill: result };
    if (result.failure === null) logger.info({ lsn: formatLsn(result.lsn), seconds }, 'a drill of the archive passed');
    else logger.error({ reason: result.failure }, 'a drill of the archive failed');
    this.#resent.clear();
    this.#unsavedDrill = { ...result, newestBase };
    await this.#saveDrill().catch((error: unknown) => {
      // The drill's result stays valid. The next step stores it, or reports why it cannot.
      if (!isProblem(error) || !error.temporary) throw error;
      this.hurry();
    });
    if (result.failure !== null) this.hurry();
    return result;
  }

  async #saveDrill(): Promise<void> {
    if (this.#unsavedDrill !== undefined) await putDrill(this.#sending.stream, this.#unsavedDrill);
    this.#unsavedDrill = undefined;
  }

  async #restoreAndCompare(listeners: readonly Progress[]): Promise<Pick<DrillResult, 'lsn' | 'failure'>> {
    const drill = present(this.#setup.drill, 'A drill is ordered only where there is one');
    const { storageGroup, signature, role } = this.#sending;
    if (!(await this.#sender.isOnLiveBranch())) return { lsn: 0, failure: this.#forkFailure };
    try {
      const lsn = await drill({ storageGroup, signature, committedLsn: role()?.committedLsn ?? 0 }, (line) => {
        for (const tell of listeners) tell(line);
      });
      return { lsn, failure: null };
    } catch (error) {
      if (!isProblem(error, 'DrillFailed')) throw error;
      return { lsn: 0, failure: error.message };
    }
  }

  get #forkFailure(): string {
    const state =
      'A restore would follow another branch: the archive ends with records that this cluster does not have';
    const next = 'The archive starts a new branch by itself. Run Test-Archive again when Get-Archive shows its base';
    return `${state}, as after a revert to snapshots. ${next}.`;
  }

  async #working<T>(what: 'base' | 'drill', work: (onProgress: Progress) => Promise<T>): Promise<T> {
    const onProgress = (progress: string): void => {
      this.#facts = { ...this.#facts, work: { what, progress } };
    };
    onProgress('starting');
    try {
      return await work(onProgress);
    } finally {
      this.#facts = { ...this.#facts, work: null };
    }
  }

  get #schedule(): Schedule {
    return { nowMs: this.#sending.clock.wallMs(), keepMs: this.#setup.keepMs, limits: this.#sending.limits };
  }

  #checkActive(): void {
    checkActive(this.#sending, this.epoch);
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    return this.#turns.run(() => {
      this.#checkActive();
      return work();
    });
  }
}

function drillResultOf({ atMs, seconds, lsn, failure }: DrillResult): DrillResult {
  return { atMs, seconds, lsn, failure };
}
