/**
 * How the parts of a mounted storage group change it: one synchronous step of
 * looking and recording, as StorageGroup says.
 */

import type { Incoming, Plan } from '../bodies/large-messages.ts';
import type { Fact } from '../facts.ts';
import type { PlanContext } from '../messages/plan-folders.ts';
import type { ChangeSource } from '../notices/notice-text.ts';

export interface ChangePort {
  state(): PlanContext;
  /** Runs `step` when the database does not commit just now. Problem('NotActive') */
  change<T>(step: (state: PlanContext) => T): Promise<T>;
  /** Records what `plan` says. It may bring in `messages`: large ones go ahead of it, in pieces. */
  bringIn<T>(messages: readonly Incoming[], plan: (state: PlanContext) => Plan<T>): Promise<T>;
  /**
   * Within a step: all of the facts or, when the journal does not admit them, none. Returns the last one's LSN.
   * With `source`, the owner of the mailbox is notified of a new credential or forwarding among them.
   */
  record(facts: readonly Fact[], source?: ChangeSource): number;
  /** As of the journal. */
  committed(lsn: number): Promise<void>;
  /** Lets other sessions have a turn in the middle of a long change. */
  yieldTurn(): Promise<void>;
}
