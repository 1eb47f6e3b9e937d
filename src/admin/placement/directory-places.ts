/**
 * Chooses a storage group when a front end needs a mailbox for an LDAP user. The first mail to a group may create
 * thousands, so measurements are shared for some seconds, and each choice is added to them.
 */

import { Semaphore } from '../../base/async/semaphore.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf, temporaryProblem } from '../../base/problem.ts';
import { isOpenToMailboxes } from '../../cluster/placement/choose-storage-groups.ts';
import type { Measures } from '../../cluster/placement/measures.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { AdminContext } from '../context.ts';
import { placingLimits as limits } from './limits.ts';
import { measureGroups } from './measure.ts';
import { choosePlaces, claimPlaces } from './place-mailboxes.ts';

export class DirectoryPlaces {
  readonly #context: () => AdminContext;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The last fault that was logged. It is not logged again, because senders and clients keep retrying. */
  #fault = '';
  /** Limits concurrent choices. Each reads the register, and lease renewals must not wait behind hundreds of reads. */
  readonly #turns = new Semaphore(limits.usersAtOnce);
  #shared: { readonly untilMs: number; readonly measured: Promise<{ measures: Measures }> } | undefined;

  constructor(options: { readonly context: () => AdminContext; readonly clock: Clock; readonly logger: Logger }) {
    this.#context = options.context;
    this.#clock = options.clock;
    this.#logger = options.logger;
  }

  /** Problem('NoStorageGroupOpen' | 'NotActive' | 'NoQuorum' | …) */
  async place(address: string): Promise<string> {
    try {
      const storageGroup = await this.#turns.run(() => this.#choose(address));
      this.#fault = '';
      return storageGroup;
    } catch (error) {
      const reason = messageOf(error);
      if (reason !== this.#fault)
        this.#logger.warn({ address, reason }, 'a person of the directory gets no mailbox yet');
      this.#fault = reason;
      throw error;
    }
  }

  async #choose(address: string): Promise<string> {
    const context = this.#context();
    const document = await context.register();
    const [only = '', other] = Object.keys(document.storageGroups);
    if (other === undefined && isOpenToMailboxes(document, only)) return only;
    const tally = await this.#measured(context, document);
    const { places, measures } = choosePlaces({ document, measures: tally.measures }, [{ address }]);
    tally.measures = measures;
    const [claimed] = await claimPlaces(context, places);
    return claimed!.group.name;
  }

  /** Needs all storage groups: mail can wait for a failover, and a domain should not be split because of one. */
  async #measured(context: AdminContext, document: RegisterDocument): Promise<{ measures: Measures }> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#shared === undefined || this.#shared.untilMs <= nowMs)
      this.#shared = { untilMs: nowMs + limits.measuresLastMs, measured: measureGroups(context) };
    const shared = this.#shared;
    try {
      const tally = await shared.measured;
      const silent = Object.keys(document.storageGroups).find((name) => !tally.measures.groups.has(name));
      if (silent === undefined) return tally;
      throw temporaryProblem('NotActive', `Cannot choose a storage group: ${silent} does not answer. Try again later.`);
    } catch (error) {
      if (this.#shared === shared) this.#shared = undefined;
      throw error;
    }
  }
}
