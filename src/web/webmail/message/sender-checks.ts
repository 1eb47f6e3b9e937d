/** Finds the signs that a message is not from the author that it names. */
import type { Email, EmailAddress } from '../client/types.ts';

export interface Header {
  readonly name: string;
  readonly value: string;
}

/**
 * Our hub's result is the third field of a delivered message, above its Received field, and starts with DMARC
 * (mail/transit/trace-header.ts). Anything later is the sender's own text. A pass is never shown, because a message
 * that was uploaded can imitate these fields.
 */
export function hasFailedDmarc(headers: readonly Header[]): boolean {
  const isOurs = ['Return-Path', 'Delivered-To', 'Authentication-Results'].every(
    (name, index) => headers[index]?.name === name,
  );
  return isOurs && /^[^;]*;\s*dmarc=fail\b/.test(headers[2]?.value ?? '');
}

export function differingSender({ from, sender }: Pick<Email, 'from' | 'sender'>): EmailAddress | undefined {
  const author = from?.[0]?.email.toLowerCase();
  return sender?.find(({ email }) => email.toLowerCase() !== author);
}
