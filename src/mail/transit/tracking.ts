/**
 * What hubs and copies record about a message for Get-MessageTrackingLog. Each records what it has seen on its own
 * host; the events of one message are joined by their id at search time.
 */

import { crc32 } from 'node:zlib';
import { addressIn } from './recipient-reference.ts';

export const trackingKinds = [
  'RECEIVE',
  'REJECT',
  'QUEUE',
  'QUARANTINE',
  'DELIVER',
  'DUPLICATE',
  'REDIRECT',
  'RULE',
  'DISCARD',
  'SEND',
  'DEFER',
  'FAIL',
  'DSN',
] as const;

/** The detail of QUEUE for a recipient on another server. */
export const QUEUED_OUT = 'queued for another domain';

export interface TrackingEvent {
  readonly id: string;
  readonly kind: (typeof trackingKinds)[number];
  /** The envelope sender; '' for the null sender. */
  readonly sender: string;
  readonly recipients: readonly string[];
  /** An SMTP reply, ours or another server's, or a reason. */
  readonly detail?: string | undefined;
  readonly folder?: string | undefined;
  /** The rest is known only to the hub that received the message. */
  readonly subject?: string | undefined;
  readonly messageId?: string | undefined;
  readonly client?: string | undefined;
  readonly login?: string | undefined;
  /** The results of the spam filter, SPF, DKIM and DMARC. */
  readonly verdict?: string | undefined;
  readonly sizeBytes?: number | undefined;
}

/** Never waits and never throws: mail does not depend on its tracking log. */
export type Track = (event: TrackingEvent) => void;

export const noTracking: Track = () => undefined;

export interface TrackedMessage {
  readonly acceptedMs: number;
  /** Its first line, the Received field, names the hub and the SMTP session. */
  readonly trace: string;
  readonly sender: string;
}

/**
 * Delivery ids change when a message is forwarded, queued for some recipients or follows a moved mailbox. Its time and
 * its Received field do not.
 */
export function trackingIdOf({ acceptedMs, trace }: Omit<TrackedMessage, 'sender'>): string {
  const end = trace.indexOf('\n');
  return `${Math.floor(acceptedMs).toString(36)}-${crc32(end === -1 ? trace : trace.slice(0, end)).toString(36)}`;
}

/** When the message was accepted, by the clock of its hub. */
export function acceptedMsOf(trackingId: string): number {
  return Number.parseInt(trackingId, 36);
}

/** The alias, group or forwarding mailbox by which the message reached the event's recipients, if it says so. */
export function addressedTo({ detail = '' }: TrackingEvent): string | undefined {
  return /^addressed to (\S+)$/.exec(detail)?.[1];
}

/** What happened to one recipient. */
export type RecipientOutcome = Pick<TrackingEvent, 'kind' | 'detail' | 'folder'> & { readonly recipient: string };

type CommonFields = Omit<TrackingEvent, 'id' | 'sender' | 'recipients' | keyof RecipientOutcome>;

/** One event for all recipients with the same outcome. */
export function trackOutcomes(
  track: Track,
  message: TrackedMessage,
  outcomes: readonly RecipientOutcome[],
  common: CommonFields = {},
): void {
  const [id, sender] = [trackingIdOf(message), message.sender];
  const { subject, messageId, client, login, sizeBytes, verdict } = common;
  const keyOf = ({ kind, detail, folder }: RecipientOutcome): string => `${kind} ${folder}\n${detail}`;
  for (const same of outcomes.length === 1 ? [outcomes] : Map.groupBy(outcomes, keyOf).values()) {
    const { kind, detail, folder } = same[0] as RecipientOutcome;
    const recipients = same.map(({ recipient }) => addressIn(recipient));
    track({ id, kind, sender, recipients, detail, folder, subject, messageId, client, login, sizeBytes, verdict });
  }
}

/** The events for a report to the sender about these recipients. */
export function reportOutcomes(kind: 'delayed' | 'failed', recipients: readonly string[]): RecipientOutcome[] {
  const detail = `a ${kind === 'failed' ? 'non-delivery report' : 'delay notification'} was sent to the sender`;
  return recipients.map((recipient) => ({ recipient, kind: 'DSN', detail }));
}
