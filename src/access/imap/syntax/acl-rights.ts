/**
 * Parses and prints the rights and identifiers of RFC 4314. The two obsolete rights of RFC 2086 are expanded on input
 * (c is k and x, d is t and e), and are printed in addition to their parts (section 2.1.1).
 */
import type { Folder } from '../../../store/mail-types.ts';
import { ALL_RIGHTS, EVERYONE, type Grantee } from '../../../store/mailbox-state.ts';
import { CommandRefused } from '../errors.ts';
import type { SessionContext } from '../session-context.ts';
import { ImapSyntaxError } from '../wire/token.ts';

const OLD_RIGHTS: ReadonlyMap<string, string> = new Map([
  ['c', 'kx'],
  ['d', 'te'],
]);

export interface RightsChange {
  readonly operation: 'replace' | 'add' | 'remove';
  readonly rights: string;
}

export function parseRights(text: string): RightsChange {
  const operation = text.startsWith('+') ? 'add' : text.startsWith('-') ? 'remove' : 'replace';
  const letters = operation === 'replace' ? text : text.slice(1);
  const rights = letters
    .split('')
    .map((letter) => OLD_RIGHTS.get(letter) ?? letter)
    .join('');
  if (rights.split('').some((right) => !ALL_RIGHTS.includes(right))) throw new ImapSyntaxError('Unknown right');
  return { operation, rights };
}

export function changedRights(before: string, { operation, rights }: RightsChange): string {
  if (operation === 'replace') return rights;
  if (operation === 'add') return before + rights;
  return before
    .split('')
    .filter((right) => !rights.includes(right))
    .join('');
}

export function printRights(rights: string): string {
  const old = [...OLD_RIGHTS].filter(([, parts]) => parts.split('').some((part) => rights.includes(part)));
  const text = rights + old.map(([letter]) => letter).join('');
  return text === '' ? '""' : text;
}

const BY_GUID = 'inactive:';

/** `anyone`, a user or group of this storage group by its address, or an entry of the folder by `identifierOf`. */
export function granteeOf(session: SessionContext, folder: Folder, identifier: string): Grantee {
  const { account } = session;
  if (identifier === 'anyone') return EVERYONE;
  const grantee = identifier.startsWith(BY_GUID)
    ? account.grants(folder).find(({ guid }) => identifier.startsWith(guid, BY_GUID.length))
    : account.findGrantee(identifier);
  // Negative rights are optional (RFC 4314 2), and are not supported.
  if (grantee === undefined || identifier.startsWith('-') || !account.mayGrantTo(folder, grantee))
    throw new CommandRefused('CANNOT', 'No such identifier');
  return grantee;
}

/** A stored address is not shown bare: a client that saves the list again would grant the rights to its next owner. */
export function identifierOf(session: SessionContext, { guid, address }: Grantee): string {
  if (guid === EVERYONE.guid) return 'anyone';
  return session.account.findGrantee(address)?.guid === guid ? address : `${BY_GUID}${guid}`;
}
