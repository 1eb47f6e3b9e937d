/**
 * Finishes mailbox moves that were interrupted after the mailbox left its source and before it arrived, so that no
 * storage group serves it. A move runs on the host where the target is active, so a crash there leads to a new epoch of
 * the target. Each node therefore checks its active storage groups at each new epoch, after its job process has died
 * during a move, and rarely otherwise.
 *
 * A move is finished only if both sides agree: the target expects the mailbox from the source, and the source has
 * released it to the target. A mailbox that had not left yet stays where it was.
 */
import type { Clock } from '../base/clock.ts';
import type { Logger } from '../base/logger.ts';
import { isProblem, messageOf } from '../base/problem.ts';
import type { Method, ResponseOf } from '../base/wire/method.ts';
import { isOn } from '../cluster/copy-name.ts';
import { isWanted, member, type RegisterDocument } from '../cluster/register/register-document.ts';
import { moveMethods } from '../copy-api/mailboxes/move-methods.ts';
import type { MoveJob, MoveResult } from './mailbox-moves.ts';

const FIRST_RETRY_MS = 500;
/** The longest pause between checks while a mailbox is being moved. An abandoned move looks like that for weeks. */
const LONGEST_RETRY_MS = 30_000;
/**
 * The interval between checks while no mailbox is being moved. A host that began a move just before this one took over
 * may have died since.
 */
const LOOK_MS = 120_000;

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
  /** The epochs at the start of the last check. Undefined if the next one is due at once. */
  #lookedAt: string | undefined;
  #dueMs = 0;
  #retryMs = FIRST_RETRY_MS;
  #isLooking = false;

  constructor(options: MoveFinisherOptions) {
    this.#options = options;
  }

  /** Descriptions of the stuck moves, for the health check. */
  get stuck(): readonly string[] {
    return [...this.#stuck.values()];
  }

  /** A move on this host has been interrupted without a new epoch, so the next `seen` checks at once. */
  onInterrupted(): void {
    this.#lookedAt = undefined;
  }

  /** Called each time the register is read. Never rejects. */
  async seen(document: RegisterDocument): Promise<void> {
    const { host, clock, logger } = this.#options;
    const groups = Object.entries(document.storageGroups);
    if (this.#isLooking || groups.length < 2) return;
    const own = groups.filter(([name, { active }]) => isOn(active, host) && isWanted(document, name));
    const epochs = own.map(([name, { epoch }]) => `${epoch} ${name}`).join('\n');
    if (epochs === this.#lookedAt && clock.monotonicMs() < this.#dueMs) return;
    if (epochs !== this.#lookedAt) this.#retryMs = FIRST_RETRY_MS;
    this.#lookedAt = epochs;
    this.#isLooking = true;
    const isQuiet = await this.#look(
      document,
      own.map(([name]) => name),
    ).catch((error: unknown) => {
      logger.error({ error: messageOf(error) }, 'moves of mailboxes: internal error');
      return false;
    });
    this.#isLooking = false;
    this.#dueMs = clock.monotonicMs() + (isQuiet ? LOOK_MS : this.#retryMs);
    this.#retryMs = isQuiet ? FIRST_RETRY_MS : Math.min(2 * this.#retryMs, LONGEST_RETRY_MS);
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
