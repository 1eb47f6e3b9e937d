/**
 * Merges mail into a mailbox: the messages that it lacks are sent to the active copy in small batches. A batch without
 * a response may have been stored, so after a failover everything is compared again and nothing is duplicated.
 */
import { isProblem, Problem } from '../../base/problem.ts';
import { MIB } from '../../base/units.ts';
import { call, type Peer } from '../../base/wire/method.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { importMethods } from '../../copy-api/mailboxes/import-methods.ts';
import { messageMethods } from '../../copy-api/mailboxes/message-methods.ts';
import { encodeImport, type MailboxContents } from '../../mailbox/handlers/merge-handlers.ts';
import type { WantedIds } from '../../store/imported/imported-mail.ts';
import type { MessageSource } from '../../store/mail-types.ts';
import { folderOf, type HeldMessage, missingMessages } from './merge-plan.ts';

export interface SourceMessage extends HeldMessage {
  readonly flags: number;
  readonly keywords: readonly string[];
  /** The UID and POP3 id that the message should get. */
  readonly ids?: WantedIds | undefined;
}

/** Replaces the comparison by content. Both steps are repeated after a failover. */
export interface MergeGuide<M> {
  /** The missing messages, in the order in which they must be added. */
  missing(): Promise<readonly M[]>;
  /** Called after the missing messages were added. */
  finish?(): Promise<void>;
}

export interface MessageContents {
  readonly bytes: Buffer;
  readonly source?: MessageSource;
}

export interface MailSource<M extends SourceMessage> {
  readonly messages: readonly M[];
  /** The names of the subscribed folders. */
  readonly subscriptions: readonly string[];
  readonly guide?: MergeGuide<M> | undefined;
  /**
   * Includes what is known of the message's delivery, if any. Undefined if it cannot be read, which the source reports.
   */
  read(message: M): MessageContents | Promise<MessageContents | undefined>;
}

export interface MergeTarget {
  readonly address: string;
  /** Requests name the mailbox by it, because the address can pass to another user during a job. */
  readonly guid?: string | undefined;
  /** If null, every message goes into its original folder. */
  readonly targetFolder: string | null;
}

export function nameInRequests({ address, guid }: Pick<MergeTarget, 'address' | 'guid'>): string {
  return guid ?? address;
}

export interface MergePort extends Peer {
  /** Waits between two attempts. */
  readonly rest: () => Promise<void>;
  /** Formats the progress line after a batch. */
  readonly describe?: (brought: number, missing: number) => string;
}

export interface MergeResult {
  readonly restored: number;
  readonly alreadyThere: number;
  readonly inBackup: number;
}

const BATCH_BYTES = MIB;
const MAX_ATTEMPTS = 30;

export class MailboxMerger<M extends SourceMessage> {
  readonly #source: MailSource<M>;
  readonly #target: MergeTarget;
  readonly #port: MergePort;

  constructor(source: MailSource<M>, target: MergeTarget, port: MergePort) {
    this.#source = source;
    this.#target = target;
    this.#port = port;
  }

  /** Problem('MailboxNotFound' | 'MailboxFull' | …): messages stored until then are kept, and are not sent again. */
  async run(onProgress: (line: string) => void): Promise<MergeResult> {
    const { messages, guide } = this.#source;
    const inBackup = messages.length;
    let restored: number | undefined;
    for (let attempt = 1; ; attempt++) {
      try {
        const missing = await (guide?.missing() ?? this.#missing());
        onProgress(`${missing.length} of ${inBackup} messages are missing`);
        restored ??= missing.length;
        await this.#bring(missing, onProgress);
        await guide?.finish?.();
        await this.#subscribe();
        return { restored, alreadyThere: inBackup - restored, inBackup };
      } catch (error) {
        if (!isProblem(error) || attempt >= MAX_ATTEMPTS || !mayHelp(error)) throw error;
        onProgress(`${error.message}; comparing again`);
        await this.#port.rest();
      }
    }
  }

  async #missing(): Promise<readonly M[]> {
    const held = await heldMessages(this.#port, nameInRequests(this.#target));
    return missingMessages(this.#source.messages, held, this.#target.targetFolder);
  }

  async #bring(missing: readonly M[], onProgress: (line: string) => void): Promise<void> {
    let brought = 0;
    for (const batch of batchesOf(missing)) {
      const messages: (M & MessageContents)[] = [];
      for (const message of batch) {
        const contents = await this.#source.read(message);
        if (contents !== undefined) messages.push({ ...message, ...contents });
      }
      if (messages.length === 0) continue;
      const taken = await putMessages(this.#port, this.#target, messages);
      brought += taken;
      onProgress(this.#port.describe?.(brought, missing.length) ?? `${brought} messages restored`);
      if (taken < messages.length) throw mailboxFull(this.#target.address, brought, missing.length);
    }
  }

  /** The mailbox's other subscriptions are kept. */
  async #subscribe(): Promise<void> {
    const [address, { targetFolder }] = [nameInRequests(this.#target), this.#target];
    // A subscription below Other Users means a shared folder, so it keeps its name.
    const folderNames = this.#source.subscriptions.map((folderName) =>
      targetFolder === null ? folderName : folderOf({ folderName }, targetFolder),
    );
    for (let first = 0; first < folderNames.length; first += directoryLimits.maxSubscriptionsPerRequest) {
      const some = folderNames.slice(first, first + directoryLimits.maxSubscriptionsPerRequest);
      await call(this.#port, messageMethods.subscribe, { address, folderNames: some });
    }
  }
}

/** Stores one batch, and resolves to the number of messages that fitted. A copy stores all of a request or nothing. */
export async function putMessages(
  copy: Peer,
  target: MergeTarget,
  messages: readonly (SourceMessage & MessageContents)[],
): Promise<number> {
  const [address, folderName] = [nameInRequests(target), folderOf(messages[0] as SourceMessage, target.targetFolder)];
  try {
    await call(copy, messageMethods.importMessages, encodeImport({ address, folderName, messages }));
    return messages.length;
  } catch (error) {
    if (!isProblem(error, 'MailboxFull')) throw error;
  }
  if (messages.length === 1) return 0;
  const half = Math.ceil(messages.length / 2);
  const taken = await putMessages(copy, target, messages.slice(0, half));
  return taken < half ? taken : taken + (await putMessages(copy, target, messages.slice(half)));
}

/** Lists a mailbox's messages. `withIds` adds the ids that they have kept from another server. */
export async function heldMessages(copy: Peer, address: string, withIds?: true): Promise<MailboxContents['messages']> {
  const held: MailboxContents['messages'][number][] = [];
  let from = { afterFolderId: 0, afterUid: 0 };
  for (;;) {
    const { messages, isEnd } = await call(copy, messageMethods.contents, { address, ...from, withIds });
    for (const message of messages) held.push(message);
    const last = messages.at(-1);
    if (isEnd || last === undefined) return held;
    from = { afterFolderId: last.folderId, afterUid: last.uid };
  }
}

export function folderIdsOf(port: MergePort, address: string) {
  return withRetries(port.rest, () => call(port, importMethods.folderIds, { address }));
}

/** Whether a retry may help: the copy has failed over or is about to, and its response may be lost. */
export function mayHelp(error: Problem): boolean {
  return error.temporary || ['TimedOut', 'ChannelClosed', 'Unreachable', 'NotActive'].includes(error.code);
}

/** Retries an idempotent request, since a failover takes seconds. `rest` waits between two attempts. */
export async function withRetries<T>(rest: () => Promise<void>, ask: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await ask();
    } catch (error) {
      if (!isProblem(error) || attempt >= MAX_ATTEMPTS || !mayHelp(error)) throw error;
      await rest();
    }
  }
}

export function mailboxFull(address: string, brought: number, missing: number): Problem {
  return new Problem(
    'MailboxFull',
    `Cannot store all mail in ${address}: it is full, and ${brought} of ${missing} messages were stored. Raise its limits with Set-Mailbox, and run the command again: it imports the rest.`,
  );
}

/** Each batch is for one folder and bounded in size. */
export function fitsBatch(batch: readonly HeldMessage[], next: HeldMessage): boolean {
  if (batch.length === 0) return true;
  const sizeBytes = batch.reduce((sum, message) => sum + message.sizeBytes, next.sizeBytes);
  const hasRoom = sizeBytes <= BATCH_BYTES && batch.length < directoryLimits.maxImportedMessages;
  return hasRoom && batch[0]?.folderName === next.folderName;
}

function* batchesOf<M extends HeldMessage>(messages: readonly M[]): Generator<readonly M[]> {
  let batch: M[] = [];
  for (const message of messages) {
    if (!fitsBatch(batch, message)) {
      yield batch;
      batch = [];
    }
    batch.push(message);
  }
  if (batch.length > 0) yield batch;
}
