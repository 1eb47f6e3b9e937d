/**
 * The copy's side of push: a front end's request for an account's states waits until they may have changed. Changes of
 * mail and all JMAP writes end the wait at once. Any other change is seen when the wait times out.
 */

import type { RequestOf } from '../base/wire/method.ts';
import { watchEmails } from '../mailbox/account/emails.ts';
import { accountCapabilities } from './core/capabilities.ts';
import { jmapLimits } from './core/limits.ts';
import type { AccountContext } from './core/method.ts';
import type { copyMethods, TypeStates } from './core/protocol.ts';
import { pushedTypes } from './registry.ts';

export class StateWaits {
  /** The functions that end waits, under each of three keys: the account's id, the stream's id and the connection. */
  readonly #waits = new Map<unknown, Set<() => void>>();

  wake(key: unknown): void {
    for (const wake of this.#waits.get(key) ?? []) wake();
  }

  /** Resolves at once if the states differ from the known ones. */
  async wait(
    context: AccountContext,
    request: RequestOf<typeof copyMethods.states>,
    connection: object,
  ): Promise<void> {
    const { account, mailbox, ports } = context;
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = (): void => resolve();
    const cancels = [
      ports.clock.after(jmapLimits.stateWaitMs, wake),
      watchEmails(account, mailbox.id, wake),
      ...[request.accountId, request.streamId, connection].map((key) => this.#add(key, wake)),
    ];
    try {
      if (JSON.stringify(await statesOf(context, request.types)) === JSON.stringify(request.known)) await promise;
    } finally {
      for (const cancel of cancels) cancel();
    }
  }

  #add(key: unknown, wake: () => void): () => void {
    const waits = this.#waits.get(key) ?? new Set();
    this.#waits.set(key, waits.add(wake));
    return () => {
      waits.delete(wake);
      if (waits.size === 0) this.#waits.delete(key);
    };
  }
}

export async function statesOf(context: AccountContext, types: readonly string[] | null): Promise<TypeStates> {
  const capabilities = accountCapabilities(context.role);
  const states: Record<string, string> = {};
  await context.account.slice.step();
  for (const type of pushedTypes)
    if (Object.hasOwn(capabilities, type.capability) && (types?.includes(type.name) ?? true))
      states[type.name] = await type.state(context);
  return states;
}
