/** The interfaces through which an SMTP listener uses the rest of the hub: recipients, logins and acceptance. */
import type { CurrentAddresses } from '../../directory/login/own-addresses.ts';
import type { RecipientLookup, RecipientMailbox } from '../../directory/recipients.ts';
import type { SendAsResponse } from '../../directory/send-as.ts';
import type { MailPolicy } from '../policy/mail-policy.ts';
import type { DmarcHandling } from '../policy/sender-filter.ts';
import type { replies } from '../replies.ts';
import type { AcceptedRecipient, IncomingMessage, Verdict } from './acceptance.ts';
import type { KnownClient } from './known-clients.ts';
import type { SenderChecks } from './sender-checks.ts';
import type { SpamFilter } from './spam-filter.ts';

export type ReceptionKind = 'smtp' | 'lmtp' | 'submission';

type OutboundRoute = 'open' | keyof typeof replies.outboundRoute;

export interface ReceptionPorts {
  /** `sizeBytes`: as the client declared it, or 0. */
  resolve(recipient: string, sizeBytes: number, mayRelay: boolean): Promise<RecipientLookup>;
  /** As in rules/primary-addresses.ts. Absent: the policy sees each recipient as `resolve` returns it. */
  underPrimaryAddress?(mailbox: RecipientMailbox, policy: MailPolicy): Promise<RecipientMailbox | undefined>;
  /** Whether users of this storage group may send to this external address. */
  outboundRoute(recipient: string, storageGroup: string): Promise<OutboundRoute>;
  /** Routes a device's mail for an external address through any storage group. */
  relayRoute(recipient: string): Promise<AcceptedRecipient | Exclude<OutboundRoute, 'open'>>;
  /** Absent: DMARC policies are ignored. */
  readonly dmarcHandling?: () => DmarcHandling;
  /** Checks a sender address that is not one of the user's own. */
  maySendAs(sender: string, login: Login): Promise<SendAsResponse>;
  /** Resolves the SRS return address of forwarded mail to the original sender. Undefined for other addresses. */
  returnRoute(recipient: string): Promise<AcceptedRecipient | Exclude<OutboundRoute, 'open'> | undefined>;
  /** Changes in place. */
  readonly acceptedDomains: readonly string[];
  /** Resolves with undefined if the mail policy cannot be obtained now. Absent: there is none. */
  readonly policy?: () => Promise<MailPolicy | undefined>;
  clientAt(address: string): KnownClient;
  drawIdBasis(): Buffer;
  /** Seals the senders of Test-Failover's messages. */
  readonly probeKey?: () => Uint8Array | undefined;
  accept(message: IncomingMessage): Promise<Verdict>;
  /** Absent: senders are not authenticated. */
  readonly checks?: SenderChecks | undefined;
  readonly spamFilter?: SpamFilter | undefined;
  readonly login: LoginPort;
}

export interface LoginAccount {
  readonly address: string;
  readonly storageGroup: string;
  readonly guid?: string | undefined;
  /** Further addresses of the same mailbox. */
  readonly others?: readonly string[] | undefined;
}

/** `isActing`: the user sends for a calendar's owner, without Send As. */
export type Login = LoginAccount & { readonly others: readonly string[]; readonly isActing?: true };
type LoginMailbox = LoginAccount & { readonly mailboxId: number };

/** `delegate`: the user who logged in, if the login name also selected another user's mailbox. */
export type LoginOutcome =
  | (LoginMailbox & { readonly outcome: 'ok'; readonly delegate?: LoginMailbox | undefined })
  | { readonly outcome: 'wrong' | 'unavailable' | 'disabled' };

/** A challenge-response login. Its messages are not base64-encoded here. */
export interface LoginExchange {
  next(message: string): Promise<{ readonly outcome: 'challenge'; readonly message: string } | LoginOutcome>;
}

export interface LoginPort {
  (request: {
    user: string;
    authorizationId?: string | undefined;
    password: string;
    remoteAddress: string;
  }): Promise<LoginOutcome>;
  readonly scram?: { isOffered(): boolean; begin(remoteAddress: string): LoginExchange } | undefined;
  /** Calls `end` when the account of this outcome object has changed. Returns a function that cancels the watch. */
  readonly watch?: ((login: LoginOutcome, end: () => void) => () => void) | undefined;
  /** The current addresses of this outcome's user. Without this function, they stay as they were at the login. */
  readonly addresses?: ((login: LoginOutcome) => Promise<CurrentAddresses>) | undefined;
}
