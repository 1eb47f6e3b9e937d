/**
 * Warns the owners of full and nearly full mailboxes by mail. A scan finds them, so deliveries cost nothing extra, and
 * an import or a lowered quota is noticed too. Like other notices, a warning bypasses rules, forwarding and the quota.
 *
 * Marks record what was sent. They are in the log and move with the mailbox. If a failover keeps a warning and loses
 * its marks, the delivery id prevents a second one that day.
 */
import type { BackgroundJob } from '../../base/async/background-runner.ts';
import { sha256 } from '../../base/checksum.ts';
import type { Clock } from '../../base/clock.ts';
import { DAY_MS } from '../../base/units.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { INBOX } from '../../mail/mailbox-name.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { deliveryLimits } from '../../mail/transit/delivery.ts';
import { type QuotaLevel, quotaLevelOf } from '../../settings/quota-level.ts';
import type { ChangePort } from '../change-port.ts';
import { planReturn } from '../delivery/plan-return.ts';
import type { Fact } from '../facts.ts';
import { MAX_MARK_MS, QUOTA_SCAN } from '../limits.ts';
import type { Folder, Mailbox } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';
import { type MarkName, newMark, noteOfMark } from '../rules/marks.ts';
import { BEYOND_QUOTA } from './plan-notice.ts';
import { printQuotaWarning } from './quota-warning-text.ts';

const periodMark = (level: QuotaLevel): MarkName => ['notified', 'quota', level];
const uidMark = (level: QuotaLevel): MarkName => ['notified', 'quota uid', level];

export class QuotaWarnings {
  readonly #port: ChangePort;
  readonly #clock: Clock;
  #afterId = 0;
  #pausedUntilMs = 0;

  constructor(port: ChangePort, clock: Clock) {
    this.#port = port;
    this.#clock = clock;
  }

  /** `readPeriodMs` returns undefined while warnings are off. */
  job(readPeriodMs: () => number | undefined): BackgroundJob {
    return {
      name: 'quota warnings',
      dueMs: () => this.#pausedUntilMs,
      run: () => this.#port.change(() => this.#step(readPeriodMs())),
    };
  }

  /** If the journal refuses a warning, the next step checks the same mailboxes. */
  #step(periodMs: number | undefined): void {
    if (periodMs === undefined) return this.#pause(QUOTA_SCAN.offPauseMs);
    const { mailboxes, next } = this.#port.state().queries.mailboxRows.byId(this.#afterId, QUOTA_SCAN.mailboxesPerStep);
    for (const mailbox of mailboxes) {
      const facts = planWarning(this.#port.state(), mailbox, periodMs);
      if (facts !== undefined) this.#port.record(facts);
    }
    this.#afterId = next ?? 0;
    if (next === undefined) this.#pause(QUOTA_SCAN.pauseMs);
  }

  #pause(pauseMs: number): void {
    this.#pausedUntilMs = this.#clock.monotonicMs() + pauseMs;
  }
}

function planWarning(state: PlanContext, { id, guid, address }: Mailbox, periodMs: number): Fact[] | undefined {
  const quota = state.mailboxState.quota(id);
  if (quota === undefined || quota.usedMessages === 0) return undefined;
  const level = quotaLevelOf(quota);
  const inbox = level && state.queries.folderByName(id, INBOX);
  if (!level || !inbox || inbox.uidNext >= MAX_UID || !isDue(state, inbox, level, periodMs)) return undefined;

  const nowMs = Math.floor(state.wallMs);
  const key = JSON.stringify(['quota', guid, level, Math.floor(nowMs / DAY_MS)]);
  const returnId = sha256(Buffer.from(key)).subarray(0, deliveryLimits.idBytes);
  const bytes = printQuotaWarning(address, level, quota, { id: returnId.toString('hex'), nowMs });
  const message = { returnId, bytes, structure: parseMessage(bytes), flags: 0, keywords: [], internalDateMs: nowMs };
  const delivery = planReturn(state, inbox, message, BEYOND_QUOTA);
  const marks = [newMark(state, id, periodMark(level), periodMs)];
  // A user who has begun to clean up needs no second warning on the way down.
  if (level === 'full') marks.push(newMark(state, id, periodMark('nearly full'), periodMs));
  if (delivery !== undefined) marks.push(newMark(state, id, uidMark(level), MAX_MARK_MS, inbox.uidNext));
  return [...(delivery ?? []), { type: 'MarksSet', nowMs, marks }];
}

function isDue(state: PlanContext, inbox: Folder, level: QuotaLevel, periodMs: number): boolean {
  // The extra day tolerates a new active copy whose clock is behind.
  if (noteOfMark(state, inbox.mailboxId, periodMark(level), periodMs + DAY_MS) !== undefined) return false;
  // Warnings must not pile up in an abandoned mailbox, so none is added on top of the last one.
  const uid = noteOfMark(state, inbox.mailboxId, uidMark(level));
  return uid !== inbox.uidNext - 1 || state.queries.message(inbox.id, uid) === undefined;
}
