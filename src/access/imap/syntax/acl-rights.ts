/**
 * Parses and prints the rights and identifiers of RFC 4314. The two obsolete rights of RFC 2086 are expanded on input
 * (c is k and x, d is t and e), and are printed in addition to their parts (section 2.1.1).
 */
import { canonicalAddress } from '../../../mail/address.ts';
import type { Folder } from '../../../store/mail-types.ts';
import { ALL_RIGHTS, ANYONE, type InactiveRights } from '../../../store/mailbox-state.ts';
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

/** `anyone`, or a mailbox of this storage group by its address. */
export function granteeOf(session: SessionContext, folder: Folder, identifier: string): number {
  if (identifier === 'anyone') return ANYONE;
  // Negative rights are optional (RFC 4314 2), and are not supported.
  const id = identifier.startsWith('-') ? undefined : session.account.granteeId(folder, identifier);
  if (id === undefined) throw new CommandRefused('CANNOT', 'No such identifier');
  return id;
}

export function identifierOf(session: SessionContext, granteeId: number): string | undefined {
  return granteeId === ANYONE ? 'anyone' : session.store.mailboxById(granteeId)?.address;
}

const INACTIVE = 'inactive:';

/** Not the bare address: a client that saves the list again would grant the rights to that address's next owner. */
export function inactiveIdentifier({ guid, address, isRemoved }: InactiveRights): string {
  return isRemoved || address === '' ? `${INACTIVE}${guid}` : `${INACTIVE}${guid}:${address}`;
}

/** The entries that are not in effect and have this identifier or, if no mailbox here has it, this address. */
export function inactiveNamed(session: SessionContext, folder: Folder, identifier: string): readonly InactiveRights[] {
  const isGuid = identifier.startsWith(INACTIVE);
  if (!isGuid && session.account.granteeId(folder, identifier) !== undefined) return [];
  const entries = session.store.settings.inactiveRights(folder.id);
  if (isGuid) return entries.filter(({ guid }) => identifier.startsWith(guid, INACTIVE.length));
  return entries.filter(({ address }) => address !== '' && canonicalAddress(address) === canonicalAddress(identifier));
}
