/** Finds the facts that open a new way into or out of a mailbox: credentials, forwardings, redirects and URLs. */

import { canonicalAddress } from '../../mail/address.ts';
import { includedActions, isTooLarge, mayIncludePersonal, outgoingActions } from '../../mail/sieve/outgoing-actions.ts';
import type { ScriptSet } from '../../mail/sieve/script-set.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';
import type { AccessMark, Publication } from '../../settings/mailbox-settings.ts';
import { NO_RECIPIENTS } from '../delivery/further-recipients.ts';
import type { Fact, FactOf } from '../facts.ts';
import type { Queries } from '../queries.ts';
import { ELSEWHERE, isRecipientAnnotation, type RecipientsElsewhere } from '../recipients/recipient-annotations.ts';
import { ANY_TARGET } from '../rules/redirect-marks.ts';
import type { AccessChange } from './notice-text.ts';

const MAY_REDIRECT = /redirect|notify|:global/i;
/** Scripts without these words neither redirect, notify nor assign a target. */
const MAY_CHANGE_TARGET = /redirect|\bnotify|\bset\b/i;

/** `queries` shows the state before the fact. `global` are the organisation's scripts, which a user's may include. */
export function accessChangesOf(queries: Queries, fact: Fact, global: ScriptSet): readonly AccessChange[] {
  switch (fact.type) {
    case 'CredentialSet':
      return replacesPassword(queries, fact) ? [{ kind: 'password', detail: '' }] : [];
    case 'AppPasswordAdded':
      return [{ kind: 'app-password', detail: fact.name }];
    case 'PasskeyAdded':
      return [{ kind: 'passkey', detail: fact.name }];
    case 'SecondFactorAdded':
      return [{ kind: 'second-factor', detail: 'added' }];
    case 'SecondFactorRemoved':
      return [{ kind: 'second-factor', detail: 'removed' }];
    case 'SettingsSet':
      return [...newPublications(queries, fact), ...newSuspensions(queries, fact)];
    case 'ScriptsChanged':
      return newRedirects(queries.rules.scriptsOf(fact.mailboxId), fact, global);
    case 'TakersSet':
    case 'AnnotationsSet':
      return newTargets(queries, fact).map((detail) => ({ kind: 'forwarding', detail }));
    default:
      return [];
  }
}

/** The first password of a mailbox that nobody could log in to completes its creation. */
function replacesPassword(queries: Queries, { mailboxId, credential }: FactOf<'CredentialSet'>): boolean {
  const before = queries.mailboxById(mailboxId)?.credential ?? null;
  const hadLogin = before !== null || queries.identities.identityOf(mailboxId) !== undefined;
  return hadLogin && credential !== null && credential !== before;
}

/** A new URL, or more details at an existing one. */
function newPublications(queries: Queries, { mailboxId, values }: FactOf<'SettingsSet'>): readonly AccessChange[] {
  const after = JSON.parse(values.find(({ name }) => name === 'publications')?.json ?? '[]') as Publication[];
  const before = queries.settings.of(mailboxId).publications ?? [];
  const isKnown = ({ secret, detail }: Publication): boolean =>
    before.some((each) => each.secret === secret && (each.detail === 'full' || detail === 'freeBusy'));
  return after.filter((each) => !isKnown(each)).map(({ detail }) => ({ kind: 'publication', detail }));
}

function newSuspensions(queries: Queries, { mailboxId, values }: FactOf<'SettingsSet'>): readonly AccessChange[] {
  const after = JSON.parse(values.find(({ name }) => name === 'accessMarks')?.json ?? '[]') as AccessMark[];
  const before = queries.settings.of(mailboxId).accessMarks ?? [];
  const suspended = (marks: readonly AccessMark[]): Set<string> =>
    new Set(marks.filter(({ suspendedBy }) => suspendedBy === 'reset').map(describeMark));
  return [...suspended(after).difference(suspended(before))].map((detail) => ({ kind: 'suspension', detail }));
}

function describeMark({ kind, name }: AccessMark): string {
  if (kind !== 'Redirect') return `The ${kind === 'Passkey' ? 'passkey' : 'app password'} ${JSON.stringify(name)}`;
  return name === ANY_TARGET ? 'Forwarding by rules to other addresses' : `Forwarding to <${name}>`;
}

function newTargets(queries: Queries, fact: FactOf<'TakersSet' | 'AnnotationsSet'>): readonly string[] {
  const before = queries.recipients.recipientsOf(fact.mailboxId) ?? NO_RECIPIENTS;
  if (fact.type === 'TakersSet') {
    const added = fact.recipientIds.filter((id) => !before.recipientIds.includes(id));
    return added.flatMap((id) => queries.mailboxById(id)?.address ?? []);
  }
  const note = isRecipientAnnotation(fact) ? fact.values.find(({ name }) => name === ELSEWHERE)?.value : undefined;
  const targets = note ? (JSON.parse(note.toString()) as RecipientsElsewhere).addresses : [];
  const identityOf = (reference: string): string => guidIn(reference) ?? addressIn(reference);
  const known = new Set(before.elsewhere.map(identityOf));
  return targets.filter((target) => !known.has(identityOf(target))).map(addressIn);
}

function newRedirects(before: ScriptSet, fact: FactOf<'ScriptsChanged'>, global: ScriptSet): readonly AccessChange[] {
  const kept = before.filter(({ name }) => !fact.scripts.some((each) => each.name === name));
  const after = [...kept, ...fact.scripts].flatMap(({ name, text }) =>
    text === null ? [] : { name, text, isActive: name === fact.active },
  );
  const mayRun = fact.active !== null || mayIncludePersonal(global);
  if (!mayRun || !after.some(({ text }) => MAY_REDIRECT.test(text))) return [];
  if (isTooLarge(after)) return [{ kind: 'large', detail: '' }];
  const redirects = redirectsOf(after, global);
  if (redirects.size === 0) return [];
  const known = redirectsOf(isTooLarge(before) ? [] : before, global);
  // The same expression yields another address once its variables are assigned differently.
  const mayDiffer = fact.scripts.some(({ text }) => MAY_CHANGE_TARGET.test(text ?? ''));
  return [...redirects].flatMap(([key, each]) =>
    !known.has(key) || (each.kind === 'computed' && mayDiffer) ? each : [],
  );
}

function redirectsOf(personal: ScriptSet, global: ScriptSet): ReadonlyMap<string, AccessChange> {
  const found = new Map<string, AccessChange>();
  const sets = { personal, global };
  for (const { kind, target, isNotification } of [...outgoingActions(sets, 'personal'), ...includedActions(sets)]) {
    if (kind === 'computed') found.set(target, { kind, detail: target });
    const change = { kind: isNotification ? 'notification' : 'forwarding', detail: target } as const;
    if (kind === 'redirect') found.set(`${change.kind} ${canonicalAddress(target)}`, change);
  }
  return found;
}
