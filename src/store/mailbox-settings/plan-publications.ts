/**
 * Plans the changes to a mailbox's published calendars. They are one of its settings, so they move with the mailbox,
 * and neither a restore nor the recovery of a deleted calendar brings one back.
 */
import { Problem } from '../../base/problem.ts';
import type { Publication } from '../../settings/mailbox-settings.ts';
import type { FactOf } from '../facts.ts';
import type { PlanContext } from '../plan-context.ts';
import { planMailboxSettings } from './plan-settings.ts';

type Facts = readonly FactOf<'SettingsSet'>[];

/** Every delivery reads the settings of its mailbox, so they must stay small. */
const MAX_PUBLICATIONS = 25;

/** A calendar that is published keeps its secret, unless the change `renews` it. */
export interface PublicationChange extends Omit<Publication, 'createdMs'> {
  readonly renews: boolean;
}

/** Problem('AccountLocked' | 'TooManyPublications') */
export function planPublication(state: PlanContext, mailboxId: number, change: PublicationChange): Facts {
  const { calendar, detail, secret, renews } = change;
  const refusal = (code: string, reason: string) => new Problem(code, `Cannot publish the calendar: ${reason}.`);
  if (state.queries.accounts.of(mailboxId).lockedMs !== null)
    throw refusal('AccountLocked', 'the account is locked. Unlock it first');
  const all = state.queries.settings.of(mailboxId).publications ?? [];
  const earlier = all.find((each) => each.calendar === calendar);
  if (earlier === undefined && all.length >= MAX_PUBLICATIONS)
    throw refusal('TooManyPublications', `a mailbox can publish ${MAX_PUBLICATIONS}. Stop publishing another one`);
  const isKept = earlier !== undefined && (!renews || earlier.secret === secret);
  const next = isKept ? { ...earlier, detail } : { calendar, detail, secret, createdMs: Math.floor(state.wallMs) };
  return planList(state, mailboxId, earlier ? all.with(all.indexOf(earlier), next) : [...all, next]);
}

/** Without `calendar`, it ends all of them. */
export function planEndOfPublications(state: PlanContext, mailboxId: number, calendar?: string): Facts {
  const all = state.queries.settings.of(mailboxId).publications ?? [];
  const kept = calendar === undefined ? [] : all.filter((each) => each.calendar !== calendar);
  return kept.length === all.length ? [] : planList(state, mailboxId, kept);
}

function planList(state: PlanContext, mailboxId: number, list: readonly Publication[]): Facts {
  const publications = list.length === 0 ? null : list;
  return planMailboxSettings(state, mailboxId, { ...state.queries.settings.of(mailboxId), publications });
}
