/**
 * Reads the attachments that the content index has not reached, for a search that waits for them. An extraction goes
 * on when its search stops waiting, and the result is kept for the next request.
 */
import { KeyedSemaphore } from '../../base/async/keyed-semaphore.ts';
import { withTimeout } from '../../base/async/timeout.ts';
import { runInTurns } from '../../base/async/turns.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Pieces } from '../../base/pieces.ts';
import { isProblem } from '../../base/problem.ts';
import { attachmentLimits as limits } from '../../copy-api/limits.ts';
import { type AttachmentText, type Extractor, UNREADABLE } from '../../mail/search/attachment-text.ts';
import type { Discovery } from '../../store/discovery/discovery.ts';

type Source = Pick<Discovery, 'stored' | 'mustBeActive'>;

interface Texts {
  readonly running: Map<number, Promise<AttachmentText>>;
  readonly done: BoundedMap<number, AttachmentText>;
}

export interface AttachmentRequest {
  readonly bodyId: number;
  /** Users take turns. */
  readonly userId: number;
  /** If it is not positive, no extraction is started. */
  readonly waitMs: number;
}

const ENTRY_OVERHEAD_BYTES = 256;

export class AttachmentReader {
  readonly #clock: Clock;
  readonly #extract: Extractor;
  readonly #semaphore = new KeyedSemaphore<number>(1);
  /** By body id, which is unique for as long as a store is mounted. */
  readonly #texts = new WeakMap<Source, Texts>();

  constructor(clock: Clock, extract: Extractor) {
    this.#clock = clock;
    this.#extract = extract;
  }

  /** Undefined if the text is not there within `waitMs`. Problem('BodyNotFound' | 'BodyDamaged' | 'NotActive') */
  async ofBody(source: Source, { bodyId, userId, waitMs }: AttachmentRequest): Promise<AttachmentText | undefined> {
    const texts = this.#textsOf(source);
    const known = texts.done.get(bodyId);
    if (known !== undefined || waitMs <= 0) return known;
    const work =
      texts.running.get(bodyId) ??
      this.#inTurn(userId, () => this.#extractBody(source, bodyId))
        .then((text) => this.#keep(texts, bodyId, text))
        .finally(() => texts.running.delete(bodyId));
    texts.running.set(bodyId, work);
    return await withTimeout(this.#clock, waitMs, work);
  }

  /** For a message that is not stored. */
  ofMessage(userId: number, message: Pieces): Promise<AttachmentText> {
    return this.#inTurn(userId, () => this.#extract(message));
  }

  #inTurn(userId: number, extract: () => Promise<AttachmentText>): Promise<AttachmentText> {
    return this.#semaphore.run(userId, extract).catch((error: unknown) => {
      if (isProblem(error, 'SearchFailed')) return UNREADABLE;
      throw error;
    });
  }

  async #extractBody(source: Source, bodyId: number): Promise<AttachmentText> {
    const step = async (): Promise<void> => {
      await sleep(this.#clock, 0);
      await source.mustBeActive();
    };
    await source.mustBeActive();
    await runInTurns(source.stored.checkBody(bodyId), step);
    const { sizeBytes, read } = source.stored.pieces(bodyId);
    return await this.#extract({ sizeBytes, read: (...range) => source.mustBeActive().then(() => read(...range)) });
  }

  #keep({ done }: Texts, bodyId: number, text: AttachmentText): AttachmentText {
    if (done.size === 0) this.#clock.after(limits.keptMs, () => done.clear());
    done.set(bodyId, text);
    return text;
  }

  #textsOf(source: Source): Texts {
    const weightOf = ({ packed }: AttachmentText): number => packed.length + ENTRY_OVERHEAD_BYTES;
    const texts = this.#texts.get(source) ?? {
      running: new Map(),
      done: new BoundedMap(limits.keptBytes, { weightOf }),
    };
    this.#texts.set(source, texts);
    return texts;
  }
}
