/** Recognises signed and encrypted mail by its parts. No signature is ever verified. */
import type { BodyPart } from '../client/types.ts';

type Part = Pick<BodyPart, 'name' | 'type'> & { readonly 'header:Content-Type'?: string | null };

export type Protection = 'signed' | 'unreadable' | 'smime' | 'pgp' | 'microsoft';

/** A signed document, such as contract.pdf.p7m, has the same type but is an ordinary attachment. */
export function isSmimeBody({ name, type }: Part): boolean {
  const hasUsualName = name?.toLowerCase() === 'smime.p7m';
  if (type === 'application/octet-stream') return hasUsualName;
  return /^application\/(x-)?pkcs7-mime$/.test(type) && (hasUsualName || name === null);
}

export function isSignature({ name, type }: Part): boolean {
  const hasUsualName = /^(smime\.p7s|(openpgp_)?signature\.asc|)$/i.test(name ?? '');
  return hasUsualName && /^application\/((x-)?pkcs7|pgp)-signature$/.test(type);
}

/** `parts` no longer has an S/MIME body that could be unwrapped. `text` is the start of the message's text. */
export function protectionOf(parts: readonly Part[], text: string): Protection | undefined {
  const smime = parts.find(isSmimeBody);
  if (smime)
    return /smime-type\s*=\s*"?(signed|compressed)/i.test(smime['header:Content-Type'] ?? '') ? 'unreadable' : 'smime';
  if (parts.some(({ type }) => type === 'application/pgp-encrypted')) return 'pgp';
  if (/^\s*-----BEGIN PGP MESSAGE-----/.test(text)) return 'pgp';
  if (parts.some(({ type }) => type === 'application/x-microsoft-rpmsg-message')) return 'microsoft';
  return parts.some(isSignature) || /^\s*-----BEGIN PGP SIGNED MESSAGE-----/.test(text) ? 'signed' : undefined;
}
