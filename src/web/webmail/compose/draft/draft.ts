/** A message that is being written, and the JMAP Email that it is saved as. */
import { t } from '../../../parts/texts/compose.ts';
import type { EmailAddress } from '../../client/types.ts';
import { isValidAddress, parseAddresses, uniqueAddresses } from './addresses.ts';
import { composeLimits } from './limits.ts';
import { escapeHtml } from './plain-text.ts';

export const RECIPIENT_FIELDS = ['to', 'cc', 'bcc'] as const;
export type RecipientField = (typeof RECIPIENT_FIELDS)[number];

export interface Identity {
  readonly accountId: string;
  readonly id: string;
  readonly name: string;
  readonly email: string;
  readonly replyTo: readonly EmailAddress[] | null;
  readonly bcc: readonly EmailAddress[] | null;
  readonly textSignature: string;
  readonly htmlSignature: string;
  /** Set if the address is not the user's own, but that of the mailbox or group with this account id. */
  readonly delegation?: { readonly accountId: string; readonly isOnBehalf: boolean } | null;
  /** The user's own address, if she writes on the other's behalf. */
  readonly senderAddress?: string | undefined;
  /** The state of the account's identities when this one was read. */
  readonly state?: string;
}

/** From and Sender, for Email/set. The hub would add Sender too, but only to the message that leaves. */
export function authorFields({ name, email, senderAddress }: Identity) {
  return { from: [{ name: name || null, email }], ...(senderAddress && { sender: [{ email: senderAddress }] }) };
}

/** An email or a blob. */
export interface Reference {
  readonly accountId: string;
  readonly id: string;
}

export interface Attachment {
  readonly key: string;
  readonly name: string;
  readonly type: string;
  readonly charset?: string | null | undefined;
  readonly size: number;
  /** Set for a picture inside the text. */
  readonly cid: string | null;
  /** Null while the server does not have the content. */
  readonly blob: Reference | null;
}

export interface Body {
  readonly text: string;
  /** Null for a plain text message. */
  readonly html: string | null;
}

export interface Draft extends Body, Readonly<Record<RecipientField, readonly EmailAddress[]>> {
  /** The draft is saved in this identity's account. */
  readonly from: Identity;
  /** What follows the finished entries of each recipient field. */
  readonly typed: Readonly<Partial<Record<RecipientField, string>>>;
  readonly subject: string;
  readonly attachments: readonly Attachment[];
  readonly inReplyTo: readonly string[] | null;
  readonly references: readonly string[] | null;
  readonly isUrgent?: boolean;
  readonly wantsReceipt?: boolean;
  /** The email that gets a keyword when this one is sent. */
  readonly original?: (Reference & { readonly keyword: '$answered' | '$forwarded' }) | undefined;
}

export function emptyDraft(from: Identity): Draft {
  const recipients = { to: [], cc: [], bcc: from.bcc ?? [], typed: {} };
  return { from, ...recipients, subject: '', text: '', html: null, attachments: [], inReplyTo: null, references: null };
}

export function recipientsOf(draft: Draft, fields: readonly RecipientField[] = RECIPIENT_FIELDS): EmailAddress[] {
  return uniqueAddresses(fields.flatMap((field) => [...draft[field], ...parseAddresses(draft.typed[field] ?? '')]));
}

export function showsPicture(html: string | null, cid: string): boolean {
  return html?.includes(`"cid:${escapeHtml(cid)}"`) ?? false;
}

/** In the order of the message's parts. A picture that was deleted from the text stays in the draft only for undo. */
export function usedAttachments({ attachments, html }: Draft): Attachment[] {
  const pictures = attachments.filter(({ cid }) => cid !== null && showsPicture(html, cid));
  return [...pictures, ...attachments.filter(({ cid }) => cid === null)];
}

export function sizeOf(draft: Draft): number {
  return usedAttachments(draft).reduce((sum, { size }) => sum + size, draft.text.length + (draft.html?.length ?? 0));
}

/** The time from a save of this size to the next automatic one. `saves` includes this one. */
export function saveIntervalMs(sizeBytes: number, saves: number): number {
  const { saveIntervalStepMs, saveIntervalSteps, longestSaveIntervalMs, savedBytesPerSecond } = composeLimits;
  const shortestMs = saveIntervalStepMs * Math.min(saves, saveIntervalSteps);
  return Math.min(longestSaveIntervalMs, Math.max(shortestMs, (sizeBytes / savedBytesPerSecond) * 1_000));
}

/** Describes the first input that `toEmail` would omit. */
export function unfinishedInput(draft: Draft): string | undefined {
  const invalid = recipientsOf(draft).find((address) => !isValidAddress(address));
  if (invalid) return t.invalidAddress(invalid.email);
  const missing = usedAttachments(draft).find(({ blob }) => blob === null);
  return missing && t.notUploaded(missing.name);
}

/** The properties for Email/set. `uniqueId` is the left half of the Message-ID. `sendAt` dates a scheduled message. */
export function toEmail(draft: Draft, uniqueId: string, sendAt?: string) {
  const { from, subject, inReplyTo, references, text, html } = draft;
  const recipients = RECIPIENT_FIELDS.map((field) => [field, recipientsOf(draft, [field]).filter(isValidAddress)]);
  const lists = [...recipients, ...Object.entries({ replyTo: from.replyTo, inReplyTo, references })];
  return {
    ...(Object.fromEntries(lists.filter(([, list]) => list?.length)) as object),
    keywords: { $draft: true, $seen: true },
    messageId: [`${uniqueId}@${URL.parse(`https://${from.email.split('@').at(-1)}`)?.hostname ?? 'invalid'}`],
    ...authorFields(from),
    subject: subject.replace(/\p{Cc}+/gu, ' '),
    ...(sendAt && { sentAt: sendAt, receivedAt: sendAt }),
    ...(draft.isUrgent && { 'header:Importance:asText': 'high', 'header:X-Priority:asText': '1' }),
    ...(draft.wantsReceipt && { 'header:Disposition-Notification-To:asAddresses': [{ email: from.email }] }),
    bodyStructure: bodyStructure(draft),
    bodyValues: { text: { value: text }, ...(html !== null && { html: { value: html } }) },
  };
}

function bodyStructure(draft: Draft): object {
  const multipart = (subtype: string, first: object, others: readonly object[]) =>
    others.length === 0 ? first : { type: `multipart/${subtype}`, subParts: [first, ...others] };
  const parts = usedAttachments(draft).flatMap(({ blob, name, type, charset, cid }) => {
    const place = cid === null ? { disposition: 'attachment' } : { disposition: 'inline', cid };
    return blob === null ? [] : [{ blobId: blob.id, name, type, ...(charset && { charset }), ...place }];
  });
  const { inline = [], attachment = [] } = Object.groupBy(parts, ({ disposition }) => disposition);
  const rich = draft.html === null ? [] : [multipart('related', { partId: 'html', type: 'text/html' }, inline)];
  return multipart('mixed', multipart('alternative', { partId: 'text', type: 'text/plain' }, rich), attachment);
}
