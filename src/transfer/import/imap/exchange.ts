/** How Exchange's IMAP service differs from others: its throttling, its expiring sessions and its placeholders. */
import { importLimits } from '../limits.ts';

/**
 * A temporary refusal that has nothing to do with the request, which can be repeated on a new connection after
 * `pauseMs`.
 */
export interface Interruption {
  readonly kind: 'throttled' | 'tokenExpired' | 'notConnected' | 'unavailable';
  readonly pauseMs: number;
  readonly said: string;
}

/**
 * The login has succeeded, but the mailbox is not accessible: a permission is missing, or the server is temporarily
 * overloaded.
 */
export const NOT_CONNECTED = /authenticated but not connected/i;

/** `said`: the text of a NO, BAD or BYE. It has no response code, and Microsoft does not specify these texts. */
export function interruptionIn(said = ''): Interruption | undefined {
  const { assumedPauseMs } = importLimits;
  const backoffMs = /Backoff Time[:= ]+(\d+)/i.exec(said)?.[1];
  if (backoffMs !== undefined || /Request is throttled/i.test(said))
    return { kind: 'throttled', pauseMs: Number(backoffMs ?? assumedPauseMs), said };
  if (/Server Unavailable/i.test(said)) return { kind: 'unavailable', pauseMs: importLimits.firstOutagePauseMs, said };
  if (/AccessTokenExpired/i.test(said)) return { kind: 'tokenExpired', pauseMs: 0, said };
  return NOT_CONNECTED.test(said) ? { kind: 'notConnected', pauseMs: assumedPauseMs, said } : undefined;
}

/** IMAP does not even show whether a mailbox has an archive. */
export const NO_ARCHIVE =
  'IMAP cannot reach it. If Get-Mailbox -Archive in Exchange lists this user, export her archive to a PST file with eDiscovery or New-MailboxExportRequest -IsArchive, and import that too';

const PLACEHOLDER_SUBJECT = /^Subject: Retrieval using the IMAP4 protocol failed for the following message/m;
/** The subject can be translated. The sender has a name and no address. */
const PLACEHOLDER_SENDER = /^From: "?Microsoft Exchange Server( \d{4})?"?\r$/m;

/** Exchange sends a notice in place of an event, a contact, a task, or a message that it cannot convert. */
export function isPlaceholder(message: Buffer): boolean {
  const header = message.toString('latin1', 0, Math.min(message.indexOf('\r\n\r\n') + 2, importLimits.beginningBytes));
  // A message that has been delivered is mail, whatever it quotes.
  return (PLACEHOLDER_SUBJECT.test(header) || PLACEHOLDER_SENDER.test(header)) && !/^Received:/im.test(header);
}

/** IMAP does not show a folder's kind, so an empty one is known only by its name. */
export function isNonMailName(folderName: string): boolean {
  return /^(Calendar|Contacts|Tasks|Journal|Notes|Outbox)(\/|$)/.test(folderName);
}
