/**
 * Outgoing mail as administrators see it: a queue for each domain. A suspended queue stays so across failovers, and its
 * mail is neither tried nor bounced.
 */

import { type Clock, sleep } from '../../base/clock.ts';
import type { ResponseOf } from '../../base/wire/method.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import type { outgoingMethods } from '../../copy-api/mailflow/outgoing-methods.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { type AddedTimes, domainsAt, isInDomains } from '../../mail/domains.ts';
import { senderFilter } from '../../mail/search/sender-filter.ts';
import { afterAttempt, domainOf, nextStepMs, retriedAt } from '../../mail/transit/outgoing/outgoing.ts';
import type { OutgoingMessage } from '../../mail/transit/outgoing/outgoing-message.ts';
import { addressIn } from '../../mail/transit/recipient-reference.ts';
import type { MailStore } from '../../store/mail-store.ts';
import type { Outbox } from '../../store/outbox/outbox.ts';
import { originatorsOf } from './held-mail.ts';
import type { OutgoingIndex, OutgoingStep } from './outbox-index.ts';

/** The name prefix of the settings that suspend a queue. Its domain follows. */
const HELD = 'held/';

/** If `domain` and `messageId` are both null, all messages are selected. */
export interface Selection {
  readonly domain: string | null;
  readonly messageId: string | null;
  /** The envelope sender, or its domain. */
  readonly from?: string | undefined;
  /**
   * Only mail that users of these domains have submitted, or their rules have queued. An envelope sender can be forged,
   * and the mail of groups and forwardings would reveal where other users' mail goes.
   */
  readonly senders?: readonly string[] | undefined;
  /** Mail from before these times is that of a domain's previous owner. */
  readonly addedMs?: AddedTimes | undefined;
}

type Submitters = Pick<Selection, 'senders' | 'addedMs'>;

export function heldDomains(outbox: Outbox): ReadonlySet<string> {
  return new Set(namesOfHeld(outbox).map(canonicalDomain));
}

/** The domains of the suspended queues. Old entries are stored as they were typed, without normalising. */
function namesOfHeld(outbox: Outbox): readonly string[] {
  return outbox.settings.all().flatMap(({ name }) => (name.startsWith(HELD) ? [name.slice(HELD.length)] : []));
}

export async function holdQueue(outbox: Outbox, domain: string, isHeld: boolean): Promise<void> {
  const wanted = canonicalDomain(domain);
  if (isHeld) return outbox.settings.set(HELD + wanted, Buffer.from('held'));
  for (const name of namesOfHeld(outbox))
    if (canonicalDomain(name) === wanted) await outbox.settings.set(HELD + name, null);
}

function withAddresses(message: OutgoingMessage): OutgoingMessage {
  return { ...message, recipients: message.recipients.map((each) => ({ ...each, address: addressIn(each.address) })) };
}

type Store = Pick<MailStore, 'outbox' | 'recipients'>;

export class OutgoingQueues {
  readonly #store: Store;
  readonly #outbox: Outbox;
  readonly #index: OutgoingIndex;
  readonly #clock: Clock;
  readonly #beforeRemoval: (id: number) => void;
  /** A cache by outbox id, because the login is in the trace, and reading that reads the whole message. */
  readonly #originators = new Map<number, readonly string[]>();
  /** The number of calls to `retry`. */
  retries = 0;

  constructor(store: Store, index: OutgoingIndex, clock: Clock, beforeRemoval: (id: number) => void) {
    this.#beforeRemoval = beforeRemoval;
    this.#store = store;
    this.#outbox = store.outbox;
    this.#index = index;
    this.#clock = clock;
  }

  async queues(own: Submitters = {}): Promise<ResponseOf<typeof outgoingMethods.queues>> {
    const steps = await this.#stepsOf(own);
    const held = heldDomains(this.#outbox);
    const found = new Map<string, { ids: number[]; dueMs: number }>();
    for (const [id, { domains, dueMs }] of steps) {
      for (const domain of domains) {
        const queue = found.get(domain) ?? { ids: [], dueMs };
        queue.ids.push(id);
        found.set(domain, { ids: queue.ids, dueMs: Math.min(queue.dueMs, dueMs) });
      }
    }
    return [...new Set([...found.keys(), ...(own.senders === undefined ? held : [])])].sort().map((domain) => {
      const { ids = [], dueMs = null } = found.get(domain) ?? {};
      const oldest = this.#outbox.message(ids[0] ?? 0)?.recipients.find(({ address }) => domainOf(address) === domain);
      const isHeld = held.has(domain);
      const pauseMs = Math.max(0, (dueMs ?? 0) - this.#clock.monotonicMs());
      const nextAttemptMs = isHeld || dueMs === null ? null : this.#clock.wallMs() + pauseMs;
      return { domain, messages: ids.length, isHeld, nextAttemptMs, lastReply: oldest?.lastReply ?? '' };
    });
  }

  /** `describe` adds fields to each message. */
  async messages(
    selection: Selection,
    limit: number,
    describe?: (id: number, message: OutgoingMessage) => object,
  ): Promise<readonly OutgoingMessage[]> {
    const messages: OutgoingMessage[] = [];
    for (const id of (await this.#select(selection)).slice(0, limit)) {
      const message = this.#outbox.message(id);
      if (message !== undefined) messages.push({ ...withAddresses(message), ...describe?.(id, message) });
      // Describing a message reads it from disk.
      if (messages.length % directoryLimits.describedATurn === 0) await sleep(this.#clock, 0);
    }
    return messages;
  }

  /** Finds a message's id in the outbox. */
  async idOf(messageId: string): Promise<number | undefined> {
    return (await this.#select({ domain: null, messageId }))[0];
  }

  /** Makes the selected messages due now. Returns their number. */
  retry(selection: Selection): Promise<number> {
    this.retries += 1;
    return this.#changeAll(selection, (message) => retriedAt(message, this.#clock.wallMs()));
  }

  /** Applies `revoked` (held-mail.ts) to all messages. Returns how many it has marked. */
  async revoke(revoked: (id: number, message: OutgoingMessage) => OutgoingMessage): Promise<number> {
    let count = 0;
    await this.#changeAll({ domain: null, messageId: null }, (message, id) => {
      const marked = revoked(id, message);
      if (marked !== message) count += 1;
      return marked;
    });
    return count;
  }

  /** Ends the hold of a revocation for the selected messages. Returns their number. */
  resume(selection: Selection): Promise<number> {
    return this.#changeAll(selection, (message) => {
      if (!message.recipients.some(({ isRevoked }) => isRevoked)) return message;
      const recipients = message.recipients.map(({ isRevoked: _isRevoked, ...recipient }) => recipient);
      return retriedAt({ ...message, recipients }, this.#clock.wallMs());
    });
  }

  /** Removes the selected messages. With `isReturned`, their senders get a bounce. */
  remove(selection: Selection, isReturned: boolean): Promise<number> {
    return this.#changeAll(selection, (message, id) => {
      this.#beforeRemoval(id);
      if (!isReturned) return undefined;
      const reply = '5.7.0 Removed by an administrator';
      const results = message.recipients.map(({ address }) => ({ address, outcome: 'refused', reply }) as const);
      return afterAttempt(message, results, this.#clock.wallMs());
    });
  }

  async #changeAll(
    selection: Selection,
    next: (message: OutgoingMessage, id: number) => OutgoingMessage | undefined,
  ): Promise<number> {
    const ids = await this.#select(selection);
    for (const [index, id] of ids.entries()) {
      if (index > 0 && index % directoryLimits.describedATurn === 0) await sleep(this.#clock, 0);
      await this.#outbox.change(id, (message) => {
        const changed = next(message, id);
        return changed === undefined || nextStepMs(changed) === undefined ? undefined : changed;
      });
      this.#index.note(id);
    }
    return ids.length;
  }

  async #select({ domain, messageId, from, ...own }: Selection): Promise<readonly number[]> {
    const isSender = from === undefined ? () => true : senderFilter(from);
    const isMeant = (step: OutgoingStep): boolean =>
      isSender(step.sender) &&
      (domain === null || step.domains.includes(canonicalDomain(domain))) &&
      (messageId === null || step.messageId === messageId.toLowerCase());
    const ids: number[] = [];
    for (const [index, [id, step]] of (await this.#stepsOf(own)).entries()) {
      if (from !== undefined && (index + 1) % directoryLimits.comparedATurn === 0) await sleep(this.#clock, 0);
      if (isMeant(step)) ids.push(id);
    }
    return ids;
  }

  async #stepsOf({ senders, addedMs }: Submitters): Promise<readonly (readonly [number, OutgoingStep])[]> {
    await this.#readAll();
    const { steps } = this.#index;
    if (senders === undefined) return [...steps];
    for (const id of this.#originators.keys()) if (!steps.has(id)) this.#originators.delete(id);
    const all = [...steps];
    for (const [id] of all.filter(([each]) => !this.#originators.has(each))) {
      this.#originators.set(id, originatorsOf(this.#store, id));
      await sleep(this.#clock, 0);
    }
    // The login decides: a user of another customer may have an alias in these domains, or Send As.
    return all.filter(([id, { acceptedMs }]) => {
      const [domains, users = []] = [domainsAt(senders, addedMs, acceptedMs), this.#originators.get(id)];
      return users.length > 0 && users.every((address) => isInDomains(domains, address));
    });
  }

  /** Indexes the rest of the outbox, and yields between batches. */
  async #readAll(): Promise<void> {
    while (this.#index.readOn()) await sleep(this.#clock, 0);
  }
}
