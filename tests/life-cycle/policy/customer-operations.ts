/** Customers and their administrators, as docs/guide/hosting-customers.md describes them. */
import type { Operation, Step } from '../dice.ts';
import { Mismatch, type Scene } from '../scene.ts';
import { CUSTOMERS, OPERATOR } from '../world/names.ts';
import type { Customers, Policy } from './policy.ts';

const ADMINISTRATORS = ['carla', 'dave', 'auditor'];

/** The first step of a sequence with a policy. From here on the product reads its customers from the register. */
export const startHosting: Operation = {
  weight: 0,
  draw: (dice) => {
    const hosted = CUSTOMERS.filter(() => dice.chance(85));
    return async (scene) => {
      scene.world.readCustomersFromRegister();
      Object.assign(scene.model.policy, { isUsed: true, customers: new Map() });
      for (const [index, domain] of hosted.entries()) await bind(ADMINISTRATORS[index] ?? '', [domain])(scene);
    };
  },
};

export const bindAdministrator: Operation = {
  weight: 2,
  draw: (dice) => bind(dice.oneOf(ADMINISTRATORS), dice.chance(50) ? CUSTOMERS : [dice.oneOf(CUSTOMERS)]),
};

function bind(Identity: string, Domains: readonly string[]): Step {
  return async (scene) => {
    const { policy } = scene.model;
    if (!policy.isUsed) return;
    const customers = customersAfterBinding(policy, Identity, Domains);
    const [command, rest] = policy.administrators.has(Identity)
      ? ['Set-ExchangeAdministrator', {}]
      : ['Add-ExchangeAdministrator', { Role: 'ViewOnlyAdmin', Password: 'a-long-password' }];
    // A domain that joins a customer gains no further administrator, so the manual does not say who counts as new.
    const asNew = new Map([...Domains.map((domain) => [domain, ''] as const), ...policy.customers]);
    const isExposed = policy.isExposedBy(customers);
    const succeeds = isExposed === policy.isExposedBy(asNew) ? !isExposed : 'either';
    if (!(await scene.run(OPERATOR, command, { Identity, Domains, ...rest }, succeeds))) return;
    policy.administrators.set(Identity, Domains);
    policy.customers = customers;
  };
}

/** Domains without a customer become a new one, or join the one customer whose only administrator she is. */
function customersAfterBinding({ customers, administrators }: Policy, name: string, domains: readonly string[]) {
  const customersIn = (some: readonly string[]) => some.flatMap((domain) => customers.get(domain) ?? []);
  const unassigned = domains.filter((domain) => !customers.has(domain));
  const shared = [...administrators].flatMap(([other, theirs]) => (other === name ? [] : customersIn(theirs)));
  const joined = customersIn(domains).find((customer) => !shared.includes(customer));
  const created = customers.values().some((each) => each === unassigned[0]) ? `${unassigned[0]} 2` : unassigned[0];
  return new Map([...customers, ...unassigned.map((domain) => [domain, joined ?? created ?? ''] as const)]);
}

/** No boundary moves, even if all administrators go. */
export const removeAdministrators: Operation = {
  weight: 2,
  draw: (dice) => {
    const leaving = ADMINISTRATORS.filter(() => dice.chance(65));
    return async (scene) => {
      for (const Identity of leaving)
        if (scene.model.policy.administrators.delete(Identity))
          await scene.run(OPERATOR, 'Remove-ExchangeAdministrator', { Identity }, true);
    };
  },
};

export const setCustomer: Operation = {
  weight: 4,
  draw: (dice, model) => {
    const Identity = dice.oneOf(CUSTOMERS);
    const other = model.policy.customers.get(CUSTOMERS.find((each) => each !== Identity) ?? '') ?? 'none';
    const Customer = dice.oneOf([other, other.toUpperCase(), `Firm ${dice.serial()}`, 'none']);
    return async (scene) => {
      const { policy } = scene.model;
      if (!policy.isUsed) return;
      const customers = withCustomer(policy.customers, Identity, Customer.toLowerCase());
      const succeeds =
        (customers.has(Identity) || !policy.hasAdministrator(Identity)) && !policy.isExposedBy(customers);
      await scene.run(OPERATOR, 'Set-AcceptedDomain', { Identity, Customer }, succeeds);
      if (succeeds) policy.customers = customers;
    };
  },
};

function withCustomer(customers: Customers, domain: string, name: string): Customers {
  const others = [...customers].filter(([each]) => each !== domain);
  return new Map(name === 'none' ? others : [...others, [domain, name]]);
}

export async function checkCustomers(scene: Scene): Promise<void> {
  for (const { DomainName, Customer } of await scene.list('Get-AcceptedDomain')) {
    const domain = String(DomainName);
    const [found, expected] = [Customer, scene.model.policy.customers.get(domain)].map((name) =>
      String(name ?? 'the operator').toLowerCase(),
    );
    if (found !== expected) throw new Mismatch('customers', `${domain} belongs to ${found}, not to ${expected}`);
  }
}
