/**
 * Sends delay notifications and bounces for acknowledged mail that a mailbox refuses. A message is dropped only when
 * its bounce is as safe as any mail, and is kept if there is no route to the sender. A report's id derives from its
 * content, so a repeat by this hub or another is delivered once.
 */

import { sha256 } from '../../base/checksum.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { settingsMethods } from '../../copy-api/mailflow/settings-methods.ts';
import { checkOutboundRoute } from '../../directory/outbound-route.ts';
import type { RecipientDirectory } from '../../directory/recipients.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { type Delivery, deliveryLimits, REJECTED, sizeOf } from '../../mail/transit/delivery.ts';
import { decodeTrace, responseTrace } from '../../mail/transit/delivery-trace.ts';
import { printReport } from '../../mail/transit/outgoing/delivery-report.ts';
import { departureOf } from '../../mail/transit/outgoing/departure.ts';
import { defaultSendingTimes } from '../../mail/transit/outgoing/outgoing.ts';
import type { OutgoingRecipient, SendingTimes } from '../../mail/transit/outgoing/outgoing-message.ts';
import { addressIn, referenceOrAddress } from '../../mail/transit/recipient-reference.ts';
import {
  noTracking,
  type RecipientOutcome,
  reportOutcomes,
  type Track,
  trackOutcomes,
} from '../../mail/transit/tracking.ts';
import type { InternalRelay } from '../reception/internal-relay.ts';
import type { Reply } from '../replies.ts';
import type { Route } from '../route.ts';
import type { DeliveryQueue } from './queue.ts';
import type { WaitingMessage } from './queued-message.ts';
import type { OwedReport } from './recipient-status.ts';

export interface OwedReportsOptions {
  readonly directory: Pick<RecipientDirectory, 'locateAll'>;
  readonly relay?: Pick<InternalRelay, 'shares'>;
  /** The first is the main one. */
  readonly acceptedDomains: readonly string[];
  readonly host: string;
  readonly track?: Track | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The storage group whose queue holds the refused message. */
export interface OwingGroup {
  readonly queue: DeliveryQueue;
  readonly finder: CopyFinder;
}

export class OwedReports {
  /** By storage group. Each route is added before its queue starts. */
  readonly routes = new Map<string, Route>();
  readonly #options: OwedReportsOptions;

  constructor(options: OwedReportsOptions) {
    this.#options = options;
  }

  /** Sends the report that is due, if any, after a recipient has refused the message. */
  async sendDue({ queue, finder }: OwingGroup, { deliveryId, delivery }: WaitingMessage): Promise<void> {
    const times = await timesOf(finder);
    const report = queue.reportDue(deliveryId, times);
    if (report === undefined) return;
    const { isReported } = departureOf(decodeTrace(delivery.trace), delivery.sender);
    const isNotified = !isReported || (await this.#send(finder, reportOn(delivery, report, this.#options)));
    const facts = { deliveryId: deliveryId.toString('hex'), kind: report.kind };
    const outcome = isNotified ? 'queue: its sender was told' : 'queue: its sender could not be told';
    this.#options.logger.info(facts, isReported ? outcome : 'queue: no report is sent to a null or forged sender');
    if (!isNotified) return;
    trackOutcomes(this.#options.track ?? noTracking, delivery, outcomesOf(report, isReported));
    await queue.onReported(deliveryId, report);
  }

  /** The bounce for recipients that were refused while the client got one success reply. Undefined if none is due. */
  bounceFor(delivery: Delivery, refusals: ReadonlyMap<string, Reply>): Delivery | undefined {
    const { deliveryId: messageId, acceptedMs, trace, sender } = delivery;
    if (!departureOf(decodeTrace(trace), sender).isReported) return undefined;
    const recipients = [...refusals].map(([address, reply]) => ({
      address,
      acceptedMs,
      state: { kind: 'refused', reply } as const,
    }));
    return reportOn(
      delivery,
      { kind: 'failed', messageId, acceptedMs, times: defaultSendingTimes, recipients },
      this.#options,
    );
  }

  /** Returns false if the report cannot be sent now. */
  async #send(finder: CopyFinder, report: Delivery): Promise<boolean> {
    const [sender = ''] = report.recipients;
    const [response = { outcome: 'undecided' }] = await this.#options.directory.locateAll([sender]);
    if (response.outcome === 'known') {
      const all = [response, ...(response.others ?? [])];
      const taken = all.map(({ address, storageGroup, isOutgoing }) =>
        this.#submit(storageGroup, { ...report, recipients: [address], ...(isOutgoing && { isOutgoing }) }),
      );
      return (await Promise.all(taken)).every(Boolean);
    }
    const isRelayed = response.outcome === 'unknown' && this.#options.relay?.shares(sender) === true;
    if (response.outcome !== 'not-local' && !isRelayed) return response.outcome === 'unknown';
    const way = await checkOutboundRoute(finder, sender);
    if (way === 'open') return this.#submit(finder.storageGroup, { ...report, isOutgoing: true });
    return way === 'invalid';
  }

  async #submit(storageGroup: string, report: Delivery): Promise<boolean> {
    const taken = await this.routes.get(storageGroup)?.take(report);
    if (taken?.kind !== 'answered') return taken?.kind === 'queued';
    return taken.results.every(
      (result) => result.outcome !== 'refused' || ['MailboxUnknown', REJECTED].includes(result.code),
    );
  }
}

function outcomesOf({ kind, recipients }: OwedReport, isReported: boolean): readonly RecipientOutcome[] {
  const addresses = recipients.map(({ address }) => address);
  const detail = 'expired in the queue of the hub';
  return [
    ...(kind === 'failed' ? addresses.map((recipient) => ({ recipient, kind: 'FAIL', detail }) as const) : []),
    ...(isReported ? reportOutcomes(kind, addresses) : []),
  ];
}

/** The current settings, or the defaults if no copy responds. */
async function timesOf(finder: CopyFinder): Promise<SendingTimes> {
  return (await tryActive(finder, settingsMethods.sendingTimes, undefined)) ?? defaultSendingTimes;
}

function reportOn(
  { sender, bytes, remote, trace }: Delivery,
  { kind, messageId, acceptedMs, times, recipients }: OwedReport,
  { acceptedDomains, host, clock }: OwedReportsOptions,
): Delivery {
  const { names, senderGuid } = decodeTrace(trace);
  const shown = recipients.map(({ address, state }): OutgoingRecipient => {
    const lastReply = state.kind === 'refused' ? `${state.reply.code} ${state.reply.text}` : '';
    // The address as the sender wrote it: the mailbox behind it is not disclosed.
    const name = names.get(addressIn(address)) ?? addressIn(address);
    return { address: name, state: 'failed', attempts: 1, nextAttemptMs: 0, lastReply, told: 'nothing' };
  });
  const [domain = host] = acceptedDomains;
  const nowMs = clock.wallMs();
  const message = {
    id: messageId.toString('hex'),
    sender,
    acceptedMs,
    sizeBytes: sizeOf({ bytes, remote }),
    recipients: shown,
    times,
  };
  const text = printReport({ message, report: { kind, recipients: shown }, original: bytes, host, domain, nowMs });
  const about = [message.id, kind, ...recipients.map(({ address }) => address)].join('\n');
  return {
    deliveryId: sha256(Buffer.from(about)).subarray(0, deliveryLimits.idBytes),
    acceptedMs: nowMs,
    sender: '',
    recipients: [referenceOrAddress(sender, senderGuid)],
    trace: responseTrace(decodeTrace(trace)),
    bytes: text,
    structure: encodeStructure(parseMessage(text)),
  };
}
