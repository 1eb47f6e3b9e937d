/** The authorities that Node knows, and those that were installed on the machine. They are read once. */
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls';

let context: SecureContext | undefined;

export function trustedAuthorities(): SecureContext {
  context ??= createSecureContext({ ca: knownAuthorities() });
  return context;
}

/** PEM. */
export function knownAuthorities(): string[] {
  return [...new Set([...getCACertificates(), ...getCACertificates('system')])];
}
