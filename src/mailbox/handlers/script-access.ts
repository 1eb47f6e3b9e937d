/** Describes what a mailbox's scripts do as entries of Get-MailboxAccess. */

import type { AccessEntry } from '../../copy-api/accounts/review-methods.ts';
import { directoryLimits as limits } from '../../copy-api/limits.ts';
import { isInDomains } from '../../mail/domains.ts';
import { includedActions, type OutgoingAction, outgoingActions } from '../../mail/sieve/outgoing-actions.ts';
import { readSimpleRules, simpleScriptName } from '../../mail/sieve/simple-rules.ts';
import type { Mailbox } from '../../store/mail-types.ts';
import { ALL_MAILBOXES } from '../../store/mailbox-state.ts';
import { ANY_TARGET, markOfTarget } from '../../store/rules/redirect-marks.ts';
import type { CopyStore } from '../committed.ts';

/** See review-methods.ts. */
export interface Scope {
  readonly ownDomains: readonly string[];
  readonly domains?: readonly string[] | undefined;
}

/** Lists the redirects, notifications and automatic replies of the mailbox's own scripts, external ones first. */
export function ruleEntries(store: CopyStore, mailbox: Mailbox, scope: Scope): readonly AccessEntry[] {
  const personal = store.scripts.of(mailbox.id);
  if (personal.length === 0) return [];
  const sets = { personal, global: store.scripts.of(ALL_MAILBOXES) };
  const simple = simpleScriptName(personal);
  const isLocked = store.recipients.account(mailbox.id).lockedMs !== null;
  const entryOf = (action: OutgoingAction): AccessEntry => {
    const isSimple = !action.isGlobal && action.script === simple;
    const base = { mailbox: mailbox.address, ...(!isSimple && { details: originOf(action, scope) }) };
    if (action.kind === 'reply')
      return { ...base, type: 'AutoReply', name: '', ...(isLocked && { suspendedBy: 'lock' }) };
    const type = action.isNotification ? 'Notification' : isSimple ? 'UserForwarding' : 'Redirect';
    const redirect = { ...base, type, ...targetOf(action, scope) } as const;
    // Neither the lock nor the policy stops an internal redirect. A computed target may be internal, and so may an
    // address that is external for a domain administrator, who must not learn which other domains are hosted.
    if (action.kind === 'computed' || !redirect.isExternal || scope.domains !== undefined) return redirect;
    if (isLocked) return { ...redirect, suspendedBy: 'lock' };
    return store.scripts.redirectsOutside(mailbox.id) ? redirect : { ...redirect, suspendedBy: 'policy' };
  };
  const marks = store.settings.of(mailbox.id).accessMarks ?? [];
  const own = outgoingActions(sets, 'personal').map((action) => {
    const entry = entryOf(action);
    if (action.kind === 'reply') return entry;
    const mark = markOfTarget(marks, action.kind === 'computed' ? ANY_TARGET : action.target);
    if (entry.isExternal) return { ...entry, suspension: mark?.suspendedBy };
    // The shared mark does not stop an internal target.
    return { ...entry, targetGuid: mark?.guid, suspension: mark?.name === ANY_TARGET ? undefined : mark?.suspendedBy };
  });
  // These redirects count as the organisation's, so neither the lock nor the policy stops them.
  const included = includedActions(sets).map((action) => ({
    ...entryOf(action),
    ...(action.kind !== 'reply' && { suspendedBy: undefined }),
    includedScript: action.script,
  }));
  return bounded([...own, ...included]);
}

/** Lists the user's scripts that run and can file, discard or reject mail. */
export function scriptEntries(store: CopyStore, { id, address }: Mailbox): readonly AccessEntry[] {
  const scripts = store.scripts.of(id);
  const { rules, other } = readSimpleRules(scripts);
  const names = [rules.rules.some(({ isOn }) => isOn) ? simpleScriptName(scripts) : undefined, other?.name];
  return names.flatMap((name) => (name === undefined ? [] : { type: 'Script', mailbox: address, name }));
}

/** Lists the redirects of the organisation's script, which runs for every mailbox. */
export function organisationEntries(store: CopyStore, mailbox: string, scope: Scope): readonly AccessEntry[] {
  if (scope.domains !== undefined) return [];
  const actions = outgoingActions({ personal: [], global: store.scripts.of(ALL_MAILBOXES) }, 'global');
  return bounded(
    actions
      .filter(({ kind }) => kind !== 'reply')
      .map((action) => ({
        type: 'OrganizationRedirect',
        mailbox,
        details: `${originOf(action, scope)}${action.isNotification ? '; a notification' : ''}`,
        ...targetOf(action, scope),
      })),
  );
}

/** A domain administrator may not read the organisation's scripts. */
function targetOf({ kind, target, isGlobal }: OutgoingAction, { ownDomains, domains }: Scope) {
  const isExternal = kind === 'computed' || !isInDomains(ownDomains, target);
  return { name: isGlobal && domains !== undefined && isExternal ? '(outside your domains)' : target, isExternal };
}

function originOf({ kind, script, isGlobal }: OutgoingAction, { domains }: Scope): string {
  const name = isGlobal && domains !== undefined ? '' : ` ${script}`;
  const origin = isGlobal ? `the organisation's script${name}` : `script${name}`;
  return kind === 'computed' ? `${origin}; the target is a variable` : origin;
}

/** One script can hold thousands of redirects. The last entry then counts those that are left out. */
function bounded(entries: readonly AccessEntry[]): readonly AccessEntry[] {
  const sorted = entries.toSorted((one, other) => Number(other.isExternal === true) - Number(one.isExternal === true));
  const [shown, rest] = [sorted.slice(0, limits.listedRedirects), sorted.slice(limits.listedRedirects)];
  const [first] = rest;
  return first === undefined
    ? shown
    : [...shown, { ...first, name: `${rest.length} more`, details: 'Get-SieveScript prints all' }];
}
