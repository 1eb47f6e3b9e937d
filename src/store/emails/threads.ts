/**
 * Decides the thread ids of a mailbox's messages. A message names its thread itself (mail/message/identity.ts), but
 * some programs leave the first message out of References. Such a reply gets a link to the thread of the others.
 *
 * Readers do this work before they show a thread id, as for the email index. They first learn the ids of all new
 * messages, because a parent may be in a later folder, and then decide. See docs/internals/design/log-and-database.md.
 */
import type { Pacer } from '../../base/async/turns.ts';
import { isProblem } from '../../base/problem.ts';
import { isMailFolder } from '../../mail/collection-names.ts';
import { conversationKeys } from '../../mail/message/identity.ts';
import type { ChangePort } from '../change-port.ts';
import type { Folder } from '../mail-types.ts';
import type { MessageIdentities } from '../messages/message-identities.ts';
import type { StoredMessages } from '../messages/stored-messages.ts';
import { threadLimits } from './limits.ts';
import { ThreadPlan } from './thread-plan.ts';
import { firstState, LINK, progressKey, type ThreadRows } from './thread-rows.ts';

export interface ThreadSource {
  readonly messageIdentities: Pick<MessageIdentities, 'of'>;
  readonly stored: Pick<StoredMessages, 'uncheckedHeader'>;
}

/** A folder's progress has the last UID of each pass, in this order. */
const PASSES = ['learn', 'decide'] as const;
type Pass = (typeof PASSES)[number];

export class Threads {
  readonly #port: ChangePort;
  readonly #rows: ThreadRows;
  readonly #store: ThreadSource;

  constructor(port: ChangePort, rows: ThreadRows, store: ThreadSource) {
    this.#port = port;
    this.#rows = rows;
    this.#store = store;
  }

  /** `ownId` is the thread id that a message names. Both are final once `catchUp` or `decideNow` has covered it. */
  of(mailboxId: number, ownId: Uint8Array): Uint8Array {
    const value = this.#rows.value(mailboxId, hex(ownId));
    return value?.startsWith(LINK) ? Buffer.from(value.slice(LINK.length), 'hex') : ownId;
  }

  /** Covers the present messages. `folderIds`: only these can have new ones. Throws the journal's Problems. */
  async catchUp(mailboxId: number, pacer: Pacer, folderIds?: Iterable<number>): Promise<void> {
    await this.#clear(mailboxId, pacer);
    const isFirst = this.#rows.state(mailboxId).phase === 'learning';
    if (isFirst) await this.#pass('learn', this.#folders(mailboxId), pacer);
    // The first time, this finds the messages that were moved to an earlier folder meanwhile.
    const folders = this.#folders(mailboxId, isFirst ? undefined : folderIds);
    await this.#pass('learn', folders, pacer);
    if (isFirst)
      await this.#change(
        mailboxId,
        (plan) => plan.state.phase === 'learning' && plan.changeState({ phase: 'linking' }),
      );
    await this.#pass('decide', folders, pacer);
    await this.#change(mailboxId, (plan) => this.#checkSize(mailboxId, plan));
  }

  /** Whether `catchUp` would begin with a pass over more than `count` messages. */
  hasManyToLearn(mailboxId: number, count: number): boolean {
    if (this.#rows.state(mailboxId).phase === 'linking') return false;
    return this.#folders(mailboxId).reduce((sum, { messageCount }) => sum + messageCount, 0) > count;
  }

  /**
   * Decides the threads of these messages before the rest of the mailbox has been learnt. The other messages join these
   * threads later. Throws the journal's Problems.
   */
  async decideEarly(mailboxId: number, bodyIds: readonly number[], pacer: Pacer): Promise<void> {
    if (bodyIds.length === 0) return;
    const { settledBodyId, phase } = this.#rows.state(mailboxId);
    const keys = new Set<string>();
    const learn = () =>
      this.#inBatches(mailboxId, bodyIds, pacer, (plan, bodyId) => {
        const key = this.#visit('learn', plan, bodyId);
        if (key !== undefined) keys.add(key);
      });
    await learn();
    const draft = new ThreadPlan(this.#rows, mailboxId);
    const isChecked = phase === 'learning' && settledBodyId > 0 && keys.values().some((key) => draft.wantsLink(key));
    if (isChecked) {
      await this.#learnSettled(mailboxId, [...keys], settledBodyId, pacer);
      // If a settled message has one of the keys, that key is now its own thread id, which has replaced its hint.
      // Learning the messages again reconnects their other keys to it.
      await learn();
    }
    await this.#inBatches(mailboxId, [...keys], pacer, (plan, key) =>
      plan.decide(key, isChecked && plan.state.settledBodyId === settledBodyId),
    );
  }

  /**
   * Call it inside `port.change`, for a message that may have arrived after `catchUp`. Throws the journal's Problems.
   */
  decideNow(mailboxId: number, bodyId: number, ownId: Uint8Array): Uint8Array {
    const key = hex(ownId);
    if (this.#rows.value(mailboxId, key) === '') return ownId;
    this.#record(mailboxId, (plan) => {
      if (plan.threadOf(key) !== undefined) return;
      this.#visit('learn', plan, bodyId);
      plan.decide(key);
    });
    return this.of(mailboxId, ownId);
  }

  /** Learns the settled messages that may have one of these keys. The second round finds those that were moved. */
  async #learnSettled(mailboxId: number, keys: readonly string[], settledBodyId: number, pacer: Pacer): Promise<void> {
    const { queries } = this.#port.state();
    const nextUids = new Map<number, number>();
    for (let round = 0; round < 2; round++)
      for (const { id, uidNext } of this.#folders(mailboxId))
        for (let first = nextUids.get(id) ?? 1; first < uidNext; nextUids.set(id, first)) {
          await pacer.step();
          const { bodyIds, endUid = uidNext - 1 } = queries.emails.ofThreadKeys(id, first, settledBodyId, keys);
          await this.#inBatches(mailboxId, bodyIds, pacer, (plan, bodyId) => this.#visit('learn', plan, bodyId));
          first = endUid + 1;
        }
  }

  async #inBatches<T>(
    mailboxId: number,
    items: readonly T[],
    pacer: Pacer,
    visit: (plan: ThreadPlan, item: T) => unknown,
  ): Promise<void> {
    for (let start = 0; start < items.length; start += threadLimits.messagesPerRecord) {
      await pacer.step();
      await this.#change(mailboxId, (plan) => {
        for (const item of items.slice(start, start + threadLimits.messagesPerRecord)) visit(plan, item);
      });
    }
  }

  #folders(mailboxId: number, folderIds?: Iterable<number>): Folder[] {
    const { queries } = this.#port.state();
    const folders = folderIds
      ? [...folderIds].flatMap((id) => queries.folderById(id) ?? [])
      : queries.folders(mailboxId);
    return folders.filter((folder) => folder.messageCount > 0 && isMailFolder(folder));
  }

  async #pass(pass: Pass, folders: readonly Folder[], pacer: Pacer): Promise<void> {
    const index = PASSES.indexOf(pass);
    for (const { id, mailboxId, uidNext } of folders) {
      const progress = () => (this.#rows.value(mailboxId, progressKey(id)) ?? '0 0').split(' ').map(Number);
      for (let isDue = true; isDue && (progress()[index] ?? 0) < uidNext - 1;) {
        await pacer.step();
        isDue = await this.#change(mailboxId, (plan) => {
          // Another request is removing the rows, so progress recorded now would claim rows that no longer exist.
          if (plan.state.phase === 'clearing') return;
          const uids = progress();
          const { messagesPerRecord } = threadLimits;
          const rows = this.#port.state().queries.messages(id, (uids[index] ?? 0) + 1, uidNext - 1, messagesPerRecord);
          for (const { bodyId } of rows) this.#visit(pass, plan, bodyId);
          const lastUid = Math.max(uids[index] ?? 0, rows[messagesPerRecord - 1]?.uid ?? uidNext - 1);
          plan.set(progressKey(id), uids.with(index, lastUid).join(' '));
        });
        if (this.#rows.state(mailboxId).phase === 'clearing') return;
      }
    }
  }

  /** Returns the key of a learnt message. A damaged one gets its thread from `decideNow`, after its repair. */
  #visit(pass: Pass, plan: ThreadPlan, bodyId: number): string | undefined {
    const { messageIdentities, stored } = this.#store;
    const ownKey = (): string => hex(messageIdentities.of(bodyId).threadId);
    try {
      if (pass === 'decide') {
        if (bodyId > plan.state.settledBodyId) plan.decide(ownKey());
        return undefined;
      }
      const [first = ownKey(), ...others] = conversationKeys(stored.uncheckedHeader(bodyId)).map(hex);
      plan.learn(bodyId, [first, ...others]);
      return first;
    } catch (error) {
      if (isProblem(error, 'BodyDamaged') || isProblem(error, 'BodyNotFound')) return undefined;
      throw error;
    }
  }

  /** Rows outlive their messages. When most are outdated, all but the links are removed and learnt again. */
  #checkSize(mailboxId: number, plan: ThreadPlan): void {
    const { messages, checkAt, phase } = plan.state;
    const { spareMessages } = threadLimits;
    if (phase !== 'linking' || messages < Math.max(checkAt, spareMessages)) return;
    const presentCount = this.#folders(mailboxId).reduce((sum, { messageCount }) => sum + messageCount, 0);
    const isOutdated = messages >= 2 * presentCount + spareMessages;
    plan.changeState(isOutdated ? { phase: 'clearing' } : { checkAt: messages + spareMessages });
  }

  async #clear(mailboxId: number, pacer: Pacer): Promise<void> {
    let lastKey = '';
    for (let isDue = true; isDue && this.#rows.state(mailboxId).phase === 'clearing';) {
      await pacer.step();
      isDue = await this.#change(mailboxId, (plan) => {
        if (plan.state.phase !== 'clearing') return;
        const removedKeys = this.#rows.derivedKeys(mailboxId, lastKey, threadLimits.removedPerRecord);
        lastKey = removedKeys.at(-1) ?? '';
        if (removedKeys.length > 0) this.#port.record([{ type: 'ThreadKeysSet', mailboxId, rows: [], removedKeys }]);
        else plan.changeState(firstState(this.#port.state().tally.nextBodyId - 1, plan.state.links));
      });
    }
  }

  #change(mailboxId: number, fill: (plan: ThreadPlan) => unknown): Promise<boolean> {
    return this.#port.change(() => this.#record(mailboxId, fill));
  }

  /** Returns false if the mailbox is no longer in this storage group. */
  #record(mailboxId: number, fill: (plan: ThreadPlan) => unknown): boolean {
    if (this.#port.state().queries.mailboxById(mailboxId) === undefined) return false;
    const plan = new ThreadPlan(this.#rows, mailboxId);
    fill(plan);
    const { fact } = plan;
    if (fact !== undefined) this.#port.record([fact]);
    return true;
  }
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}
