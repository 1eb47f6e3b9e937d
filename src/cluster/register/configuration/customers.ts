/**
 * Stores the customer of each domain. A domain with an administrator always has one, and keeps it when the
 * administrator leaves.
 *
 * If a register has no customers, they are inferred from the administrators. The first change of an administrator or a
 * customer stores the inferred ones, so it moves no boundary.
 */
import { MAX_CUSTOMER_LENGTH } from '../../limits.ts';
import { member, type RegisterDocument } from '../register-document.ts';

type Customers = NonNullable<RegisterDocument['domainCustomers']>;
type Administrators = NonNullable<RegisterDocument['domainAdministrators']>;
type CustomerFields = Pick<RegisterDocument, 'domainCustomers' | 'domainAdministrators'>;

export function customersOf({ domainCustomers, domainAdministrators = {} }: CustomerFields): Customers {
  return domainCustomers ?? inferredCustomers(domainAdministrators);
}

/** Two domains belong together if they have the same administrators. */
function inferredCustomers(administrators: Administrators): Customers {
  const holders = new Map<string, string>();
  for (const [index, { domains }] of Object.values(administrators).entries())
    for (const domain of new Set(domains)) holders.set(domain, `${holders.get(domain) ?? ''}${index},`);
  const names = new Map<string, string>();
  const customers = [...holders].map(([domain, key]) => {
    const name = names.get(key) ?? unusedName(domain, [...names.values()]);
    names.set(key, name);
    return [domain, name];
  });
  return Object.fromEntries(customers);
}

/** The field for a change of `document` to these administrators. */
export function customersWith(document: RegisterDocument, administrators: Administrators): CustomerFields {
  let customers = customersOf(document);
  for (const [name, { domains = [] }] of Object.entries(administrators)) {
    const unassigned = domains.filter((domain) => member(customers, domain) === undefined);
    if (unassigned[0] === undefined) continue;
    const customer =
      soleCustomer(customers, administrators, name) ?? unusedName(unassigned[0], Object.values(customers));
    customers = { ...customers, ...Object.fromEntries(unassigned.map((domain) => [domain, customer])) };
  }
  return { domainCustomers: customers };
}

/**
 * The one customer of this administrator's domains, if no other administrator has any of them. Otherwise a further
 * domain may be another firm's, as with an auditor, and must not see that customer's users.
 */
function soleCustomer(customers: Customers, administrators: Administrators, name: string): string | undefined {
  const customersIn = (domains: readonly string[] = []) => domains.flatMap((domain) => member(customers, domain) ?? []);
  const [customer, ...further] = new Set(customersIn(member(administrators, name)?.domains));
  if (customer === undefined || further.length > 0) return undefined;
  const others = Object.entries(administrators).filter(([other]) => other !== name);
  return others.some(([, { domains }]) => customersIn(domains).includes(customer)) ? undefined : customer;
}

function unusedName(domain: string, taken: readonly string[]): string {
  const stem = domain.slice(0, MAX_CUSTOMER_LENGTH - ' 1000'.length);
  let name = stem;
  for (let number = 2; nameAmong(taken, name) !== undefined; number++) name = `${stem} ${number}`;
  return name;
}

/** Case does not matter, so that a typing mistake does not split a firm. */
function nameAmong(names: readonly string[], wanted: string): string | undefined {
  return names.find((name) => name.toLowerCase() === wanted.toLowerCase());
}

/** `domain`: canonical. Without a customer, it becomes the operator's. Undefined if nothing changes. */
export function setCustomer(document: RegisterDocument, domain: string, name?: string): RegisterDocument | undefined {
  const { [domain]: before, ...others } = customersOf(document);
  const customer = name && (nameAmong(Object.values(others), name) ?? name);
  if (customer === before) return undefined;
  const domainCustomers = customer === undefined ? others : { ...others, [domain]: customer };
  return { ...document, version: document.version + 1, domainCustomers };
}
