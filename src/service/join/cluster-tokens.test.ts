import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import type { Row } from '../../admin/command.ts';
import { type AdminResponse, execute } from '../../admin/registry.ts';
import { authorityMark, joinTokenId, openAuthority } from '../../admin/security/sealed-authority.ts';
import { FakeCluster } from '../../admin/testing/fake-cluster.ts';
import { parseJoinToken } from '../../cluster/join/join-token.ts';
import { createAuthority } from '../../platform/certificates/certificates.ts';

const authority = await createAuthority('test', '0'.repeat(32), Date.UTC(2026, 0));
const { certificate: CERTIFICATE, key: KEY } = authority;

function clusterWith(key: string | undefined): FakeCluster {
  const cluster = new FakeCluster();
  cluster.authorityFiles = { certificate: CERTIFICATE, key };
  return cluster;
}

async function run(cluster: FakeCluster, command: string, parameters: object = {}): Promise<AdminResponse> {
  return await execute(cluster, { command, parameters }, 'Server Administrator');
}

async function make(cluster: FakeCluster, parameters: object = {}): Promise<Row> {
  const [row] = (await run(cluster, 'New-ClusterToken', parameters)).rows;
  assert(row !== undefined, 'It returns one token');
  return row;
}

test('New-ClusterToken: the key lies on the host: the line has all that a machine needs, and the register none of it', async () => {
  const cluster = clusterWith(KEY);
  const row = await make(cluster, { Identity: 'mbx01-node3' });
  const token = parseJoinToken(/^holdfast join (\S+)$/.exec(String(row['Command']))?.[1] ?? '');
  assert.deepEqual(
    token.places.map(({ address }) => address),
    ['192.0.2.1', '192.0.2.2', '192.0.2.3'],
    'nodes first',
  );
  assert.deepEqual(token.authority, authorityMark(CERTIFICATE));
  const record = cluster.joining?.[joinTokenId(token.secret)];
  assert.equal(openAuthority(token.secret, record?.authority ?? ''), KEY);
  assert.equal(JSON.stringify(cluster.document()).includes(token.secret.toString('hex')), false);
  assert.equal((record?.expiresMs ?? 0) - (record?.madeMs ?? 0), 3_600_000);
});

test('New-ClusterToken: no key, a foreign one, no key at all, too long a time, a name that is taken: refused, and no token is made', async () => {
  const cluster = clusterWith(undefined);
  const foreign = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
    type: 'pkcs8',
    format: 'pem',
  });
  await assert.rejects(make(cluster), { code: 'AuthorityKeyMissing', message: /Pass it with -AuthorityKey/ });
  await assert.rejects(make(cluster, { AuthorityKey: foreign }), /it belongs to another authority. Give ca\/key.pem/);
  await assert.rejects(make(cluster, { AuthorityKey: 'nonsense' }), { code: 'AuthorityKeyWrong' });
  await assert.rejects(make(cluster, { AuthorityKey: KEY, ExpiresAfter: '2h' }), /up to one hour/);
  await assert.rejects(make(cluster, { AuthorityKey: KEY, Identity: 'MBX01-node2' }), { code: 'NodeExists' });
  const whatIf = await run(cluster, 'New-ClusterToken', { AuthorityKey: KEY, WhatIf: true });
  assert.match(whatIf.whatIf ?? '', /Create a token/);
  assert.equal(cluster.joining, undefined);
  await make(cluster, { AuthorityKey: KEY, ExpiresAfter: '10m' });
  assert.equal(Object.keys(cluster.joining ?? {}).length, 1);
});

test('Get-ClusterToken, Remove-ClusterToken: by the name that is shown, which opens nothing', async () => {
  const cluster = clusterWith(KEY);
  const [one, other] = [await make(cluster), await make(cluster, { Identity: 'mbx01-node9' })];
  const { rows } = await run(cluster, 'Get-ClusterToken');
  assert.deepEqual(
    rows.map((row) => [row['Identity'], row['HostName'], row['State']]),
    [
      [one['Identity'], null, 'Unused'],
      [other['Identity'], 'mbx01-node9', 'Unused'],
    ],
  );
  await run(cluster, 'Remove-ClusterToken', { Identity: one['Identity'] });
  assert.deepEqual((await run(cluster, 'Get-ClusterToken')).rows.length, 1);
  await assert.rejects(run(cluster, 'Remove-ClusterToken', { Identity: one['Identity'] }), { code: 'TokenNotFound' });
});
