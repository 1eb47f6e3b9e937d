/** The messages that the server holds for a later time. They wait in Sent, and only their submissions mark them. */
import { formatDateTime } from '../../parts/texts/catalogue.ts';
import { t } from '../../parts/texts/compose.ts';
import { cacheOf, ensureMailbox } from '../client/accounts.ts';
import { call, ownAccountId, session } from '../client/jmap.ts';
import type { MailCache } from '../client/mail-cache.ts';
import { Observable, useObserved, Value } from '../client/observable.ts';
import { checkSet, isJmapError, isTemporary } from '../client/responses.ts';
import type { Email, GetResponse, SetResponse } from '../client/types.ts';
import { showToast } from '../ui/toasts.tsx';
import { DraftError } from './draft/draft-sync.ts';
import { composeLimits } from './draft/limits.ts';
import { longestHoldSeconds } from './identities.ts';
import { explain } from './open-draft.ts';
import { findOriginal, LINK_PROPERTIES } from './original.ts';

interface Submission {
  readonly id: string;
  readonly emailId: string;
  readonly identityId: string;
  readonly sendAt: string;
  readonly envelope: { readonly mailFrom: { readonly parameters: Readonly<Record<string, string>> | null } };
}

export interface Scheduled extends Submission {
  readonly accountId: string;
  readonly email: Email;
  /** The user has scheduled it herself. */
  readonly isOwn: boolean;
}

const anyAccount = new Observable();

/** Soonest first. */
class ScheduledMail extends Value<readonly Scheduled[]> {
  readonly #cache: MailCache;
  #loadedFor: string | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #queue = Promise.resolve();

  constructor(cache: MailCache) {
    super([]);
    this.#cache = cache;
    cache.subscribe(() => this.#onChange());
    this.#onChange();
  }

  /** Scheduling adds a message to Sent. Only while some are waiting can other changes matter. */
  #onChange(): void {
    const { mailboxes, revision, error, accountId } = this.#cache;
    if (mailboxes === undefined || error !== undefined || longestHoldSeconds(accountId) === 0) return;
    const state = `${this.#cache.withRole('sent')?.totalEmails} ${this.value.length > 0 && revision}`;
    if (state !== this.#loadedFor) this.reload();
    this.#loadedFor = state;
  }

  reload(): void {
    this.#queue = this.#queue
      .then(() => this.#load())
      .catch((error: unknown) => {
        this.#loadedFor = undefined;
        console.warn(error);
      });
  }

  async #load(): Promise<void> {
    const all = await loadScheduled(this.#cache);
    // The server would not send messages in the trash either, but would report that only at their scheduled time.
    const trashId = this.#cache.withRole('trash')?.id ?? '';
    const { deleted = [], kept = [] } = Object.groupBy(all, ({ email }) =>
      email.mailboxIds[trashId] ? 'deleted' : 'kept',
    );
    this.set(kept);
    anyAccount.notify();
    clearTimeout(this.#timer);
    // The release changes no email, so no event announces it.
    const waitMs = Math.max(0, Date.parse(kept[0]?.sendAt ?? '') - Date.now()) + composeLimits.releaseCheckMs;
    if (kept.length > 0) this.#timer = setTimeout(() => this.reload(), Math.min(waitMs, composeLimits.longestWaitMs));
    for (const each of deleted) if (await cancelScheduled(each, 'trash')) showToast({ text: t.deletedNotSent });
  }
}

async function loadScheduled(cache: MailCache): Promise<Scheduled[]> {
  const responses = await cache.request(
    ['EmailSubmission/query', { filter: { undoStatus: 'pending' }, sort: [{ property: 'sentAt' }] }, 'ids'],
    ['EmailSubmission/get', { '#ids': { resultOf: 'ids', name: 'EmailSubmission/query', path: '/ids' } }, 'held'],
  );
  const held = responses.get<GetResponse<Submission>>('held').list.filter(({ envelope }) => {
    return !(Number(envelope.mailFrom.parameters?.['HOLDFOR']) <= composeLimits.longestUndoSeconds);
  });
  const ids = held.map(({ emailId }) => emailId);
  const emails = await cache.getAll<Email>('Email', ids, [...LINK_PROPERTIES, 'subject', 'to']);
  const ownIds = await ownAmong(cache, held);
  return held.flatMap((each) => {
    const email = emails.find(({ id }) => id === each.emailId);
    return email ? { ...each, email, accountId: cache.accountId, isOwn: ownIds.includes(each.id) } : [];
  });
}

async function ownAmong(cache: MailCache, submissions: readonly Submission[]): Promise<string[]> {
  const ids = submissions.map(({ id }) => id);
  if (cache.accountId === ownAccountId() || ids.length === 0) return ids;
  // During a rolling upgrade, the copy may not know `isOwn`.
  const { list } = await cache
    .call<GetResponse<Scheduled>>('EmailSubmission/get', { ids, properties: ['isOwn'] })
    .catch((error: unknown) => (isJmapError(error, 'invalidArguments') ? { list: [] } : Promise.reject(error)));
  return list.flatMap(({ id, isOwn }) => (isOwn ? id : []));
}

const byAccount = new Map<string, ScheduledMail>();

function scheduledIn(accountId: string): ScheduledMail {
  if (!byAccount.has(accountId)) byAccount.set(accountId, new ScheduledMail(cacheOf(accountId)));
  return byAccount.get(accountId)!;
}

export function useScheduled(accountId: string): readonly Scheduled[] {
  return useObserved(scheduledIn(accountId)).value;
}

export function scheduledAmong(accountId: string, isWanted: (email: Email) => boolean): Scheduled[] {
  return scheduledIn(accountId).value.filter(({ email }) => isWanted(email));
}

/** The account's messages. The user's own account also lists what she has scheduled in other mailboxes. */
export function useScheduledList(accountId: string): readonly Scheduled[] {
  useObserved(anyAccount);
  if (accountId !== ownAccountId()) return scheduledIn(accountId).value;
  return Object.keys(session().accounts)
    .flatMap((id) => (longestHoldSeconds(id) > 0 ? scheduledIn(id).value : []))
    .filter(({ isOwn }) => isOwn)
    .sort((one, other) => Date.parse(one.sendAt) - Date.parse(other.sendAt));
}

/** Makes the message a draft again. Resolves with false after it has reported a failure. */
export async function cancelScheduled({ accountId, id, email }: Scheduled, role: 'drafts' | 'trash'): Promise<boolean> {
  try {
    const asDraft = { mailboxIds: { [await ensureMailbox(accountId, role)]: true }, 'keywords/$draft': true };
    const args = { accountId, update: { [id]: { undoStatus: 'canceled' } }, onSuccessUpdateEmail: { [id]: asDraft } };
    checkSet(await call<SetResponse>('EmailSubmission/set', args));
  } catch (error) {
    showToast({ text: isJmapError(error, 'cannotUnsend') ? t.tooLate : t.undoFailed(explain(error)), isError: true });
    return false;
  }
  await markOriginal(accountId, email, null).catch(console.warn);
  return true;
}

/** For messages that are about to be deleted for good. The server would still send one that JMAP has destroyed. */
export async function cancelAll(accountId: string, all: readonly Scheduled[]): Promise<void> {
  if (all.length === 0) return;
  const update = Object.fromEntries(all.map(({ id }) => [id, { undoStatus: 'canceled' }]));
  const { notUpdated } = await call<SetResponse>('EmailSubmission/set', { accountId, update });
  showToast(notUpdated ? { text: t.tooLate, isError: true } : { text: t.deletedNotSent });
  for (const { id, email } of all)
    if (!notUpdated?.[id]) await markOriginal(accountId, email, null).catch(console.warn);
}

/** Undoes `cancelScheduled`. A message that cannot be scheduled again goes to Drafts. */
export async function scheduleAgain({ accountId, emailId, identityId, envelope, sendAt, email }: Scheduled) {
  const { HOLDFOR: _seconds, ...others } = envelope.mailFrom.parameters ?? {};
  const mailFrom = { ...envelope.mailFrom, parameters: { ...others, HOLDUNTIL: sendAt } };
  const create = { it: { identityId, emailId, envelope: { ...envelope, mailFrom } } };
  const onSuccessUpdateEmail = { '#it': { mailboxIds: email.mailboxIds, 'keywords/$draft': null } };
  try {
    if (Date.parse(sendAt) <= Date.now()) throw new DraftError(t.timeHasPassed);
    checkSet(await call<SetResponse>('EmailSubmission/set', { accountId, create, onSuccessUpdateEmail }));
  } catch (error) {
    // After a temporary error it may be scheduled.
    if (!(error instanceof DraftError) && isTemporary(error)) throw error;
    const update = { [emailId]: { mailboxIds: { [await ensureMailbox(accountId, 'drafts')]: true } } };
    checkSet(await call<SetResponse>('Email/set', { accountId, update }));
    return void showToast({ text: t.notRescheduled(explain(error)), isError: true });
  }
  scheduledIn(accountId).reload();
  showToast({ text: t.scheduledFor(formatDateTime(sendAt)) });
  await markOriginal(accountId, email, true).catch(console.warn);
}

async function markOriginal(accountId: string, email: Email, value: true | null): Promise<void> {
  const original = await findOriginal(accountId, email);
  if (original)
    await call('Email/set', { accountId, update: { [original.id]: { [`keywords/${original.keyword}`]: value } } });
}
