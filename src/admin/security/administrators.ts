/** Administrators as commands show and name them: Exchange's words outside, the register's inside. */
import { z } from 'zod';
import { isProblem, Problem } from '../../base/problem.ts';
import {
  type AdministratorRecord,
  type AdministratorRole,
  administratorCalled,
  isLastWithAll,
} from '../../cluster/register/administrators.ts';
import { isPossibleName } from '../../cluster/register/possible-name.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { Column, Permission, Row } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { adminLimits } from '../limits.ts';
import { isoTime, quoted } from '../objects.ts';
import { name, password } from '../schemas.ts';

/** As Exchange's -Role has them. */
export const exchangeRoles = ['ServerAdmin', 'RecipientAdmin', 'ViewOnlyAdmin'] as const;
type ExchangeRole = (typeof exchangeRoles)[number];

export const roleNamed: Readonly<Record<ExchangeRole, AdministratorRole>> = {
  ServerAdmin: 'all',
  RecipientAdmin: 'people',
  ViewOnlyAdmin: 'view',
};

/** What a role may call: the *Permission* of commands. */
export const permissionOf: Readonly<Record<AdministratorRole, Permission>> = {
  all: 'Server Administrator',
  people: 'Recipient Administrator',
  view: 'View-Only Administrator',
};

export const administratorIdentity = name('The login name.').refine(isPossibleName, 'it cannot be a name');

export const administratorRole = z
  .enum(exchangeRoles)
  .describe(
    'ServerAdmin: all commands. RecipientAdmin: mailbox, group and read-only commands. ViewOnlyAdmin: read-only commands.',
  );

export const administratorPassword = password
  .min(
    adminLimits.administratorPasswordCharacters,
    `at least ${adminLimits.administratorPasswordCharacters} characters`,
  )
  .describe(`At least ${adminLimits.administratorPasswordCharacters} characters.`);

export const administratorColumns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'The login name.' },
  { name: 'Role', type: 'text', description: 'ServerAdmin, RecipientAdmin or ViewOnlyAdmin.' },
  { name: 'SecurityKeys', type: 'list', description: 'The names of the keys used as a second factor.' },
  { name: 'LastKeyAdded', type: 'time', description: 'Empty without a key.' },
];

export function administratorRow(identity: string, { role, keys = [] }: AdministratorRecord): Row {
  const lastMs = keys.length === 0 ? null : Math.max(...keys.map(({ addedMs }) => addedMs));
  return {
    Identity: identity,
    Role: exchangeRoles.find((each) => roleNamed[each] === role) ?? role,
    SecurityKeys: keys.map(({ title, site }) => `${title} (${site})`),
    LastKeyAdded: isoTime(lastMs),
  };
}

/** Problem('AdministratorNotFound') */
export function findAdministrator(
  document: RegisterDocument,
  wanted: string,
): { readonly identity: string; readonly record: AdministratorRecord } {
  const identity = administratorCalled(document, wanted);
  const record = identity === undefined ? undefined : document.administrators?.[identity];
  if (identity !== undefined && record !== undefined) return { identity, record };
  const state = `there is no administrator ${quoted(wanted)}`;
  throw new Problem(
    'AdministratorNotFound',
    `Cannot find the administrator: ${state}. Get-ExchangeAdministrator lists all.`,
  );
}

/**
 * Changes the register where `change` does not refuse by a Problem. That is thrown here, and not within the change:
 * what the register calls must not fail.
 */
export async function changeAdministrators(
  context: Pick<AdminContext, 'changeRegister'>,
  change: (document: RegisterDocument) => RegisterDocument | undefined,
): Promise<boolean> {
  let refusal: Problem | undefined;
  const isChanged = await context.changeRegister((document) => {
    refusal = undefined;
    try {
      return change(document);
    } catch (error) {
      if (!isProblem(error)) throw error;
      refusal = error;
      return undefined;
    }
  });
  if (refusal !== undefined) throw refusal;
  return isChanged;
}

/** Problem('LastAdministrator'): an accident is refused, an order with -Force is not. */
export function refuseLast(document: RegisterDocument, identity: string, isForced: boolean): void {
  if (isForced || !isLastWithAll(document, identity)) return;
  throw new Problem(
    'LastAdministrator',
    `Cannot revoke the rights of ${quoted(identity)}: nobody else has the role ServerAdmin. Give it to somebody first, or use -Force; then the token in admin/token is the only way to change anything.`,
  );
}
