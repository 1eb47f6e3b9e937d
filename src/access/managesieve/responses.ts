/** Formats ManageSieve responses (RFC 5804 1.3, 1.7, 4). */
import { sieveLimits } from '../../mail/sieve/limits.ts';
import { sieveExtensions } from '../../mail/sieve/signatures.ts';
import type { LoginOffer, LoginResponses, Refusal } from '../front/login-greeting.ts';
import { manageSieveLimits } from '../limits.ts';

/** Uses a quoted string wherever that is allowed, because Roundcube accepts a script name in no other form. */
export function string(text: string): string {
  const escaped = text.replace(/["\\]/g, '\\$&');
  const isQuotable = !/[\0\r\n]/.test(text) && Buffer.byteLength(escaped) <= manageSieveLimits.quotedBytes;
  return isQuotable ? `"${escaped}"` : literal(text);
}

export function literal(text: string): string {
  return `{${Buffer.byteLength(text)}}\r\n${text}`;
}

export function response(status: 'OK' | 'NO' | 'BYE', text: string, code?: string): string {
  return `${status} ${code === undefined ? '' : `(${code}) `}${string(text)}\r\n`;
}

/** The response to NOOP, before and after a login (RFC 5804 2.13). */
export function noop(tag: Buffer | number | undefined): string {
  return response('OK', 'Done', tag === undefined ? undefined : `TAG ${string(tag.toString())}`);
}

/** `state` is the login offer before a login, and the owner of the scripts after it. */
export function capabilities(state: LoginOffer | { readonly owner: string }): string {
  const pairs = [
    ['IMPLEMENTATION', 'Holdfast'],
    ['SIEVE', sieveExtensions.join(' ')],
    ['NOTIFY', 'mailto'],
    ['MAXREDIRECTS', `${sieveLimits.redirects}`],
    ...('owner' in state ? [['OWNER', state.owner]] : [['SASL', state.mechanisms.join(' ')]]),
    ...('startTls' in state && state.startTls ? [['STARTTLS']] : []),
    ['VERSION', '1.0'],
  ];
  return pairs.map((pair) => `${pair.map(string).join(' ')}\r\n`).join('') + response('OK', 'Holdfast ready');
}

const codes: Partial<Record<Refusal, string>> = { needsTls: 'ENCRYPT-NEEDED', temporary: 'TRYLATER' };

export const manageSieveResponses: LoginResponses = {
  ok: (_tag, text) => response('OK', text),
  refusal: (_tag, why, text) => response('NO', text, codes[why]),
  challenge: (base64) => `${string(base64)}\r\n`,
  farewell: (reason) => response('BYE', reason),
};
