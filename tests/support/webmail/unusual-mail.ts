/** Invented messages in the forms that Outlook, S/MIME, mailing lists and mail servers use. */
import { opaqueSignature } from '../../../src/mail/testing/opaque-signature.ts';
import type { SampleMail } from './sample-mail.ts';

const HISTORY = 'From: Anna\nSent: Monday 09:00\nTo: Mara\nSubject: Lease';
const ROW = Array.from({ length: 24 }, (_, index) => `<td nowrap>Column ${index + 1}</td>`).join('');

const raw = (subject: string, rest: string): SampleMail => ({
  raw: `From: Mara Lindqvist <mara@nordlicht.test>\nSubject: ${subject}\nMIME-Version: 1.0\n${rest}`,
});
const multipart = (type: string, ...parts: string[]): string =>
  `Content-Type: multipart/${type}; boundary=b\n\n${parts.map((part) => `--b\n${part}\n`).join('')}--b--\n`;
const smime = (kind: string, bytes: Buffer): string =>
  `Content-Type: application/pkcs7-mime; smime-type=${kind}-data; name=smime.p7m
Content-Transfer-Encoding: base64\n\n${bytes.toString('base64').replace(/.{1,76}/g, '$&\n')}`;

const signedEntity = multipart(
  'mixed',
  'Content-Type: text/plain\n\nWe accept your offer.',
  'Content-Type: text/plain\nContent-Disposition: attachment; filename=terms.txt\n\nThe signed terms',
).replaceAll('\n', '\r\n');

export const unusualForms: readonly SampleMail[] = [
  {
    subject: 'RE: Lease',
    headers: { Importance: 'high' },
    flags: '\\Answered',
    html: `<style>p.MsoNormal {margin:0}</style><div class=WordSection1><p class=MsoNormal>Agreed.</p><p class=MsoNormal>&nbsp;</p>
      <div><div style="border:none;border-top:solid #E1E1E1 1.0pt"><p class=MsoNormal>
      ${HISTORY.replace(/^\w+:/gm, '<b>$&</b>').replaceAll('\n', '<br>\n')}</p></div></div>
      <p class=MsoNormal>The older words.</p></div><p>The oldest words.</p>`,
  },
  {
    subject: 'RE: Keys',
    text: `At the desk.\n\n-----Original Message-----\n${HISTORY}\n\nWhere are the keys?\n> Quoted\n`,
  },
  { subject: 'FW: Parking', text: `See below.\n\n${HISTORY}\n\nThe forwarded words.\n` },
  { subject: 'Empty HTML', text: 'Only in the plain text.', html: '<style>p {margin:0}</style><p>&nbsp;</p>' },
  { subject: 'Wide table', html: `<div style="overflow: auto"><table border=1><tr>${ROW}</tr></table></div>` },
  raw('Signed offer', smime('signed', opaqueSignature(Buffer.from(signedEntity), 100))),
  raw('Secret', smime('enveloped', Buffer.alloc(200, 7))),
  raw(
    'Undeliverable',
    multipart(
      'report; report-type=delivery-status',
      `Content-Type: message/delivery-status\n\nReporting-MTA: dns; far.test\n\nFinal-Recipient: rfc822; jo@far.test
Action: failed\nStatus: 5.1.1\nDiagnostic-Code: smtp; 550 <b>No such user</b>\n`,
      'Content-Type: message/rfc822\n\nSubject: Lunch\n\nAt noon?',
    ),
  ),
];
