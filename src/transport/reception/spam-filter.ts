/** The port for the spam filter, which judges mail from outside. */

import type { Pieces } from '../../base/pieces.ts';
import type { WebResponse } from '../../base/wire/web-request.ts';
import type { QuarantineCause } from '../../mail/quarantine/envelope.ts';
import type { Reply } from '../replies.ts';
import type { ReceivedMessage } from './sender-checks.ts';

export type SpamVerdict =
  /** `status` is as in mail/transit/spam-status.ts. `subject` replaces the message's subject. */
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

/** How a message arrived, as in its Received field. */
export interface SpamSession {
  readonly id: string;
  readonly tls?: { readonly version: string; readonly name: string } | undefined;
}

export interface SpamFilter {
  /** `recipients` are as in the envelope. Resolves within seconds, and never rejects. */
  judge(message: ReceivedMessage, recipients: readonly string[], session: SpamSession): Promise<SpamVerdict>;
}

/** Submits a message to rspamd, and returns its response unparsed. */
export type Scan = (
  headers: Readonly<Record<string, string>>,
  body: Pieces,
) => Promise<Pick<WebResponse, 'status' | 'text'>>;

/** The filters of the other hubs. */
export interface OtherFilters {
  hubs(): readonly string[];
  scanAt(hub: string, ...request: Parameters<Scan>): ReturnType<Scan>;
}

export type ClientName =
  | { readonly kind: 'confirmed'; readonly name: string }
  /** `undecided`: DNS does not answer. */
  | { readonly kind: 'none' | 'undecided' };

/** Looks up a client's name. Resolves within seconds, and never rejects. */
export type ClientNames = (address: string) => Promise<ClientName>;

/** What a hub has seen of its filter since its process started. */
export interface SpamFilterReport {
  /** Why the filter gives no verdicts; null if it does. */
  readonly fault: string | null;
  /** Why the virus scan fails, or has recently failed for a message. Null if it works, or there is none. */
  readonly scanFault: string | null;
  /** `unjudged`: passed without a verdict. */
  readonly messages: Readonly<Record<SpamResult, number>>;
  /** The messages for which the filter or its virus scan has failed, whether they were then accepted or deferred. */
  readonly failures: Readonly<Record<'filter' | 'virus-scan', number>>;
  readonly viruses: number;
}

export type SpamResult = 'clean' | 'junk' | 'quarantined' | 'discarded' | 'refused' | 'deferred' | 'unjudged';
