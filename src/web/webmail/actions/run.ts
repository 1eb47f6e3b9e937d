/** Carries out actions on emails: shows the result at once, saves it, and offers undo. */
import { t as compose } from '../../parts/texts/compose.ts';
import { t as texts } from '../../parts/texts/list.ts';
import { actionLabels, markedTexts, t } from '../../parts/texts/mail.ts';
import { ask, errorMessageOf } from '../../self-service/server.ts';
import { ensureMailbox } from '../client/accounts.ts';
import { folderName, folderTree, isTrashOrJunk } from '../client/folder-tree.ts';
import { ownAccountId } from '../client/jmap.ts';
import { batches, type MailCache } from '../client/mail-cache.ts';
import { Value } from '../client/observable.ts';
import { isOffline, OfflineError } from '../client/offline.ts';
import { type EmailState, invertPatch, type Patch, STATE_PROPERTIES } from '../client/patches.ts';
import { queryRange } from '../client/queries.ts';
import { isJmapError, JmapError } from '../client/responses.ts';
import type { EmailSummary, Mailbox, SetResponse } from '../client/types.ts';
import { cancelAll, cancelScheduled, type Scheduled, scheduleAgain, scheduledAmong } from '../compose/scheduled.ts';
import type { MailAction } from '../contracts.ts';
import { limits } from '../limits.ts';
import { confirmAction } from '../ui/dialogs.tsx';
import { pickFolder } from '../ui/folder-picker.tsx';
import { showError, showToast } from '../ui/toasts.tsx';
import {
  canRun,
  deletesPermanently,
  isMark,
  leavesNoFolder,
  type Place,
  planDestroy,
  planLabel,
  planMark,
  planMove,
  targetRoles,
} from './plan.ts';
import { copyEmails, type ForeignFolder, foreignFolders, hasForeignFolder } from './transfer.ts';

type Patches = ReadonlyMap<string, Patch>;

interface MarkedPage {
  readonly uids: string | null;
  readonly afterUid: number | null;
}

/** Describes a long action while it runs. */
export const progress = new Value('');

/** An account's saves run in order, so that an undo cannot overtake its action. */
const lastSaves = new WeakMap<MailCache, Promise<unknown>>();
let closeLastToast: (() => void) | undefined;

export class Actions {
  readonly #cache: MailCache;
  readonly #folderId: string | undefined;
  readonly #isPerMessage: boolean;

  constructor(cache: MailCache, folderId: string | undefined, isPerMessage = false) {
    this.#isPerMessage = isPerMessage;
    this.#cache = cache;
    this.#folderId = folderId;
  }

  get #place(): Place {
    const { mailboxes = [], accountId } = this.#cache;
    return {
      mailboxes,
      folderId: this.#folderId,
      isOwn: accountId === ownAccountId(),
      isPerMessage: this.#isPerMessage,
    };
  }

  can(action: MailAction, emails: readonly EmailState[]): boolean {
    const hasForeignFolders = action === 'copy' && hasForeignFolder(this.#cache);
    return canRun(action, emails, { ...this.#place, hasForeignFolders });
  }

  /** Resolves when the result is shown, which is before it is saved. False means that nothing was done. */
  async run(action: MailAction, emails: readonly EmailState[], targetId?: string): Promise<boolean> {
    if (!this.can(action, emails) || isRefusedOffline()) return false;
    if (isMark(action)) return this.#saveWithUndo(planMark(action, emails, this.#place), markedTexts[action]);
    if (action === 'delete' && deletesPermanently(emails, this.#place)) return this.#destroy(emails);
    const id = targetId ?? (await this.#targetId(action));
    const target = this.#cache.mailbox(id);
    if (target === undefined) {
      const foreign = foreignFolders(this.#cache).find(({ mailbox }) => mailbox.id === id);
      return foreign !== undefined && (await this.#transfer(emails, foreign, action === 'move'));
    }
    const patches = planMove(target, emails, this.#place);
    const text = t.moved(patches.size, folderName(target));
    const held = scheduledAmong(this.#cache.accountId, ({ id }) => target.role === 'trash' && patches.has(id));
    return this.#saveWithUndo(patches, held.length > 0 ? `${text} ${compose.deletedNotSent}` : text, held);
  }

  canLabel(emails: readonly EmailState[]): boolean {
    return this.can('flag', emails) || this.can('unflag', emails);
  }

  setLabel({ keyword, name }: { keyword: string; name: string }, isOn: boolean, emails: readonly EmailState[]): void {
    const text = isOn ? texts.labelAdded(name) : texts.labelRemoved(name);
    this.#saveWithUndo(planLabel(keyword, isOn, emails, this.#place), text);
  }

  /** Removes the label from every message, without undo. */
  async clearLabel(keyword: string): Promise<void> {
    closeLastToast?.();
    await save(this.#cache, planLabel(keyword, false, await this.collect({ hasKeyword: keyword }), this.#place));
  }

  /** For a conversation that was opened: there is no toast. */
  markRead(emails: readonly EmailState[]): void {
    const patches = planMark('read', emails, this.#place);
    if (patches.size > 0) save(this.#cache, patches).catch(showError);
  }

  /** The server finds the unread messages, so the page need not load them. It reports them in pages, for the undo. */
  async markAllRead(id: string): Promise<void> {
    if (isRefusedOffline()) return;
    const cache = this.#cache;
    const patches = planMark('read', cache.emailsIn(id), this.#place);
    const pages: string[] = [];
    const mark = async (): Promise<void> => {
      for (let afterUid: number | null = 0; afterUid !== null;) {
        const page: MarkedPage = await cache.call('Mailbox/markRead', { id, afterUid });
        if (page.uids !== null) pages.push(page.uids);
        afterUid = page.afterUid;
      }
    };
    const unmark = async (): Promise<void> => {
      for (const uids of pages) await cache.call('Mailbox/markUnread', { id, uids });
    };
    const saved = showWhileSaving(cache, patches, mark).catch(async (error: unknown) => {
      // A copy of the last release lacks the method.
      if (!isJmapError(error, 'unknownMethod')) throw error;
      closeLastToast?.();
      await this.run('read', await this.collect({ inMailbox: id, notKeyword: '$seen' }));
    });
    offerUndo(markedTexts.read, saved, () => void showWhileSaving(cache, inverted(patches), unmark).catch(showError));
  }

  /** Always asks for confirmation, because a whole folder is hard to pick out of the trash again. */
  async empty(mailbox: Mailbox): Promise<void> {
    const emails = await this.collect({ inMailbox: mailbox.id });
    const question = t.confirmEmpty(folderName(mailbox), emails.length);
    if (isTrashOrJunk(mailbox) || deletesPermanently(emails, this.#place)) await this.#destroy(emails);
    else if (await confirmAction(t.emptyFolder, question, actionLabels.delete)) await this.run('delete', emails);
  }

  /** An email leaves its folder only after its copy is stored. There is no undo, and a copy keeps the selection. */
  async #transfer(all: readonly EmailState[], target: ForeignFolder, isMove: boolean): Promise<boolean> {
    const leaving = planMove(target.mailbox, all, this.#place);
    const emails = isMove ? all.filter(({ id }) => leaving.has(id)) : all;
    closeLastToast?.();
    try {
      await lastSaves.get(this.#cache);
      for (let start = 0; start < emails.length; start += limits.copiedEmails) {
        progress.set(t.working(Math.round((100 * start) / emails.length)));
        const batch = emails.slice(start, start + limits.copiedEmails);
        const errors = await copyEmails(this.#cache, batch, target);
        const { patches, destroyIds } = planDestroy(
          batch.filter(({ id }) => !errors.has(id)),
          this.#place,
        );
        if (isMove) await save(this.#cache, patches, destroyIds);
        const [error] = errors.values();
        if (error) throw new JmapError(error);
      }
    } finally {
      progress.set('');
    }
    showToast({ text: (isMove ? t.moved : t.copied)(emails.length, target.path) });
    return isMove;
  }

  async #destroy(emails: readonly EmailState[]): Promise<boolean> {
    const { patches, destroyIds } = planDestroy(emails, this.#place);
    if (!(await confirmAction(t.destroy, t.confirmDestroy(patches.size), actionLabels.delete))) return false;
    closeLastToast?.();
    const { accountId } = this.#cache;
    const held = scheduledAmong(accountId, ({ id }) => destroyIds.has(id));
    await cancelAll(accountId, held);
    save(this.#cache, patches, destroyIds).then(() => showToast({ text: t.destroyed(patches.size) }), showError);
    return true;
  }

  /** Every email that matches, oldest first. */
  async collect(filter: object | null): Promise<EmailState[]> {
    progress.set(t.collecting);
    try {
      // An email whose undo is still being saved must not be deleted with the trash.
      await lastSaves.get(this.#cache);
      const emails = await queryRange(this.#cache, { filter });
      // Another client may have moved an email since the query.
      return emails.filter(({ mailboxIds }) => this.#folderId === undefined || mailboxIds[this.#folderId]).reverse();
    } finally {
      progress.set('');
    }
  }

  async #targetId(action: 'move' | 'copy' | keyof typeof targetRoles): Promise<string | undefined> {
    if (action === 'notJunk') return this.#cache.withRole('inbox')?.id;
    if (action === 'copy') return (await pickFolder(actionLabels.copy, foreignFolders(this.#cache)))?.mailbox?.id;
    if (action !== 'move') return ensureMailbox(this.#cache.accountId, targetRoles[action]);
    const choices = folderTree(this.#cache.mailboxes).filter(
      ({ mailbox }) => mailbox.myRights.mayAddItems && mailbox.id !== this.#folderId,
    );
    return (await pickFolder(actionLabels.move, [...choices, ...foreignFolders(this.#cache)]))?.mailbox?.id;
  }

  /** `held`: the scheduled ones among messages that go to the trash. Their sending is cancelled and undone with it. */
  #saveWithUndo(patches: Patches, text: string, held: readonly Scheduled[] = []): boolean {
    if (patches.size === 0 || isRefusedOffline()) return false;
    const others = new Map([...patches].filter(([id]) => !held.some(({ emailId }) => emailId === id)));
    const cancelled = held.map(async (each) => (await cancelScheduled(each, 'trash')) && each);
    offerUndo(text, save(this.#cache, others), () => {
      save(this.#cache, inverted(others)).catch(showError);
      for (const each of cancelled) each.then((found) => (found ? scheduleAgain(found) : undefined)).catch(showError);
    });
    return true;
  }
}

function offerUndo(text: string, saved: Promise<void>, undo: () => void): void {
  // Only the latest action can be undone: an earlier one's inverse may no longer fit the emails.
  closeLastToast?.();
  const after = saved.catch((error: unknown) => {
    close();
    showError(error);
  });
  const close = showToast({ text, undo, after });
  closeLastToast = close;
}

function inverted(patches: Patches): Patches {
  return new Map([...patches].map(([id, patch]) => [id, invertPatch(patch)]));
}

/** A change is shown before it is saved, which would be untrue without a network. */
function isRefusedOffline(): boolean {
  if (isOffline.value) showError(new OfflineError());
  return isOffline.value;
}

function save(cache: MailCache, patches: Patches, destroyIds: ReadonlySet<string> = new Set()): Promise<void> {
  return showWhileSaving(cache, patches, () => send(cache, patches, destroyIds));
}

async function showWhileSaving(cache: MailCache, patches: Patches, work: () => Promise<void>): Promise<void> {
  const removeOverlay = cache.overlay(patches);
  const warn = (event: Event): void => event.preventDefault();
  const timer = setTimeout(() => addEventListener('beforeunload', warn), limits.unsavedWarningMs);
  const saved = Promise.resolve(lastSaves.get(cache)).then(work);
  lastSaves.set(cache, Promise.allSettled([saved]));
  try {
    await saved;
  } finally {
    clearTimeout(timer);
    removeEventListener('beforeunload', warn);
    progress.set('');
    void cache.sync().then(removeOverlay);
  }
}

async function send(cache: MailCache, patches: Patches, destroyIds: ReadonlySet<string>): Promise<void> {
  const all = batches([...patches]);
  for (const [index, batch] of all.entries()) {
    if (all.length > 1) progress.set(t.working(Math.round((100 * index) / all.length)));
    // Another client may have rescued an email while the question was open, or during earlier batches.
    const candidateIds = batch.map(([id]) => id).filter((id) => destroyIds.has(id));
    const candidates = await cache.getAll<EmailState>('Email', candidateIds, STATE_PROPERTIES);
    const destroy = candidates.filter((email) => leavesNoFolder(email, patches.get(email.id)!)).map(({ id }) => id);
    const { notUpdated, notDestroyed } = await cache.call<SetResponse>('Email/set', {
      update: Object.fromEntries(batch.filter(([id]) => !destroy.includes(id))),
      destroy,
    });
    // An email that another client has deleted is no reason to stop.
    const error = Object.values({ ...notUpdated, ...notDestroyed }).find(({ type }) => type !== 'notFound');
    if (error) throw new JmapError(error);
  }
}

export function blockSender({ from }: EmailSummary): void {
  const entry = from?.[0]?.email.toLowerCase() ?? '';
  // Without a local part, the entry would block a whole domain.
  if (!/^[^\s@,;*]+@[^\s@,;*]+$/.test(entry)) return void showToast({ text: t.cannotBlock, isError: true });
  const report = (error: unknown) => showToast({ text: errorMessageOf(error), isError: true });
  const block = async (): Promise<void> => {
    const { blocked, allowed } = await ask('senders', {});
    await ask('add-senders', { list: 'blocked', text: entry });
    const restore = async (): Promise<void> => {
      await ask('remove-sender', { list: 'blocked', entry });
      if (allowed.includes(entry)) await ask('add-senders', { list: 'allowed', text: entry });
    };
    showToast({
      text: t.blocked(entry),
      undo: blocked.includes(entry) ? undefined : () => void restore().catch(report),
    });
  };
  block().catch(report);
}
