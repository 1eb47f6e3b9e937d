/**
 * The administrators who log in by name and password. They are stored in the register, so they can log in at every
 * host, even while no copy serves. The cluster's token is not an administrator, and keeps working after any removal.
 * Changes are serialised: if two administrators remove each other at once, the second is refused.
 *
 * Domain administrators are stored in a separate field, so that code which ignores their binding does not see them.
 */

import { MAX_ADMINISTRATORS, MAX_DOMAIN_ADMINISTRATORS, MAX_SECURITY_KEYS } from '../../limits.ts';
import type { AdministratorRecord, SecurityKey } from '../document-records.ts';
import { member, type RegisterDocument } from '../register-document.ts';
import { customersWith } from './customers.ts';

type Changed = RegisterDocument | undefined;

type ByName = NonNullable<RegisterDocument['administrators']>;

/** All administrators, including those who are bound to domains. */
export function administratorsOf(document: Pick<RegisterDocument, 'administrators' | 'domainAdministrators'>): ByName {
  return { ...document.administrators, ...document.domainAdministrators };
}

/** Finds a name case-insensitively, and returns it in its original spelling. */
export function administratorCalled(document: RegisterDocument, name: string): string | undefined {
  return Object.keys(administratorsOf(document)).find((each) => keyOf(each) === keyOf(name));
}

export function keyOf(name: string): string {
  return name.normalize('NFKC').toLowerCase();
}

/** Undefined if the name is taken, or the limit of administrators is reached. */
export function addAdministrator(document: RegisterDocument, name: string, record: AdministratorRecord): Changed {
  if (administratorCalled(document, name) !== undefined) return undefined;
  return withAdministrators(document, { ...administratorsOf(document), [name]: record });
}

/** Keeps values that are not given. Undefined if the name is unknown, or the limit for the new kind is reached. */
export function changeAdministrator(
  document: RegisterDocument,
  name: string,
  change: Partial<AdministratorRecord>,
): Changed {
  const administrators = administratorsOf(document);
  const before = member(administrators, name);
  return before && withAdministrators(document, { ...administrators, [name]: { ...before, ...change } });
}

export function removeAdministrator(document: RegisterDocument, name: string): Changed {
  const { [name]: removed, ...others } = administratorsOf(document);
  return removed && withAdministrators(document, others);
}

/** Whether `name` is the last administrator with all rights, without whom only the token is left. */
export function isLastWithAll({ administrators = {} }: RegisterDocument, name: string): boolean {
  const holders = Object.keys(administrators).filter((each) => administrators[each]?.role === 'all');
  return holders.length === 1 && holders[0] === name;
}

/** Undefined if the administrator was removed, has other credentials by now, or has too many keys. */
export function addSecurityKey(
  document: RegisterDocument,
  { name, credential, key }: { readonly name: string; readonly credential: string; readonly key: SecurityKey },
): Changed {
  const before = member(administratorsOf(document), name);
  const { keys = [] } = before ?? {};
  if (before?.credential !== credential || keys.length >= MAX_SECURITY_KEYS) return undefined;
  if (keys.some(({ id }) => id === key.id)) return undefined;
  return changeAdministrator(document, name, { keys: [...keys, key] });
}

/** Undefined if there are too many. */
function withAdministrators(before: RegisterDocument, all: ByName): Changed {
  const { domainAdministrators: _, ...document } = before;
  const free = Object.entries(all).filter(([, { domains }]) => domains === undefined);
  const bound = Object.entries(all).filter(([, { domains }]) => domains !== undefined);
  if (free.length > MAX_ADMINISTRATORS || bound.length > MAX_DOMAIN_ADMINISTRATORS) return undefined;
  return {
    ...document,
    version: document.version + 1,
    administrators: Object.fromEntries(free),
    ...(bound.length > 0 && { domainAdministrators: Object.fromEntries(bound) }),
    ...customersWith(before, Object.fromEntries(bound)),
  };
}
