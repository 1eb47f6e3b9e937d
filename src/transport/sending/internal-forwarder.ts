/**
 * Delivers mail from one storage group's outbox to mailboxes in others: mail of groups and forwardings, and reports. It
 * keeps its original delivery id, so a recipient who was also named directly gets it once, and another hub can safely
 * repeat the work of one that died.
 *
 * No queue is needed, because the outbox keeps the message until a storage group has it. In async mode a failover may
 * lose the delivery, so the dumpster must have the message too, under an id of its own (route.ts).
 */

import { type Clock, sleep } from '../../base/clock.ts';
import { piecesOf } from '../../base/pieces.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import type { OutgoingWorkItem } from '../../copy-api/outgoing-methods.ts';
import type { RecipientDirectory, RecipientMailbox } from '../../directory/recipients.ts';
import { parseMessageInTurns } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure-codec.ts';
import { type Delivery, deliveryLimits, REJECTED, SENDER_NOT_ACCEPTED } from '../../mail/transit/delivery.ts';
import { decodeTrace, encodeTrace } from '../../mail/transit/delivery-trace.ts';
import { asRemoteBytes } from '../../mail/transit/large-delivery.ts';
import type { AttemptResult } from '../../mail/transit/outgoing.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';
import { deliverPart, isSuccess, type Part, type RecipientReplies } from '../delivery/recipient-replies.ts';
import type { HeldMessage } from '../reception/received-bytes.ts';
import { isPermanent, type Reply, refusalOf, replies } from '../replies.ts';
import type { Route } from '../route.ts';

export interface InternalForwarderOptions {
  readonly directory: Pick<RecipientDirectory, 'locateAll' | 'namesFor'>;
  /** By storage group. */
  readonly routes: ReadonlyMap<string, Route>;
  /** Waits a moment for a copy that can take it. */
  readonly isServed: (storageGroup: string) => Promise<boolean>;
  readonly clock: Clock;
}

export interface MailToDirectoryUsers extends Pick<OutgoingWorkItem, 'messageId' | 'sender' | 'recipients'> {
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

  constructor(options: InternalForwarderOptions) {
    this.#options = options;
  }

  /** Is it one of our mailboxes or groups, or an address in a domain of ours? */
  isOurs(address: string): boolean {
    return guidIn(address) !== undefined || this.#options.directory.namesFor(address).length > 0;
  }

  /**
   * Returns a result for each recipient whose outcome is known. `read` gives the original message, or why it cannot be
   * read; undefined if that is unknown for now.
   */
  async send(
    mail: MailToDirectoryUsers,
    read: () => Promise<HeldMessage | string | undefined>,
  ): Promise<readonly AttemptResult[]> {
    const results = await this.#attempt(mail, read);
    if (mail.arrival.hasFallbacks !== true) return results;
    return results.map((each) => (SKIPPED.includes(each.reply) ? { ...each, isGone: true } : each));
  }

  async #attempt(
    mail: MailToDirectoryUsers,
    read: () => Promise<HeldMessage | string | undefined>,
  ): Promise<readonly AttemptResult[]> {
    const { located: all, results } = await this.#locate(mail);
    const served = await this.#servedOf(all);
    const located = all.filter(({ mailboxes }) => mailboxes.every(({ storageGroup }) => served.has(storageGroup)));
    if (located.length === 0) return results;
    const message = await read();
    if (message === undefined) return results;
    if (typeof message === 'string')
      return [...results, ...located.map(({ address }) => resultOf(address, { code: 451, text: message }))];
    const responses = await this.#deliver(await this.#deliveryOf(mail, located, message), mail, located);
    return [...results, ...located.flatMap((each) => resultsOf(each, responses))];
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

  /** So that a message is not read again and again while nobody can take it. */
  async #servedOf(all: readonly Located[]): Promise<ReadonlySet<string>> {
    const groups = [...new Set(all.flatMap((each) => each.mailboxes.map(({ storageGroup }) => storageGroup)))];
    const served = await Promise.all(groups.map((group) => this.#options.isServed(group)));
    return new Set(groups.filter((_, index) => served[index]));
  }

  /** A renamed recipient still sees the name that the sender, or the redirecting script, used. */
  async #deliveryOf(
    { sender, arrival }: MailToDirectoryUsers,
    located: readonly Located[],
    { bytes, rest }: HeldMessage,
  ): Promise<Delivery> {
    const yieldTurn = (): Promise<void> => sleep(this.#options.clock, 0);
    const pieces = rest && piecesOf(bytes, rest);
    const { names, ...trace } = decodeTrace(arrival.trace);
    const nameOf = (address: string): string => (trace.redirects ? address : (names.get(address) ?? address));
    const named = located.flatMap(({ address, mailboxes }) =>
      mailboxes.map((mailbox) => [addressIn(mailbox.address), nameOf(addressIn(address))] as const),
    );
    return {
      deliveryId: Buffer.from(arrival.deliveryId, 'hex'),
      acceptedMs: arrival.acceptedMs,
      sender,
      recipients: [],
      trace: encodeTrace({ ...trace, names: new Map(named) }),
      bytes,
      coming: pieces && (await asRemoteBytes(pieces, yieldTurn)),
      structure: encodeStructure(await parseMessageInTurns(pieces ?? bytes, yieldTurn)),
    };
  }

  async #deliver(
    whole: Delivery,
    { messageId }: MailToDirectoryUsers,
    located: readonly Located[],
  ): Promise<RecipientReplies> {
    const ownId = Buffer.from(messageId, 'hex').subarray(0, deliveryLimits.idBytes);
    const routes = new Map(
      [...this.#options.routes].map(([name, route]) => [
        name,
        { take: (delivery: Delivery) => route.takeOver(delivery, ownId) },
      ]),
    );
    const mailboxes = located.flatMap((each) => each.mailboxes);
    const parts = [...Map.groupBy(mailboxes, ({ storageGroup }) => storageGroup)].map(
      ([name, each]): Part<Pick<Route, 'take'>> => {
        const recipients = [...new Set(each.map(({ address }) => address))];
        return { route: routes.get(name), delivery: { ...whole, recipients } };
      },
    );
    const responses = await Promise.all(parts.map((part) => deliverPart(part, parts, routes)));
    return new Map(responses.flatMap((each) => [...(each ?? [])]));
  }
}

/** None while one of its mailboxes has not answered: then the message is still owed, and comes again. */
function resultsOf({ address, mailboxes }: Located, responses: RecipientReplies): readonly AttemptResult[] {
  const own = mailboxes.map((mailbox) => responses.get(mailbox.address));
  if (own.includes(undefined)) return [];
  const refusals = own.filter((reply) => reply !== undefined && !isSuccess(reply));
  const reply = refusals.find((each) => each && !isPermanent(each)) ?? refusals[0] ?? own[0];
  return reply === undefined ? [] : [resultOf(address, reply)];
}

function resultOf(address: string, reply: Reply): AttemptResult {
  const refused = isPermanent(reply) ? 'refused' : 'deferred';
  return { address, outcome: isSuccess(reply) ? 'delivered' : refused, reply: `${reply.code} ${reply.text}` };
}
