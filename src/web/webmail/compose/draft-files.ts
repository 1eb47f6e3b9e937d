/** Uploads a draft's attachments, and keeps their content for previews and for another upload. */

import { t } from '../../parts/texts/compose.ts';
import { formatSize } from '../../parts/texts/parts.ts';
import { download, upload } from '../client/blobs.ts';
import { CORE, MAIL, session } from '../client/jmap.ts';
import { Observable } from '../client/observable.ts';
import { errorText, isTemporary } from '../client/responses.ts';
import { type Attachment, type Reference, usedAttachments } from './draft/draft.ts';
import type { DraftSync } from './draft/draft-sync.ts';
import { composeLimits } from './draft/limits.ts';

const BINARY = 'application/octet-stream';

export class DraftFiles extends Observable {
  readonly #sync: DraftSync;
  readonly #onRefusal: (text: string) => void;
  /** These four are by attachment key. */
  readonly #contents = new Map<string, Blob>();
  readonly #urls = new Map<string, Promise<string | undefined>>();
  readonly uploads = new Map<string, { fraction: number; readonly stop: AbortController }>();
  readonly errors = new Map<string, string>();
  /** One upload runs at a time, which leaves connections for the rest of the page. */
  #queue = Promise.resolve();

  constructor(sync: DraftSync, onRefusal: (text: string) => void) {
    super();
    this.#sync = sync;
    this.#onRefusal = onRefusal;
  }

  get #attachments(): readonly Attachment[] {
    return this.#sync.state.draft.attachments;
  }

  attach(files: readonly File[]): void {
    for (const file of files) this.#add(file, null);
  }

  addPicture(file: File): string | null {
    const cid = `${crypto.randomUUID()}@webmail`;
    return this.#add(file, cid) ? cid : null;
  }

  #add(file: File, cid: string | null): boolean {
    const refusal = this.#refusal(file);
    if (refusal !== undefined) {
      this.#onRefusal(refusal);
      return false;
    }
    const type = /^(multipart\/|$)/.test(file.type) ? BINARY : file.type;
    const attachment = { key: crypto.randomUUID(), name: file.name, type, size: file.size, cid, blob: null };
    this.#contents.set(attachment.key, file);
    this.#sync.edit({ attachments: [...this.#attachments, attachment] });
    this.startUpload(attachment.key);
    return true;
  }

  #refusal(file: File): string | undefined {
    const { draft } = this.#sync.state;
    const { capabilities, accounts } = session();
    const limitBytes = Math.min(
      Number(capabilities[CORE]?.['maxSizeUpload']),
      Number(accounts[draft.from.accountId]?.accountCapabilities[MAIL]?.['maxSizeAttachmentsPerEmail']),
    );
    const used = usedAttachments(draft);
    if (used.length >= composeLimits.attachments) return t.tooManyFiles(composeLimits.attachments);
    const totalBytes = used.reduce((sum, each) => sum + each.size, file.size);
    return totalBytes > limitBytes ? t.fileTooLarge(file.name, formatSize(limitBytes)) : undefined;
  }

  startUpload(key: string): void {
    const progress = { fraction: 0, stop: new AbortController() };
    const onProgress = (fraction: number): void => {
      progress.fraction = fraction;
      this.notify();
    };
    this.errors.delete(key);
    this.uploads.set(key, progress);
    this.notify();
    this.#queue = this.#queue.then(async () => {
      const { accountId } = this.#sync.state.draft.from;
      try {
        // A folder or a deleted file fails here. In the upload it would look like an outage.
        const content = new Blob([await this.#contents.get(key)!.arrayBuffer()]);
        this.#contents.set(key, content);
        const { blobId } = await upload(accountId, content, { signal: progress.stop.signal, onProgress });
        const blob = { accountId, id: blobId };
        this.#sync.edit({
          attachments: this.#attachments.map((each) => (each.key === key ? { ...each, blob } : each)),
        });
      } catch (error) {
        const isUnreadable = error instanceof DOMException && /^Not(Found|Readable)/.test(error.name);
        this.errors.set(key, isUnreadable ? t.fileUnreadable : errorText(error));
      }
      this.uploads.delete(key);
      this.notify();
    });
  }

  remove(key: string): void {
    this.uploads.get(key)?.stop.abort();
    this.#sync.edit({ attachments: this.#attachments.filter((each) => each.key !== key) });
  }

  async #content({ key, blob }: Attachment): Promise<Blob | undefined> {
    try {
      if (blob && !this.#contents.has(key)) this.#contents.set(key, await download(blob.accountId, blob.id));
    } catch (error) {
      if (isTemporary(error)) throw error;
    }
    return this.#contents.get(key);
  }

  async uploadAgain(attachment: Attachment, accountId: string): Promise<Reference | null> {
    const content = await this.#content(attachment);
    return content ? { accountId, id: (await upload(accountId, content)).blobId } : null;
  }

  async pictureUrl(cid: string): Promise<string | undefined> {
    const picture = this.#attachments.find((each) => each.cid === cid);
    if (picture === undefined) return undefined;
    // With this type the URL cannot be opened as a document of the page's origin.
    const toUrl = (content?: Blob) => content && URL.createObjectURL(new Blob([content], { type: BINARY }));
    if (!this.#urls.has(picture.key))
      this.#urls.set(
        picture.key,
        this.#content(picture).then(toUrl, () => undefined),
      );
    return await this.#urls.get(picture.key);
  }

  release(): void {
    for (const { stop } of this.uploads.values()) stop.abort();
    for (const loading of this.#urls.values()) void loading.then((url) => url && URL.revokeObjectURL(url));
  }
}
