/**
 * Keeps a mark for each address to which a mailbox's scripts can redirect or notify: who has set it and when, whose
 * address it was then, and whether it is suspended (recipients/accounts/suspensions.ts). The marks belong to targets,
 * not to scripts, so no edit, rename or reactivation of a script lifts a suspension or gives mail to a new owner.
 */
import { canonicalAddress } from '../../mail/address.ts';
import { isTooLarge, outgoingActions, type ScriptSets } from '../../mail/sieve/outgoing-actions.ts';
import type { ScriptSet } from '../../mail/sieve/script-set.ts';
import type { AccessMark } from '../../settings/mailbox-settings.ts';
import type { Fact } from '../facts.ts';
import { MAX_MARKED_TARGETS } from '../limits.ts';
import type { ChangeSource } from '../mail-types.ts';
import { planMailboxSettings } from '../mailbox-settings/plan-settings.ts';
import type { PlanContext } from '../plan-context.ts';

/** Stands for the targets that scripts compute, and for those that are too many to list. */
export const ANY_TARGET = '*';

export interface ScriptChange {
  readonly before: ScriptSet;
  readonly after: ScriptSet;
  /** The organisation's scripts. */
  readonly global: ScriptSet;
  /** Undefined for an import. */
  readonly source: ChangeSource | undefined;
  /** The user has just entered or confirmed these addresses, so they count as new. */
  readonly entered: readonly string[];
}

export function marksOf({ queries }: PlanContext, mailboxId: number): readonly AccessMark[] {
  return queries.settings.of(mailboxId).accessMarks ?? [];
}

export function planMarks(state: PlanContext, mailboxId: number, marks: readonly AccessMark[]): readonly Fact[] {
  const accessMarks = marks.length === 0 ? null : marks;
  return planMailboxSettings(state, mailboxId, { ...state.queries.settings.of(mailboxId), accessMarks });
}

/** The mark that decides about mail to this address. */
export function markOfTarget(marks: readonly AccessMark[], address: string): AccessMark | undefined {
  return redirectMark(marks, canonicalAddress(address)) ?? redirectMark(marks, ANY_TARGET);
}

export function targetsOf(sets: ScriptSets): ReadonlySet<string> {
  if (!sets.personal.some(({ isActive }) => isActive)) return new Set();
  if (isTooLarge(sets.personal)) return new Set([ANY_TARGET]);
  const actions = outgoingActions(sets, 'personal').filter(({ kind }) => kind !== 'reply');
  const names = new Set(
    actions.map(({ kind, target }) => (kind === 'computed' ? ANY_TARGET : canonicalAddress(target))),
  );
  return names.size > MAX_MARKED_TARGETS ? new Set([...names.values().take(MAX_MARKED_TARGETS), ANY_TARGET]) : names;
}

/** A target without a mark was set under an earlier release. Anybody may have done that, and a moment ago. */
export function withMissingMarks(state: PlanContext, marks: readonly AccessMark[], targets: ReadonlySet<string>) {
  const missing = [...targets].filter((name) => redirectMark(marks, name) === undefined);
  return [...marks, ...missing.map((name) => usersMark(state, name, Math.floor(state.wallMs)))];
}

/** Record this after the scripts: a target that a failover leaves without its mark counts as the user's. */
export function planRedirectMarks(state: PlanContext, mailboxId: number, change: ScriptChange): readonly Fact[] {
  const { before, after, global, source } = change;
  const [earlier, targets] = [targetsOf({ personal: before, global }), targetsOf({ personal: after, global })];
  const marks = withMissingMarks(state, marksOf(state, mailboxId), earlier);
  const entered = new Set(change.entered.map(canonicalAddress));
  const isByUser = source !== undefined && source !== 'administrator';
  const sinceMs = source === undefined ? 0 : Math.floor(state.wallMs);
  const [wasNamed, isNamed] = [namedIn(before), namedIn(after)];
  const markFor = (name: string): AccessMark => {
    const known = redirectMark(marks, name);
    if (entered.has(name)) return usersMark(state, name, sinceMs);
    // Any change can give a variable another value.
    if (known !== undefined && earlier.has(name) && !(isByUser && name === ANY_TARGET)) return known;
    const { guid, suspendedBy } = known ?? (wasNamed(name) ? redirectMark(marks, ANY_TARGET) : undefined) ?? {};
    if (source === 'administrator')
      return { kind: 'Redirect', name, sinceMs, isByAdministrator: true, guid, suspendedBy };
    return { ...usersMark(state, name, sinceMs), ...(guid && { guid }), suspendedBy };
  };
  const { redirects = [], others = [] } = Object.groupBy(marks, ({ kind }) =>
    kind === 'Redirect' ? 'redirects' : 'others',
  );
  const resting = redirects
    .filter(({ name }) => !targets.has(name) && isNamed(name === ANY_TARGET ? '${' : name))
    .map((mark) => (entered.has(mark.name) ? usersMark(state, mark.name, sinceMs) : mark));
  return planMarks(state, mailboxId, [
    ...others,
    ...[...targets].map(markFor),
    ...resting.slice(0, MAX_MARKED_TARGETS),
  ]);
}

function redirectMark(marks: readonly AccessMark[], wanted: string): AccessMark | undefined {
  return marks.find(({ kind, name }) => kind === 'Redirect' && name === wanted);
}

/** Only a hub knows the owners in other storage groups (mailbox/redirect-review.ts). */
function usersMark({ queries }: PlanContext, name: string, sinceMs: number): AccessMark {
  return {
    kind: 'Redirect',
    name,
    sinceMs,
    guid: name === ANY_TARGET ? undefined : queries.mailboxByAddress(name)?.guid,
  };
}

/** Whether any of the scripts has a text, even one that is inactive. */
function namedIn(scripts: ScriptSet): (text: string) => boolean {
  let all: string | undefined;
  return (text) => {
    all ??= scripts.map((script) => script.text.toLowerCase()).join('\n');
    return all.includes(text);
  };
}
