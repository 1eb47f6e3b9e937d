/**
 * Plans several changes to one mailbox before any is recorded, so that a refused one leaves the mailbox as it was.
 * Every planner sees the state before the change. The places where two of them interact are commented.
 */

import { Problem } from '../../base/problem.ts';
import type { MailSite } from '../../mail/transit/site.ts';
import type { Fact } from '../facts.ts';
import { planCredential } from '../folders/plan-folders.ts';
import { MAX_DELEGATES } from '../limits.ts';
import { planEndOfPublications } from '../mailbox-settings/plan-publications.ts';
import { planLimits, planMailboxSettings } from '../mailbox-settings/plan-settings.ts';
import type { MailboxLimits } from '../mailbox-state.ts';
import type { PlanContext } from '../plan-context.ts';
import { planType } from './accounts/mailbox-access.ts';
import { lockOwnerAfter, planEndOfSessions, planLock } from './accounts/plan-account.ts';
import { marksAfter } from './accounts/suspensions.ts';
import { planNames } from './plan-names.ts';
import { planForwarding } from './plan-recipients.ts';
import { type ProfileChange, planProfile } from './profiles/plan-profile.ts';
import type { ForwardingChange, NameChange } from './recipient-changes.ts';

/** GUIDs. */
interface GranteeChange {
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

/** An omitted property is unchanged. */
export interface MailboxChange {
  readonly isLocked?: boolean | undefined;
  /** Whether `isLocked` was requested by a domain administrator. */
  readonly isByCustomer?: boolean | undefined;
  readonly isShared?: boolean | undefined;
  /** Used together with `isShared`. */
  readonly isRoom?: boolean | undefined;
  /** Null removes the password. Either is a reset (accounts/suspensions.ts). */
  readonly credential?: string | null | undefined;
  /** A reset for a password that is kept elsewhere. The user's sessions end. */
  readonly suspends?: boolean | undefined;
  /** Tells which redirects a reset or a conversion suspends. If absent, only the mailbox's domain is ours. */
  readonly site?: MailSite | undefined;
  readonly limits?: Partial<MailboxLimits> | undefined;
  readonly settings?: object | undefined;
  /** The settings of a group. */
  readonly senders?: object | undefined;
  readonly sendOnBehalf?: GranteeChange | undefined;
  readonly profile?: ProfileChange | undefined;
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
  const room = changesRoom && { isRoom: change.isRoom || null };
  const grantees = change.sendOnBehalf && { sendOnBehalf: granteesAfter(state, mailboxId, change.sendOnBehalf) };
  const internal = owner || room || grantees ? { ...owner, ...room, ...grantees } : undefined;
  const settings = internal === undefined ? (change.settings ?? change.senders) : { ...change.settings, ...internal };
  const unbinds = change.unbinds === true && queries.identities.identityOf(mailboxId) !== undefined;
  const converts = isShared !== undefined && isShared !== queries.access.isShared(mailboxId);
  // Secret URLs end for good. This comes first, so that no unlock can bring one back.
  const unpublishes = isLocked === true || converts || unbinds;
  const facts: Fact[] = unpublishes ? [...planEndOfPublications(state, mailboxId)] : [];
  const converted = isShared === true && (converts || changesRoom) && { isConverted: true };
  const cause = converted ? 'conversion' : (credential !== undefined || change.suspends) && 'reset';
  const marks = cause ? marksAfter(state, mailboxId, cause, change.site) : [];
  const suspended = marks.length > 0 && { accessMarks: marks };
  const kept = {
    ...queries.settings.of(mailboxId),
    ...(unpublishes && { publications: null }),
    ...converted,
    ...suspended,
  };
  // This precedes the new type and password, so that no failover in between shows private events or spares a thief.
  if (converted || suspended) facts.push(...planMailboxSettings(state, mailboxId, kept));
  // Another person may be bound next. This and a conversion record the old lock state, so they come first.
  if (unbinds || change.suspends) facts.push(...planEndOfSessions(state, mailboxId));
  if (isShared !== undefined) facts.push(...planType(state, mailboxId, isShared));
  // A failover may keep only the first records. The old password must not open the account in any such state.
  if (isLocked === true) facts.push(...planLock(state, mailboxId, Math.floor(wallMs)));
  if (credential !== undefined) facts.push(planCredential(state, mailboxId, credential, isShared));
  if (isLocked === false) facts.push(...planLock(state, mailboxId, null));
  if (limits !== undefined) facts.push(planLimits(state, mailboxId, limits));
  if (settings !== undefined) facts.push(...planMailboxSettings(state, mailboxId, { ...kept, ...settings }));
  // After the settings, which may hide the mailbox.
  if (change.profile !== undefined) facts.push(...planProfile(state, mailboxId, change.profile));
  if (forwarding !== undefined) facts.push(...planForwarding(state, mailboxId, forwarding));
  if (unbinds) facts.push({ type: 'IdentityBound', mailboxId, identity: null });
  const named = names && planNames(state, mailboxId, names);
  return named === undefined ? facts : [...facts, named];
}

/** Null for none. Problem('TooManyDelegates') */
function granteesAfter({ queries }: PlanContext, mailboxId: number, { added, removed }: GranteeChange) {
  const guids = new Set([...(queries.settings.of(mailboxId).sendOnBehalf ?? []), ...added]).difference(
    new Set(removed),
  );
  if (guids.size <= MAX_DELEGATES) return guids.size === 0 ? null : [...guids];
  const state = `at most ${MAX_DELEGATES} users and groups can have that right. Put some into a group`;
  throw new Problem('TooManyDelegates', `Cannot grant sending on behalf: ${state}.`);
}
