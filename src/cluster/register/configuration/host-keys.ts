/**
 * Pins each host's key in the register. A certificate alone is not enough, since a thief of the authority's key could
 * issue any name. So a host announces its key once, and only an administrator's command replaces it.
 */
import { next } from '../failover/changes.ts';
import { isEvicted, member, type RegisterDocument } from '../register-document.ts';
import { placeNode } from './configuration-changes.ts';

type Changed = RegisterDocument | undefined;

/**
 * The SHA-256 of the host's public key, in hex. Undefined until it is announced: any certificate of its name counts.
 */
export function keyOfHost(document: RegisterDocument, host: string): string | undefined {
  return member(document.places ?? {}, host)?.key ?? member(document.keys ?? {}, host);
}

/** Replaces the host's key. */
export function setKey(document: RegisterDocument, host: string, key: string): Changed {
  if (keyOfHost(document, host) === key) return undefined;
  const place = member(document.places ?? {}, host);
  if (place !== undefined) return placeNode(document, host, { ...place, key });
  return { ...next(document), keys: { ...document.keys, [host]: key } };
}

/** Undefined if a key is already known: the first announcement counts. */
export function announceKey(document: RegisterDocument, host: string, key: string): Changed {
  if (isEvicted(document, host) || keyOfHost(document, host) !== undefined) return undefined;
  return setKey(document, host, key);
}
