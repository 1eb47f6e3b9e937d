/** Prints requests and parses responses of rspamd's `/checkv2`. */
import * as v from 'valibot';
import { plainAddress } from '../../base/wire/ip-address.ts';
import type { WebResponse } from '../../base/wire/web-request.ts';
import type { SpamTest } from '../../mail/transit/spam-status.ts';
import { spamFilterLimits } from '../limits.ts';
import type { ReceivedMessage } from './sender-checks.ts';
import type { ClientName, SpamSession } from './spam-filter.ts';

export interface CheckRequest {
  readonly message: Pick<ReceivedMessage, 'sender' | 'clientAddress' | 'clientName'>;
  readonly recipients: readonly string[];
  readonly session: SpamSession;
  readonly client: ClientName;
  /** This hub's name. */
  readonly hostName: string;
}

export function headersOf({ message, recipients, session, client, hostName }: CheckRequest): Record<string, string> {
  const address = plainAddress(message.clientAddress);
  // rspamd reads an address in brackets as "no name", which costs points. A failure of our own DNS must cost none.
  const noName = client.kind === 'none' ? `[${address}]` : 'unknown';
  return {
    Flags: 'groups',
    IP: address,
    Hostname: client.kind === 'confirmed' ? client.name : noName,
    Helo: message.clientName,
    From: `<${message.sender}>`,
    Rcpt: recipientList(recipients),
    'Queue-Id': session.id,
    'MTA-Name': hostName,
    ...(session.tls && { 'TLS-Version': session.tls.version, 'TLS-Cipher': session.tls.name }),
  };
}

/**
 * The list is bounded, because rspamd hangs up on a long header, and a sender could avoid the scan with many
 * recipients.
 */
function recipientList(recipients: readonly string[]): string {
  let roomBytes = spamFilterLimits.recipientBytes;
  const named = [...new Set(recipients)].map((recipient) => `<${recipient}>`);
  const fits = (each: string): boolean => {
    roomBytes -= Buffer.byteLength(each) + 1;
    return roomBytes >= 0;
  };
  return named.filter(fits).join(',');
}

/** Only the virus scan runs, and the probe appears in neither rspamd's log nor its statistics. */
export const PROBE_HEADERS = {
  Flags: 'groups,no_log,no_stat',
  IP: '127.0.0.1',
  Hostname: 'localhost',
  Settings: '{"groups_enabled":["antivirus"]}',
};

/** rspamd scans only attachments, and skips those that it has scanned recently. `mark` makes each one unique. */
export function probeMessage(mark: string): Buffer {
  const header = ['Subject: Holdfast tries the filter', 'MIME-Version: 1.0', 'Content-Type: application/octet-stream'];
  return Buffer.from([...header, 'Content-Disposition: attachment; filename=probe.bin', '', mark, ''].join('\r\n'));
}

const symbolSchema = v.object({ score: v.nullish(v.number(), 0), options: v.optional(v.array(v.string()), []) });

const answerSchema = v.object({
  action: v.string(),
  score: v.nullish(v.number()),
  /** By action; rspamd 3.4 lacks them. `required_score` is only the one for `reject`. */
  thresholds: v.fallback(v.record(v.string(), v.nullable(v.number())), {}),
  subject: v.optional(v.string()),
  time_real: v.optional(v.number(), 0),
  messages: v.fallback(v.object({ smtp_message: v.optional(v.string()) }), {}),
  groups: v.optional(v.record(v.string(), v.unknown()), {}),
  symbols: v.optional(v.record(v.string(), symbolSchema), {}),
});

export interface Finding {
  readonly action: string;
  readonly score: number;
  /** The lowest score that keeps a message out of the inbox, without rejecting it. */
  readonly required: number | undefined;
  readonly tests: readonly SpamTest[];
  readonly subject: string | undefined;
  /** A rule's text for the SMTP reply. */
  readonly reason: string | undefined;
  /** The name of the virus. */
  readonly virus: string | undefined;
  readonly scanFault: string | undefined;
  /** rspamd has waited for another service. After its own timeout it returns a partial result without saying so. */
  readonly isSlow: boolean;
}

/** Scanner symbols are matched by name: administrators choose them, and the response does not show their group. */
const OF_SCANNER = /(^|_)(VIRUS|ANTIVIRUS|AV|CLAM|CLAMAV|CLAMD)(_|$)/;
const NO_VIRUS = /_(FAIL|ENCRYPTED|MACRO)$/;
export const SPAM_ACTIONS = ['add header', 'rewrite subject', 'quarantine'];
const VIRUS_NAME = /virus found: "(.*)"$/;

/** Throws with a readable reason if the response is not a verdict. */
export function readFinding({ status, text }: Pick<WebResponse, 'status' | 'text'>): Finding {
  if (status !== 200) throw new Error(`it answers ${status} ${plainLine(text)}`.trim());
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), answerSchema), text);
  if (!parsed.success) throw new Error('its response is not in the format of rspamd');
  const { action, score, thresholds, subject, messages, groups, symbols } = parsed.output;
  const reason = messages.smtp_message === undefined ? undefined : plainLine(messages.smtp_message);
  const bounds = SPAM_ACTIONS.flatMap((name) => thresholds[name] ?? []);
  const scans = 'antivirus' in groups ? Object.entries(symbols) : [];
  const said = (isMeant: (name: string, words: string) => boolean): string | undefined => {
    const found = scans.find(([name, { options }]) => isMeant(name, options[0] ?? ''));
    return found && plainLine(found[1].options[0] ?? found[0]);
  };
  return {
    action: plainLine(action),
    score: score ?? 0,
    required: bounds.length === 0 ? undefined : Math.min(...bounds),
    tests: Object.entries(symbols).map(([name, symbol]) => ({ name, score: symbol.score })),
    subject,
    reason: reason || undefined,
    virus: said((name) => OF_SCANNER.test(name) && !NO_VIRUS.test(name)) ?? VIRUS_NAME.exec(reason ?? '')?.[1],
    scanFault: said(
      (name, words) => name.endsWith('_FAIL') && (OF_SCANNER.test(name) || words.startsWith('failed to scan')),
    ),
    isSlow: parsed.output.time_real * 1000 >= spamFilterLimits.slowMs,
  };
}

/** Makes the text safe for an SMTP reply and for the log. */
function plainLine(text: string): string {
  return text
    .slice(0, spamFilterLimits.reasonCharacters)
    .replace(/[^!-~]+/g, ' ')
    .trim();
}
