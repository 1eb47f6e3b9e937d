/**
 * Plans several changes to one mailbox before any is recorded, so that a refused one leaves the mailbox as it was.
 * Every planner sees the state before the change. The places where two of them interact are commented.
 */

import type { Fact } from '../facts.ts';
import { planEndOfPublications } from '../mailbox-settings/plan-publications.ts';
import { planLimits } from '../mailbox-settings/plan-settings.ts';
import { planMailboxSettings } from '../mailbox-settings/setting-rows.ts';
import type { MailboxLimits } from '../mailbox-state.ts';
import { type PlanContext, planCredential } from '../messages/plan-folders.ts';
import { planType } from './mailbox-access.ts';
import { lockOwnerAfter, planEndOfSessions, planLock } from './plan-account.ts';
import { planNames } from './plan-names.ts';
import { planForwarding } from './plan-recipients.ts';
import type { ForwardingChange, NameChange } from './recipients.ts';

/** An omitted property is unchanged. */
export interface MailboxChange {
  readonly isLocked?: boolean | undefined;
  /** A domain administrator gives `isLocked`. */
  readonly isByCustomer?: boolean | undefined;
  readonly isShared?: boolean | undefined;
  /** It goes with `isShared`. */
  readonly isRoom?: boolean | undefined;
  /** Null removes the password. */
  readonly credential?: string | null | undefined;
  readonly limits?: Partial<MailboxLimits> | undefined;
  readonly settings?: object | undefined;
  /** The settings of a group. */
  readonly senders?: object | undefined;
  readonly forwarding?: ForwardingChange | undefined;
  /** Unlinks the mailbox from its directory entry. */
  readonly unbinds?: boolean | undefined;
  readonly names?: NameChange | undefined;
}

/** Throws the Problem of the first planner that refuses. */
export function planChange(state: PlanContext, mailboxId: number, change: MailboxChange): readonly Fact[] {
  const { isLocked, isShared, credential, limits, forwarding, names } = change;
  const owner = isLocked === undefined ? undefined : lockOwnerAfter(state, mailboxId, isLocked, change.isByCustomer);
  const { queries, wallMs } = state;
  const changesRoom =
    isShared !== undefined && (change.isRoom === true) !== (queries.settings.of(mailboxId).isRoom === true);
  const internal = changesRoom ? { ...owner, isRoom: change.isRoom || null } : owner;
  const settings = internal === undefined ? (change.settings ?? change.senders) : { ...change.settings, ...internal };
  const unbinds = change.unbinds === true && queries.identities.identityOf(mailboxId) !== undefined;
  const converts = isShared !== undefined && isShared !== queries.access.isShared(mailboxId);
  // Secret URLs end for good. This comes first, so that no unlock can bring one back.
  const unpublishes = isLocked === true || converts || unbinds;
  const facts: Fact[] = unpublishes ? [...planEndOfPublications(state, mailboxId)] : [];
  const kept = { ...queries.settings.of(mailboxId), ...(unpublishes && { publications: null }) };
  // Another person may be bound next. This and a conversion record the old lock state, so they come first.
  if (unbinds) facts.push(...planEndOfSessions(state, mailboxId));
  if (isShared !== undefined) facts.push(...planType(state, mailboxId, isShared));
  // A failover may keep only the first records. The old password must not open the account in any such state.
  if (isLocked === true) facts.push(...planLock(state, mailboxId, Math.floor(wallMs)));
  if (credential !== undefined) facts.push(planCredential(state, mailboxId, credential, isShared));
  if (isLocked === false) facts.push(...planLock(state, mailboxId, null));
  if (limits !== undefined) facts.push(planLimits(state, mailboxId, limits));
  if (settings !== undefined) facts.push(...planMailboxSettings(state, mailboxId, { ...kept, ...settings }));
  if (forwarding !== undefined) facts.push(...planForwarding(state, mailboxId, forwarding));
  if (unbinds) facts.push({ type: 'IdentityBound', mailboxId, identity: null });
  const named = names && planNames(state, mailboxId, names);
  return named === undefined ? facts : [...facts, named];
}
