/**
 * Messages and their parts as blobs. A message's blob id is its email id with B for M. A part's is the blob id of the
 * message or upload that contains it, an underscore, and its part id.
 */
import type { Pieces } from '../../base/pieces.ts';
import { partBytes } from '../../mail/message/part-bytes.ts';
import type { Account } from '../../mailbox/account/account.ts';
import { openEmails } from '../../mailbox/account/emails.ts';
import type { Email } from '../../store/emails/emails.ts';
import { BODY_PIECE_BYTES } from '../../store/limits.ts';
import type { AccountContext } from '../core/method.ts';
import { MAX_BLOB_DEPTH } from './limits.ts';

export function blobIdOf(emailId: string): string {
  return `B${emailId.slice(1)}`;
}

export async function openEmailBlob(context: AccountContext, blobId: string): Promise<Pieces | undefined> {
  const { account, mailbox } = context;
  const [outerId = '', ...partIds] = blobId.split('_');
  if (partIds.length > MAX_BLOB_DEPTH || !partIds.every((partId) => /^[1-9]\d*$/.test(partId))) return undefined;
  const path = partIds.map(Number);
  if (!outerId.startsWith('B')) {
    const upload = path.length === 0 ? undefined : await context.openBlob(outerId);
    return upload && (await partBytes(upload, path, account.slice.step));
  }
  const email = (await openEmails(account, mailbox.id)).email(`M${outerId.slice(1)}`);
  if (email === undefined) return undefined;
  return await partBytes(storedBytes(account, email), path, account.slice.step, account.store.structure(email.bodyId));
}

/** Reads throw Problem('BodyDamaged' | 'BodyNotFound'). */
export function storedBytes({ store, slice }: Account, { bodyId, sizeBytes }: Email): Pieces {
  const read = async (start: number, length: number): Promise<Buffer> => {
    const end = Math.min(start + length, sizeBytes);
    if (sizeBytes > BODY_PIECE_BYTES) await slice.through(store.stored.checkBody(bodyId, { start, end }));
    return store.body(bodyId, start, end);
  };
  return { sizeBytes, read };
}
