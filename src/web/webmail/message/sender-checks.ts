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

/**
 * The user who logged in to send a message, given its Received fields. Only the first is our hub's
 * (transport/reception/trace.ts).
 */
export function loginOf(received: readonly string[]): string | undefined {
  return /^\s*from \S* \(\[[^\]]*\], logged in as ([^()\n]*)\)/.exec(received[0] ?? '')?.[1]?.toLowerCase();
}

export function differingSender({ from, sender }: Pick<Email, 'from' | 'sender'>): EmailAddress | undefined {
  const author = from?.[0]?.email.toLowerCase();
  return sender?.find(({ email }) => email.toLowerCase() !== author);
}

/**
 * The author's address, if it can be put on the allow list. Undefined if it may be forged, for an attached message,
 * whose header nobody has checked, and for one such as *@example.org, which the list would read as a whole domain.
 */
export function listableAuthor({ from, headers }: Pick<Email, 'from'> & { readonly headers?: readonly Header[] }) {
  const address = from?.length === 1 ? from[0]!.email.toLowerCase() : '';
  const isPlain = /^[\p{L}\p{N}_][\p{L}\p{N}_.+=-]*@[\p{L}\p{N}-]+(\.[\p{L}\p{N}-]+)+$/u.test(address);
  return isPlain && headers !== undefined && dmarcWarning(headers) === undefined ? address : undefined;
}

/** The lists have an international domain in Unicode, and a header may have it in Punycode. */
export function isListed(address: string, entries: readonly string[]): boolean {
  const ascii = (text: string) =>
    text.replace(/@(.*)/, (_, domain) => `@${URL.parse(`https://${domain}`)?.hostname ?? domain}`);
  return entries.map(ascii).includes(ascii(address));
}
