/** Shows and finds administrators, and maps Exchange's role names to those of the register. */

import { isProblem, Problem } from '../../base/problem.ts';
import { MAX_ADMINISTRATORS, MAX_DOMAIN_ADMINISTRATORS } from '../../cluster/limits.ts';
import {
  administratorCalled,
  administratorsOf,
  isLastWithAll,
} from '../../cluster/register/configuration/administrators.ts';
import { customersOf } from '../../cluster/register/configuration/customers.ts';
import type { AdministratorRecord, AdministratorRole } from '../../cluster/register/document-records.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { canonicalDomain } from '../../mail/address.ts';
import type { Column, Row } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { domainRefused, knownDomain } from '../domains/accepted-domains.ts';
import { checkCustomers } from '../domains/journal-domains.ts';
import { refuseQuarantineDomain } from '../hosting/quarantine-mailboxes.ts';
import { isoTime, quoted } from '../objects.ts';
import type { Permission } from '../permissions.ts';

/** The role names of Exchange's -Role. */
export const exchangeRoles = ['ServerAdmin', 'RecipientAdmin', 'ViewOnlyAdmin'] as const;
type ExchangeRole = (typeof exchangeRoles)[number];

export const roleNamed: Readonly<Record<ExchangeRole, AdministratorRole>> = {
  ServerAdmin: 'all',
  RecipientAdmin: 'people',
  ViewOnlyAdmin: 'view',
};

export const permissionOf: Readonly<Record<AdministratorRole, Permission>> = {
  all: 'Server Administrator',
  people: 'Recipient Administrator',
  view: 'View-Only Administrator',
};

/** The canonical domains, or undefined for `all`. Problem('DomainRefused') */
export async function boundDomains(
  context: AdminContext,
  given: readonly string[],
): Promise<readonly string[] | undefined> {
  if (given.length === 1 && given[0]?.toLowerCase() === 'all') return undefined;
  const document = await context.register();
  // This host's own list may still have a domain that was just removed.
  const { acceptedDomains = context.acceptedDomains } = document;
  const unknown = given.find((domain) => knownDomain({ acceptedDomains }, domain) === undefined);
  await refuseQuarantineDomain(context, given.map(canonicalDomain));
  // At worst the domains without a customer become one new customer, whose name no other can have.
  const unassigned = Object.fromEntries(given.map((domain) => [canonicalDomain(domain), '']));
  await checkCustomers(context, { ...unassigned, ...customersOf(document) });
  if (unknown === undefined) return [...new Set(given.map(canonicalDomain))];
  throw domainRefused(unknown, 'bind an administrator to', 'it is not accepted. Add-AcceptedDomain adds it');
}

/** The message for when the register cannot take another administrator of this kind. */
export function tooMany({ domains }: Pick<AdministratorRecord, 'domains'>): string {
  const state = domains === undefined ? `${MAX_ADMINISTRATORS}` : `${MAX_DOMAIN_ADMINISTRATORS} with domains`;
  return `there are ${state} already. Remove one with Remove-ExchangeAdministrator.`;
}

export const administratorColumns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'The login name.' },
  { name: 'Role', type: 'text', description: 'ServerAdmin, RecipientAdmin or ViewOnlyAdmin.' },
  { name: 'Domains', type: 'list', description: 'The domains that the role is bound to; empty: the whole cluster.' },
  { name: 'SecurityKeys', type: 'list', description: 'The names of the keys used as a second factor.' },
  { name: 'LastKeyAdded', type: 'time', description: 'Empty without a key.' },
];

export function administratorRow(identity: string, { role, domains = [], keys = [] }: AdministratorRecord): Row {
  const lastMs = keys.length === 0 ? null : Math.max(...keys.map(({ addedMs }) => addedMs));
  return {
    Identity: identity,
    Role: exchangeRoles.find((each) => roleNamed[each] === role) ?? role,
    Domains: domains,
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
  const record = identity === undefined ? undefined : administratorsOf(document)[identity];
  if (identity !== undefined && record !== undefined) return { identity, record };
  const state = `there is no administrator ${quoted(wanted)}`;
  throw new Problem(
    'AdministratorNotFound',
    `Cannot find the administrator: ${state}. Get-ExchangeAdministrator lists all.`,
  );
}

/**
 * Changes the register unless `change` throws a Problem. That is rethrown afterwards, because a function that the
 * register calls must not throw.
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

/** Problem('LastAdministrator') prevents an accidental lockout, unless -Force is given. */
export function refuseLast(document: RegisterDocument, identity: string, isForced: boolean): void {
  if (isForced || !isLastWithAll(document, identity)) return;
  throw new Problem(
    'LastAdministrator',
    `Cannot revoke the rights of ${quoted(identity)}: no other administrator has the role ServerAdmin. Give it to another one first, or use -Force; then the token in admin/token is the only way to change anything.`,
  );
}
