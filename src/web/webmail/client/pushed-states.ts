/** Decides what a tab loads after an event of the stream. It needs no DOM. */
import type { Cancel, Clock } from '../../../base/clock.ts';
import type { PageType } from '../../../jmap/page-types.ts';
import { limits } from '../limits.ts';
import type { ChangedStates } from './event-stream.ts';
import type { MailCache } from './mail-cache.ts';
import { Observable } from './observable.ts';

type PushedType = PageType | 'Email' | 'Mailbox' | 'Thread' | 'EmailDelivery';

/** A hidden tab shows only the user's own new mail and reminders. */
const IN_BACKGROUND: readonly PushedType[] = ['EmailDelivery', 'HoldfastCollections'];
export const PUSHED_TYPES: Readonly<Record<'hidden' | 'visible', readonly PushedType[]>> = {
  hidden: IN_BACKGROUND,
  visible: [...IN_BACKGROUND, 'Email', 'Mailbox', 'Thread', 'HoldfastSettings', 'HoldfastLabels'],
};

export interface TabPorts {
  readonly clock: Pick<Clock, 'after'>;
  readonly isHidden: () => boolean;
  readonly ownAccountId: () => string;
  readonly caches: ReadonlyMap<string, Pick<MailCache, 'sync' | 'syncTo'>>;
}

/** It notifies after each event, and when the tab is shown or gets the focus. */
export class PushedStates extends Observable {
  readonly #ports: TabPorts;
  /** Of the user's own account. */
  #states: Partial<Record<PushedType, string>> = {};
  /** The accounts whose changes were ignored while the tab was hidden. */
  readonly #missed = new Set<string>();
  #shownCount = 0;

  constructor(ports: TabPorts) {
    super();
    this.#ports = ports;
  }

  onChange(changed: ChangedStates, isComplete: boolean): void {
    const { isHidden, ownAccountId, caches } = this.#ports;
    const before = this.#states;
    const own = changed[ownAccountId()] ?? {};
    // Every stream asks for this type. If it is missing, an older server has taken over.
    this.#states = isComplete && !('HoldfastCollections' in own) ? own : { ...before, ...own };
    const hasNewMail = this.#states.EmailDelivery !== before.EmailDelivery;
    for (const [accountId, states] of Object.entries(changed)) {
      const isNewMail = hasNewMail && accountId === ownAccountId();
      if (isHidden() && !isNewMail) this.#missed.add(accountId);
      else if (isNewMail && (isHidden() || !('Email' in states))) void caches.get(accountId)?.sync();
      else void caches.get(accountId)?.syncTo(states);
    }
    this.notify();
  }

  onShown(): void {
    if (this.#ports.isHidden()) return;
    for (const accountId of this.#missed) void this.#ports.caches.get(accountId)?.sync();
    this.#missed.clear();
    this.#shownCount++;
    this.notify();
  }

  /**
   * Calls `load` at once, and whenever the type's state has changed. It polls only after a failure, and while the
   * server does not push the type, as version 0.5.0 does not.
   */
  keepCurrent(type: PageType, load: () => Promise<unknown>): Cancel {
    const { clock, isHidden } = this.#ports;
    /** The version at the start of the last load. */
    let loaded: string | undefined;
    let [isLoading, isStopped] = [false, false];
    let cancelPoll: Cancel | undefined;
    const isWanted = (): boolean => !isStopped && (!isHidden() || IN_BACKGROUND.includes(type));
    const version = (): string => this.#states[type] || `unknown ${this.#shownCount}`;
    const poll = (): void => {
      cancelPoll = clock.after(limits.settingsPollMs, () => (isWanted() ? void refresh() : poll()));
    };
    const refresh = async (): Promise<void> => {
      cancelPoll?.();
      [isLoading, loaded] = [true, version()];
      const isPushed = loaded === this.#states[type];
      const hasFailed = await load().then(
        () => false,
        () => true,
      );
      isLoading = false;
      if (!isStopped && (hasFailed || !isPushed)) poll();
      check();
    };
    const check = (): void => void (!isLoading && isWanted() && loaded !== version() && refresh());
    const unsubscribe = this.subscribe(check);
    void refresh();
    return () => {
      isStopped = true;
      cancelPoll?.();
      unsubscribe();
    };
  }
}
