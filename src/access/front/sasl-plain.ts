/** SASL PLAIN (RFC 4616): one message, `authzid NUL authcid NUL password`, in base64. */
import { isUtf8 } from 'node:buffer';

export interface PlainCredentials {
  /** The user that the client wants to act as, or '' for itself. */
  readonly authorizationId: string;
  readonly user: string;
  readonly password: string;
}

const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/** `fault` is the error text for the client. */
export function decodeSasl(base64: string): { readonly message: string } | { readonly fault: string } {
  if (!BASE64.test(base64)) return { fault: 'Not base64' };
  const bytes = Buffer.from(base64, 'base64');
  return isUtf8(bytes) ? { message: bytes.toString() } : { fault: 'Text is not valid in its charset' };
}

/** Undefined for anything that is not exactly such a message. */
export function parsePlain(message: string): PlainCredentials | undefined {
  const parts = message.split('\0', 4);
  const [authorizationId, user, password] = parts;
  if (parts.length !== 3 || authorizationId === undefined || !user || !password) return undefined;
  return { authorizationId, user, password };
}
