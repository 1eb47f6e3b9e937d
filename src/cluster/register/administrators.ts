/**
 * Administrators who log in by name and password, in the register: so they can log in while no copy serves, and at
 * every host. The token of the cluster is no administrator, and goes on working whoever is removed here.
 *
 * Changes are functions of the document, as all others. Two people who remove each other at the same moment are one
 * after the other here, and the second one is refused.
 */
import { MAX_ADMINISTRATORS, MAX_SECURITY_KEYS } from '../limits.ts';
import { member, type RegisterDocument } from './register-document.ts';

/** `all`: whatever there is a command for. `people`: mailboxes and groups. */
export type AdministratorRole = 'all' | 'people' | 'view';

/** A passkey, or a key that is plugged in. */
export interface SecurityKey {
  /** Base64url, as the browser tells it. */
  readonly id: string;
  /** COSE, as base64url. */
  readonly publicKey: string;
  /** The name for which the browser made it: the console's host, or a domain above it. */
  readonly site: string;
  /** What its owner calls it. */
  readonly title: string;
  /** Milliseconds since 1970, for people. */
  readonly addedMs: number;
}

export interface AdministratorRecord {
  readonly role: AdministratorRole;
  /** PHC form, as of a mailbox. */
  readonly credential: string;
  /** That of the owner's hand when he set this password himself: its hash. It goes on; all others end. */
  readonly keptSession?: string | undefined;
  /** Absent: the password is enough. */
  readonly keys?: readonly SecurityKey[];
}

type Changed = RegisterDocument | undefined;

/** The name as it was given first, whatever its letters' case is now. */
export function administratorCalled(document: RegisterDocument, name: string): string | undefined {
  return Object.keys(document.administrators ?? {}).find((each) => keyOf(each) === keyOf(name));
}

export function keyOf(name: string): string {
  return name.normalize('NFKC').toLowerCase();
}

/** undefined: there is one of this name, or there are as many as the register takes. */
export function addAdministrator(document: RegisterDocument, name: string, record: AdministratorRecord): Changed {
  const { administrators = {} } = document;
  const isFull = Object.keys(administrators).length >= MAX_ADMINISTRATORS;
  if (isFull || administratorCalled(document, name) !== undefined) return undefined;
  return withAdministrators(document, { ...administrators, [name]: record });
}

/** What is not given stays. undefined: there is none of this name. */
export function changeAdministrator(
  document: RegisterDocument,
  name: string,
  change: Partial<AdministratorRecord>,
): Changed {
  const { administrators = {} } = document;
  const before = member(administrators, name);
  return before && withAdministrators(document, { ...administrators, [name]: { ...before, ...change } });
}

export function removeAdministrator(document: RegisterDocument, name: string): Changed {
  const { [name]: removed, ...others } = document.administrators ?? {};
  return removed && withAdministrators(document, others);
}

/** Whether nobody but `name` may do everything: without him only the token is left. */
export function isLastWithAll({ administrators = {} }: RegisterDocument, name: string): boolean {
  const holders = Object.keys(administrators).filter((each) => administrators[each]?.role === 'all');
  return holders.length === 1 && holders[0] === name;
}

/** undefined: he is gone, has other credentials by now, or has too many keys. */
export function addSecurityKey(
  document: RegisterDocument,
  { name, credential, key }: { readonly name: string; readonly credential: string; readonly key: SecurityKey },
): Changed {
  const before = member(document.administrators ?? {}, name);
  const { keys = [] } = before ?? {};
  if (before?.credential !== credential || keys.length >= MAX_SECURITY_KEYS) return undefined;
  if (keys.some(({ id }) => id === key.id)) return undefined;
  return changeAdministrator(document, name, { keys: [...keys, key] });
}

function withAdministrators(
  document: RegisterDocument,
  administrators: NonNullable<RegisterDocument['administrators']>,
): RegisterDocument {
  return { ...document, version: document.version + 1, administrators };
}
