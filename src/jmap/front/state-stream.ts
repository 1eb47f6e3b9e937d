/**
 * Follows the states of all of a user's accounts for one event stream (RFC 8620 7.3). Each account has one request
 * waiting at its active copy. That request is retried like any other, so the stream outlasts failovers and moves.
 */

import { onNextTick } from '../../base/async/ticks.ts';
import { withTimeout } from '../../base/async/timeout.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import { type Cancel, type Clock, sleep } from '../../base/clock.ts';
import { isProblem } from '../../base/problem.ts';
import { SECOND_MS } from '../../base/units.ts';
import type { Admission } from '../../base/wire/admission.ts';
import { call } from '../../base/wire/method.ts';
import type { Rpc } from '../../base/wire/rpc.ts';
import { jmapLimits } from '../core/limits.ts';
import { accountIdOf, copyMethods, type JmapUser, STREAM_ENDED, type TypeStates } from '../core/protocol.ts';
import { isPageType } from '../page-types.ts';
import type { CopyClient } from './copy-client.ts';
import { digestOf, type Sessions } from './sessions.ts';

export interface Subscriber {
  readonly user: JmapUser;
  /** Null for all. */
  readonly types: readonly string[] | null;
  readonly lastEventId?: string | undefined;
  /** `eventId` is a digest of all states, so any front end can tell whether a returning client has missed something. */
  onChange(changed: Readonly<Record<string, TypeStates>>, eventId: string): void;
  /** The stream has closed itself. */
  onFailure(error: unknown): void;
}

interface StreamParts {
  readonly copies: CopyClient;
  readonly sessions: Sessions;
  readonly clock: Clock;
  readonly admission: Admission;
  readonly streamId: string;
}

export class StateStream {
  readonly #parts: StreamParts;
  readonly #subscriber: Subscriber;
  /** The last states of each followed account. Null before the account's first response. */
  readonly #states = new Map<string, TypeStates | null>();
  readonly #waitingAt = new Map<string, Rpc>();
  #phase: 'starting' | 'open' | 'closed' = 'starting';
  #cancelRefresh: Cancel | undefined;

  constructor(parts: StreamParts, subscriber: Subscriber) {
    this.#parts = parts;
    this.#subscriber = subscriber;
  }

  /** Every change after this has resolved is reported. A slow account reports all its states later. */
  async start(): Promise<void> {
    const { clock, sessions } = this.#parts;
    const { user, lastEventId } = this.#subscriber;
    await withTimeout(clock, scaledMs(clock, jmapLimits.listTimeoutMs), this.#followAll(await sessions.current(user)));
    if (this.#phase === 'closed') return;
    this.#phase = 'open';
    if (lastEventId !== undefined && lastEventId !== digestOf(this.#allStates())) this.#report(this.#allStates());
  }

  close(): void {
    this.#phase = 'closed';
    this.#cancelRefresh?.();
    for (const rpc of new Set(this.#waitingAt.values())) rpc.notify(STREAM_ENDED, Buffer.from(this.#parts.streamId));
  }

  /** Resolves when the new accounts have their first states. */
  async #followAll({ accounts }: { readonly accounts: object }): Promise<void> {
    if (this.#phase === 'closed') return;
    const { clock, sessions } = this.#parts;
    // Streams share wake-ups, but do not all refresh in the same second.
    const phaseMs = Number.parseInt(this.#parts.streamId.slice(0, 4), 16) * SECOND_MS;
    this.#cancelRefresh = onNextTick(clock, { intervalMs: jmapLimits.accountListMs, phaseMs }, () => {
      sessions
        .cached(this.#subscriber.user, jmapLimits.idleAccountListMs)
        .then((session) => this.#followAll(session))
        .catch(this.#fail);
    });
    const added = Object.keys(accounts).filter((accountId) => !this.#states.has(accountId));
    await Promise.all(added.map((accountId) => new Promise<void>((resolve) => void this.#follow(accountId, resolve))));
  }

  async #follow(accountId: string, onResponse: () => void): Promise<void> {
    const { clock } = this.#parts;
    this.#states.set(accountId, null);
    while (this.#phase !== 'closed') {
      const [startMs, before] = [clock.monotonicMs(), this.#waitingAt.get(accountId)];
      try {
        await this.#awaitChange(accountId);
      } catch (error) {
        const isOwn = accountId === accountIdOf(this.#subscriber.user);
        if (isProblem(error, 'AccountNotFound') && !isOwn) this.#states.delete(accountId);
        else if (!isProblem(error) || !error.temporary || error.code === 'Internal') this.#fail(error);
      }
      onResponse();
      if (!this.#states.has(accountId)) return;
      const pauseMs = startMs + jmapLimits.pushPauseMs - clock.monotonicMs();
      if (pauseMs > 0 && this.#waitingAt.get(accountId) === before) await sleep(clock, pauseMs);
    }
  }

  async #awaitChange(accountId: string): Promise<void> {
    const { user, types } = this.#subscriber;
    const known = this.#states.get(accountId) ?? null;
    const request = { user, accountId, types, known, streamId: this.#parts.streamId };
    const states = await this.#parts.copies.withCopy(request, async (rpc, { storageGroup }): Promise<TypeStates> => {
      // A copy computes the states for a stream's first request, and responds at once.
      const isFirst = this.#waitingAt.get(accountId) !== rpc;
      const freePlace = isFirst ? await this.#parts.admission.session(storageGroup, accountId) : undefined;
      this.#waitingAt.set(accountId, rpc);
      try {
        return this.#phase === 'closed' ? {} : await call(rpc, copyMethods.states, request);
      } finally {
        freePlace?.();
      }
    });
    this.#states.set(accountId, states);
    // After a failover to the last release, the webmail must learn that its own types are no longer pushed.
    const gone = Object.keys(known ?? {}).filter((type) => isPageType(type) && !(type in states));
    const changed = [...Object.entries(states), ...gone.map((type) => [type, ''] as const)].filter(
      ([type, state]) => known?.[type] !== state,
    );
    if (changed.length > 0) this.#report({ [accountId]: Object.fromEntries(changed) });
  }

  #allStates(): Record<string, TypeStates> {
    return Object.fromEntries([...this.#states.keys()].sort().map((id) => [id, this.#states.get(id) ?? {}]));
  }

  #report(changed: Record<string, TypeStates>): void {
    if (this.#phase === 'open') this.#subscriber.onChange(changed, digestOf(this.#allStates()));
  }

  readonly #fail = (error: unknown): void => {
    if (this.#phase === 'closed') return;
    this.close();
    this.#subscriber.onFailure(error);
  };
}
