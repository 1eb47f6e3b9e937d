/** Loads the headers and body of a stored or an attached message. */
import { call } from '../client/jmap.ts';
import { JmapError } from '../client/responses.ts';
import type { BodyPart, Email, GetResponse } from '../client/types.ts';
import { messageLimits } from './limits.ts';
import type { Header } from './sender-checks.ts';

export type Source = { readonly accountId: string } & ({ readonly emailId: string } | { readonly blobId: string });

const ADDRESSES = ['from', 'sender', 'replyTo', 'to', 'cc', 'bcc'] as const;
const PROPERTIES = [...ADDRESSES, 'subject', 'sentAt', 'blobId', 'size', 'bodyValues'] as const;

type Part = BodyPart & { readonly 'header:Content-Type': string | null };

export interface Content extends Pick<Email, (typeof PROPERTIES)[number]> {
  readonly accountId: string;
  /** Absent for an attached message, whose sender has written all of them. */
  readonly headers?: readonly Header[];
  /** HTML where the message has it, otherwise plain text. */
  readonly htmlBody: readonly Part[];
  readonly attachments: readonly Part[];
}

export async function loadContent(source: Source, isLong: boolean, signal: AbortSignal): Promise<Content> {
  const { accountId } = source;
  const common = {
    accountId,
    properties: [...PROPERTIES, 'htmlBody', 'attachments', ...('emailId' in source ? ['headers'] : [])],
    bodyProperties: [
      'partId',
      'blobId',
      'size',
      'name',
      'type',
      'charset',
      'disposition',
      'cid',
      'header:Content-Type',
    ],
    fetchHTMLBodyValues: true,
    maxBodyValueBytes: isLong ? messageLimits.longBodyBytes : messageLimits.bodyBytes,
  };
  if ('emailId' in source) {
    const { list } = await call<GetResponse<Content>>('Email/get', { ...common, ids: [source.emailId] }, { signal });
    if (!list[0]) throw new JmapError({ type: 'notFound' });
    return { ...list[0], accountId };
  }
  type Parsed = { readonly parsed: Record<string, Content> | null };
  const { parsed } = await call<Parsed>('Email/parse', { ...common, blobIds: [source.blobId] }, { signal });
  const content = parsed?.[source.blobId];
  if (!content) throw new JmapError({ type: 'notParsable' });
  return { ...content, ...source };
}

export function isTruncated({ bodyValues }: Content): boolean {
  return Object.values(bodyValues).some((value) => value.isTruncated);
}

/** Every part that is not shown as text. A picture between two texts is in `htmlBody`, and maybe in both lists. */
export function filesOf({ htmlBody, bodyValues, attachments }: Content): BodyPart[] {
  const others = htmlBody.filter(({ partId }, index) => index >= messageLimits.bodyParts || !bodyValues[partId ?? '']);
  return [...new Map([...others, ...attachments].map((part) => [part.partId, part])).values()];
}
