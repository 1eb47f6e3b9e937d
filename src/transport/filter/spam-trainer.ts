/**
 * Trains this hub's filter with the lessons of all storage groups (store/spam-lessons), in their order. A lesson that
 * fails is retried in the next round, so a hub or a filter that was off catches up.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { call, type Peer, type ResponseOf } from '../../base/wire/method.ts';
import type { SendWebRequest } from '../../base/wire/web-request.ts';
import type { ActiveCopySource } from '../../copy-api/client/active-copy.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { lessonMethods } from '../../copy-api/mailflow/lesson-methods.ts';
import { trainingLimits } from '../limits.ts';
import { LessonPositions, type PositionFile } from './lesson-positions.ts';
import { type LearnResult, RspamdController } from './rspamd-controller.ts';

type Lesson = ResponseOf<typeof lessonMethods.page>[number];

/** `declined`: rspamd knew the message, or found too few words. `failed` counts attempts. */
type TrainingCounts = Record<'taught' | 'declined' | 'failed' | 'dropped', number>;

/** What a hub has seen of its training since its process started. */
export interface TrainingReport {
  /** Why the filter does not learn; null if it does. */
  readonly fault: string | null;
  /** By storage group. */
  readonly lessons: Readonly<Record<string, Readonly<TrainingCounts>>>;
}

export type LessonSource = Omit<ActiveCopySource, 'onChange'>;

export interface SpamTrainerOptions {
  /** The controller's URL, or '' if there is no training. */
  readonly controller: () => string;
  /** May throw. */
  readonly password: () => string | undefined;
  readonly sources: () => readonly LessonSource[];
  readonly file: PositionFile;
  readonly post: SendWebRequest;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** `gone`: the message cannot be read any more. `unserved`: its copy does not respond now. */
type Outcome = LearnResult | 'gone' | 'unserved' | Error;

const MESSAGE_LOST: ReadonlySet<string> = new Set(['LessonNotFound', 'BodyNotFound', 'BodyDamaged']);
const COUNTED = { taught: 'taught', known: 'declined', unfit: 'declined', gone: 'dropped' } as const;

export class SpamTrainer {
  readonly #options: SpamTrainerOptions;
  readonly #counts = new Map<string, TrainingCounts>();
  /** By storage group: why its next lesson has failed, and in how many rounds. */
  readonly #stuck = new Map<string, { readonly reason: string; readonly rounds: number }>();
  #positions: LessonPositions | undefined;
  #check: { readonly fault: string | undefined; readonly atMs: number } | undefined;

  constructor(options: SpamTrainerOptions) {
    this.#options = options;
  }

  /** Undefined if there is no training, or the controller has not been tried yet. */
  report(): TrainingReport | undefined {
    const url = this.#options.controller();
    if (url !== this.#positions?.controller || this.#check === undefined) return undefined;
    const reason = this.#check.fault ?? this.#stuck.values().next().value?.reason;
    const lessons = structuredClone(Object.fromEntries(this.#counts));
    return { fault: reason === undefined ? null : `${url}: ${reason}`, lessons };
  }

  /** One round. Rounds must not overlap. */
  async run(): Promise<void> {
    const { controller, sources, file, clock } = this.#options;
    const url = controller();
    if (url === '') return;
    if (url !== this.#positions?.controller) {
      this.#positions = new LessonPositions(url, file, clock);
      this.#stuck.clear();
      this.#check = undefined;
    }
    const positions = this.#positions;
    const listed = sources().slice();
    const names = new Set(listed.map(({ storageGroup }) => storageGroup));
    for (const each of [this.#counts, this.#stuck])
      for (const name of each.keys()) if (!names.has(name)) each.delete(name);
    await this.#checkController(url);
    for (const source of listed) while (controller() === url && (await this.#teachPage(source, positions)));
    await positions.saveIfDue();
  }

  /** Shows a fault even while no user files anything. */
  async #checkController(url: string): Promise<void> {
    const { clock, logger } = this.#options;
    const { fault: before, atMs = Number.NEGATIVE_INFINITY } = this.#check ?? {};
    if (before === undefined && clock.monotonicMs() - atMs < trainingLimits.checkIntervalMs) return;
    const fault = await Promise.try(() => this.#controllerAt(url).check()).then(() => undefined, messageOf);
    this.#check = { fault, atMs: clock.monotonicMs() };
    if (fault !== undefined && fault !== before) logger.warn({ url, reason: fault }, 'spam filter: it cannot learn');
  }

  /** Resolves to whether the next page should follow at once. */
  async #teachPage(source: LessonSource, { controller: url, byStorageGroup }: LessonPositions): Promise<boolean> {
    const { storageGroup } = source;
    const page = await tryActive(source, lessonMethods.page, { after: byStorageGroup.get(storageGroup) });
    const copy = source.active()?.rpc;
    if (copy === undefined || page === undefined) return false;
    const counts = this.#counts.getOrInsert(storageGroup, { taught: 0, declined: 0, failed: 0, dropped: 0 });
    const teach = (lesson: Lesson): Promise<Outcome> => this.#teach(url, copy, lesson);
    for (const [index, lesson] of page.entries()) {
      const outcome = await teach(lesson);
      if (outcome === 'unserved') return false;
      if (outcome instanceof Error) {
        counts.failed += 1;
        const rounds = this.#noteFailure(storageGroup, lesson, outcome);
        if (!(await failsAlone(lesson, page.slice(index + 1), rounds, teach))) return false;
        const facts = { storageGroup, mailbox: lesson.message?.address, reason: outcome.message };
        this.#options.logger.warn(facts, 'spam filter: a message cannot be learned, and is skipped');
      }
      counts[outcome instanceof Error ? 'dropped' : COUNTED[outcome]] += 1;
      this.#stuck.delete(storageGroup);
      byStorageGroup.set(storageGroup, { lsn: lesson.lsn, bodyId: lesson.bodyId });
    }
    this.#stuck.delete(storageGroup);
    return page.length > 0;
  }

  /** Returns in how many rounds in a row the storage group's lessons have failed. */
  #noteFailure(storageGroup: string, { isSpam, message }: Lesson, { message: reason }: Error): number {
    const { reason: before, rounds = 0 } = this.#stuck.get(storageGroup) ?? {};
    this.#stuck.set(storageGroup, { reason, rounds: rounds + 1 });
    const facts = { storageGroup, mailbox: message?.address, kind: isSpam ? 'spam' : 'ham', reason };
    if (reason !== before) this.#options.logger.warn(facts, 'spam filter: training failed');
    return rounds + 1;
  }

  async #teach(url: string, copy: Peer, { bodyId, isSpam, message }: Lesson): Promise<Outcome> {
    const { logger } = this.#options;
    if (message === null) return 'gone';
    let unread: Outcome | undefined;
    const read = (offset: number, length: number): Promise<Buffer> =>
      call(copy, lessonMethods.piece, { bodyId, offset, length }).catch((error: unknown) => {
        unread = isProblem(error) && MESSAGE_LOST.has(error.code) ? 'gone' : 'unserved';
        throw error;
      });
    try {
      const result = await this.#controllerAt(url).learn(isSpam, message.address, { ...message, read });
      const facts = { mailbox: message.address, kind: isSpam ? 'spam' : 'ham' };
      if (result === 'unfit') logger.info(facts, 'spam filter: nothing to learn');
      return result;
    } catch (cause) {
      return unread ?? new Error(messageOf(cause), { cause });
    }
  }

  #controllerAt(url: string): RspamdController {
    return new RspamdController({ url, password: this.#options.password() }, this.#options.post);
  }
}

/**
 * Whether the filter learns a later message, and then still fails for this one, which must not hold up all others.
 * The later one is repeated in its turn, so the order holds.
 */
async function failsAlone(
  lesson: Lesson,
  later: readonly Lesson[],
  rounds: number,
  teach: (lesson: Lesson) => Promise<Outcome>,
): Promise<boolean> {
  const other = rounds < trainingLimits.roundsBeforeSkip ? undefined : later[rounds % later.length];
  const outcome = other && (await teach(other));
  return (outcome === 'taught' || outcome === 'known') && (await teach(lesson)) instanceof Error;
}
