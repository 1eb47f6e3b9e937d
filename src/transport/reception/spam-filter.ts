/** The port for the spam filter, which judges mail from outside. */

import type { QuarantineCause } from '../../mail/quarantine/envelope.ts';
import type { Reply } from '../replies.ts';
import type { ReceivedMessage } from './sender-checks.ts';

export type SpamVerdict =
  /** `status`: as in mail/transit/spam-status.ts. `subject`: in place of the one that it has. */
  | {
      readonly kind: 'judged';
      readonly status: string;
      readonly subject?: string | undefined;
      readonly quarantine?: QuarantineCause;
    }
  /** The message is not delivered. The reply rejects it, defers it or pretends success. */
  | { readonly kind: 'stopped'; readonly reply: Reply }
  /** There is no filter, or it does not answer. */
  | { readonly kind: 'unknown' };

/** How a message came, as its Received field has it. */
export interface SpamSession {
  readonly id: string;
  readonly tls?: { readonly version: string; readonly name: string } | undefined;
}

export interface SpamFilter {
  /** `recipients`: as the envelope has them. Within seconds. Never rejects. */
  judge(message: ReceivedMessage, recipients: readonly string[], session: SpamSession): Promise<SpamVerdict>;
}

export type ClientName =
  | { readonly kind: 'confirmed'; readonly name: string }
  /** `undecided`: DNS does not answer. */
  | { readonly kind: 'none' | 'undecided' };

/** Within seconds. Never rejects. */
export type ClientNames = (address: string) => Promise<ClientName>;

/** What a hub has seen of its filter since its process started. */
export interface SpamFilterReport {
  /** Why it gives no verdicts; null: it does. */
  readonly fault: string | null;
  /** Why its virus scan fails, or has lately for a message; null: it does not, or there is none. */
  readonly scanFault: string | null;
  /** `unjudged`: passed without a verdict. */
  readonly messages: Readonly<Record<SpamResult, number>>;
  /** Messages that the filter, or its virus scan, has failed at: whether they then passed or waited. */
  readonly failures: Readonly<Record<'filter' | 'virus-scan', number>>;
  readonly viruses: number;
}

export type SpamResult = 'clean' | 'junk' | 'quarantined' | 'discarded' | 'refused' | 'deferred' | 'unjudged';
