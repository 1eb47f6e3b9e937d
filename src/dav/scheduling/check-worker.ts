/**
 * Processes an active copy's queue of meeting checks (store/meeting-checks/meeting-checks.ts) in the background, in
 * rounds. It loads the calendar libraries for the first check.
 */

import type { BackgroundJob } from '../../base/async/background-runner.ts';
import { backoffMs } from '../../base/async/retry.ts';
import { Semaphore } from '../../base/async/semaphore.ts';
import type { Pacer } from '../../base/async/turns.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import { relayMethods } from '../../copy-api/mailflow/meeting-methods.ts';
import type { MeetingCheck } from '../../store/meeting-checks/check-kinds.ts';
import type { Served } from '../service/context.ts';
import { schedulingLimits as limits } from './limits.ts';

interface Progress {
  readonly sinceMs: number;
  dueMs: number;
  failures: number;
}

export class CheckWorker implements BackgroundJob {
  readonly name = 'meeting checks';
  readonly #served: Served;
  readonly #slots = new Semaphore(limits.parallelMailboxes);
  readonly #progress = new WeakMap<MeetingCheck, Progress>();
  /** By id: when the checks that pass on answers were first seen. Further answers do not reset that. */
  readonly #answeredMs = new Map<string, number>();
  #dueMs = 0;

  constructor(served: Served) {
    this.#served = served;
    served.store.meetingChecks.onAdded = () => this.#planRound();
  }

  dueMs(): number {
    return this.#dueMs;
  }

  /** One round: it takes the checks that are open at its start. */
  async run(pacer: Pacer): Promise<void> {
    const { open } = this.#served.store.meetingChecks;
    this.#dueMs = Infinity;
    try {
      let due: MeetingCheck[] = [];
      for (const id of open.keys().toArray()) {
        if (pacer.isOver()) await pacer.step();
        const check = open.get(id);
        if (check === undefined || !this.#isDue(id, check) || due.push(check) < limits.checksPerBatch) continue;
        await this.#settle(due, pacer);
        due = [];
      }
      if (due.length > 0) await this.#settle(due, pacer);
    } finally {
      this.#dueMs = Infinity;
      if (open.size > 0) this.#planRound();
    }
  }

  #planRound(): void {
    if (this.#dueMs < Infinity) return;
    this.#dueMs = this.#served.clock.monotonicMs() + limits.checkRoundMs;
    this.#served.store.background.wake();
  }

  #isDue(id: string, check: MeetingCheck): boolean {
    const nowMs = this.#served.clock.monotonicMs();
    if (this.#progressOf(check).dueMs > nowMs || this.#waits(check)) return false;
    // An answer rewrites the copies of all parties, so a larger meeting collects answers for longer.
    const collectMs = check.kind === 'changed' && check.isAnswer ? check.parties.length * limits.collectMsPerParty : 0;
    const sinceMs = this.#answeredMs.get(id) ?? nowMs - limits.checkRoundMs;
    if (nowMs - sinceMs >= collectMs) this.#answeredMs.delete(id);
    else this.#answeredMs.set(id, sinceMs);
    return !this.#answeredMs.has(id);
  }

  /** Performs, passes on or postpones each check. */
  async #settle(due: readonly MeetingCheck[], pacer: Pacer): Promise<void> {
    const { store } = this.#served;
    // No other storage group may act on a change that this one could still lose.
    await store.settled();
    const { here = [], away = [] } = Object.groupBy(due, (check) => (this.#isHere(check) ? 'here' : 'away'));
    const done: MeetingCheck[] = [];
    // The checks of one meeting in one mailbox run in order, so that an older result cannot overwrite a newer one.
    const byMeeting = Map.groupBy(here, (check) => ('uid' in check ? check.guid + check.uid : check.kind));
    const inOrder = async (checks: readonly MeetingCheck[]): Promise<void> => {
      for (const check of checks) if (await this.#perform(check, pacer)) done.push(check);
    };
    const work = [...byMeeting.values()].map((checks) => this.#slots.run(() => inOrder(checks)));
    const [passed] = await Promise.all([this.#pass(away), ...work]);
    const finished = new Set([...done, ...passed]);
    for (const check of due) if (!finished.has(check) && !this.#postpone(check)) finished.add(check);
    await store.meetingChecks.finish([...finished]);
  }

  #progressOf(check: MeetingCheck): Progress {
    const known = this.#progress.get(check);
    const progress = known ?? { sinceMs: this.#served.clock.monotonicMs(), dueMs: 0, failures: 0 };
    if (known === undefined) this.#progress.set(check, progress);
    return progress;
  }

  /**
   * Whether the check must be delayed. The mailbox's scheduling mail goes before its checks, because the mail also
   * brings the meeting's text and fills the scheduling inbox.
   */
  #waits(check: MeetingCheck): boolean {
    const { store, clock } = this.#served;
    const ageMs = clock.monotonicMs() - this.#progressOf(check).sinceMs;
    if (check.kind === 'all') return store.meetingChecks.open.size > limits.checksBesideSweep;
    if (check.kind === 'parties' && check.leaver !== undefined)
      return ageMs < limits.removalWaitMs && store.recipients.withGuid(check.leaver) !== undefined;
    const mailbox = (check.kind === 'copy' || check.kind === 'changed') && store.recipients.withGuid(check.guid);
    if (!mailbox || ageMs >= limits.mailWaitMs) return false;
    return store.pendingMessages.next(mailbox.id) !== undefined || store.submissions.isSendingMeetings(mailbox.id);
  }

  #isHere(check: MeetingCheck): boolean {
    if (check.kind === 'changed' || !('guid' in check)) return true;
    return this.#served.store.recipients.withGuid(check.guid) !== undefined;
  }

  /** Returns false if the check should be retried. */
  async #perform(check: MeetingCheck, pacer: Pacer): Promise<boolean> {
    const { performCheck } = await import('./checks.ts');
    try {
      await pacer.step();
      await performCheck({ ...this.#served, pacer }, check);
      return true;
    } catch (error) {
      // This throws if the copy has stopped, which explains any error.
      await pacer.step();
      // The mailbox has moved or was removed meanwhile.
      if (isProblem(error) && (error.temporary || error.code === 'MailboxNotFound')) return false;
      const { kind, guid } = { guid: undefined, ...check };
      this.#served.logger.error(
        { kind, guid, error: messageOf(error) },
        'scheduling: a meeting check failed, and is not retried',
      );
      return true;
    }
  }

  async #pass(checks: readonly MeetingCheck[]): Promise<MeetingCheck[]> {
    const { sender } = this.#served.store.submissions;
    const passed = checks.length === 0 ? [] : await sender?.askHub(relayMethods.passChecks, checks);
    return checks.filter((_, at) => passed?.[at]);
  }

  /** Schedules the next attempt with backoff. Returns false if the check has failed for too long and is dropped. */
  #postpone(check: MeetingCheck): boolean {
    const [progress, nowMs] = [this.#progressOf(check), this.#served.clock.monotonicMs()];
    progress.dueMs = nowMs + backoffMs(progress.failures++, limits.checkRoundMs, limits.maxCheckPauseMs);
    if (nowMs - progress.sinceMs < limits.giveUpCheckAfterMs) return true;
    this.#served.logger.error(
      { kind: check.kind },
      'scheduling: a meeting check is dropped after too many days of retries',
    );
    return false;
  }
}
