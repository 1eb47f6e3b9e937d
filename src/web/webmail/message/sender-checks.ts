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
export function dmarcWarning(headers: readonly Header[]): 'failed' | 'incomplete' | undefined {
  const isOurs = ['Return-Path', 'Delivered-To', 'Authentication-Results'].every(
    (name, index) => headers[index]?.name === name,
  );
  const result = /^[^;]*;\s*dmarc=(\w+)/.exec(headers[2]?.value ?? '')?.[1];
  if (!isOurs || result === 'pass' || result === 'none') return undefined;
  // A forger can prevent a result: with a second From field, an oversized header, or a slow DNS server.
  return result === 'fail' ? 'failed' : 'incomplete';
}

export function differingSender({ from, sender }: Pick<Email, 'from' | 'sender'>): EmailAddress | undefined {
  const author = from?.[0]?.email.toLowerCase();
  return sender?.find(({ email }) => email.toLowerCase() !== author);
}
