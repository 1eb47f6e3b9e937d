/**
 * Delivers mail from one storage group's outbox to mailboxes in others: mail of groups and forwardings, and reports. It
 * keeps its original delivery id, so a recipient who was also named directly gets it once, and another hub can safely
 * repeat the work of one that died.
 *
 * No queue is needed, because the outbox keeps the message until a storage group has it. In async mode a failover may
 * lose the delivery, so the dumpster must have the message too, under an id of its own (route.ts).
 */

import { mapInTurns } from '../../base/async/turns.ts';
import { sha256 } from '../../base/checksum.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import type { OutgoingWorkItem } from '../../copy-api/mailflow/outgoing-methods.ts';
import type { RecipientDirectory, RecipientMailbox } from '../../directory/recipients.ts';
import { type Delivery, deliveryLimits, REJECTED, SENDER_NOT_ACCEPTED } from '../../mail/transit/delivery.ts';
import { decodeTrace, encodeTrace } from '../../mail/transit/delivery-trace.ts';
import type { AttemptResult } from '../../mail/transit/outgoing/outgoing.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';
import { ruleLimits } from '../../mail/transport-rules/limits.ts';
import { addressesOf } from '../delivery/dispatcher.ts';
import type { CheckedMail, OnwardCheck } from '../delivery/onward-check.ts';
import { deliverPart, isSuccess, type Part } from '../delivery/recipient-replies.ts';
import { isPermanent, type RecipientReplies, refusalOf, replies } from '../replies.ts';
import type { Route } from '../route.ts';
import type { Version } from '../rules/rule-planner.ts';
import { onwardDelivery, resultOf } from './onward-delivery.ts';
import type { OutgoingBytes } from './outgoing-content.ts';

export interface InternalForwarderOptions {
  readonly directory: Pick<RecipientDirectory, 'locateAll' | 'namesFor'>;
  /** By storage group. */
  readonly routes: ReadonlyMap<string, Route>;
  /** Whether the storage group has an active copy. It waits a moment for one. */
  readonly isServed: (storageGroup: string) => Promise<boolean>;
  readonly onward?: OnwardCheck;
  readonly clock: Clock;
}

export interface MailToDirectoryUsers
  extends Pick<OutgoingWorkItem, 'messageId' | 'sender' | 'recipients' | 'passedBy'> {
  readonly arrival: NonNullable<OutgoingWorkItem['arrival']>;
}

interface Located {
  readonly address: string;
  readonly mailboxes: readonly RecipientMailbox[];
}

/** A group that refuses the sender is skipped like a removed one, as it is within one storage group. */
const SKIPPED = [replies.recipient.unknown, refusalOf({ code: REJECTED, message: SENDER_NOT_ACCEPTED })].map(
  (reply) => resultOf('', reply).reply,
);

export class InternalForwarder {
  readonly #options: InternalForwarderOptions;
  readonly #yieldTurn = (): Promise<void> => sleep(this.#options.clock, 0);

  constructor(options: InternalForwarderOptions) {
    this.#options = options;
  }

  /** Whether the address is one of our mailboxes or groups, or is in one of our domains. */
  isOurs(address: string): boolean {
    return guidIn(address) !== undefined || this.#options.directory.namesFor(address).length > 0;
  }

  /**
   * Returns a result for each recipient whose outcome is known. `read` gives the original message, or why it cannot be
   * read; undefined if that is unknown for now.
   */
  async send(
    mail: MailToDirectoryUsers,
    read: () => Promise<OutgoingBytes | string | undefined>,
  ): Promise<readonly AttemptResult[]> {
    const results = await this.#attempt(mail, read);
    if (mail.arrival.hasFallbacks !== true) return results;
    return results.map((each) => (SKIPPED.includes(each.reply) ? { ...each, isGone: true } : each));
  }

  async #attempt(
    mail: MailToDirectoryUsers,
    read: () => Promise<OutgoingBytes | string | undefined>,
  ): Promise<readonly AttemptResult[]> {
    const { located: all, results } = await this.#locate(mail);
    const served = await this.#servedOf(all);
    const reachable = all.filter(({ mailboxes }) => mailboxes.every(({ storageGroup }) => served.has(storageGroup)));
    const located = await this.#underPrimaryAddresses(mail, reachable);
    if (located.length === 0) return results;
    const message = await read();
    if (message === undefined) return results;
    if (typeof message === 'string')
      return [...results, ...located.map(({ address }) => resultOf(address, { code: 451, text: message }))];
    const { versions, settled } = await this.#versionsOf(mail, located, message);
    const responses = new Map(settled);
    const outboxId = Buffer.from(mail.messageId, 'hex').subarray(0, deliveryLimits.idBytes);
    for (const version of versions) {
      const names = Buffer.from(addressesOf(version.recipients).join('\n'));
      const ownId = versions.length === 1 ? outboxId : sha256(outboxId, names).subarray(0, deliveryLimits.idBytes);
      for (const [address, reply] of await this.#deliver(version, ownId)) responses.set(address, reply);
    }
    return [...results, ...located.flatMap((each) => resultsOf(each, responses, settled))];
  }

  /** Leaves out the recipients whose primary address is unknown for now. They are retried later. */
  async #underPrimaryAddresses(mail: MailToDirectoryUsers, all: readonly Located[]): Promise<readonly Located[]> {
    const { onward } = this.#options;
    if (onward === undefined || !(await onward.appliesTo(mail))) return all;
    const found = await mapInTurns(all, ruleLimits.testsPerTurn, this.#yieldTurn, async (each) => {
      const mailboxes = await onward.underPrimaryAddresses(each.mailboxes);
      return mailboxes === undefined ? [] : [{ ...each, mailboxes }];
    });
    return (await Promise.all(found)).flat();
  }

  async #versionsOf(
    mail: MailToDirectoryUsers,
    located: readonly Located[],
    message: OutgoingBytes,
  ): Promise<CheckedMail> {
    const { onward } = this.#options;
    const arrival = { ...mail.arrival, trace: withMailboxNames(mail.arrival.trace, located) };
    const { delivery, parsed } = await onwardDelivery(mail.sender, arrival, message, this.#yieldTurn);
    const named = await mapInTurns(located, ruleLimits.testsPerTurn, this.#yieldTurn, ({ address, mailboxes }) =>
      mailboxes.map((mailbox) => ({
        ...mailbox,
        // A redirect names an address, which may be an alias in another domain.
        ...(guidIn(address) === undefined && { name: address }),
        passedBy: mail.passedBy?.[address],
      })),
    );
    const recipients = named.flat();
    if (onward !== undefined && (await onward.appliesTo(mail))) return await onward.check(delivery, parsed, recipients);
    return { versions: [{ delivery, recipients }], settled: new Map() };
  }

  async #locate({ recipients, arrival }: MailToDirectoryUsers): Promise<{
    readonly located: readonly Located[];
    readonly results: readonly AttemptResult[];
  }> {
    const located: Located[] = [];
    const results: AttemptResult[] = [];
    // A move ends within moments, so recent mail waits without backing off. Older mail is deferred, and can expire.
    const isRecent = Math.abs(this.#options.clock.wallMs() - arrival.acceptedMs) < directoryLimits.movingWaitMs;
    const responses = await this.#options.directory.locateAll(recipients);
    for (const [index, response] of responses.entries()) {
      const address = recipients[index] ?? '';
      if (response.outcome === 'known') located.push({ address, mailboxes: [response, ...(response.others ?? [])] });
      else if (response.outcome !== 'undecided' || guidIn(address) === undefined || !isRecent)
        results.push(resultOf(address, replies.recipient[response.outcome]));
    }
    if (located.length + results.length === 0) await sleep(this.#options.clock, directoryLimits.movingPauseMs);
    return { located, results };
  }

  /**
   * The storage groups that have an active copy. This avoids reading a message again and again while none can take it.
   */
  async #servedOf(all: readonly Located[]): Promise<ReadonlySet<string>> {
    const groups = [...new Set(all.flatMap((each) => each.mailboxes.map(({ storageGroup }) => storageGroup)))];
    const served = await Promise.all(groups.map((group) => this.#options.isServed(group)));
    return new Set(groups.filter((_, index) => served[index]));
  }

  async #deliver({ delivery: original, recipients: mailboxes }: Version, ownId: Buffer): Promise<RecipientReplies> {
    const routes = new Map(
      [...this.#options.routes].map(([name, route]) => [
        name,
        { take: (delivery: Delivery) => route.takeOver(delivery, ownId) },
      ]),
    );
    const parts = [...Map.groupBy(mailboxes, ({ storageGroup }) => storageGroup)].map(
      ([name, each]): Part<Pick<Route, 'take'>> => {
        const recipients = [...new Set(each.map(({ address }) => address))];
        return { route: routes.get(name), delivery: { ...original, recipients } };
      },
    );
    const responses = await Promise.all(parts.map((part) => deliverPart(part, parts, routes)));
    return new Map(responses.flatMap((each) => [...(each ?? [])]));
  }
}

/** A renamed recipient still sees the name that the sender, or the redirecting script, used. */
function withMailboxNames(text: string, located: readonly Located[]): string {
  const { names, ...trace } = decodeTrace(text);
  const nameOf = (reference: string, { address: current }: RecipientMailbox): string => {
    const address = addressIn(reference);
    if (!trace.redirects) return names.get(address) ?? address;
    // A member's former address may have a new owner, whose rules must not apply.
    return guidIn(reference) === undefined ? address : addressIn(current);
  };
  const named = located.flatMap(({ address, mailboxes }) =>
    mailboxes.map((mailbox) => [addressIn(mailbox.address), nameOf(address, mailbox)] as const),
  );
  return encodeTrace({ ...trace, names: new Map(named) });
}

/** Empty while one of the recipient's mailboxes has not responded. The message then stays queued, and is retried. */
function resultsOf(
  { address, mailboxes }: Located,
  responses: RecipientReplies,
  byPolicy: RecipientReplies,
): readonly AttemptResult[] {
  const own = mailboxes.map((mailbox) => responses.get(mailbox.address));
  if (own.includes(undefined)) return [];
  const refusals = own.filter((reply) => reply !== undefined && !isSuccess(reply));
  const reply = refusals.find((each) => each && !isPermanent(each)) ?? refusals[0] ?? own[0];
  const isByPolicy = mailboxes.every((mailbox) => byPolicy.has(mailbox.address));
  return reply === undefined ? [] : [resultOf(address, reply, isByPolicy)];
}
