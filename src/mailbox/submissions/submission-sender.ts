/**
 * Sends the due submissions of an active copy through any connected hub. A submission becomes final in a committed
 * record before a hub sees it, so a cancellation and the release cannot both succeed. It is then offered, always under
 * the same delivery id, until a hub's final replies are stored. No timer runs while no submission is open.
 */

import { withTimeout } from '../../base/async/timeout.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import { type Cancel, type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf, Problem } from '../../base/problem.ts';
import { call, type Method } from '../../base/wire/method.ts';
import type { Rpc } from '../../base/wire/rpc.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import {
  hubMethods,
  type SubmissionOffer,
  type SubmissionOutcome,
} from '../../copy-api/mailflow/submission-methods.ts';
import { senderGroupsMethod } from '../../copy-api/recipients/reference-methods.ts';
import { transferTimeMs } from '../../copy-api/transfer-time.ts';
import { REJECTED } from '../../mail/transit/delivery.ts';
import type { MailSite } from '../../mail/transit/site.ts';
import { RETURN_WITHIN_MS } from '../../store/limits.ts';
import {
  failed,
  type Submission,
  type SubmissionPort,
  type SubmissionRefusal,
} from '../../store/submissions/submissions.ts';
import type { CopyStore } from '../committed.ts';
import { failureReport, isAccepted } from './failure-report.ts';
import { senderLimits as limits } from './limits.ts';

interface SenderOptions {
  readonly store: CopyStore;
  readonly storageGroup: string;
  readonly host: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly site?: MailSite | undefined;
  /** The channels from hosts with the hub role. Not all of them belong to the hub process. */
  readonly channels: () => readonly Rpc[];
}

const MAILBOX_FULL = '452 4.2.2';
const NO_HUB = { retryAfterReply: '451 4.4.0 No hub has confirmed the message' };

export class SubmissionSender implements SubmissionPort {
  readonly #options: SenderOptions;
  readonly #running = new Set<string>();
  readonly #offered = new Set<Submission>();
  readonly #waiting = new Map<string, (refusal: SubmissionRefusal | undefined) => void>();
  #lastFailedHub: Rpc | undefined;
  #cancelTimer: Cancel | undefined;
  #isClosed = false;

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    for (const id of this.#waiting.keys()) this.#respond(id);
  }

  wake(): void {
    if (this.#isClosed) return;
    const { store, clock, logger } = this.#options;
    this.#cancelTimer?.();
    try {
      for (const { mailboxId, id, dueMs } of store.submissions.nextDue(limits.maxRunning)) {
        if (this.#running.has(id) || this.#running.size >= limits.maxRunning) continue;
        const waitMs = dueMs - clock.wallMs();
        if (waitMs > 0) return this.#wakeAfter(Math.min(waitMs, limits.maxSleepMs));
        void this.#run(mailboxId, id);
      }
    } catch (error) {
      // The caller is an activation or a change, which this must not fail.
      logger.error({ error: messageOf(error) }, 'submission: cannot read the open submissions');
      this.#wakeAfter(limits.maxPauseMs);
    }
  }

  async check(submission: Submission): Promise<SubmissionRefusal | undefined> {
    const outcome = await withTimeout(
      this.#options.clock,
      scaledMs(this.#options.clock, limits.clientWaitMs),
      this.#offer(submission),
    );
    return outcome !== undefined && 'replies' in outcome ? outcome.refusal : undefined;
  }

  async firstAttempt(id: string): Promise<SubmissionRefusal | undefined> {
    const { promise, resolve } = Promise.withResolvers<SubmissionRefusal | undefined>();
    this.#waiting.set(id, resolve);
    const cancel = this.#options.clock.after(scaledMs(this.#options.clock, limits.clientWaitMs), () =>
      this.#respond(id),
    );
    return await promise.finally(cancel);
  }

  read(id: string, from: number): Buffer {
    const { bodyId = null, sizeBytes = 0 } = this.#offered.values().find((each) => each.id === id) ?? {};
    if (bodyId === null || from >= sizeBytes)
      throw new Problem('MessageNotFound', `Cannot read submission ${id}: this copy is not offering it.`);
    return this.#options.store.body(bodyId, from, Math.min(sizeBytes, from + limits.pieceBytes));
  }

  identify(addresses: readonly string[]): ReturnType<SubmissionPort['identify']> {
    return this.askHub(hubMethods.identify, addresses);
  }

  groupsOf(member: string): ReturnType<SubmissionPort['groupsOf']> {
    return this.askHub(senderGroupsMethod, [member]);
  }

  async askHub<Q, A>(method: Method<Q, A>, request: NoInfer<Q>): Promise<A | undefined> {
    const hub = await firstHub(this.#options.channels());
    try {
      return hub && (await call(hub, method, request));
    } catch (error) {
      if (isProblem(error)) return undefined;
      throw error;
    }
  }

  #wakeAfter(delayMs: number): void {
    this.#cancelTimer = this.#options.clock.after(delayMs, () => this.wake());
  }

  /** False if no client is waiting. */
  #respond(id: string, refusal?: SubmissionRefusal): boolean {
    this.#waiting.get(id)?.(refusal);
    return this.#waiting.delete(id);
  }

  /** Never rejects. */
  async #run(mailboxId: number, id: string): Promise<void> {
    const { store, clock, logger } = this.#options;
    this.#running.add(id);
    try {
      // `wake` may be running inside a change, and no other change may start there.
      await store.settled(mailboxId);
      const open = await store.submissions.advance(mailboxId, id, (each) => this.#released(mailboxId, each));
      await store.settled(mailboxId);
      if (open !== undefined) await (open.replies ? this.#report(mailboxId, open) : this.#attempt(mailboxId, open));
    } catch (error) {
      if (this.#isClosed) return;
      // Even NotActive can pass without a new activation: a lease is renewed, or a planned move is abandoned.
      if (!(isProblem(error) && error.temporary))
        logger.error({ submission: id, error: messageOf(error) }, 'submission: a step failed, and is retried');
      await sleep(clock, limits.pauseAfterErrorMs);
    }
    this.#respond(id);
    this.#running.delete(id);
    this.wake();
  }

  #released(mailboxId: number, open: Submission): Submission | undefined {
    const { store, clock, storageGroup } = this.#options;
    const { release = { acceptedMs: Math.floor(clock.wallMs()), outbox: storageGroup } } = open;
    const bodyId = store.submissions.findBody(mailboxId, open);
    // The calendar change that this submission announces was never recorded.
    if (bodyId === null && open.isScheduling && open.release === undefined) return undefined;
    const isRetry = open.release !== undefined && open.replies === undefined;
    const released: Submission = {
      ...open,
      undoStatus: 'final',
      release,
      bodyId,
      ...(isRetry && { mayHaveArrived: true }),
    };
    if (bodyId === null) return failed(released, '554 5.3.0 The message no longer exists');
    // Mail programs cannot cancel a submission, so their users delete the message. RFC 8621 7.5 only rules out that
    // JMAP's destroy has this effect.
    if (isScheduled(open) && store.submissions.wasDeleted(mailboxId, open))
      return failed(released, '554 5.3.0 The scheduled message was deleted or moved to Trash, so it is not sent');
    // The recipients' stores may have forgotten an attempt of that age.
    return this.#ageMs(released) > RETURN_WITHIN_MS ? failed(released, NO_HUB.retryAfterReply) : released;
  }

  async #attempt(mailboxId: number, submission: Submission): Promise<void> {
    const owner = submission.isScheduling && this.#options.store.mailboxById(mailboxId);
    // The mailbox was removed or has moved just now, which the next step finds.
    if (submission.isScheduling && !owner) return;
    const outcome = await this.#offer(
      submission,
      owner ? { ownerGuid: owner.guid } : this.#filedIn(mailboxId, submission),
    );
    await this.#options.store.submissions.advance(mailboxId, submission.id, (open) => {
      if ('retryAfterReply' in outcome)
        return this.#ageMs(open) < limits.expiresAfterMs
          ? this.#postponed(open)
          : failed(open, outcome.retryAfterReply);
      const { replies, refusal } = outcome;
      if (!replies.some(isAccepted) && this.#respond(open.id, refusal)) return undefined;
      return { ...open, replies, dueMs: replies.every(isAccepted) ? null : 0 };
    });
  }

  /** A scheduled message can be too old for the store's search for duplicates (store/messages/sent-copies.ts). */
  #filedIn(mailboxId: number, submission: Submission): Pick<SubmissionOffer, 'filedIn'> {
    const { store } = this.#options;
    const { copiesSentAs, copiesSentOnBehalf } = store.settings.of(mailboxId);
    const isFiled = (copiesSentAs || copiesSentOnBehalf) && store.submissions.isInSent(mailboxId, submission);
    return isFiled ? { filedIn: store.mailboxById(mailboxId)?.guid } : {};
  }

  async #offer(
    submission: Submission,
    mailbox?: Pick<SubmissionOffer, 'ownerGuid' | 'filedIn'>,
  ): Promise<SubmissionOutcome> {
    const all = this.#options.channels();
    const others = all.filter((each) => each !== this.#lastFailedHub);
    const hub = (await firstHub(others)) ?? (await firstHub(all.filter((each) => !others.includes(each))));
    if (hub === undefined) return NO_HUB;
    const { id, userGuid, remoteAddress, sender, recipients, sizeBytes, release } = submission;
    const offer = { id, userGuid, remoteAddress, sender, recipients, sizeBytes, release, ...mailbox };
    // The message travels to the hub and back.
    const timeoutMs = hubMethods.offer.timeoutMs + transferTimeMs(hub, 2 * sizeBytes);
    this.#offered.add(submission);
    const outcome = await call(hub, hubMethods.offer, offer, timeoutMs).catch((error: unknown) => {
      this.#options.logger.warn({ submission: id, error: messageOf(error) }, 'submission: the hub did not respond');
      return NO_HUB;
    });
    this.#offered.delete(submission);
    if ('retryAfterReply' in outcome) this.#lastFailedHub = hub;
    return outcome;
  }

  async #report(mailboxId: number, submission: Submission): Promise<void> {
    const { store, clock, host, site } = this.#options;
    const mailbox = store.mailboxById(mailboxId);
    if (mailbox === undefined) return;
    // Nobody would read the report about a room's own reply.
    if (submission.isScheduling && submission.userGuid === mailbox.guid && store.settings.of(mailboxId).isRoom)
      return void (await store.submissions.advance(mailboxId, submission.id, () => undefined));
    const facts = { original: this.#headerOf(submission), host, nowMs: Math.floor(clock.wallMs()) };
    const [result] = await store.deliver(failureReport(submission, mailbox, facts), { site });
    const isRefused = result?.outcome === 'refused' && result.code !== REJECTED;
    await store.submissions.advance(mailboxId, submission.id, (open) =>
      isRefused && this.#ageMs(open) < limits.reportExpiresAfterMs ? this.#postponed(open) : this.#afterReport(open),
    );
  }

  /** A meeting's mail is offered again to full mailboxes, as another server would do. Its report arrives only once. */
  #afterReport(reported: Submission): Submission {
    const { replies = [], ...open } = reported;
    const recipients = open.recipients.filter((_, at) => replies[at]?.startsWith(MAILBOX_FULL));
    const isRetried =
      open.meetingUid !== undefined && recipients.length > 0 && this.#ageMs(open) < limits.expiresAfterMs;
    return isRetried ? this.#postponed({ ...open, recipients, retriesFull: true }) : { ...reported, dueMs: null };
  }

  #headerOf({ bodyId, sizeBytes }: Submission): Buffer {
    try {
      const end = Math.min(sizeBytes, directoryLimits.maxReportedHeaderBytes);
      return bodyId === null ? Buffer.alloc(0) : this.#options.store.body(bodyId, 0, end);
    } catch (error) {
      if (isProblem(error, 'BodyDamaged')) return Buffer.alloc(0);
      throw error;
    }
  }

  #ageMs({ release, sendAtMs }: Submission): number {
    return this.#options.clock.wallMs() - (release?.acceptedMs ?? sendAtMs);
  }

  #postponed(open: Submission): Submission {
    const pauseMs = Math.min(Math.max(this.#ageMs(open) / 4, limits.minPauseMs), limits.maxPauseMs);
    return { ...open, dueMs: Math.ceil(this.#options.clock.wallMs() + pauseMs) };
  }
}

/** Whether the submission is held for a time that the user has chosen, and not just so that she can undo it. */
function isScheduled({ undoStatus, parameters }: Submission): boolean {
  const isLongHold = ([name, value]: [string, string | null]): boolean =>
    /^HOLDUNTIL$/i.test(name) || (/^HOLDFOR$/i.test(name) && Number(value) * 1000 > limits.longestUndoMs);
  return undoStatus === 'pending' && Object.entries(parameters ?? {}).some(isLongHold);
}

/** The hub that responds first, so that a dead one whose channel is still open costs no time. */
function firstHub(channels: readonly Rpc[]): Promise<Rpc | undefined> {
  const probes = channels.map(async (channel) => {
    if (await call(channel, hubMethods.isHub, undefined)) return channel;
    throw new Error('This process is not a hub');
  });
  return Promise.any(probes).catch(() => undefined);
}
