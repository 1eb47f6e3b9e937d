/**
 * How the parts of a mounted storage group change it: one synchronous step of
 * looking and recording, as StorageGroup says.
 */
import type { Incoming, Plan } from '../bodies/large-messages.ts';
import type { Fact } from '../facts.ts';
import type { Present } from '../messages/plan-folders.ts';

export interface ChangePort {
  present(): Present;
  /** Runs `step` when the database does not commit just now. Problem('NotActive') */
  change<T>(step: (present: Present) => T): Promise<T>;
  /** Records what `plan` says. It may bring in `messages`: large ones go ahead of it, in pieces. */
  bringIn<T>(messages: readonly Incoming[], plan: (present: Present) => Plan<T>): Promise<T>;
  /** Within a step: all of the facts or, when the journal does not admit them, none. Returns the last one's LSN. */
  record(facts: readonly Fact[]): number;
  /** As of the journal. */
  committed(lsn: number): Promise<void>;
  /** Lets other sessions have a turn in the middle of a long change. */
  giveWay(): Promise<void>;
}
