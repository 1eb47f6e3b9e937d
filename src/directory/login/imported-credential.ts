/**
 * How a hash from another server is stored until its first login: `$imported$SALT$HASH`.
 *
 * SALT is chosen at the import, and the Argon2id hash that replaces it uses the same one. A session that began with
 * either form therefore recognises the other as the same password and stays open. Front ends that rehash at the same
 * time also compute the same result. A new password has a new salt.
 */
import type { Random } from '../../base/random.ts';
import { parseImportedHash } from '../../mail/passwords/imported-hash.ts';

const IMPORTED = /^\$imported\$([A-Za-z0-9+/]{22})\$(\S+)$/;

export function importedCredential(hash: string, random: Random): string {
  return `$imported$${random.bytes(16).toString('base64').replaceAll('=', '')}$${hash}`;
}

/** Undefined for a credential that is not imported. */
export function splitImported(credential: string | null): { salt: string; hash: string } | undefined {
  const [, salt, hash] = IMPORTED.exec(credential ?? '') ?? [];
  return salt === undefined || hash === undefined ? undefined : { salt, hash };
}

export function importedSchemeOf(credential: string | null): string | undefined {
  const imported = splitImported(credential);
  const hash = imported && parseImportedHash(imported.hash);
  return hash?.kind === 'unusable' ? 'unusable' : hash?.scheme;
}

export function isRehashOf(imported: string | null, phc: string | null): boolean {
  const salt = splitImported(imported)?.salt;
  return salt !== undefined && phc?.startsWith('$argon2id$') === true && phc.split('$')[4] === salt;
}

/** It works in both directions, because a failover with a loss can undo a rehash. */
export function isSamePassword(one: string | null, other: string | null): boolean {
  return one === other || isRehashOf(one, other) || isRehashOf(other, one);
}
