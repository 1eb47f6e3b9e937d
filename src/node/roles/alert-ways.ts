/**
 * How an alert reaches somebody: by mail, by a webhook, by the administrator's own command. None of them needs a copy
 * that serves: mail goes from this host to a relay, or to the servers that DNS names.
 */

import type { AlertText } from '../../admin/watching/alerts.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { type Problem, temporaryProblem } from '../../base/problem.ts';
import { trustedAuthorities } from '../../host/certificates/trusted-authorities.ts';
import type { HostConfig } from '../../host/config/config.ts';
import { DnsMailExchangers } from '../../host/network/mail-exchangers.ts';
import { runShellCommand } from '../../host/process/shell-command.ts';
import { formatMessageDate } from '../../mail/internal-date.ts';
import { encodeWords } from '../../mail/message/encoded-word.ts';
import { parseSmartHost, type SendConnector } from '../../mail/transit/send-connector.ts';
import { SmtpSender } from '../../transport/sending/smtp-sender.ts';

export type AlertSettings = NonNullable<HostConfig['alerts']>;

export interface AlertWay {
  readonly name: string;
  /** Problem('AlertNotSent') */
  send(text: AlertText): Promise<void>;
}

export interface AlertWaysOptions {
  readonly settings: AlertSettings;
  readonly hostName: string;
  /** Of the sender's address: one of ours, so that others take the mail. */
  readonly domain: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

const WEBHOOK_TIMEOUT_MS = 10_000;
const COMMAND_TIMEOUT_MS = 30_000;

export function alertWays(options: AlertWaysOptions): readonly AlertWay[] {
  const { mail = [], webhook, command } = options.settings;
  return [
    ...mail.map((to) => ({ name: `mail to ${to}`, send: (text: AlertText) => sendMail(options, to, text) })),
    ...(webhook === undefined ? [] : [{ name: 'webhook', send: (text: AlertText) => callWebhook(webhook, text) }]),
    ...(command === undefined ? [] : [{ name: 'command', send: (text: AlertText) => runCommand(command, text) }]),
  ];
}

async function sendMail(options: AlertWaysOptions, to: string, { subject, text }: AlertText): Promise<void> {
  const { settings, hostName, domain, clock, logger } = options;
  const sender = `postmaster@${domain}`;
  // Many servers take no mail from a name without a domain (RFC 5321 4.1.1.1).
  const fullName = `${hostName}.${domain}`;
  const date = formatMessageDate(clock.wallMs());
  const head = [
    `From: Holdfast <${sender}>`,
    `To: ${to}`,
    `Subject: ${encodeWords(subject)}`,
    `Date: ${date}`,
    `Message-ID: <${crypto.randomUUID()}@${fullName}>`,
    'Auto-Submitted: auto-generated',
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=utf-8',
    'Content-Transfer-Encoding: base64',
  ];
  const body = Buffer.from(text).toString('base64').replace(/.{76}/g, '$&\r\n');
  const bytes = Buffer.from(`${head.join('\r\n')}\r\n\r\n${body}\r\n`);
  const transport = new SmtpSender({
    trust: trustedAuthorities,
    hostName: fullName,
    exchangers: new DnsMailExchangers(),
    clock,
    logger,
  });
  try {
    const job = { sender, recipients: [to], bytes, domain: to.split('@').at(-1) ?? '', isMine: () => true };
    const [result] = await transport.send({ ...job, connector: connectorTo(settings.relay) });
    if (result?.outcome !== 'delivered') throw notSent(`the answer was ${result?.reply ?? 'none'}`);
  } finally {
    transport.close();
  }
}

function connectorTo(relay: string | undefined): SendConnector {
  const smartHost = relay === undefined ? undefined : parseSmartHost(relay);
  const smartHosts = smartHost === undefined ? [] : [smartHost];
  const login = { user: null, password: null };
  return {
    name: 'alerts',
    addressSpaces: ['*'],
    smartHosts,
    ...login,
    fqdn: null,
    requiresTls: false,
    isEnabled: true,
  };
}

/** `text` is what chat programs show. */
async function callWebhook(url: string, { subject, text }: AlertText): Promise<void> {
  const answer = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ subject, text: `${subject}\n\n${text}` }),
    redirect: 'error',
    signal: AbortSignal.timeout(WEBHOOK_TIMEOUT_MS),
  });
  await answer.body?.cancel();
  if (!answer.ok) throw notSent(`the webhook answered ${answer.status}`);
}

/** By a shell; the text comes on its standard input, the subject in HOLDFAST_SUBJECT. */
function runCommand(command: string, { subject, text }: AlertText): Promise<void> {
  const environment = { HOLDFAST_SUBJECT: subject };
  return runShellCommand(command, { environment, input: text, timeoutMs: COMMAND_TIMEOUT_MS });
}

function notSent(reason: string): Problem {
  return temporaryProblem('AlertNotSent', `Cannot send an alert: ${reason}.`);
}
