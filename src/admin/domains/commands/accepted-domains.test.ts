import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_ACCEPTED_DOMAINS_BYTES } from '../../../cluster/limits.ts';
import type { Row } from '../../command.ts';
import { mustCarryMail } from '../../mailflow/relay-domains.ts';
import { execute } from '../../registry.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

async function run(cluster: FakeCluster, command: string, parameters: object = {}): Promise<readonly Row[]> {
  return (await execute(cluster, { command, parameters: { ...parameters } }, 'Server Administrator')).rows;
}

test('accepted domains: too many for the register: every host hears of a new one, and nobody does while one is silent', async () => {
  const cluster = new FakeCluster();
  const acceptedDomains = Array.from(
    { length: MAX_ACCEPTED_DOMAINS_BYTES / 32 },
    (_, index) => `${'d'.repeat(32)}${index}.test`,
  );
  cluster.answers['learn-description'] = { acceptedDomains, listsNetworks: false, faults: [] };
  const changes = () => cluster.asked.filter(({ method }) => method !== 'learn-description');
  await run(cluster, 'Add-AcceptedDomain', { DomainName: 'example.org.' });
  assert.deepEqual(
    changes().map(({ to, method, body }) => [to, method, body]),
    ['mbx01-node1', 'mbx01-node2', 'hub1'].map((host) => [
      host,
      'change-accepted-domains',
      { what: 'add', domain: 'example.org' },
    ]),
  );
  cluster.silentHosts.add('mbx01-node2');
  await assert.rejects(run(cluster, 'Add-AcceptedDomain', { DomainName: 'example.net' }), { code: 'HostsSilent' });
  assert.equal(changes().length, 3);
});

test('accepted domains: what is no domain is refused by name; the name of Exchange leads to ours', async () => {
  const cluster = new FakeCluster();
  for (const DomainName of ['anna@example.org', '*.example.org', 'https://example.org', '[192.0.2.1]', 'a b', ''])
    await assert.rejects(run(cluster, 'Add-AcceptedDomain', { DomainName }), { code: 'ParameterInvalid' }, DomainName);
  await assert.rejects(run(cluster, 'New-AcceptedDomain'), { message: /Did you mean Add-AcceptedDomain/ });
});

test('accepted domains: removed: not the default one, and not while somebody has an address in it', async () => {
  const cluster = new FakeCluster();
  cluster.acceptedDomains = ['example.test', 'bücher.test'];
  cluster.described = { acceptedDomains: cluster.acceptedDomains };
  assert.deepEqual(
    (await run(cluster, 'Get-AcceptedDomain')).map((row) => [row['DomainName'], row['Default']]),
    [
      ['example.test', true],
      ['bücher.test', false],
    ],
  );
  const remove = (Identity: string): Promise<readonly Row[]> => run(cluster, 'Remove-AcceptedDomain', { Identity });
  await assert.rejects(remove('Example.test'), {
    code: 'DomainRefused',
    message: /default for logins and addresses without a domain/,
  });
  const anna = { guid: '1', address: 'anna@example.test', displayName: '', createdMs: 0 };
  cluster.mailboxes.push({ ...anna, otherAddresses: ['anna@xn--bcher-kva.test'] });
  await assert.rejects(remove('bücher.test'), { message: /anna@xn--bcher-kva\.test would get no more mail/ });
  cluster.mailboxes.pop();
  await remove('xn--bcher-kva.test');
  assert.deepEqual(cluster.document().acceptedDomains, ['example.test']);
});

test('accepted domains: an internal relay: only then a connector may be for it alone', async () => {
  const cluster = new FakeCluster();
  const set = (DomainType: string) => run(cluster, 'Set-AcceptedDomain', { Identity: 'Example.test', DomainType });
  const typeNow = async () => (await run(cluster, 'Get-AcceptedDomain'))[0]?.['DomainType'];
  await assert.rejects(mustCarryMail(cluster, ['example.test']), /example\.test -DomainType InternalRelay/);
  await set('InternalRelay');
  await mustCarryMail(cluster, ['example.test']);
  assert.equal(await typeNow(), 'InternalRelay');
  await set('Authoritative');
  assert.equal(await typeNow(), 'Authoritative');
});
