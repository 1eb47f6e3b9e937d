/** Decides what is recorded of an account (account-facts.ts). */

import { Problem } from '../../../base/problem.ts';
import { DAY_MS, HOUR_MS } from '../../../base/units.ts';
import type { InternalChange } from '../../../settings/mailbox-settings.ts';
import { UNLIMITED } from '../../../settings/setting.ts';
import type { SendingLimits } from '../../../settings/transport-settings.ts';
import type { FactOf } from '../../facts.ts';
import { SENT_PERIOD_MS } from '../../limits.ts';
import type { PlanContext } from '../../plan-context.ts';

/** A null `sinceMs` unlocks the account. Returns no facts if nothing changes. */
export function planLock(
  { queries }: PlanContext,
  mailboxId: number,
  sinceMs: number | null,
): readonly FactOf<'AccountSet'>[] {
  const { generation, lockedMs } = queries.accounts.of(mailboxId);
  if ((lockedMs === null) === (sinceMs === null)) return [];
  return [{ type: 'AccountSet', mailboxId, generation: generation + 1, lockedMs: sinceMs }];
}

export function isLockedByOperator({ queries }: PlanContext, mailboxId: number): boolean {
  if (queries.accounts.of(mailboxId).lockedMs === null) return false;
  return queries.settings.of(mailboxId).isLockedByCustomer === undefined;
}

/**
 * The settings that go with a lock or an unlock. The operator's lock replaces a customer's, and never the reverse.
 * Problem('PermissionDenied')
 */
export function lockOwnerAfter(
  state: PlanContext,
  mailboxId: number,
  isLocked: boolean,
  isByCustomer = false,
): InternalChange | undefined {
  if (!isByCustomer || !isLockedByOperator(state, mailboxId))
    return { isLockedByCustomer: (isLocked && isByCustomer) || null };
  if (isLocked) return undefined;
  throw new Problem(
    'PermissionDenied',
    "Cannot unlock the account: the cluster's administrator has locked it. Ask that administrator.",
  );
}

export function planEndOfSessions({ queries }: PlanContext, mailboxId: number): readonly FactOf<'AccountSet'>[] {
  const account = queries.accounts.of(mailboxId);
  return [{ type: 'AccountSet', mailboxId, ...account, generation: account.generation + 1 }];
}

/** `too-many`: more than a limit allows at all, so that waiting does not help. */
export type SendingVerdict = 'allowed' | 'later' | 'too-many';

/**
 * Counts all of the recipients or none. A refusal is recorded once in a period, however often it is tried. `limits`:
 * the organisation's, for a mailbox that has none of its own.
 */
export function planSending(
  { queries, wallMs }: PlanContext,
  mailboxId: number,
  wanted: number,
  limits: SendingLimits,
): { readonly facts: readonly FactOf<'SentCounted'>[]; readonly verdict: SendingVerdict } {
  const { recipientsPerHour, recipientsPerDay } = { ...limits, ...queries.settings.of(mailboxId) };
  const [hourly, daily] = [recipientsPerHour || UNLIMITED, recipientsPerDay || UNLIMITED];
  if (Math.min(hourly, daily) === UNLIMITED) return { facts: [], verdict: 'allowed' };
  const fromMs = Math.floor(wallMs / SENT_PERIOD_MS) * SENT_PERIOD_MS;
  // Counts dated by a clock that was far ahead must not block the account until that day.
  const counts = queries.sentCounts.of(mailboxId).filter((each) => each.fromMs <= fromMs + HOUR_MS);
  const sentIn = (spanMs: number): number =>
    counts.reduce((sum, each) => sum + (each.fromMs >= fromMs - spanMs ? each.recipients : 0), 0);
  const { recipients = 0, isRefused = false } = counts.find((each) => each.fromMs === fromMs) ?? {};
  const fact = { type: 'SentCounted', mailboxId, fromMs, keptFromMs: Math.max(0, fromMs - DAY_MS) } as const;
  if (sentIn(HOUR_MS) + wanted <= hourly && sentIn(DAY_MS) + wanted <= daily)
    return { facts: [{ ...fact, recipients: recipients + wanted, isRefused }], verdict: 'allowed' };
  const verdict = wanted > Math.min(hourly, daily) ? 'too-many' : 'later';
  return { facts: isRefused ? [] : [{ ...fact, recipients, isRefused: true }], verdict };
}

/** The open accounts that were refused within about an hour. */
export function limitedAddresses({ queries, wallMs }: PlanContext): readonly string[] {
  const refusals = queries.sentCounts.refusedSince(Math.floor(wallMs) - HOUR_MS - SENT_PERIOD_MS);
  const ids = new Set(refusals.filter(({ fromMs }) => fromMs <= wallMs + HOUR_MS).map(({ mailboxId }) => mailboxId));
  const open = [...ids].filter((id) => queries.accounts.of(id).lockedMs === null);
  return open.flatMap((id) => queries.mailboxById(id)?.address ?? []);
}
