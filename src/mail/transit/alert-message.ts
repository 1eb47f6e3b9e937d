/** An alert as a mail message. It asks for no automatic reply (RFC 3834). */
import { formatMessageDate } from '../internal-date.ts';
import { encodeWords } from '../message/encoding/encoded-word.ts';

export interface AlertMessage {
  readonly from: string;
  readonly to: string;
  readonly subject: string;
  readonly text: string;
  /** Milliseconds since 1970. */
  readonly atMs: number;
  /** Without its angle brackets. */
  readonly messageId: string;
}

export function printAlertMessage({ from, to, subject, text, atMs, messageId }: AlertMessage): Buffer {
  const head = [
    `From: Holdfast <${from}>`,
    `To: ${to}`,
    `Subject: ${encodeWords(subject)}`,
    `Date: ${formatMessageDate(atMs)}`,
    `Message-ID: <${messageId}>`,
    'Auto-Submitted: auto-generated',
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=utf-8',
    'Content-Transfer-Encoding: base64',
  ];
  const body = Buffer.from(text).toString('base64').replace(/.{76}/g, '$&\r\n');
  return Buffer.from(`${head.join('\r\n')}\r\n\r\n${body}\r\n`);
}
