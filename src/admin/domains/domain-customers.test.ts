import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import { hostingWorld } from '../testing/hosting-world.ts';

function story() {
  const world = hostingWorld();
  const { hoster } = world;
  return {
    ...world,
    bind: (Identity: string, ...Domains: string[]) =>
      hoster('Add-ExchangeAdministrator', { Identity, Role: 'ViewOnlyAdmin', Password: 'twelve letters', Domains }),
    dismiss: (Identity: string) => hoster('Remove-ExchangeAdministrator', { Identity }),
    assign: (Identity: string, Customer: string) => hoster('Set-AcceptedDomain', { Identity, Customer }),
    /** The customer of each domain, in the order example.test, own.test, rival.test. */
    customers: async () => (await hoster('Get-AcceptedDomain')).map((row) => row['Customer']),
  };
}

test('customers: administrators come and go, with stored or derived customers: no boundary moves', async () => {
  const domains = ['example.test', 'own.test', 'rival.test'];
  for (let seed = 1; seed <= 12; seed++) {
    const random = new SeededRandom(seed);
    const { cluster, hoster, bind, dismiss, customers } = story();
    const some = () => domains.filter((_, index) => index === seed % 3 || random.below(2) === 0);
    for (const name of ['carla', 'dora']) await bind(name, ...some());
    // An old register stores no customers, so they are derived from the administrators.
    if (seed % 2 === 0) await cluster.changeRegister(({ domainCustomers: _stored, ...document }) => document);
    const first = await customers();
    for (const change of [
      () => dismiss('carla'),
      () => bind('emil', ...some()),
      () => hoster('Set-ExchangeAdministrator', { Identity: 'dora', Domains: some() }),
      () => dismiss('dora'),
      () => dismiss('emil'),
    ]) {
      await change();
      const kept = (await customers()).map((name, index) => first[index] && name);
      assert.deepEqual(kept, first, `seed ${seed}`);
    }
  }
});

test('customers: a further domain: it joins the customer of its sole administrator, and not that of an auditor', async () => {
  for (const isAudited of [false, true]) {
    const { cluster, hoster, bind, customers } = story();
    await bind('carla', 'own.test');
    const Domains = ['own.test', 'rival.test'];
    await (isAudited
      ? bind('auditor', ...Domains)
      : hoster('Set-ExchangeAdministrator', { Identity: 'carla', Domains }));
    assert.deepEqual(await customers(), [null, 'own.test', isAudited ? 'rival.test' : 'own.test']);
    assert.equal(/several customers, which stay apart/.test(cluster.progress.join()), isAudited);
  }
});

test('customers: Set-AcceptedDomain: joins and releases domains, and a domain administrator cannot', async () => {
  const { cluster, customer, bind, dismiss, assign, customers } = story();
  await assign('own.test', 'Firm');
  await assign('rival.test', ' firm');
  assert.match(cluster.progress.join(), /rival.test now shares .* with own.test/);
  await bind('carla', 'own.test');
  assert.deepEqual(await customers(), [null, 'Firm', 'Firm']);
  assert.equal((await customer('Get-AcceptedDomain'))[0]?.['Customer'], 'Firm');
  await assert.rejects(customer('Set-AcceptedDomain', { Identity: 'own.test', Customer: 'X' }), /Cannot/);
  await assert.rejects(assign('own.test', 'none'), /the administrator carla is bound to it/);
  await dismiss('carla');
  await assign('own.test', 'none');
  assert.deepEqual(await customers(), [null, null, 'Firm']);
});

test("customers: a domain is removed and added again: it is no longer its former customer's", async () => {
  const { cluster, hoster, assign, customers } = story();
  await assign('rival.test', 'Firm');
  await hoster('Remove-AcceptedDomain', { Identity: 'rival.test' });
  await hoster('Add-AcceptedDomain', { DomainName: 'rival.test' });
  cluster.acceptedDomains = cluster.document().acceptedDomains ?? [];
  assert.deepEqual(await customers(), [null, null, null]);
});
