/** Decides the sender, recipients, subject and attachments of replies, forwards and mailto: links. */
import { t } from '../../../parts/texts/compose.ts';
import type { BodyPart, Email, EmailAddress } from '../../client/types.ts';
import { parseAddresses, uniqueAddresses } from './addresses.ts';
import { type Attachment, type Identity, showsPicture } from './draft.ts';
import { composeLimits } from './limits.ts';

type Addressed = Pick<Email, 'from' | 'to' | 'cc' | 'replyTo'>;

/** The address may also have a +tag. */
function belongsTo({ email }: EmailAddress, identity: Identity): boolean {
  const [local = '', domain] = email.toLowerCase().split('@');
  return [`${local}@${domain}`, `${local.split('+')[0]}@${domain}`].includes(identity.email.toLowerCase());
}

/**
 * The identity for mail that is written in an account. It is one of that mailbox's own addresses, or else one of the
 * user's: the one that wrote or received `email`, or the first. Only an email that `isOutgoing`, in Sent or as a draft,
 * keeps any author that the user may send as. `all` starts with the user's own account.
 */
export function chooseIdentity(all: readonly Identity[], accountId: string, email?: Addressed, isOutgoing = false) {
  const nearest = all.toSorted((a, b) => Number(b.accountId === accountId) - Number(a.accountId === accountId));
  const ofMailbox = nearest.filter(({ delegation }) => delegation?.accountId === accountId);
  const candidates = ofMailbox.length > 0 ? ofMailbox : nearest.filter(({ delegation }) => !delegation);
  const named = (among: readonly Identity[], ...lists: (Addressed['to'] | undefined)[]) =>
    lists.flatMap((list) => list ?? []).flatMap((address) => among.filter((each) => belongsTo(address, each)))[0];
  const author = isOutgoing ? named(nearest, email?.from) : undefined;
  return author ?? named(candidates, email?.from, email?.to, email?.cc) ?? candidates.at(0);
}

/**
 * A reply to a message of the mailbox in `from` goes to its recipients again. A message to that mailbox counts as
 * received, because a colleague or a contact form may send from the same address. The user gets no copy of her own
 * reply, but everybody else whom she could send as is an ordinary party.
 */
export function replyRecipients(email: Addressed, all: readonly Identity[], from: Identity, toAll: boolean) {
  const isOutside = (accountId: string | undefined) => (address: EmailAddress) =>
    !all.some((each) => each.delegation?.accountId === accountId && belongsTo(address, each));
  const [isOther, isNotUser] = [isOutside(from.delegation?.accountId), isOutside(undefined)];
  const [replyTo, authors] = [email.replyTo?.filter(isOther) ?? [], email.from ?? []];
  const author = replyTo.length > 0 ? replyTo : authors.some(isOther) ? authors.filter(isOther) : authors;
  const addressed = (email.to ?? []).filter(isOther);
  const isOwn = !authors.every(isOther) && email.to?.every(isOther);
  const to = uniqueAddresses(isOwn && addressed.length > 0 ? addressed : author);
  const cc = toAll ? uniqueAddresses([...addressed, ...(email.cc ?? []).filter(isOther)].filter(isNotUser), to) : [];
  return cc.length > 0 && to.length > 0 && !to.some(isOther) ? { to: cc, cc: [] } : { to, cc };
}

/** A truncated text must not pass for the whole. A reply can do without it; otherwise the result is undefined. */
export function withoutTruncatedText<T extends Pick<Email, 'bodyValues'>>(email: T, isReply: boolean): T | undefined {
  if (!Object.values(email.bodyValues).some(({ isTruncated }) => isTruncated)) return email;
  return isReply ? { ...email, bodyValues: {} } : undefined;
}

export function prefixSubject(prefix: 'Re' | 'Fwd', subject: string | null): string {
  const existing = prefix === 'Re' ? /^((re|aw|sv)(\[\d+\])? ?:\s*)+/i : /^((fwd?|wg) ?:\s*)+/i;
  return `${prefix}: ${(subject ?? '').trim().replace(existing, '')}`;
}

/** RFC 5322, section 3.6.4. A long chain keeps its root and its end. */
export function referencesFor(email: Pick<Email, 'messageId' | 'inReplyTo' | 'references'>): string[] {
  const parents = email.references ?? (email.inReplyTo?.length === 1 ? email.inReplyTo : []);
  const chain = [...new Set([...parents, ...(email.messageId ?? [])])];
  return chain.toSpliced(1, Math.max(0, chain.length - composeLimits.references));
}

/** All parts but the text. Those that `html` shows are inline pictures. */
export function attachmentsOf(accountId: string, email: Email, html: string | null): Attachment[] {
  const media = email.htmlBody.filter(({ type }) => !type.startsWith('text/'));
  const parts = new Map([...media, ...email.attachments].map((part) => [part.partId, part]));
  return [...parts.values()].map(
    ({ partId, blobId, name, type, charset, size, cid }: BodyPart & Pick<Attachment, 'charset'>) => ({
      key: `part-${partId}`,
      name: name ?? (type === 'message/rfc822' ? `${t.message}.eml` : t.attachment),
      type,
      // JMAP reports us-ascii for a part that declares nothing.
      charset: charset === 'us-ascii' ? null : charset,
      size,
      cid: cid !== null && showsPicture(html, cid) ? cid : null,
      blob: blobId === null ? null : { accountId, id: blobId },
    }),
  );
}

/** The whole message, as it is stored. */
export function asAttachment(accountId: string, { blobId, size, subject }: Email): Attachment {
  const name = (subject ?? '')
    .replace(/[\p{Cc}\p{Bidi_Control}/\\:*?"<>|\s]+/gu, ' ')
    .trim()
    .slice(0, 100)
    .toWellFormed();
  const blob = { accountId, id: blobId };
  return { key: 'original', name: `${name || t.message}.eml`, type: 'message/rfc822', size, cid: null, blob };
}

/** RFC 6068. Fields that the composer does not show are ignored. */
export function parseMailto(url: string) {
  const query = url.replace(/^mailto:/i, 'to=').replace('?', '&');
  const fields = [...new URLSearchParams(query.replaceAll('+', '%2B'))];
  const values = (name: string) => fields.filter(([key]) => key.toLowerCase() === name).map(([, value]) => value);
  const list = (name: string) => parseAddresses(values(name).join(';')).slice(0, composeLimits.recipients);
  const [subject = ''] = values('subject');
  return { to: list('to'), cc: list('cc'), bcc: list('bcc'), subject, body: values('body').join('\n') };
}
