/**
 * The copy's side of push: a front end's request for an account's states waits until they have changed.
 *
 * A watch outlasts the request, and keeps the last states. So the stream's next request computes nothing, a wait that
 * times out repeats the known states, and a change of messages computes only the states of mail.
 */

import { onEveryTick } from '../base/async/ticks.ts';
import type { Cancel } from '../base/clock.ts';
import { addListener } from '../base/listener-sets.ts';
import { SECOND_MS } from '../base/units.ts';
import type { RequestOf } from '../base/wire/method.ts';
import { watchEmails } from '../mailbox/account/emails.ts';
import { mailTypes } from './changes/mail-changes.ts';
import { hasCapability } from './core/capabilities.ts';
import { jmapLimits } from './core/limits.ts';
import type { AccountContext, JmapPorts } from './core/method.ts';
import type { copyMethods, TypeStates } from './core/protocol.ts';
import { isPageType, pageState } from './page-types.ts';
import { pushedTypes } from './registry.ts';

type Request = RequestOf<typeof copyMethods.states>;
/** Opens the account with the user's present rights, and returns after the commit. */
type InAccount = (work: (context: AccountContext) => Promise<TypeStates>) => Promise<TypeStates>;

class Watch {
  /** Undefined until they are computed and committed. */
  states: TypeStates | undefined;
  /** What has changed since their computation began. */
  changed: 'nothing' | 'messages' | 'anything' = 'nothing';
  /** When the waiting request gets a response. Without one, when the watch ends. */
  deadlineMs = Infinity;
  /** When all states are computed again, in case a change had no event, as when a full disk gets room. */
  renewalMs = Infinity;
  /** With the user's role, it decides what is listened to. */
  viewId: number | undefined;
  stopListening: Cancel | undefined;
  readonly cancels: Cancel[] = [];
  #waiting: PromiseWithResolvers<void> | undefined;

  get isWaiting(): boolean {
    return this.#waiting !== undefined;
  }

  wait(): Promise<void> {
    this.#waiting ??= Promise.withResolvers();
    return this.#waiting.promise;
  }

  wake(changed: Watch['changed']): void {
    if (changed === 'anything' || this.changed === 'nothing') this.changed = changed;
    this.#waiting?.resolve();
    this.#waiting = undefined;
  }
}

export class StateWaits {
  readonly #ports: Pick<JmapPorts, 'clock' | 'random'>;
  /** By stream and account. */
  readonly #watches = new Map<string, Watch>();
  /** The keys of the watches, under the stream's id and under the connection. */
  readonly #keys = new Map<unknown, Set<string>>();
  #stopTicks: Cancel | undefined;

  constructor(ports: Pick<JmapPorts, 'clock' | 'random'>) {
    this.#ports = ports;
  }

  /** Ends the waits of a stream or a connection. */
  end(owner: unknown): void {
    for (const key of this.#keys.get(owner) ?? []) this.#end(key);
  }

  /** A stream's first request does not wait. It returns `request.known` if the wait times out or is ended. */
  async next(request: Request, connection: object, inAccount: InAccount): Promise<TypeStates> {
    const key = `${request.streamId} ${request.accountId}`;
    const isKnown = (states?: TypeStates): boolean => JSON.stringify(states) === JSON.stringify(request.known);
    const last = this.#watches.get(key);
    const isCurrent = last !== undefined && isKnown(last.states) && this.#keys.get(connection)?.has(key);
    const watch = isCurrent ? last : this.#begin(key, [request.streamId, connection]);
    const hasEnded = (): boolean => this.#watches.get(key) !== watch;
    const deadlineMs = this.#someTimeIn(jmapLimits.stateWaitMs);
    try {
      for (;;) {
        watch.deadlineMs = deadlineMs;
        if (watch.states !== undefined && watch.changed === 'nothing' && !hasEnded()) await watch.wait();
        if (watch.states !== undefined && (watch.changed === 'nothing' || hasEnded())) return watch.states;
        watch.deadlineMs = Infinity;
        watch.states = await inAccount((context) => this.#compute(key, watch, context, request.types));
        if (!isCurrent || !isKnown(watch.states) || watch.changed !== 'nothing') return watch.states;
      }
    } finally {
      watch.deadlineMs = this.#ports.clock.monotonicMs() + jmapLimits.unusedWatchMs;
    }
  }

  /** It listens first, so that it sees a change during the computation. */
  async #compute(key: string, watch: Watch, context: AccountContext, types: Request['types']): Promise<TypeStates> {
    const kept = watch.changed === 'messages' && watch.viewId === context.account.mailboxId ? watch.states : undefined;
    [watch.states, watch.changed, watch.viewId] = [undefined, 'nothing', context.account.mailboxId];
    if (kept === undefined && this.#watches.get(key) === watch) {
      watch.stopListening?.();
      watch.stopListening = listen(watch, context, types);
      watch.renewalMs = this.#someTimeIn(jmapLimits.stateRenewalMs);
    }
    await context.account.slice.step();
    const states = { ...kept };
    for (const type of kept ? mailTypes : pushedTypes)
      if (hasCapability(context.role, type.capability) && (types?.includes(type.name) ?? true))
        states[type.name] = await type.state(context, kept?.[type.name]);
    if (kept === undefined) for (const type of pageTypesIn(types, context)) states[type] = pageState(type, context);
    return states;
  }

  #begin(key: string, owners: readonly unknown[]): Watch {
    this.#end(key);
    const watch = new Watch();
    for (const owner of owners) watch.cancels.push(addListener(this.#keys, owner, key));
    this.#watches.set(key, watch);
    this.#stopTicks ??= onEveryTick(this.#ports.clock, { intervalMs: SECOND_MS }, () => this.#expire());
    return watch;
  }

  #end(key: string): void {
    const watch = this.#watches.get(key);
    if (watch === undefined) return;
    this.#watches.delete(key);
    for (const cancel of watch.cancels) cancel();
    watch.stopListening?.();
    watch.wake('nothing');
    if (this.#watches.size > 0) return;
    this.#stopTicks?.();
    this.#stopTicks = undefined;
  }

  #expire(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    for (const [key, watch] of this.#watches) {
      if (nowMs < watch.deadlineMs) continue;
      if (watch.isWaiting) watch.wake(nowMs < watch.renewalMs ? 'nothing' : 'anything');
      else this.#end(key);
    }
  }

  /** After a failover all waits begin together, and must not end together. */
  #someTimeIn(longestMs: number): number {
    return this.#ports.clock.monotonicMs() + longestMs - this.#ports.random.below(longestMs / 4);
  }
}

function pageTypesIn(types: Request['types'], { role }: AccountContext) {
  return role === 'owner' ? (types ?? []).filter(isPageType) : [];
}

function listen(watch: Watch, context: AccountContext, types: Request['types']): Cancel {
  const { account, store, mailbox } = context;
  const wantsFlags = mailTypes.some(({ name }) => name !== 'EmailDelivery' && (types?.includes(name) ?? true));
  const stops = [
    watchEmails(account, mailbox.id, (event) => {
      if (event === undefined || !('uids' in event)) watch.wake('anything');
      else if (wantsFlags || event.type === 'added') watch.wake('messages');
    }),
  ];
  const onCollection = (): void => watch.wake('anything');
  if (pageTypesIn(types, context).length > 0)
    for (const { folder } of store.collections.of(mailbox.id)) stops.push(store.listen(folder.id, onCollection));
  return () => {
    for (const stop of stops) stop();
  };
}
