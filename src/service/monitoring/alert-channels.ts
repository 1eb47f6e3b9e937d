/**
 * The channels for alerts: mail, a webhook, the administrator's own command, or else the postmaster's inbox. Only the
 * cluster's own mailboxes need an active copy: other mail goes from this host to a relay, or to the servers in DNS.
 */

import type { AlertText, RaisedAlert } from '../../admin/monitoring/alerts.ts';
import type { Clock } from '../../base/clock.ts';
import { messageOf, temporaryProblem } from '../../base/problem.ts';
import { MIB } from '../../base/units.ts';
import { webRequest } from '../../platform/http-client/web-request.ts';
import { runShellCommand } from '../../platform/process/shell-command.ts';
import { type AlertSettings, type FileAlertSettings, notifiesPostmaster } from '../../settings/alert-settings.ts';
import type { InboxAlerts } from './inbox-alerts.ts';

export interface AlertChannel {
  /** The name contains no secret. */
  readonly name: string;
  /** The destination is from this host's holdfast.yaml, so other hosts may not have it. */
  readonly isFromFile: boolean;
  /** It leads to a mailbox of this cluster, which may fail for as long as the problem that is reported. */
  readonly isInbox?: true;
  /** Problem('AlertNotSent') */
  send(text: RaisedAlert): Promise<void>;
}

export interface AlertChannelsOptions {
  readonly cluster: AlertSettings;
  readonly file: FileAlertSettings;
  /** Decrypts a sealed setting. If it throws, only the destination that needs the setting fails. */
  readonly open: (sealed: string) => string;
  readonly hostName: string;
  /** The sender's domain. It is an accepted domain, so that other servers accept the mail. */
  readonly domain: string;
  readonly clock: Clock;
  /** Absent on a witness, which reaches no mailbox when it has something to report. */
  readonly inboxes?: Pick<InboxAlerts, 'has' | 'sendTo' | 'sendToPostmaster'> | undefined;
}

const WEBHOOK_TIMEOUT_MS = 10_000;
const COMMAND_TIMEOUT_MS = 30_000;
const MAX_RESPONSE_BYTES = MIB;
const MAX_QUOTED_CHARACTERS = 200;
/** Shorter parts of a URL are ordinary words, such as `api` or `hooks`. */
const MIN_TOKEN_CHARACTERS = 8;

export function alertChannels(options: AlertChannelsOptions): readonly AlertChannel[] {
  const { cluster, file, open, inboxes } = options;
  const sealedOr = (sealed: string | undefined, inFile: string | undefined, name: string, use: typeof callWebhook) => {
    if (sealed !== undefined) return [way(name, false, (text) => use(open(sealed), text))];
    return inFile === undefined ? [] : [way(name, true, (text) => use(inFile, text))];
  };
  const mailTo = (to: string): AlertChannel => {
    const [name, isFromFile] = [`mail to ${to}`, cluster.mail === undefined];
    return (cluster.relay ?? file.relay) === undefined && inboxes?.has(to)
      ? { ...way(name, isFromFile, (text) => inboxes.sendTo(to, text)), isInbox: true }
      : way(name, isFromFile, (text) => sendMail(options, to, text));
  };
  const channels = [
    ...(cluster.mail ?? file.mail ?? []).map(mailTo),
    ...sealedOr(cluster.sealedWebhook, file.webhook, 'webhook', callWebhook),
    ...sealedOr(cluster.sealedCommand, file.command, 'command', runCommand),
  ];
  if (inboxes === undefined || !notifiesPostmaster(cluster, channels.length > 0)) return channels;
  return [...channels, { ...way('postmaster', false, (text) => inboxes.sendToPostmaster(text)), isInbox: true }];
}

/** `to` is null for the operator's postmaster. A mailbox of this cluster needs no relay. Problem('AlertNotSent') */
export function sendReport(options: AlertChannelsOptions, to: string | null, report: RaisedAlert): Promise<void> {
  const { inboxes } = options;
  const deliver = async (): Promise<void> => {
    if (inboxes === undefined) throw new Error('a cluster that was restored for a drill sends none');
    if (to === null) return await inboxes.sendToPostmaster(report);
    return await (inboxes.has(to)
      ? inboxes.sendTo(to, report, { isForOperator: true })
      : sendMail(options, to, report));
  };
  return way('report', false, deliver).send(report);
}

function way(name: string, isFromFile: boolean, deliver: AlertChannel['send']): AlertChannel {
  const send = async (text: RaisedAlert): Promise<void> => {
    try {
      await deliver(text);
    } catch (error) {
      throw temporaryProblem('AlertNotSent', `Cannot send an alert: ${messageOf(error).replace(/\.$/, '')}.`);
    }
  };
  return { name, isFromFile, send };
}

/** The SMTP client is loaded for the first alert: most hosts never send one. */
async function sendMail(options: AlertChannelsOptions, to: string, text: RaisedAlert): Promise<void> {
  const { cluster, file, open } = options;
  const { sendAlertMail } = await import('./alert-mail.ts');
  const { from, relay = file.relay, isImplicitTls = false, relayUser: user = null, sealedRelayPassword } = cluster;
  const password = sealedRelayPassword === undefined ? null : open(sealedRelayPassword);
  const refusal = await sendAlertMail({ ...options, to, from, relay, isImplicitTls, user, password }, text);
  if (refusal === undefined) return;
  const base64 = (plain: string): string => Buffer.from(plain).toString('base64');
  const secrets = password === null ? [] : [base64(`\0${user}\0${password}`), base64(password), password];
  throw new Error(hiding(secrets, refusal));
}

/** Chat programs display the payload's field `text`. */
async function callWebhook(url: string, { subject, text }: AlertText): Promise<void> {
  const { origin, pathname, search, password } = new URL(url);
  const response = await webRequest({
    url,
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ subject, text: `${subject}\n\n${text}` }),
    timeoutMs: WEBHOOK_TIMEOUT_MS,
    maxResponseBytes: MAX_RESPONSE_BYTES,
  }).catch((error: unknown) => {
    throw new Error(`the webhook at ${origin} failed: ${messageOf(error)}`);
  });
  if (response.status >= 200 && response.status < 300) return;
  const tokens = (pathname + search).split(/[/?&=]/).filter((part) => part.length >= MIN_TOKEN_CHARACTERS);
  const secrets = [pathname + search, pathname, password, ...tokens].filter((secret) => secret.length > 1);
  const quoted = hiding(secrets, response.text)
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim()
    .slice(0, MAX_QUOTED_CHARACTERS);
  throw new Error(`the webhook answered ${response.status}${quoted && ` "${quoted}"`}`);
}

/** Runs `command` in a shell, with the text on its standard input and the subject in HOLDFAST_SUBJECT. */
function runCommand(command: string, { subject, text }: AlertText): Promise<void> {
  const environment = { HOLDFAST_SUBJECT: subject };
  return runShellCommand(command, { environment, input: text, timeoutMs: COMMAND_TIMEOUT_MS });
}

/** Removes secrets from a response: servers repeat parts of a request in their errors, and these are logged. */
function hiding(secrets: readonly string[], response: string): string {
  return secrets.reduce((text, secret) => text.replaceAll(secret, '…'), response);
}
