/**
 * How much mail for other domains waits in each storage group. The active copy counts it, and there may be 100,000
 * messages: so it is asked once in a while, and whoever looks meanwhile is told what it said last.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { AdminContext } from '../context.ts';
import { waitingIn } from '../mailflow/outgoing-mail.ts';

const ASK_EVERY_MS = 30_000;

export class OutgoingCounts {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #counts = new Map<string, { readonly messages: number | null; readonly atMs: number }>();

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** As it was said last; null: not yet, or no copy says it. Nobody waits for the next answer. */
  of(context: AdminContext, storageGroup: string): number | null {
    const atMs = this.#clock.monotonicMs();
    const { messages = null, atMs: askedMs = Number.NEGATIVE_INFINITY } = this.#counts.get(storageGroup) ?? {};
    if (atMs - askedMs < ASK_EVERY_MS) return messages;
    this.#counts.set(storageGroup, { messages, atMs });
    waitingIn(context, storageGroup).then(
      (now) => this.#counts.set(storageGroup, { messages: now, atMs }),
      (error: unknown) => {
        this.#counts.set(storageGroup, { messages: null, atMs });
        if (!isProblem(error)) this.#logger.error({ reason: messageOf(error) }, 'outgoing mail could not be counted');
      },
    );
    return messages;
  }
}
