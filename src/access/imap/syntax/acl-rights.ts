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

/** `anyone`, a user or group by its address, or an entry of the folder by `identifiersOf`. */
export async function granteeOf(session: SessionContext, folder: Folder, identifier: string): Promise<Grantee> {
  const grantee = await named(session, folder, identifier);
  if (grantee === undefined || !session.account.mayGrantTo(folder, grantee))
    throw new CommandRefused('CANNOT', 'No such identifier');
  return grantee;
}

async function named({ account, remote }: SessionContext, folder: Folder, identifier: string) {
  if (identifier === 'anyone') return EVERYONE;
  // Negative rights are optional (RFC 4314 2), and are not supported.
  if (identifier.startsWith('-')) return undefined;
  if (identifier.startsWith(BY_GUID))
    return account.grants(folder).find(({ guid }) => identifier.startsWith(guid, BY_GUID.length));
  return account.findGrantee(identifier) ?? (await remote.identify(identifier));
}

/**
 * The identifier of each grantee, by GUID. A stored address is shown only while the grantee has it: a client that saves
 * the list again would otherwise grant the rights to its next owner.
 */
export async function identifiersOf({ account, remote }: SessionContext, grantees: readonly Grantee[]) {
  const isHere = ({ guid, address }: Grantee): boolean => account.findGrantee(address)?.guid === guid;
  const known = new Map(grantees.filter(isHere).map(({ guid, address }) => [guid, address]));
  known.set(EVERYONE.guid, 'anyone');
  const others = grantees.flatMap(({ guid, address }) => (known.has(guid) ? [] : { guid, address }));
  for (const { guid, address } of await remote.find(others)) known.set(guid, address);
  return (guid: string): string => known.get(guid) ?? `${BY_GUID}${guid}`;
}
