/**
 * How far this hub's filter has come in the lessons of each storage group. The file lags behind on purpose: Redis saves
 * only now and then, so a machine that has lost power must teach its last lessons again. rspamd ignores a repetition.
 */
import * as v from 'valibot';
import type { Clock } from '../../base/clock.ts';
import { lessonPosition } from '../../copy-api/mailflow/lesson-methods.ts';
import { trainingLimits } from '../limits.ts';

export interface PositionFile {
  load(): string | undefined;
  save(text: string): Promise<void>;
}

const fileSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ controller: v.string(), positions: v.array(v.tuple([v.string(), lessonPosition])) }),
);

export class LessonPositions {
  /** Another controller has learned nothing from this hub yet. */
  readonly controller: string;
  readonly byStorageGroup: Map<string, v.InferOutput<typeof lessonPosition>>;
  readonly #file: PositionFile;
  readonly #clock: Clock;
  /** The next content of the file, and when it was current. */
  #next: { readonly text: string; readonly atMs: number };

  /** Without a readable file, all lessons are taught again. */
  constructor(controller: string, file: PositionFile, clock: Clock) {
    const { success, output } = v.safeParse(fileSchema, file.load());
    this.controller = controller;
    this.byStorageGroup = new Map(success && output.controller === controller ? output.positions : []);
    this.#file = file;
    this.#clock = clock;
    this.#next = this.#current();
  }

  async saveIfDue(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#next.atMs < trainingLimits.repeatedMs) return;
    await this.#file.save(this.#next.text);
    this.#next = this.#current();
  }

  #current() {
    const text = JSON.stringify({ controller: this.controller, positions: [...this.byStorageGroup] });
    return { text, atMs: this.#clock.monotonicMs() };
  }
}
