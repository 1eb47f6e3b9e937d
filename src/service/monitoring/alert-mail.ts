/** An alert as a mail message, sent directly from this process: the queues may be what has failed. */
import type { RaisedAlert } from '../../admin/monitoring/alerts.ts';
import { KeyedSemaphore } from '../../base/async/keyed-semaphore.ts';
import { withDeadline } from '../../base/async/timeout.ts';
import type { Clock } from '../../base/clock.ts';
import { silentLogger } from '../../base/logger.ts';
import { printAlertMessage } from '../../mail/transit/alert-message.ts';
import { parseSmartHost, type SendConnector } from '../../mail/transit/outgoing/send-connector.ts';
import { trustedAuthorities } from '../../platform/certificates/trusted-authorities.ts';
import { DnsMailExchangers } from '../../platform/network/dns/mail-exchangers.ts';
import { SmtpSender } from '../../transport/sending/smtp-sender.ts';

interface AlertMail extends Pick<SendConnector, 'user' | 'password'> {
  readonly to: string;
  readonly from: string | undefined;
  readonly relay: string | undefined;
  readonly isImplicitTls: boolean;
  readonly hostName: string;
  readonly domain: string;
  readonly clock: Clock;
}

/** A connection that hangs keeps the next message waiting for no longer than this. */
const TURN_MS = 15_000;
/**
 * Serialises the messages to each relay. One failure raises several alerts at once, and Microsoft 365 refuses a fourth
 * connection with the same login.
 */
const relayTurns = new KeyedSemaphore<string>(Number.POSITIVE_INFINITY);

/** Resolves with the reason if the message was not accepted. A relay gets one message at a time. */
export async function sendAlertMail(mail: AlertMail, text: RaisedAlert): Promise<string | undefined> {
  const { relay, clock } = mail;
  if (relay === undefined) return await send(mail, text);
  const { result } = await relayTurns.run(relay, async () => {
    const sending = send(mail, text);
    await Promise.allSettled([withDeadline(clock, clock.monotonicMs() + TURN_MS, 'send an alert', sending)]);
    // The promise is wrapped, since returning it directly would hold the semaphore until it settles.
    return { result: sending };
  });
  return await result;
}

async function send(mail: AlertMail, alert: RaisedAlert): Promise<string | undefined> {
  const { to, hostName, domain, clock, from: sender = `postmaster@${domain}` } = mail;
  // Many servers refuse mail from a name without a domain (RFC 5321 4.1.1.1).
  const fullName = `${hostName}.${domain}`;
  const messageId = `${crypto.randomUUID()}@${fullName}`;
  const bytes = printAlertMessage({ ...alert, from: sender, to, messageId });
  const transport = new SmtpSender({
    hostName: fullName,
    exchangers: new DnsMailExchangers(),
    trust: trustedAuthorities,
    isImplicitTls: mail.isImplicitTls,
    clock,
    // The SMTP client's log lines quote the relay, which may repeat the password. The caller logs the reason without
    // the password.
    logger: silentLogger,
  });
  try {
    const job = { sender, recipients: [to], bytes, domain: to.split('@').at(-1) ?? '', isMine: () => true };
    const [result] = await transport.send({ ...job, connector: connectorOf(mail) });
    return result?.outcome === 'delivered' ? undefined : `the answer was ${result?.reply ?? 'none'}`;
  } finally {
    transport.close();
  }
}

/** With a login, the SMTP client requires TLS and a valid certificate unless the relay is on this machine. */
function connectorOf({ relay, user, password }: AlertMail): SendConnector {
  const smartHost = relay === undefined ? undefined : parseSmartHost(relay);
  return {
    name: 'alerts',
    addressSpaces: ['*'],
    smartHosts: smartHost === undefined ? [] : [smartHost],
    user,
    password,
    fqdn: null,
    requiresTls: false,
    isEnabled: true,
  };
}
