import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Row } from '../../command.ts';
import { execute } from '../../registry.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

const OUT = {
  name: 'out',
  addressSpaces: ['*'],
  smartHosts: [{ host: 'relay', port: 25 }],
  user: 'us',
  fqdn: null,
  requiresTls: false,
  isEnabled: true,
};

async function run(
  cluster: FakeCluster,
  command: string,
  parameters: Record<string, unknown>,
): Promise<readonly Row[]> {
  return (await execute(cluster, { command, parameters }, 'Server Administrator')).rows;
}

function clusterWith(...connectors: object[]): FakeCluster {
  const cluster = new FakeCluster();
  cluster.copyAnswers['send-connectors'] = connectors;
  return cluster;
}

function lastConnector(cluster: FakeCluster): Record<string, unknown> | undefined {
  return (cluster.lastCopyRequest() as { connector: Record<string, unknown> } | undefined)?.connector;
}

test('send connectors: New-SendConnector: as typed, and as in Exchange; the password goes in and does not come out', async () => {
  const cluster = clusterWith();
  const rows = await run(cluster, 'New-SendConnector', {
    Name: 'out',
    AddressSpaces: ['SMTP:*;1', 'example.org'],
    SmartHosts: ['relay.example.net:587', '127.0.0.1'],
    AuthenticationCredential: 'us:se:cret',
  });
  assert.deepEqual(rows, [
    {
      Identity: 'out',
      AddressSpaces: ['*', 'example.org'],
      SmartHosts: ['relay.example.net:587', '127.0.0.1:25'],
      AuthenticationUser: 'us',
      Fqdn: null,
      RequireTLS: false,
      Enabled: true,
      MaxOutboundConnections: 20,
      IPVersion: 'Any',
      OAuthTokenEndpoint: null,
      OAuthClientId: null,
      OAuthScope: null,
    },
  ]);
  assert.equal(lastConnector(cluster)?.['password'], 'se:cret');
});

test('send connectors: Set-SendConnector: what is not given stays, the password too; none takes away', async () => {
  const cluster = clusterWith(OUT);
  const sent = async (given: Record<string, unknown>) => {
    await run(cluster, 'Set-SendConnector', { Identity: 'OUT', ...given });
    return lastConnector(cluster);
  };
  assert.deepEqual(await sent({ Enabled: false }), { ...OUT, isEnabled: false });
  assert.deepEqual(await sent({ Fqdn: 'mail.example.org' }), { ...OUT, fqdn: 'mail.example.org' });
  assert.deepEqual(await sent({ RequireTLS: true }), { ...OUT, requiresTls: true });
  assert.deepEqual(await sent({ SmartHosts: ['none'] }), { ...OUT, smartHosts: [] });
  assert.deepEqual(await sent({ AuthenticationCredential: 'none' }), { ...OUT, user: null, password: null });
  assert.deepEqual(await sent({ Password: 'new' }), { ...OUT, password: 'new' });
  assert.deepEqual(await sent({ AuthenticationCredential: 'a:b', Password: 'c' }), {
    ...OUT,
    user: 'a:b',
    password: 'c',
  });
});

test('send connectors: what cannot be: refused with what to write, and no password is repeated', async () => {
  const cluster = clusterWith(OUT);
  const add = (given: Record<string, unknown>) =>
    run(cluster, 'New-SendConnector', { Name: 'x', AddressSpaces: ['*'], ...given });
  await assert.rejects(add({ Name: 'Out' }), { code: 'ConnectorExists' });
  await assert.rejects(add({ AddressSpaces: ['a@b'] }), { code: 'ParameterInvalid' });
  for (const wrong of ['mail', 'mail..org', 'a_b.org', 'x.org\r\nQUIT'])
    await assert.rejects(add({ Fqdn: wrong }), { code: 'ParameterInvalid' });
  await assert.rejects(add({ Password: 'secret' }), /-AuthenticationCredential/);
  await assert.rejects(add({ SmartHosts: ['smtp://relay'] }), /relay\.example\.net:587/);
  await assert.rejects(
    add({ AuthenticationCredential: 'secret' }),
    (error: Error) => !error.message.includes('secret'),
  );
  await assert.rejects(run(cluster, 'Remove-SendConnector', { Identity: 'x' }), { code: 'ConnectorNotFound' });
  await run(cluster, 'Remove-SendConnector', { Identity: 'Out' });
  assert.deepEqual(cluster.lastCopyRequest(), { name: 'out', connector: null });
});

const ENDPOINT = 'https://login.microsoftonline.com/tenant/oauth2/v2.0/token';
const OAUTH = { OAuthTokenEndpoint: ENDPOINT, OAuthClientId: 'app', OAuthClientSecret: 's3cret' };
const oauth = { tokenEndpoint: ENDPOINT, clientId: 'app', scope: 'https://outlook.office365.com/.default' };

async function changed(before: object, given: Record<string, unknown>) {
  const cluster = clusterWith(before);
  await run(cluster, 'Set-SendConnector', { Identity: 'out', ...given });
  const bodies = cluster.asked.map(({ body }) => body as { connector?: object } | undefined);
  return bodies.find((body) => body?.connector !== undefined)?.connector;
}

test('send connectors: a limit, an IP version and OAuth: their defaults are not stored', async () => {
  const options = { MaxOutboundConnections: 3, IPVersion: 'IPv4' };
  const limited = { ...OUT, maxConnections: 3, ipVersion: 4 };
  assert.deepEqual(await changed(OUT, options), limited);
  assert.deepEqual(await changed(limited, { Enabled: true }), limited);
  assert.deepEqual(await changed(limited, { MaxOutboundConnections: 20, IPVersion: 'Any' }), OUT);
  await assert.rejects(changed(limited, { SmartHosts: ['[::1]'] }), /address of the other version/);
});

test('send connectors: OAuth replaces the password, and an incomplete change is refused', async () => {
  const withOAuth = { ...OUT, oauth };
  assert.deepEqual(await changed(OUT, OAUTH), { ...withOAuth, password: null, clientSecret: 's3cret' });
  const renamed = await changed(withOAuth, { AuthenticationCredential: 'them' });
  assert.deepEqual(renamed, { ...withOAuth, user: 'them', password: null });
  assert.deepEqual(await changed(withOAuth, { OAuthTokenEndpoint: 'none', Password: 'p' }), { ...OUT, password: 'p' });
  const anonymous = await changed(withOAuth, { AuthenticationCredential: 'none' });
  assert.deepEqual(anonymous, { ...OUT, user: null, password: null });
  for (const [before, given, expected] of [
    [OUT, { OAuthClientId: 'app' }, /Add -OAuthTokenEndpoint/],
    [OUT, { OAuthTokenEndpoint: ENDPOINT, OAuthClientId: 'app' }, /Add -OAuthClientSecret/],
    [OUT, { ...OAUTH, OAuthTokenEndpoint: 'http://login.test/' }, /not an https URL/],
    [{ ...OUT, user: null }, OAUTH, /Add -AuthenticationCredential/],
    [withOAuth, { OAuthTokenEndpoint: 'https://other.test/' }, /secret for other\.test is missing/],
    [withOAuth, { OAuthTokenEndpoint: 'none' }, /Add -Password/],
    [withOAuth, { Password: 'p' }, /uses no password/],
  ] as const)
    await assert.rejects(changed(before, given), expected);
});
