/** Builds the draft that a composer opens with. */
import { formatDateTime } from '../../parts/texts/catalogue.ts';
import { t } from '../../parts/texts/compose.ts';
import { call, ownAccountId } from '../client/jmap.ts';
import { JmapError } from '../client/responses.ts';
import type { Email, GetResponse } from '../client/types.ts';
import type { ComposeRequest } from '../contracts.ts';
import { formatAddress } from './draft/addresses.ts';
import { type Body, type Draft, emptyDraft } from './draft/draft.ts';
import { DraftError, type DraftState } from './draft/draft-sync.ts';
import { QUOTE_STYLE, textToHtml } from './draft/plain-text.ts';
import {
  attachmentsOf,
  chooseIdentity,
  parseMailto,
  prefixSubject,
  referencesFor,
  replyRecipients,
  withoutTruncatedText,
} from './draft/replies.ts';
import { cleanBody, replaceSignature } from './editor/editor-html.ts';
import { identities, loadIdentities, preferredFormat } from './identities.ts';

export async function firstState(request: ComposeRequest): Promise<DraftState> {
  const accountId = ('accountId' in request && request.accountId) || ownAccountId();
  const isReply = request.mode === 'reply' || request.mode === 'replyAll';
  const loading = 'emailId' in request ? loadEmail(accountId, request.emailId, isReply) : Promise.resolve(undefined);
  const [email] = await Promise.all([loading, loadIdentities(accountId)]);
  const from = chooseIdentity(identities.value, accountId, email);
  if (from === undefined) throw new DraftError(t.noIdentity);
  const state = { draft: emptyDraft(from), uniqueId: crypto.randomUUID(), isDirty: false, obsolete: [] };
  if (request.mode === 'draft') return reopened(state, accountId, email!);
  const draft = { ...state.draft, ...contentFor(request, state.draft, email!) };
  return { ...state, draft: { ...draft, ...replaceSignature(draft, undefined, from) } };
}

async function loadEmail(accountId: string, id: string, isReply: boolean): Promise<Email> {
  const { list } = await call<GetResponse<Email>>('Email/get', { accountId, ids: [id], fetchHTMLBodyValues: true });
  if (list[0] === undefined) throw new JmapError({ type: 'notFound' });
  const email = withoutTruncatedText(list[0], isReply);
  if (email === undefined) throw new DraftError(t.textTooLong);
  return email;
}

function contentFor(request: ComposeRequest, empty: Draft, email: Email): Partial<Draft> {
  if (request.mode === 'new') return inPreferredFormat(textToHtml(''));
  if (request.mode === 'mailto') {
    const { bcc, body, ...fields } = parseMailto(request.url);
    return { ...fields, bcc: [...bcc, ...empty.bcc], ...inPreferredFormat(textToHtml(body)) };
  }
  const { accountId, mode } = request;
  const isForward = mode === 'forward';
  const keyword = isForward ? '$forwarded' : '$answered';
  const body = inPreferredFormat(quote(email, isForward));
  const attachments = attachmentsOf(accountId, email, body.html).filter(({ cid }) => isForward || cid !== null);
  return {
    ...body,
    ...(!isForward && { ...replyRecipients(email, identities.value, mode === 'replyAll'), inReplyTo: email.messageId }),
    attachments,
    subject: prefixSubject(isForward ? 'Fwd' : 'Re', email.subject),
    references: referencesFor(email),
    // An undo must not remove the keyword of an earlier reply.
    original: email.keywords[keyword] ? undefined : { accountId, id: email.id, keyword },
  };
}

function inPreferredFormat(html: string): Body {
  return { ...cleanBody(html), ...(preferredFormat.get() === 'plainText' && { html: null }) };
}

function bodyOf({ htmlBody, bodyValues }: Email): Body {
  const parts = htmlBody.map(({ partId, type }) => ({ type, value: bodyValues[partId ?? '']?.value ?? '' }));
  if (parts.every(({ type }) => type !== 'text/html'))
    return { html: null, text: parts.map(({ value }) => value).join('\n') };
  return cleanBody(
    parts.map(({ type, value }) => (type === 'text/html' ? cleanBody(value).html : textToHtml(value))).join(''),
  );
}

function quote(email: Email, isForward: boolean): string {
  const [from = '', to, cc] = [email.from, email.to, email.cc].map((list) => list?.map(formatAddress).join(', '));
  const date = formatDateTime(email.sentAt ?? email.receivedAt);
  const fields = Object.entries({ [t.from]: from, [t.date]: date, [t.subject]: email.subject, [t.to]: to, [t.cc]: cc });
  const header = fields.map(([name, value]) => (value ? `${name}: ${value}\n` : '')).join('');
  const { html, text } = bodyOf(email);
  const content = (isForward ? textToHtml(header) : '') + (html ?? textToHtml(text.trimEnd()));
  const attribution = textToHtml(`\n\n${isForward ? t.forwarded : t.wrote(date, from)}`);
  return `${attribution}<blockquote type="cite" style="${QUOTE_STYLE}">${content}</blockquote>${textToHtml('')}`;
}

function reopened(state: DraftState, accountId: string, email: Email): DraftState {
  const { id, to, cc, bcc, replyTo, subject, inReplyTo, references, messageId, keywords } = email;
  const body = bodyOf(email);
  const draft = {
    ...state.draft,
    ...body,
    from: { ...state.draft.from, replyTo },
    to: to ?? [],
    cc: cc ?? [],
    bcc: bcc ?? [],
    subject: subject ?? '',
    inReplyTo,
    references,
    attachments: attachmentsOf(accountId, email, body.html),
  };
  // Other mail in Drafts, and a draft in a mailbox that the user cannot send from, serve as a template and are kept.
  if (!keywords['$draft'] || draft.from.accountId !== accountId) return { ...state, draft };
  const uniqueId = /^[\w-]{16,64}(?=@)/.exec(messageId?.[0] ?? '')?.[0] ?? state.uniqueId;
  return { ...state, draft, uniqueId, version: { accountId, id } };
}
