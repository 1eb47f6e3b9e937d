/**
 * What the Received field of a message says (RFC 5321 4.4): who brought it, to whom, how and when. It is kept beside
 * the message, whose bytes it does not change, and shown in front of it (mail/transit/trace-header.ts). A single
 * recipient is named as the envelope has it: it may be a tag or postmaster, and the mailbox alone does not tell. So is
 * who logged in: a read receipt has no sender.
 */

import { formatMessageDate } from '../../mail/internal-date.ts';
import { encodeTrace, type ListFindings } from '../../mail/transit/delivery-trace.ts';
import type { Origin } from '../../mail/transit/origin.ts';
import type { ClientSession } from './session-state.ts';

export interface TraceFacts {
  /** Undefined: nobody did. */
  readonly login: string | undefined;
  /** The GUID of that account. */
  readonly submitter?: string | undefined;
  readonly isActing?: true | undefined;
  readonly origin?: Origin | undefined;
  readonly hostName: string;
  readonly wallMs: number;
  /** Each recipient as the envelope has it, with a mailbox that takes its mail. */
  readonly mailboxes: Iterable<readonly [name: string, mailbox: string]>;
  /** The results of sender authentication, if it ran. */
  readonly results?: string | undefined;
  readonly spam?: string | undefined;
  readonly lists?: ListFindings | undefined;
}

/** RFC 5321 4.5.3.1.2. Whatever a client calls itself stays one word that ends nothing. */
const NAME_CHARACTERS = 255;
const STRANGE = /[^A-Za-z0-9.:[\]_-]/g;
/** A comment goes on to its closing bracket (RFC 5322 3.2.2). */
const NOT_IN_COMMENTS = /[()\\]/g;

export function traceOf(session: ClientSession, facts: TraceFacts): string {
  // If several names lead to one mailbox, the first counts.
  const names = new Map([...facts.mailboxes].reverse().map(([name, mailbox]) => [mailbox, name] as const));
  const { origin, results, spam, lists, submitter, isActing } = facts;
  return encodeTrace({
    received: receivedBy(session, facts),
    origin,
    names,
    results,
    spam,
    lists,
    submitter,
    isActing,
  });
}

function receivedBy(session: ClientSession, { login, hostName, wallMs }: TraceFacts): string {
  const { hostNameAppearsAs, remoteAddress, tlsOptions, id, envelope } = session;
  const client = String(hostNameAppearsAs).slice(0, NAME_CHARACTERS).replace(STRANGE, '?');
  const user = login === undefined ? '' : `, logged in as ${login.replace(NOT_IN_COMMENTS, '?')}`;
  const cipher = tlsOptions === false || tlsOptions === undefined ? '' : ` (${tlsOptions.version} ${tlsOptions.name})`;
  const [recipient, ...others] = envelope.rcptTo;
  const reader = recipient === undefined || others.length > 0 ? '' : ` for <${recipient.address}>`;
  const date = formatMessageDate(wallMs);
  const from = `from ${client} (${literalOf(remoteAddress)}${user})`;
  return `${from} by ${hostName} with ${protocolOf(session)}${cipher} id ${id}${reader}; ${date}`;
}

/** RFC 5321 4.1.3. */
function literalOf(address: string): string {
  return address.includes(':') ? `[IPv6:${address}]` : `[${address}]`;
}

/** RFC 6531 3.7.3: ESMTPSA becomes UTF8SMTPSA, LMTP becomes UTF8LMTP. */
function protocolOf({ transmissionType, envelope }: ClientSession): string {
  return envelope.smtpUtf8 === true ? `UTF8${transmissionType.replace(/^E/, '')}` : transmissionType;
}
