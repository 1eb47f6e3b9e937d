/** Caches the number of queued outgoing messages per storage group, since the active copy may have to count 100,000. */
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

  /** Returns the cached count without waiting for a refresh; null if there is none yet, or no copy reports it. */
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
