/**
 * Saves and sends one draft. An Email is immutable, so a save creates a new version, points the attachments at it, and
 * only then destroys the old one. Each write is recorded in `state` before it is sent: if its outcome is unknown, even
 * after a reload, it is repeated with the same idempotency key.
 */
import { t } from '../../../parts/texts/compose.ts';
import { Observable } from '../../client/observable.ts';
import { checkSet, isTemporary, JmapError } from '../../client/responses.ts';
import type { Email, GetResponse, QueryResponse, SetError, SetResponse } from '../../client/types.ts';
import {
  type Attachment,
  type Draft,
  type Reference,
  recipientsOf,
  toEmail,
  unfinishedInput,
  usedAttachments,
} from './draft.ts';
import { embeddedPictures, replacePictureUrls } from './embedded-pictures.ts';
import { composeLimits } from './limits.ts';

export interface DraftServer {
  call<T>(method: string, args: object, options?: { idempotencyKey: string }): Promise<T>;
  ensureMailbox(accountId: string, role: 'drafts' | 'sent'): Promise<string>;
  /** Uploads the attachment's content to the account. Null if the content is no longer available. */
  uploadAgain(attachment: Attachment, accountId: string): Promise<Reference | null>;
  upload(accountId: string, content: Blob): Promise<{ readonly blobId: string }>;
}

/** The time to undo, or the UTC time at which a scheduled message leaves. */
export type Release = { readonly delaySeconds: number } | { readonly sendAt: string };

interface Write {
  readonly idempotencyKey: string;
  readonly args: { readonly accountId: string };
}

/** Plain data, which is also the local backup. */
export interface DraftState {
  readonly draft: Draft;
  /** The left half of the Message-ID, which all versions share. */
  readonly uniqueId: string;
  readonly isDirty: boolean;
  readonly version?: Reference | undefined;
  readonly obsolete: readonly Reference[];
  /** Another client has replaced, sent or deleted the version that was being edited. */
  readonly hasConflict?: boolean;
  /** The time for which the message was scheduled before the user took it back. */
  readonly plannedAt?: string | undefined;
  readonly saving?: Write | undefined;
  readonly sending?: Write | undefined;
}

type Refusal = SetError & {
  readonly existingId?: string;
  readonly notFound?: readonly string[];
  readonly invalidRecipients?: readonly string[];
};

/** Its message is for the user. */
export class DraftError extends Error {}

export class DraftSync extends Observable {
  readonly #server: DraftServer;
  #queue: Promise<unknown> = Promise.resolve();
  state: DraftState;

  constructor(state: DraftState, server: DraftServer) {
    super();
    this.state = state;
    this.#server = server;
  }

  edit(changes: Partial<Draft>): void {
    this.#update({ draft: { ...this.state.draft, ...changes }, isDirty: true });
  }

  save(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.state.sending || !(this.state.isDirty || this.state.obsolete.length > 0)) return;
      await this.#detectConflict();
      await this.#replaceVersion();
    });
  }

  /** Also saves what changes meanwhile, such as an upload that finishes. */
  async flush(): Promise<void> {
    do await this.save();
    while (this.state.isDirty && !this.state.sending);
  }

  /** Resolves with the submission's id, if the server still has it. After a failure it is safe to call again. */
  send(release: Release): Promise<string | undefined> {
    // A save that is still running may find a conflict, which the user has not seen either.
    const { uniqueId } = this.state;
    return this.#inTurn(async () => {
      const earlier = await (this.state.sending ? this.#findSubmission() : this.#prepareSending(release, uniqueId));
      const { id } = earlier ?? (await this.#submit());
      await this.#markOriginal(true);
      return id;
    });
  }

  /** Cancels a delayed submission, and makes its email the draft again. */
  async unsend(submissionId: string): Promise<void> {
    const { accountId } = this.state.draft.from;
    const update = { [submissionId]: { undoStatus: 'canceled' } };
    const onSuccessUpdateEmail = { [submissionId]: await this.#moveTo('drafts') };
    checkSet(await this.#server.call<SetResponse>('EmailSubmission/set', { accountId, update, onSuccessUpdateEmail }));
    this.#update({ sending: undefined, plannedAt: scheduledTimeOf(this.state) });
    await this.#markOriginal(null);
  }

  discard(): Promise<void> {
    return this.#inTurn(async () => {
      await this.#resolveInterruptedSave();
      this.#setVersion(undefined);
      await this.#destroyObsolete();
      this.#update({ isDirty: false });
    });
  }

  #update(changes: Partial<DraftState>): void {
    this.state = { ...this.state, ...changes };
    this.notify();
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work, work);
    this.#queue = result;
    return result;
  }

  #setVersion(version: Reference | undefined): void {
    const all = [...this.state.obsolete, this.state.version ?? []].flat();
    const obsolete = all.filter(({ accountId, id }) => id !== version?.id || accountId !== version.accountId);
    this.#update({ version, obsolete, saving: undefined });
  }

  #setBlob(key: string, blob: Reference | null): void {
    const attachments = this.state.draft.attachments.map((each) => (each.key === key ? { ...each, blob } : each));
    this.#update({ draft: { ...this.state.draft, attachments } });
  }

  async #get<K extends keyof Email>({ accountId, id }: Reference, property: K): Promise<Email[K] | undefined> {
    const args = { accountId, ids: [id], properties: [property] };
    const response = await this.#server.call<GetResponse<Email>>('Email/get', args).catch(ignoreLostAccount);
    return response?.list[0]?.[property];
  }

  async #isDraft(email: Reference): Promise<boolean> {
    return (await this.#get(email, 'keywords'))?.['$draft'] === true;
  }

  /** After a conflict this becomes a separate message. Its attachments are taken from the other client's version. */
  async #detectConflict(): Promise<void> {
    const { version, uniqueId, draft } = this.state;
    if (version === undefined || (await this.#isDraft(version))) return;
    const { accountId } = draft.from;
    const filter = {
      inMailbox: await this.#server.ensureMailbox(accountId, 'drafts'),
      header: ['Message-ID', uniqueId],
    };
    const [id] = (await this.#server.call<QueryResponse>('Email/query', { accountId, filter, limit: 1 })).ids;
    const parts = id === undefined ? [] : ((await this.#get({ accountId, id }, 'attachments')) ?? []);
    for (const { key, name, size, cid } of draft.attachments) {
      const same = parts.filter((part) => part.name === name && part.size === size && part.cid === cid);
      if (same.length === 1) this.#setBlob(key, { accountId, id: same[0]!.blobId! });
    }
    this.#fork(undefined);
  }

  #fork(version: Reference | undefined): void {
    this.#update({ version, uniqueId: crypto.randomUUID(), hasConflict: true, isDirty: true });
  }

  async #replaceVersion(sendAt?: string): Promise<void> {
    const replaced = this.state.version;
    await this.#resolveInterruptedSave();
    let refusal = await this.#createVersion(sendAt);
    if (refusal?.type === 'blobNotFound') {
      const { notFound } = refusal;
      await this.#uploadAgain(({ id }) => notFound?.includes(id) ?? true);
      refusal = await this.#createVersion(sendAt);
    }
    if (refusal) throw new JmapError(refusal);
    // Of two clients that replace a version at once, only one can destroy it. The other has a conflict.
    const missed = await this.#destroyObsolete();
    if (replaced && missed.includes(replaced)) this.#fork(this.state.version);
  }

  async #uploadAgain(isUnusable: (blob: Reference) => boolean): Promise<void> {
    const { draft } = this.state;
    for (const each of usedAttachments(draft))
      if (each.blob && isUnusable(each.blob))
        this.#setBlob(each.key, await this.#server.uploadAgain(each, draft.from.accountId));
  }

  async #createVersion(sendAt: string | undefined): Promise<Refusal | undefined> {
    const { accountId } = this.state.draft.from;
    const mailboxIds = { [await this.#server.ensureMailbox(accountId, 'drafts')]: true };
    await this.#uploadAgain((blob) => blob.accountId !== accountId);
    const { draft, uniqueId } = this.state;
    if (draft.from.accountId !== accountId) return await this.#createVersion(sendAt);
    const written = await this.#withPicturesAsParts(draft);
    const args = { accountId, create: { it: { ...toEmail(written, uniqueId, sendAt), mailboxIds } } };
    this.#update({ saving: { idempotencyKey: crypto.randomUUID(), args } });
    const { id, refusal } = await this.#write('Email/set', this.state.saving!);
    this.#setVersion(id === undefined ? this.state.version : { accountId, id });
    if (id === undefined) return refusal;
    const saved = usedAttachments(written).filter(({ blob }) => blob !== null);
    const parts = saved.length === 0 ? [] : await this.#get({ accountId, id }, 'attachments');
    // If the submission is refused or cancelled, the draft must lose its future date.
    this.#update({ isDirty: this.state.draft !== draft || sendAt !== undefined });
    if (parts?.length === saved.length)
      for (const [index, { key }] of saved.entries()) this.#setBlob(key, { accountId, id: parts[index]!.blobId! });
    return undefined;
  }

  /** The editor keeps its data: URLs, so that adding a signature is no edit, and needs no server. */
  async #withPicturesAsParts(draft: Draft): Promise<Draft> {
    if (draft.html === null) return draft;
    const [{ accountId }, attachments, urls] = [draft.from, [...draft.attachments], new Map<string, string>()];
    for (const [url, file] of embeddedPictures(draft.html, composeLimits.attachments - attachments.length)) {
      const [{ name, type, size }, cid] = [file, `${crypto.randomUUID()}@webmail`];
      const blob = { accountId, id: (await this.#server.upload(accountId, file)).blobId };
      attachments.push({ key: cid, name, type, size, cid, blob });
      urls.set(url, `cid:${cid}`);
    }
    return { ...draft, attachments, html: replacePictureUrls(draft.html, urls) };
  }

  async #write(method: string, { args, idempotencyKey }: Write) {
    try {
      const { created, notCreated } = await this.#server.call<SetResponse>(method, args, { idempotencyKey });
      const refusal: Refusal | undefined = notCreated?.['it'];
      return { id: created?.['it']?.id ?? refusal?.existingId, refusal };
    } catch (error) {
      // Other errors leave the outcome unknown.
      const isRefusal = error instanceof JmapError && [200, 400, 413].includes(error.status);
      if (!isRefusal || error.type.startsWith('server')) throw error;
      return { id: undefined, refusal: { type: error.type, description: error.message } as Refusal };
    }
  }

  /** The version that an interrupted save may have created must not stay in the folder. */
  async #resolveInterruptedSave(): Promise<void> {
    const { saving } = this.state;
    if (saving === undefined) return;
    const { id } = await this.#write('Email/set', saving).catch((error: unknown) => {
      if (isTemporary(error)) throw error;
      // A request that always fails must not block later saves.
      return { id: undefined };
    });
    this.#setVersion(id === undefined ? this.state.version : { accountId: saving.args.accountId, id });
  }

  /** Returns the versions that were already gone. */
  async #destroyObsolete(): Promise<Reference[]> {
    const missed: Reference[] = [];
    for (const email of this.state.obsolete) if (!(await this.#destroyDraft(email))) missed.push(email);
    this.#update({ obsolete: [] });
    return missed;
  }

  /** False if it was already gone. */
  async #destroyDraft({ accountId, id }: Reference): Promise<boolean> {
    // If another client has sent it, it is now the copy in Sent.
    if (!(await this.#isDraft({ accountId, id }))) return false;
    const args = { accountId, destroy: [id] };
    const response = await this.#server.call<SetResponse>('Email/set', args).catch(ignoreLostAccount);
    return response?.notDestroyed?.[id]?.type !== 'notFound';
  }

  async #moveTo(role: 'drafts' | 'sent'): Promise<object> {
    const folder = await this.#server.ensureMailbox(this.state.draft.from.accountId, role);
    return { mailboxIds: { [folder]: true }, 'keywords/$draft': role === 'drafts' || null };
  }

  /** Always saves, so that the message has the current date. */
  async #prepareSending(release: Release, expectedUniqueId: string): Promise<undefined> {
    await this.#detectConflict();
    await this.#replaceVersion('sendAt' in release ? release.sendAt : undefined);
    const { draft, version, uniqueId } = this.state;
    const obstacle = uniqueId === expectedUniqueId ? unfinishedInput(draft) : t.checkBeforeSending;
    if (obstacle) throw new DraftError(obstacle);
    const envelope = {
      mailFrom: { email: draft.from.email, parameters: holdParameters(release) },
      rcptTo: recipientsOf(draft).map(({ email }) => ({ email })),
    };
    const args = {
      accountId: draft.from.accountId,
      create: { it: { identityId: draft.from.id, emailId: version!.id, envelope } },
      onSuccessUpdateEmail: { '#it': await this.#moveTo('sent') },
    };
    this.#update({ sending: { idempotencyKey: crypto.randomUUID(), args } });
  }

  /** The server forgets an idempotency key after a while, so a late retry first looks for the result. */
  async #findSubmission(): Promise<{ id: string | undefined } | undefined> {
    const { accountId, id: emailId } = this.state.version!;
    const conditions = ['pending', 'final'].map((undoStatus) => ({ emailIds: [emailId], undoStatus }));
    const args = { accountId, filter: { operator: 'OR', conditions } };
    const found = await this.#server.call<QueryResponse>('EmailSubmission/query', args).catch(ignoreLostAccount);
    const id = found?.ids[0];
    const keywords = await this.#get({ accountId, id: emailId }, 'keywords');
    if (id !== undefined && keywords?.['$draft'])
      await this.#server.call('Email/set', { accountId, update: { [emailId]: await this.#moveTo('sent') } });
    return id !== undefined || (keywords && !keywords['$draft']) ? { id } : undefined;
  }

  async #submit(): Promise<{ id: string }> {
    const { id, refusal = { type: 'serverFail' } } = await this.#write('EmailSubmission/set', this.state.sending!);
    if (id !== undefined) return { id };
    this.#update({ sending: undefined });
    const { invalidRecipients, description } = refusal;
    if (invalidRecipients) throw new DraftError(t.refusedRecipients(invalidRecipients.join(', '), description ?? ''));
    throw new JmapError(refusal);
  }

  async #markOriginal(value: true | null): Promise<void> {
    if (this.state.draft.original === undefined) return;
    const { accountId, id, keyword } = this.state.draft.original;
    const update = { [id]: { [`keywords/${keyword}`]: value } };
    // This must not make a sent message look unsent.
    await this.#server.call('Email/set', { accountId, update }).catch(console.warn);
  }
}

function holdParameters(release: Release): object | null {
  if ('sendAt' in release) return { HOLDUNTIL: release.sendAt };
  return release.delaySeconds > 0 ? { HOLDFOR: String(release.delaySeconds) } : null;
}

/** The time for which the unconfirmed submission is scheduled, if it is. */
export function scheduledTimeOf({ sending }: DraftState): string | undefined {
  type Args = { create?: { it: { envelope: { mailFrom: { parameters: { HOLDUNTIL?: string } | null } } } } };
  return (sending?.args as Args | undefined)?.create?.it.envelope.mailFrom.parameters?.HOLDUNTIL;
}

/** If access to a shared mailbox has ended, the draft can still be saved under another identity. */
function ignoreLostAccount(error: unknown): undefined {
  if (!(error instanceof JmapError && error.type.startsWith('account'))) throw error;
}
