/**
 * Finishes mailbox moves that were interrupted after the mailbox left its source and before it arrived, so that no
 * storage group serves it. A move runs on the host where the target is active, so a crash there leads to a new epoch of
 * the target. Each node therefore checks its active storage groups at each new epoch, after its job process has died
 * during a move, and rarely otherwise.
 *
 * A move is finished only if both sides agree: the target expects the mailbox from the source, and the source has
 * released it to the target. A mailbox that had not left yet stays where it was.
 */
import { Reconciler } from '../base/async/reconciler.ts';
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { isProblem } from '../base/problem.ts';
import type { Method, ResponseOf } from '../base/wire/method.ts';
import { epochsOf, member, type RegisterDocument, servedBy } from '../cluster/register/register-document.ts';
import { moveMethods } from '../copy-api/mailboxes/move-methods.ts';
import type { MoveJob, MoveResult } from './mailbox-moves.ts';

const pauses = {
  afterChangeMs: 0,
  firstRetryMs: 500,
  /** An abandoned move looks like one in progress for weeks. */
  longestRetryMs: 30_000,
  /** A host that began a move just before this one took over may have died since. */
  recheckMs: 120_000,
};

export interface MoveFinisherOptions {
  readonly host: string;
  /** Sends a request to the active copy. */
  readonly ask: <Q, A>(storageGroup: string, method: Method<Q, A>, request: NoInfer<Q>) => Promise<A>;
  readonly mailboxMoves: { run(job: MoveJob, onProgress: (line: string) => void): Promise<MoveResult> };
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
}

type Arriving = ResponseOf<typeof moveMethods.arrivingMailboxes>[number];

export class MoveFinisher {
  readonly #options: MoveFinisherOptions;
  /** By GUID: why a mailbox that its source has released is not yet active in the target. */
  readonly #stuck = new Map<string, string>();
  readonly #reconciler: Reconciler<RegisterDocument>;

  constructor(options: MoveFinisherOptions) {
    this.#options = options;
    this.#reconciler = new Reconciler(options, {
      name: 'moves of mailboxes',
      pauses,
      stateOf: (document) =>
        Object.keys(document.storageGroups).length < 2
          ? undefined
          : epochsOf(document, servedBy(document, options.host)),
      run: (document) => this.#look(document, servedBy(document, options.host)),
    });
  }

  /** Descriptions of the stuck moves, for the health check. */
  get stuck(): readonly string[] {
    return [...this.#stuck.values()];
  }

  /** A move on this host has been interrupted without a new epoch, so the next `seen` checks at once. */
  onInterrupted(): void {
    this.#reconciler.invalidate();
  }

  /** Called each time the register is read. Never rejects. */
  seen(document: RegisterDocument): Promise<void> {
    return this.#reconciler.seen(document);
  }

  /** True if all of the storage groups have responded, and no move to them is unfinished. */
  async #look(document: RegisterDocument, own: readonly string[]): Promise<boolean> {
    const open = new Set<string>();
    let haveAllAnswered = true;
    for (const to of own) {
      const arriving = await unlessRefused(this.#options.ask(to, moveMethods.arrivingMailboxes, undefined));
      haveAllAnswered &&= arriving !== undefined;
      for (const mailbox of arriving ?? []) {
        const hasSource = member(document.storageGroups, mailbox.from) !== undefined;
        if (hasSource && !(await this.#finish(mailbox, to))) open.add(mailbox.guid);
      }
    }
    if (haveAllAnswered) for (const guid of this.#stuck.keys()) if (!open.has(guid)) this.#stuck.delete(guid);
    return haveAllAnswered && open.size === 0;
  }

  /** True if the mailbox has arrived. */
  async #finish({ guid, address, from }: Arriving, to: string): Promise<boolean> {
    const { ask, mailboxMoves, logger } = this.#options;
    const departure = await unlessRefused(ask(from, moveMethods.departure, { guid }));
    if (departure?.leftFor !== to) {
      if (departure !== undefined) this.#stuck.delete(guid);
      return false;
    }
    try {
      // The mailbox may have arrived and moved on since it was listed, which the source would not know.
      if (!(await ask(to, moveMethods.arrivingMailboxes, undefined)).some((each) => each.guid === guid)) return true;
      await mailboxMoves.run({ guid, from, to, endsTies: false }, () => undefined);
      logger.info({ address, from, to }, 'an interrupted move of a mailbox is finished');
      return true;
    } catch (error) {
      if (!isProblem(error)) throw error;
      if (error.code === 'MoveBusy') return false;
      logger.warn({ address, from, to, reason: error.message }, 'an interrupted move of a mailbox is not finished');
      this.#stuck.set(guid, `${address} has left ${from} and has not arrived in ${to}: ${error.message}`);
      return false;
    }
  }
}

/** Undefined if the request fails. An unresponsive storage group has its own checks, and is asked again later. */
async function unlessRefused<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return undefined;
  }
}
