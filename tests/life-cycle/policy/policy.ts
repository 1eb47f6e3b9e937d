/** The model's mail policy and customers, as plain data. Like model.ts, it refers to recipients only by identity. */
import type { Recipient } from '../model.ts';
import { CUSTOMERS, OPERATOR } from '../world/names.ts';

export type Scope = 'InOrganization' | 'NotInOrganization';

/** Named like the parameters of New-TransportRule. */
export interface Conditions<Party = Recipient> {
  readonly FromScope?: Scope;
  readonly From?: Party | undefined;
  readonly SentToScope?: Scope;
  readonly SentTo?: Party | undefined;
  readonly ExceptIfSentTo?: Party | undefined;
  readonly RecipientDomainIs?: string;
}

export interface Rule {
  /** It is also the rule's tag, its disclaimer and the value of its field. */
  readonly name: string;
  /** Undefined: the organisation. */
  readonly owner: string | undefined;
  /** A rejection concerns only secret probes, and a copy only probes, so that the other checks' mail still arrives. */
  readonly action: 'reject' | 'tag' | 'disclaimer' | 'field' | 'copy';
  readonly conditions: Conditions;
  readonly journal: Recipient | undefined;
  isEnabled: boolean;
}

/** What a mailbox's active script does with probes. */
export interface Script {
  /** A script names an address, and follows it to its next owner. */
  readonly redirect?: { readonly address: string; readonly keepsCopy: boolean } | undefined;
  readonly replies: boolean;
}

export interface Lists {
  readonly blocked: Set<string>;
  allowsBulk: boolean;
}

/** The name of each domain's customer, in lower case. A domain without one is the operator's. */
export type Customers = ReadonlyMap<string, string>;

export class Policy {
  /** False in a sequence without a mail policy, where each domain is a customer for good. */
  isUsed = false;
  readonly rules: Rule[] = [];
  customers: Customers = new Map(CUSTOMERS.map((domain) => [domain, domain]));
  /** The domains of each administrator. */
  readonly administrators = new Map<string, readonly string[]>();
  /** By domain, and under undefined the organisation's. */
  readonly #lists = new Map<string | undefined, Lists>();

  listsOf(owner: string | undefined): Lists {
    const lists = this.#lists.get(owner) ?? { blocked: new Set(), allowsBulk: false };
    this.#lists.set(owner, lists);
    return lists;
  }

  /** Each is an accepted domain, or an address in one. */
  isSameCustomer(one: string, other: string): boolean {
    return this.customers.get(domainOf(one)) === this.customers.get(domainOf(other));
  }

  hasAdministrator(domain: string): boolean {
    return !this.isUsed || this.administrators.values().some((domains) => domains.includes(domain));
  }

  /** A journal cannot be removed while its rule is enabled, unless that is another customer's than the caller's. */
  protects(recipient: Recipient, caller: string): boolean {
    const binds = ({ owner = caller }: Rule): boolean => caller === OPERATOR || caller === owner;
    return this.rules.some((rule) => rule.isEnabled && rule.journal === recipient && binds(rule));
  }

  /** Whether renaming the recipient would hand a rule's copies to a customer that does not own the rule. */
  isExposedByRename(recipient: Recipient, address: string): boolean {
    const [before, after] = [recipient.address, address].map((each) => readersOf(each, this.customers));
    return this.rules.some((rule) => rule.journal === recipient && changesHands(rule, before, after));
  }

  /** The same for a change of the customers. */
  isExposedBy(customers: Customers): boolean {
    return this.rules.some((rule) => {
      if (rule.journal?.kind !== 'mailbox' || !rule.journal.isLive) return false;
      const { address } = rule.journal;
      return changesHands(rule, readersOf(address, this.customers), readersOf(address, customers));
    });
  }
}

export function domainOf(address: string): string {
  return address.slice(address.indexOf('@') + 1);
}

/** The domains of the customer that has the address. None if it is the operator's. */
function readersOf(address: string, customers: Customers): readonly string[] {
  const customer = customers.get(domainOf(address));
  return CUSTOMERS.filter((domain) => customer !== undefined && customers.get(domain) === customer);
}

function changesHands({ owner = '' }: Rule, before: readonly string[] = [], after: readonly string[] = []): boolean {
  return !after.includes(owner) && after.some((domain) => before.includes(owner) || !before.includes(domain));
}
