/** The interface through which the parts of a mounted storage group read and change it (change-recorder.ts). */

import { advance, type Steps } from '../base/async/turns.ts';
import type { Delivery } from '../mail/transit/delivery.ts';
import type { Fact } from './facts.ts';
import type { ChangeSource } from './mail-types.ts';
import type { PlanContext } from './plan-context.ts';

/** A complete message, or its beginning with a source for the rest. */
export type Incoming = Pick<Delivery, 'bytes' | 'remote'>;

/** The facts to record, and the result for the caller. */
export interface Plan<T> {
  readonly facts: readonly Fact[];
  readonly result: T;
}

export interface ChangePort {
  state(): PlanContext;
  /** Runs `step` synchronously, when no database commit is in progress. Problem('NotActive') */
  change<T>(step: (state: PlanContext) => T): Promise<T>;
  /** Records the facts that `plan` returns. Large `messages` are first written to the log in pieces. */
  bringIn<T>(messages: readonly Incoming[], plan: (state: PlanContext) => Plan<T>): Promise<T>;
  /**
   * Within a step: records all facts, or none if the journal refuses them. Returns the last one's LSN. With `source`,
   * the owner of the mailbox is notified of a new credential or forwarding among them.
   */
  record(facts: readonly Fact[], source?: ChangeSource): number;
  committed(lsn: number): Promise<void>;
  /** Yields to the event loop in the middle of a long change. */
  yieldTurn(): Promise<void>;
}

/** Runs `count` steps in each turn. The state may change in between. Problem('NotActive') */
export async function stepsInTurns<T>(port: ChangePort, steps: Steps<T>, count: number): Promise<T> {
  for (;;) {
    const step = await port.change(() => advance(steps, count));
    if (step.done === true) return step.value;
    await port.yieldTurn();
  }
}
