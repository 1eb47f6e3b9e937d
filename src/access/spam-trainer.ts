/**
 * Trains rspamd with the messages that users move into and out of Junk. A command only queues them in memory, and they
 * are sent to the controller later, one at a time. The queue is lost when the process ends, which is harmless: a
 * classifier depends on no single sample.
 */
import type { Logger } from '../base/logger.ts';
import { messageOf } from '../base/problem.ts';
import type { SendWebRequest, WebResponse } from '../base/wire/web-request.ts';
import type { MailStore } from '../store/mail-store.ts';
import type { CopyResult, Folder } from '../store/mail-types.ts';
import { trainingLimits } from './limits.ts';

/** Messages by outcome. `declined`: rspamd knew the message, or found too few words. `dropped`: the queue was full. */
export type TrainingCounts = Readonly<Record<'taught' | 'declined' | 'failed' | 'dropped', number>>;

export interface SpamController {
  readonly url: string;
  readonly password: string | undefined;
}

export interface SpamTeacherOptions {
  /** Returns undefined if there is no controller to train. May throw. */
  readonly controller: () => SpamController | undefined;
  readonly post: SendWebRequest;
  readonly logger: Logger;
}

interface TrainingSample {
  readonly kind: 'spam' | 'ham';
  readonly store: MailStore;
  readonly mailboxId: number;
  readonly address: string;
  /** The body id stays valid after another move, and after an expunge for as long as deleted items are kept. */
  readonly bodyId: number;
}

/** Mail clients that ignore special-use attributes create their own folders with these names. */
const JUNK_NAME = /^(junk|spam|junk e-?mail)$/i;
const TRASH_NAME = /^(trash|deleted (items|messages))$/i;
const DECLINED = /already (learned|in class)|less tokens|learn conditions/;

export class SpamTrainer {
  readonly #options: SpamTeacherOptions;
  readonly #counts = { taught: 0, declined: 0, failed: 0, dropped: 0 };
  /** The queue. Its first sample is being sent. */
  readonly #samples: TrainingSample[] = [];

  constructor(options: SpamTeacherOptions) {
    this.#options = options;
  }

  counts(): TrainingCounts {
    return { ...this.#counts };
  }

  /** Called after a copy or a move. It never blocks or throws. */
  onFiled(store: MailStore, sourceId: number, target: Folder, { targetUids }: CopyResult): void {
    try {
      const source = store.folderById(sourceId);
      const kind = source && sampleKindOf(folderKindOf(store, source), folderKindOf(store, target));
      if (kind !== undefined && this.#options.controller() !== undefined)
        this.#enqueue(store, kind, target, targetUids);
    } catch (error) {
      this.#miss('failed', targetUids.length, { reason: messageOf(error) });
    }
  }

  #enqueue(store: MailStore, kind: TrainingSample['kind'], { id, mailboxId }: Folder, uids: readonly number[]): void {
    const address = store.mailboxById(mailboxId)?.address ?? '';
    const own = this.#samples.filter((sample) => sample.mailboxId === mailboxId).length;
    const room = Math.min(trainingLimits.waiting - this.#samples.length, trainingLimits.waitingOfMailbox - own);
    const wasIdle = this.#samples.length === 0;
    const rows = uids.slice(0, room).flatMap((uid) => store.message(id, uid) ?? []);
    this.#samples.push(...rows.map(({ bodyId }) => ({ kind, store, mailboxId, address, bodyId })));
    if (rows.length < uids.length)
      this.#miss('dropped', uids.length - rows.length, { mailbox: address, kind, reason: 'the queue is full' });
    if (wasIdle) void this.#work();
  }

  async #work(): Promise<void> {
    for (let sample = this.#samples[0]; sample !== undefined; sample = this.#samples[0]) {
      try {
        const outcome = outcomeOf(await this.#train(sample));
        this.#counts[outcome] += 1;
        if (outcome === 'declined')
          this.#options.logger.info({ mailbox: sample.address, kind: sample.kind }, 'spam filter: nothing to learn');
      } catch (error) {
        this.#miss('failed', 1, { mailbox: sample.address, kind: sample.kind, reason: messageOf(error) });
      }
      this.#samples.shift();
    }
  }

  async #train({ kind, store, mailboxId, address, bodyId }: TrainingSample): Promise<WebResponse> {
    await store.settled(mailboxId);
    const controller = this.#options.controller();
    if (controller === undefined) throw new Error('the rspamd controller is no longer configured');
    const { url, password } = controller;
    const { sizeBytes, read } = store.stored.pieces(bodyId);
    // A copy that no longer serves may have closed its files.
    const readServed: typeof read = (...range) => store.settled(mailboxId).then(() => read(...range));
    return this.#options.post({
      url: new URL(`/learn${kind}`, url).href,
      method: 'POST',
      isDirect: true,
      // If rspamd keeps per-user statistics, Deliver-To selects the user.
      headers: { 'Deliver-To': address, ...(password !== undefined && { Password: password }) },
      body: { sizeBytes, read: readServed },
      timeoutMs: trainingLimits.timeoutMs,
      maxResponseBytes: trainingLimits.maxResponseBytes,
    });
  }

  #miss(outcome: 'failed' | 'dropped', messages: number, facts: object): void {
    this.#counts[outcome] += messages;
    this.#options.logger.warn({ ...facts, messages }, 'spam filter: training failed');
  }
}

type FolderKind = 'junk' | 'trash' | 'other';

/** A subfolder has the kind of its top-level folder. */
function folderKindOf(store: MailStore, folder: Folder): FolderKind {
  const [name = ''] = folder.name.split('/');
  const use = folder.specialUse ?? store.folderByName(folder.mailboxId, name)?.specialUse;
  if (use === '\\Junk' || JUNK_NAME.test(name)) return 'junk';
  return use === '\\Trash' || TRASH_NAME.test(name) ? 'trash' : 'other';
}

/** Moving spam to the trash does not mark it as ham. */
function sampleKindOf(from: FolderKind, to: FolderKind): TrainingSample['kind'] | undefined {
  if (from === 'junk') return to === 'other' ? 'ham' : undefined;
  return to === 'junk' ? 'spam' : undefined;
}

/** Versions of rspamd use different status codes to decline a message. */
function outcomeOf({ status, text }: WebResponse): 'taught' | 'declined' {
  if (status === 204 || status === 208 || DECLINED.test(text)) return 'declined';
  if (status === 200 && /"success":\s*true/.test(text)) return 'taught';
  if (status === 401 || status === 403) throw new Error('the rspamd controller rejects the password');
  throw new Error(`the rspamd controller returned ${status} ${text.slice(0, trainingLimits.reasonCharacters)}`);
}
